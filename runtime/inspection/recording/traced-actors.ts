/** What a trace says about an actor besides its steps. */

import { isPlumbing } from '#machines/components'
import type { ActorSystem, ExternalOperation } from '#runtime/actor-system/actor-system'
import type { TracedActor } from '../trace/trace.ts'
import { formatMessageLabel } from './labels.ts'

/** Returns whether an operation ends an actor, if that is running. */
export function endsActor(operation: ExternalOperation, { process, host }: TracedActor): boolean {
  if (operation.op === 'restoreDisks') return operation.processes.includes(process)
  if (operation.op === 'crash' || operation.op === 'stop') return operation.process === process
  return (operation.op === 'powerOff' || operation.op === 'removeHost') && operation.host === host
}

export function addOpenStreams(actors: readonly TracedActor[], { streams: openStreams }: ActorSystem): TracedActor[] {
  const streamsByClient = Map.groupBy([...openStreams.values()], ({ client }) => String(client))
  return actors.map((actor) => {
    const streams = streamsByClient
      .get(actor.address)
      ?.map(({ server, request }) => [server, formatMessageLabel(request)] as const)
    return streams === undefined ? actor : { ...actor, streams }
  })
}

/**
 * An actor belongs to its program. Each controller of the controller manager is its own component, though, and so are
 * the cloud's load balancers, which run in the process of its API.
 */
export function getComponentName(address: string, process: string, parent: TracedActor | undefined): string {
  const [program = ''] = process.split('/')
  const [role = '', , client = ''] = address.split('/')
  if (role === 'cloud-load-balancer') return role
  if (program !== 'kube-controller-manager') return program
  if (role === 'api-client') return client
  if (address === process || role === 'leader-elector' || isPlumbing(role)) return program
  return parent === undefined || parent.component === program ? role : parent.component
}
