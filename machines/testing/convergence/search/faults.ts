/** Turns each kind of systematic fault into the timed steps of a convergence fault scenario. */
import type { Cluster } from '#cluster/cluster'
import { listApiServers, listControlPlaneHosts } from '#cluster/topology/topology'
import type { WatchFailed } from '#protocol/api'
import { type Address, type CallLostEvent, getAddressHost } from '#runtime/contract'
import { crashProcess, type FaultStep, holdReflector, toFaultSteps } from '../fault-scenarios.ts'
import type { SystematicFault } from './types.ts'
import { getAddressRole, type ObservedWrite } from './writes.ts'

/** Covers a process's restart delay, a leader election, and time to act on the stale state. */
const THAW_AFTER_RESTART_MS = 40_000
const LEADER_ELECTED_ROLES = ['kube-controller-manager', 'kube-scheduler']

const WATCH_EXPIRED: WatchFailed = {
  type: 'watch.failed',
  status: {
    kind: 'Status',
    apiVersion: 'v1',
    status: 'Failure',
    code: 410,
    reason: 'Expired',
    message: 'too old resource version',
  },
}

export function createFaultSteps(
  { kind, target = '', durationMs = 0 }: SystematicFault,
  write: ObservedWrite,
): readonly FaultStep[] {
  const { process } = write
  const release: FaultStep['inject'] = ({ system }) => system.operate({ op: 'release', to: target })
  switch (kind) {
    case 'crash':
      return toFaultSteps([[0, crashProcess(process)]])
    case 'lost-response':
      return toFaultSteps([[0, (cluster) => loseResponse(cluster, write)]])
    case 'stale-cache':
      return toFaultSteps([
        [0, holdReflector(target)],
        [durationMs, release],
      ])
    case 'missed-event':
      // The failure closes the watch, so the held events that follow it are dropped.
      return toFaultSteps([
        [0, holdReflector(target)],
        [durationMs, ({ system }) => system.send(target, WATCH_EXPIRED, process)],
        [durationMs, release],
      ])
    case 'stale-restart':
      return createStaleRestartSteps(process, target, durationMs)
  }
}

function createStaleRestartSteps(process: Address, apiserver: Address, afterMs: number): readonly FaultStep[] {
  let stopped: readonly Address[] = []
  const restart = ({ faults, system }: Cluster): void => {
    if (system.snapshot(apiserver) !== undefined) stopped = faults.restartAgainst(process, apiserver)
  }
  const thaw = ({ faults, system }: Cluster): void => {
    system.operate({ op: 'release', to: apiserver })
    for (const replica of stopped) faults.start(replica)
  }
  return toFaultSteps([
    [0, ({ faults }) => faults.freezeApiServer(apiserver)],
    [afterMs, restart],
    [afterMs + THAW_AFTER_RESTART_MS, thaw],
  ])
}

/** Fails the call on the client's side. The real response then finds the call closed. */
function loseResponse({ system }: Cluster, { client, call, process }: ObservedWrite): void {
  const open = system.internals.actors.get(client)?.channels.getByNumber(call)
  if (open === undefined) return
  const event: CallLostEvent = { type: 'call.lost', channel: open.channel, reason: 'reset' }
  system.operate({ op: 'respond', to: client, number: call, event, from: process })
}

/**
 * Chooses the API server to freeze for a `stale-restart` of `process`: the one that the fewest leaders depend on, so
 * that the rest of the cluster moves on. Returns undefined if the process cannot switch servers.
 */
export function chooseApiServerToFreeze({ system, options }: Cluster, process: Address): Address | undefined {
  if (!system.hosts.includes('lb')) return undefined
  const ownHost = getAddressHost(process)
  const isOnControlPlane = listControlPlaneHosts(options).includes(ownHost)
  const role = getAddressRole(process)
  const countLeaders = (server: Address): number =>
    LEADER_ELECTED_ROLES.filter((name) => system.snapshot(`${name}/${getAddressHost(server)}`)?.value === 'leading')
      .length
  return listApiServers(options)
    .filter((server) => getAddressHost(server) !== ownHost && system.snapshot(server) !== undefined)
    .filter((server) => !isOnControlPlane || system.snapshot(`${role}/${getAddressHost(server)}`) !== undefined)
    .sort((a, b) => countLeaders(b) - countLeaders(a))
    .at(-1)
}

/** Describes a fault in one sentence. */
export function describeSystematicFault({ kind, write, target = '', durationMs = 0 }: SystematicFault): string {
  const { controller, request, occurrence } = write
  const duration = `${Number((durationMs / 1_000).toFixed(1))}s`
  const informer = `its ${target.split('/').slice(3).join('/') || target} informer`
  const consequence = {
    crash: 'crashes before the response',
    'lost-response': 'the response is lost',
    'stale-cache': `${informer} lags for ${duration}`,
    'missed-event': `${informer} misses events for ${duration}, then relists`,
    'stale-restart': `${target} freezes; ${duration} later, ${controller} restarts against it`,
  }[kind]
  return `${kind}: ${controller} sends "${request}"${occurrence > 1 ? ` (#${occurrence})` : ''} and ${consequence}`
}
