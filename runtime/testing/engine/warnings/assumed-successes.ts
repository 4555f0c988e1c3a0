/**
 * Recognizes the steps in which a container succeeds only because its program is assumed to need nothing. The simulator
 * does not run images, so a container calls other Services only if its profile lists them under `dependsOn`. Such a
 * container is a "dependent".
 */

import type { Effect } from '#actor-model/contract'
import type { ContainerContext } from '#machines/container/container-context'
import type { NetworkClientContext } from '#machines/container/network/client-context'
import { getClientAddress } from '#machines/container/network/container-requests'
import { isRunningUnsimulatedProgram } from '#machines/container/shell/unknown'
import type { Packet, PacketReply } from '#protocol/packet'
import type { ContainerExited } from '#protocol/workload'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { readContext } from '#runtime/cluster-state/queries/actor-context'

export type AssumedSuccess = 'answered a request' | 'completed'

/**
 * Says whether, in one step, a container whose calls are unknown has answered a request of the test or has completed.
 *
 * @param container The context before the step that has had `effects`.
 */
export function findAssumedSuccess(
  system: ActorSystem,
  container: ContainerContext,
  effects: readonly Effect[],
): AssumedSuccess | undefined {
  if (!hasUnknownCalls(container)) return undefined
  for (const effect of effects) {
    if (effect.do !== 'send') continue
    const event = effect.event as PacketReply | ContainerExited
    if (event.type === 'container.exited' && event.exitCode === 0 && isTask(container)) return 'completed'
    if (event.type !== 'packet.reply' || event.outcome.kind !== 'response') continue
    if ((event.outcome.status ?? 0) < 500 && isTestRequest(system, event.packet)) return 'answered a request'
  }
  return undefined
}

/**
 * Whether nothing says which calls a container makes. A script makes its own calls, but the program that it starts, as
 * in `sh -c 'exec server'`, does not.
 */
function hasUnknownCalls({ program: { runs, role, behaviour }, shell }: ContainerContext): boolean {
  if ((behaviour.dependsOn ?? behaviour.program ?? behaviour.actor ?? role) !== undefined) return false
  return runs === 'behaviour' || shell.processes.some(isRunningUnsimulatedProgram)
}

/** Whether this is a regular container of a Job or of a pod that runs once, and has not been told to stop. */
const isTask = ({ config: { origin }, graceMs }: ContainerContext): boolean =>
  origin?.runsToCompletion === true && origin.field.includes('.containers[') && graceMs === 0

/**
 * Whether a request comes from the test, directly or through a dependent. Only such requests cause warnings, unlike
 * probes, webhook calls, health checks and background scripts. Those of a Job count, because a test runs a Job for its result.
 */
export function isTestRequest(system: ActorSystem, { payload, client }: Packet): boolean {
  // A mere connection would not make the container call its dependencies, unless it comes from a dependent.
  const isFromDependent = 'callChain' in payload
  if (payload.kind === 'http' ? payload.isProbe || payload.isWebhookCall : !isFromDependent) return false
  const machine = system.machineId(client)
  // A sender outside any container is the test's own traffic, unless it is a load balancer's health check.
  if (machine !== 'network-client') return machine !== undefined && machine !== 'cloud-load-balancer'
  const { owner } = system.peek(client)?.context as NetworkClientContext
  const sender = system.machineId(owner) === 'container' ? readContext<'container'>(system, owner as string) : undefined
  if (sender === undefined || isTask(sender)) return true
  if (isFromDependent) {
    // The dependent makes this call in order to answer another request, whose origin decides.
    const request = sender.dependencies?.sequences.get(client)?.waiting?.incoming.request
    return request?.type === 'packet' ? isTestRequest(system, request) : request?.type === 'http.request'
  }
  // The request comes from a shell in a container, where only a command that the test has run counts.
  const process = sender.shell.processes.find(
    ({ blocked }) => blocked?.on === 'network' && getClientAddress(sender, blocked.id) === client,
  )
  return process === undefined || process.isUserCommand === true
}
