/** Injects faults at times derived from the seed, as `orrery check` does during a scenario. */

import type { Cluster } from '#cluster/cluster'
import { listWorkers } from '#cluster/topology/node-membership'
import { listControlPlaneHosts } from '#cluster/topology/topology'
import { UsageError } from '#cluster/usage-error'
import { type Address, deriveRandom } from '#runtime/contract'

/** Which random faults to inject, how often and for how long. */
export interface FaultProfile {
  /** The mean interval between faults. */
  readonly everyMs: number
  /** The virtual time at which injection stops and any active fault is reverted. */
  readonly untilMs: number
  readonly kinds: readonly FaultKind[]
}
/** A process crash, host power loss, network partition, process pause, connection reset or network delay. */
export type FaultKind = 'crash' | 'power' | 'partition' | 'pause' | 'reset' | 'delay'
export const FAULT_KINDS: readonly FaultKind[] = ['crash', 'power', 'partition', 'pause', 'reset', 'delay']

/** A fault that was injected. Times are virtual milliseconds since power-on. */
export interface InjectedFault {
  readonly at: number
  readonly description: string
  readonly kind: FaultKind
  /** A process address for `crash` and `pause`; otherwise a host name. */
  readonly target: Address
  /** The second host of a `partition`, `delay` or `reset`. */
  readonly peer: string
  /** When the fault is reverted; undefined for the instantaneous `crash` and `reset`. */
  readonly until: number | undefined
}

/**
 * Injects random faults while the cluster runs. At most one fault is active at a time, so that a quorum survives.
 *
 * @returns The faults injected so far. The list grows as the cluster runs.
 * @throws {UsageError} When the profile has an unknown fault kind or a time that is not positive.
 */
export function injectRandomFaults(cluster: Cluster, faultProfile: FaultProfile): readonly InjectedFault[] {
  if (!faultProfile.kinds.every((kind) => FAULT_KINDS.includes(kind)))
    throw new UsageError(
      `unknown fault kind in "${faultProfile.kinds.join(', ')}"; choose from ${FAULT_KINDS.join(', ')}`,
    )
  if (!(faultProfile.everyMs > 0 && faultProfile.untilMs > 0))
    throw new UsageError('the fault interval (--every, everyMs) and end (--until, untilMs) must be greater than zero')
  const injected: InjectedFault[] = []
  const seed = deriveRandom(cluster.system.seed, 'weather')
  let [count, nextFaultAt] = [0, faultProfile.everyMs * (0.5 + randomFraction(seed, 'first'))]
  let activeFault: InjectedFault | undefined
  cluster.addObserver(() => {
    if (activeFault?.until !== undefined && cluster.now >= activeFault.until) {
      revertFault(cluster, activeFault)
      activeFault = undefined
    }
    if (activeFault !== undefined || cluster.now < nextFaultAt || cluster.now >= faultProfile.untilMs) return
    const fault = chooseRandomFault(cluster, faultProfile, deriveRandom(seed, count))
    count++
    nextFaultAt = cluster.now + faultProfile.everyMs * 2 * randomFraction(seed, `pause ${count}`)
    if (fault === undefined) return
    applyFault(cluster, fault)
    injected.push(fault)
    if (fault.until !== undefined) activeFault = fault
  })
  return injected
}

/** Injects the given faults at their recorded times, to reproduce or shrink a run. They must be sorted by time. */
export function injectFaults(cluster: Cluster, faults: readonly InjectedFault[]): void {
  let nextIndex = 0
  const activeFaults = new Set<InjectedFault>()
  // Keeps the timing exact even if the write that triggered the original observation no longer happens.
  for (const { at } of faults) cluster.clock.scheduleObservation(at)
  cluster.addObserver(() => {
    for (const fault of activeFaults) {
      if (cluster.now < (fault.until ?? 0)) continue
      revertFault(cluster, fault)
      activeFaults.delete(fault)
    }
    for (let fault = faults[nextIndex]; fault !== undefined && cluster.now >= fault.at; fault = faults[nextIndex]) {
      nextIndex++
      if (cluster.system.snapshot(fault.target) === undefined && targetsProcess(fault)) continue
      applyFault(cluster, fault)
      if (fault.until !== undefined) activeFaults.add(fault)
    }
  })
}

