/** Recognizes the steps in which a traffic generator counts the result of a request. */

import type { TrafficContext } from '#node/workload/network/traffic'
import type { RequestFailure } from '#node/workload/network/types'
import type { ActorStepSnapshots, TraceRecord } from '#runtime/trace'
import type { SecretRedactor } from './redact.ts'
import type { TracedTrafficResult } from './trace.ts'

/** Returns undefined for any other step, and for a result that is no part of a measured rate. */
export function findTrafficResult(
  { machine }: TraceRecord,
  { before, after }: ActorStepSnapshots,
): (Omit<TracedTrafficResult, 'step' | 'failure'> & { readonly failure: RequestFailure | undefined }) | undefined {
  if (machine !== 'traffic' || before === undefined || after === undefined) return undefined
  const previous = before.context as TrafficContext
  const { input, last, failed, succeeded } = after.context as TrafficContext
  if (last === undefined || last === previous.last) return undefined
  // A single request, such as a test of connectivity, has no rate.
  if (input.limit === 1) return undefined
  const isWarmUp = failed + succeeded <= (input.measurement?.warmUpRequests ?? 0)
  if (isWarmUp) return undefined
  return {
    target: input.measurement?.label ?? input.request.host,
    counter: last.failure === undefined ? 'succeeded' : 'failed',
    durationMs: last.durationMs,
    failure: last.failure,
  }
}

export function toTracedFailure(
  { object, reason, dependency }: RequestFailure,
  redactor: SecretRedactor,
): NonNullable<TracedTrafficResult['failure']> {
  const calls = (dependency?.calls ?? []).map(({ pod, destination }) => ({
    pod: `pods/${pod}`,
    destination: redactor.redactText(destination),
  }))
  return { object, reason: redactor.redactText(reason), calls }
}
