/** Finds the failures of a run in its stored objects and recorded actions, without the code that describes changes. */

import type { EndpointSlice } from '#protocol/objects'
import type { ClusterTrace } from '#runtime/inspection/trace/trace'

interface Failure {
  readonly step: number
  readonly key: string
  /** Equal for failures that a fold may tell once. */
  readonly kind: string
}

interface StoredObject extends Partial<Pick<EndpointSlice, 'endpoints'>> {
  readonly kind?: string
  readonly status?: {
    readonly conditions?: readonly { readonly type: string; readonly status: string; readonly reason?: string }[]
  }
}

const BAD_CONDITIONS = [
  /^Deployment Progressing=False/,
  /^Job Failed=True/,
  /^Node (Ready=(False|Unknown)|\w+Pressure=True)/,
  /^Pod PodScheduled=False Unschedulable/,
]

function listProblems({ kind, status }: StoredObject): string[] {
  const conditions = (status?.conditions ?? []).map((each) => `${kind} ${each.type}=${each.status} ${each.reason}`)
  return conditions.filter((text) => BAD_CONDITIONS.some((pattern) => pattern.test(text)))
}

const isServing = ({ endpoints }: StoredObject): boolean =>
  (endpoints ?? []).some(({ conditions }) => conditions?.ready !== false)

/** A call of the cloud that a fault rejects at `step` fails where its caller receives the error. */
function findCloudError(trace: ClusterTrace, step: number): number | undefined {
  if (trace.steps[step]?.actor !== -1) return undefined
  const delivery = trace.steps.findIndex(({ cause, actor }) => cause === step && actor >= 0)
  return delivery >= 0 && Object(trace.getDetails(delivery).event).type === 'cloud.error' ? delivery : undefined
}

/** Whether a readiness probe has failed for a container that was not ready, and has passed within 30 seconds. */
function isStartingUp(trace: ClusterTrace, { step, key, isStillUnready }: ClusterTrace['activities'][number]): boolean {
  if (!isStillUnready) return false
  const pass = trace.actions.find(
    (each) => each.step > step && each.key === key && each.label === 'readiness probe passed',
  )
  return pass !== undefined && trace.getTimeMs(pass.step) - trace.getTimeMs(step) <= 30_000
}

export function listFailures(trace: ClusterTrace): Failure[] {
  const failures: Failure[] = []
  // A probe has failed only when it reaches its `failureThreshold`.
  const probes = trace.activities.filter((each) => each.isBelowThreshold || isStartingUp(trace, each))
  const tolerated = new Set(probes.map(({ step }) => step))
  for (const { step, key, type, label, detail, isFailure } of [...trace.actions, ...trace.activities]) {
    // Counts and delays differ between repetitions, but an exit code tells one failure from another.
    const kind = type === 'exit' ? label : label.replaceAll(/\d+/g, 'N')
    // An Endpoints object only copies an EndpointSlice, and is meant to go with its namespace.
    if (key.startsWith('endpoints/') && detail?.endsWith('because it is being terminated')) continue
    // Events are sent on a best-effort basis, and no picture draws them.
    if (isFailure && !key.startsWith('events/') && !tolerated.has(step))
      failures.push({ step: findCloudError(trace, step) ?? step, key, kind })
  }
  for (const revisions of trace.objects.values()) {
    let before: StoredObject = {}
    for (const { step, key, cause, json = '{}' } of revisions) {
      const after: StoredObject = JSON.parse(json)
      const known = listProblems(before)
      const problems = listProblems(after).filter((problem) => !known.includes(problem))
      if (after.kind === 'EndpointSlice' && isServing(before) && !isServing(after)) problems.push('no ready endpoint')
      if (cause >= 0) failures.push(...problems.map((kind) => ({ step, key, kind })))
      before = after
    }
  }
  return failures.sort((a, b) => a.step - b.step)
}
