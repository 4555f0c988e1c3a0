/**
 * Finds when a traffic generator has sent its requests. The generator hands each request to a client, which is a child
 * actor that makes one request at a time, and that reports the result to the generator.
 */

import type { ClusterTrace } from '../trace/trace.ts'

interface SendingTimes {
  /** By the step in which the generator got a result, the time at which it had sent that request. */
  readonly byResult: ReadonlyMap<number, number>
  /** The times of the requests that have no result when the trace ends. */
  readonly open: readonly number[]
}

export function findSendingTimes(trace: ClusterTrace, generator: number): SendingTimes {
  const { actors, steps } = trace
  const byResult = new Map<number, number>()
  const latestByClient = new Map<number, number>()
  const openByClient = new Map<number, number>()
  const clients = actors.filter(({ machine, parent }) => machine === 'network-client' && parent === generator)
  const clientSteps = clients.flatMap((client) => client.steps)
  for (const step of [...clientSteps, ...(actors[generator]?.steps ?? [])].sort((a, b) => a - b)) {
    const { actor = -1, sender = -1, cause = -1 } = steps[step] ?? {}
    if (actor === generator) {
      const sentAtMs = latestByClient.get(sender)
      if (sentAtMs !== undefined) byResult.set(step, sentAtMs)
      openByClient.delete(sender)
    } else if (steps[cause]?.actor === generator) {
      // A request that the generator repeats from another node, in answer to its failure, is still the same request.
      if (steps[cause].sender !== actor) latestByClient.set(actor, trace.getTimeMs(cause))
      openByClient.set(actor, latestByClient.get(actor) ?? trace.getTimeMs(cause))
    }
  }
  // The generator's only other message to a client closes that client.
  const open = [...openByClient].flatMap(([client, atMs]) => (actors[client]?.stoppedAt === Infinity ? atMs : []))
  return { byResult, open }
}
