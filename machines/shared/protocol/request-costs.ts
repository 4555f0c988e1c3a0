/** The keys that make a call cost its server time, and the notes about calls for which the server had to ignore them. */

import type { RecordDiagnosticNoteEffect } from '#actor-model/contract'

export type RequestCostKey = 'requestTime' | 'cpuPerRequest'

/** A container whose description gives its requests a cost. */
export interface RequestCosts {
  /** The workload, as `Kind/namespace/name`. */
  readonly object: string
  readonly container: string
  /** The image as the pod spec names it. */
  readonly image: string
  readonly keys: readonly RequestCostKey[]
}

export interface IgnoredCost extends Omit<RequestCosts, 'keys'> {
  readonly key: RequestCostKey
  /** What has reached the container. `component call` is a call to a part of the cluster, such as the ingress controller. */
  readonly cause: 'program call' | 'DNS lookup' | 'component call'
}

export const IGNORED_COST_TOPIC = 'ignored-cost'

/** Notes that a call has not had the cost that its server's description gives it. With `only`, the other key applied. */
export function noteIgnoredCosts(
  costs: RequestCosts | undefined,
  cause: IgnoredCost['cause'],
  only?: RequestCostKey,
): RecordDiagnosticNoteEffect[] {
  if (costs === undefined) return []
  const { keys, ...server } = costs
  return keys
    .filter((key) => only === undefined || key === only)
    .map((key) => {
      const value: IgnoredCost = { ...server, key, cause }
      return { do: 'note', topic: IGNORED_COST_TOPIC, key: `${server.object} ${server.container} ${key}`, value }
    })
}