const randomFraction = (seed: number, label: string): number => deriveRandom(seed, label) / 2 ** 32
const pick = <T>(options: readonly T[], seed: number, label: string): T =>
  options[deriveRandom(seed, label) % options.length] as T
const targetsProcess = ({ kind }: { readonly kind: FaultKind }): boolean => kind === 'crash' || kind === 'pause'

/** Returns undefined when a process fault is chosen for a host that runs no eligible process. */
function chooseRandomFault(
  cluster: Cluster,
  { kinds, untilMs }: FaultProfile,
  seed: number,
): InjectedFault | undefined {
  const kind = pick(kinds, seed, 'kind')
  const host = pick(
    [...listControlPlaneHosts(cluster.options), ...listWorkers(cluster).map(({ name }) => name)],
    seed,
    'host',
  )
  const others = cluster.system.hosts.filter((candidate) => candidate !== host)
  const peer = pick(others, seed, 'other')
  const process = pick(listHostProcesses(cluster, host), seed, 'process') as Address | undefined
  const target = targetsProcess({ kind }) ? process : host
  if (target === undefined) return undefined
  const at = cluster.now
  const durationMs = Math.min(2_000 + (deriveRandom(seed, 'lasts') % 58_000), untilMs - at)
  const until = kind === 'crash' || kind === 'reset' ? undefined : at + durationMs
  const fault = { at, kind, target, peer, until }
  return { ...fault, description: describeFault(fault, Math.round(durationMs)) }
}

function describeFault({ kind, target, peer }: Omit<InjectedFault, 'description'>, durationMs: number): string {
  switch (kind) {
    case 'crash':
      return `crash ${target}`
    case 'pause':
      return `pause ${target} for ${durationMs} ms`
    case 'power':
      return `power off ${target} for ${durationMs} ms`
    case 'partition':
      return `partition ${target} from ${peer} for ${durationMs} ms`
    case 'delay':
      return `delay ${target} to ${peer} by ${NETWORK_DELAY_MS} ms for ${durationMs} ms`
    case 'reset':
      return `reset ${target} and ${peer}`
  }
}

const NETWORK_DELAY_MS = 300

function applyFault({ faults }: Cluster, { kind, target, peer }: InjectedFault): void {
  switch (kind) {
    case 'crash':
      return faults.crash(target)
    case 'pause':
      return faults.pause(target)
    case 'power':
      return faults.powerOff(target)
    case 'partition':
      return faults.partition(target, peer)
    case 'delay':
      return faults.delay(target, peer, NETWORK_DELAY_MS)
    case 'reset':
      return faults.reset(target, peer)
  }
}

function revertFault({ faults }: Cluster, { kind, target, peer }: InjectedFault): void {
  switch (kind) {
    case 'pause':
      return faults.resume(target)
    case 'power':
      return faults.powerOn(target)
    case 'partition':
      return faults.heal(target, peer)
    case 'delay':
      return faults.delay(target, peer, 0)
    default:
  }
}

/** Lists the running Kubernetes, etcd and container runtime processes of a host. */
function listHostProcesses(cluster: Cluster, host: string): Address[] {
  const { actors } = cluster.system.internals
  return [...actors]
    .filter(
      ([address, { incarnation }]) =>
        incarnation.host === host && incarnation.process === address && isFaultTarget(address),
    )
    .map(([address]) => address)
}
const isFaultTarget = (address: Address): boolean =>
  /^(etcd|kube-[a-z-]+|kubelet|containerd|cri-o|docker)\/[^/]+$/.test(address)
