/** Finds the actor whose statechart explains a step. */
import type { ClusterTrace } from './trace.ts'

/** The charts of `fromClient`, `fromWatch` and `runKubectl`, which show nothing but a status. */
const API_LOGIC_CHARTS = ['client-actor', 'watch-actor', 'kubectl-actor']

/** Returns the actor that took a step. For an API call of a user's machine, it returns that machine. */
export function findDecidingActor({ actors, steps }: ClusterTrace, step: number): string | undefined {
  const acting = actors[steps[step]?.actor ?? -1]
  for (let actor = acting; actor !== undefined && actor.address !== actor.process; actor = actors[actor.parent])
    if (API_LOGIC_CHARTS.includes(actor.machine)) return (actors[actor.parent] ?? actor).address
  return acting?.address
}
