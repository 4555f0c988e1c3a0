/** Explains one failed request of `cluster.traffic`: its hops, where it failed, and why. */
import type { TrafficContext } from '#node/workload/network/traffic'
import type { RequestFailure, RequestResult } from '#node/workload/network/types'
import { getActorState } from '../actor-state.ts'
import { listChanges } from '../changes/changes.ts'
import type { Explanation, ExplanationLine } from '../changes/types.ts'
import type { ClusterTrace } from '../trace.ts'

const CLIENT_ERRORS: Readonly<Record<RequestFailure['error'], string>> = {
  'unknown-host': 'an unknown host',
  refused: 'a refused connection',
  unreachable: 'an unreachable host',
  reset: 'a reset connection',
  timeout: 'a timeout',
  status: 'an error status',
}

/** Returns undefined unless a traffic generator counted a failure at the step. */
export function explainFailedRequest(trace: ClusterTrace, step: number): Explanation | undefined {
  const actor = trace.steps[step]?.actor ?? -1
  if (trace.actors[actor]?.machine !== 'traffic') return undefined
  const { context, changes } = getActorState(trace, actor, step)
  if (!changes.some(({ path }) => path === 'failed')) return undefined
  const { input, last } = context as TrafficContext
  const { failure, hops, status, durationMs } = last as RequestResult
  if (failure === undefined) return undefined
  const atMs = trace.getTimeMs(step)
  // Hops have no times of their own. The trace replaces those beyond a limit with a string that counts them.
  const passed = hops.map((hop): ExplanationLine => {
    const text = typeof hop === 'string' ? hop : `Hop ${hop.hop}: ${hop.detail}`
    return { atMs: atMs - durationMs, step: trace.findStepAt(atMs - durationMs), text, isContext: true }
  })
  const seen = failure.error === 'status' ? `HTTP ${status}` : CLIENT_ERRORS[failure.error]
  return {
    question: `Why did this request to ${input.request.host}:${input.request.port} fail?`,
    lines: [
      ...listFaultLines(trace, failure),
      ...passed,
      { atMs, step, text: `Failed at ${failure.hop}: ${failure.reason}` },
      { atMs, step, text: `The client saw ${seen}`, isContext: true },
    ],
  }
}

function listFaultLines(trace: ClusterTrace, { faultId }: RequestFailure): ExplanationLine[] {
  if (faultId === undefined) return []
  const fault = listChanges(trace).find((change) => change.kind === 'fault' && change.faultId === faultId)
  if (fault === undefined) return []
  return [{ atMs: trace.getTimeMs(fault.step), step: fault.step, change: fault.id, text: fault.sentence }]
}
