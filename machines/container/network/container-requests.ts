/** Runs a `network-client` actor for each shell process that waits for the network. */

import { type Effect, getAddressHost, hashString, send, spawn } from '#actor-model/contract'
import { nodeNetworkActor } from '#protocol/cni'
import type { ContainerInput } from '#protocol/workload'
import type { ShellState } from '../shell/process.ts'
import { type NetworkClientAddress, type NetworkRequest, networkClientActor } from './types.ts'

type Container = Pick<ContainerInput, 'id' | 'runtime' | 'network' | 'config'>

export const getNetfilterAddress = ({ runtime }: Container) => nodeNetworkActor.at(getAddressHost(runtime))
export const getClientAddress = ({ runtime, id }: Container, name: number | string) =>
  networkClientActor.at(getAddressHost(runtime), id, name)

export function spawnNetworkClient(
  container: Container,
  address: NetworkClientAddress,
  request: NetworkRequest,
  ip = container.network?.ip ?? '',
): Effect {
  const source = {
    ip,
    firstHop: getNetfilterAddress(container),
    ...((request.review ?? request.kubectl) && { apiserver: container.config.apiserver }),
  }
  const owner = { pod: container.network?.pod ?? '', name: container.config.metadata.name }
  return spawn(address, 'network-client', {
    type: 'request.start',
    id: hashString(address) >>> 10,
    source,
    request: request.kubectl ? { ...request, kubectl: { ...request.kubectl, container: owner } } : request,
  })
}

export const listNetworkWaits = ({ processes }: ShellState) =>
  processes.flatMap(({ blocked }) => (blocked?.on === 'network' ? [blocked] : []))

/** A crash or an OOM kill ends the container without a step of the shell, and its commands must not go on. */
export const stopKubectlCommands = (container: Container, shell: ShellState): Effect[] =>
  listNetworkWaits(shell)
    .filter(({ request }) => request.kubectl !== undefined)
    .map(({ id }) => send(getClientAddress(container, id), { type: 'client.close' }))

/** Starts the clients of new requests, and closes those whose process has resumed or was killed. */
export function syncNetworkClients(container: Container, previous: ShellState, next: ShellState): readonly Effect[] {
  if (next.requestCount === 0) return []
  const waits = listNetworkWaits(next)
  return [
    ...listNetworkWaits(previous)
      .filter(({ id }) => !waits.some((wait) => wait.id === id))
      .map(({ id }) => send(getClientAddress(container, id), { type: 'client.close' })),
    ...waits
      .filter(({ id }) => id > previous.requestCount)
      .map(({ id, request }) => spawnNetworkClient(container, getClientAddress(container, id), request)),
  ]
}
