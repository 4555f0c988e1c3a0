/**
 * Derives the state and the health of a component, such as `etcd/cp-1`, at one step of a recorded run, for the
 * inspector and for pictures. For example, an etcd follower is on `standby`, and an API server that cannot reach etcd
 * is `degraded`. Start with `getComponentStatus`. `getLeadership` says which replica leads.
 */

import { isWithinState } from '#runtime/diagrams/statechart/model'
import { listEtcdVoters } from '../trace/etcd-voters.ts'
import { getStateLabel, getStateWords } from '../trace/state-names.ts'
import { type ClusterTrace, findAtStep, type TracedActor } from '../trace/trace.ts'
import { getBoxAddress, getProgram, listReplicas, skipOpeningSteps, type TracedProcess } from './processes.ts'

export type ComponentHealth = 'healthy' | 'standby' | 'degraded' | 'stopped'

export interface ComponentStatus {
  /** The active state, or else `stopped` or `paused`. That of a built-in process is in lower case, as these are. */
  readonly label: string
  readonly health: ComponentHealth
  /** The actor whose statechart shows the state; -1 if none has started. */
  readonly actor: number
  /** Why the component is degraded, if its state does not show that. */
  readonly problem?: 'cut off' | 'no etcd'
}

/** The states in which these machines work or stand by. In any other, they are degraded. */
const HEALTH_BY_STATE = new Map<string, Readonly<Record<string, ComponentHealth>>>([
  [
    'etcd',
    {
      'serving.role.leader': 'healthy',
      'serving.role.follower.withLeader': 'standby',
      'serving.role.learner.withLeader': 'standby',
    },
  ],
  ['kube-apiserver', { ready: 'healthy' }],
  ['leading-process', { leading: 'healthy', standby: 'standby' }],
  ['kubelet', { 'pods.serving': 'healthy' }],
  ['containerd', { serving: 'healthy' }],
  ['kube-proxy', { synced: 'healthy', syncing: 'healthy', dirty: 'healthy' }],
  ['cluster-autoscaler', { idle: 'healthy', scanning: 'healthy', growing: 'healthy', coolingDown: 'healthy' }],
  ['cloud-api', { healthy: 'healthy' }],
])

/** Describes the active states of an actor, whether or not it still runs. */
function describeStates(trace: ClusterTrace, actor: number, step: number): ComponentStatus {
  const { machine = '', address, process, isSpawned } = trace.actors[actor] ?? {}
  const states = trace.getStates(actor, step)
  const isIn = (state: string) => states.some((path) => isWithinState(path, state))
  const isBuiltInProcess = trace.isCluster && address === process && !isSpawned
  const label = isBuiltInProcess ? getStateWords(trace, actor, step) : getStateLabel(trace, actor, step)
  const healthByState = HEALTH_BY_STATE.get(machine)
  if (healthByState === undefined) return { label, health: 'healthy', actor }
  return { label, health: Object.entries(healthByState).find(([state]) => isIn(state))?.[1] ?? 'degraded', actor }
}

/** Whether an actor has ended by itself, in a final state. */
export function hasFinished(trace: ClusterTrace, actor: number, step: number): boolean {
  const { states = [] } = trace.statecharts.get(trace.actors[actor]?.machine ?? '') ?? {}
  const active = trace.getStates(actor, step)
  return states.some(({ type, parent, path }) => type === 'final' && parent === '' && active.includes(path))
}

/** @param address The address of a process, such as `kubelet/node-1`, or of any other actor. */
export function getComponentStatus(trace: ClusterTrace, address: string, atStep: number): ComponentStatus {
  const step = skipOpeningSteps(trace, atStep)
  const actor = trace.listIncarnations(address).findLast((id) => (trace.actors[id]?.firstStep ?? 0) <= step) ?? -1
  const traced = trace.actors[actor]
  if (traced === undefined) return { label: 'stopped', health: 'stopped', actor }
  const status = describeStates(trace, actor, step)
  // A service is meant to keep running, but a worker or a spawned actor may have completed its work.
  const isService = HEALTH_BY_STATE.has(traced.machine) || trace.actors[traced.parent]?.machine === 'unit'
  if (!isService && hasFinished(trace, actor, step)) return { ...status, health: 'standby' }
  if (step >= traced.stoppedAt) {
    const manager = findManager(trace, address)
    const standsBy = manager !== undefined && getComponentStatus(trace, manager, step).health === 'standby'
    return standsBy ? { label: 'standby', health: 'standby', actor } : { label: 'stopped', health: 'stopped', actor }
  }
  if (findAtStep(trace.topologies, step)?.pausedProcesses.includes(traced.process))
    return { label: 'paused', health: 'stopped', actor }
  const problem = findProblem(trace, traced, step)
  return problem === undefined ? status : { ...status, health: 'degraded', problem }
}

/** Returns the controller manager of a user's controller, which runs only while that manager leads. */
export function findManager(trace: ClusterTrace, address: string): string | undefined {
  const actor = trace.actors[trace.listIncarnations(address)[0] ?? -1]
  return actor && actor.process !== address && getBoxAddress(actor) === address ? actor.process : undefined
}

function findProblem(trace: ClusterTrace, { machine, host }: TracedActor, step: number): ComponentStatus['problem'] {
  if (machine === 'kube-apiserver') return reachesEtcd(trace, host, step) ? undefined : 'no etcd'
  // A runtime needs no other host, and the role of an etcd member shows whether it reaches its peers.
  if (machine === 'containerd' || machine === 'netfilter' || machine === 'etcd') return undefined
  return isCutOff(trace, host, step) ? 'cut off' : undefined
}

export function listUnreachableHosts(trace: ClusterTrace, host: string, step: number): string[] {
  const { partitions = [] } = findAtStep(trace.topologies, step) ?? {}
  return partitions.filter(([from]) => from === host).map(([, to]) => to)
}

/** Whether a process has been installed, and neither its host nor its etcd member has been removed since. */
export function isInstalled(
  trace: ClusterTrace,
  { address, host, firstStep }: Pick<TracedProcess, 'address' | 'host' | 'firstStep'>,
  step: number,
): boolean {
  const { hosts = [], etcdMembers } = findAtStep(trace.topologies, step) ?? {}
  if (getProgram(address) === 'etcd' && etcdMembers?.every((member) => member.host !== host)) return false
  return firstStep <= skipOpeningSteps(trace, step) && !hosts.some(({ name, isRemoved }) => isRemoved && name === host)
}

const listInstalledReplicas = (trace: ClusterTrace, program: string, step: number): TracedProcess[] =>
  listReplicas(trace, program).filter((replica) => isInstalled(trace, replica, step))

/** A partition has two sides. It is a problem for the side that has lost all other API servers, or their load balancer. */
export function isCutOff(trace: ClusterTrace, host: string, step: number): boolean {
  const unreachable = listUnreachableHosts(trace, host, step)
  if (unreachable.length === 0) return false
  return ['kube-apiserver', 'load-balancer'].some((program) => {
    const servers = listInstalledReplicas(trace, program, step).filter((server) => server.host !== host)
    return servers.length > 0 && servers.every((server) => unreachable.includes(server.host))
  })
}

function reachesEtcd(trace: ClusterTrace, host: string, step: number): boolean {
  const members = listReplicas(trace, 'etcd')
  if (getLeadership(trace, 'etcd', step).leaders.length === 0) return false
  const unreachable = listUnreachableHosts(trace, host, step)
  // An API server with a local member uses no other.
  const local = members.filter((member) => member.host === host)
  return (local.length > 0 ? local : members).some((member) => {
    const { health } = getComponentStatus(trace, member.address, step)
    return !unreachable.includes(member.host) && (health === 'healthy' || health === 'standby')
  })
}

/** Whether the replicas of a process's program elect a leader. */
export const isElected = ({ program, machine }: TracedProcess): boolean =>
  program === 'etcd' || machine === 'leading-process'

export interface Leadership {
  /** Such as `cp-2 leads`, `no leader` or `no quorum: 1/3`. */
  readonly label: string
  /** The addresses of the replicas that act as the leader. A deposed leader does so until it notices, if a quorum runs. */
  readonly leaders: readonly string[]
  /** Set if etcd has no quorum: the most voters that run and reach one member, and the number of all voters. */
  readonly lostQuorum?: { readonly available: number; readonly voters: number }
}

/** Counts the most votes that one of the hosts could collect. A vote needs a link in both directions. */
function countLargestElectorate(trace: ClusterTrace, hosts: readonly string[], step: number): number {
  const reaches = (from: string, to: string): boolean => !listUnreachableHosts(trace, from, step).includes(to)
  const countVotes = (candidate: string): number =>
    hosts.filter((voter) => reaches(candidate, voter) && reaches(voter, candidate)).length
  return Math.max(0, ...hosts.map(countVotes))
}

/** Derives who leads a program, such as `etcd` or `kube-scheduler`, from the states of its replicas. */
export function getLeadership(trace: ClusterTrace, program: string, atStep: number): Leadership {
  const step = skipOpeningSteps(trace, atStep)
  const replicas = listInstalledReplicas(trace, program, step).map((replica) => ({
    ...replica,
    ...getComponentStatus(trace, replica.address, step),
  }))
  const voters = program === 'etcd' ? listEtcdVoters(trace, step) : replicas.map(({ host }) => host)
  const running = replicas.filter(({ host, health }) => voters.includes(host) && health !== 'stopped')
  // A leader without a quorum commits nothing, although it steps down only after an election timeout.
  if (program === 'etcd' && voters.length > 0) {
    const hosts = running.map(({ host }) => host)
    const available = countLargestElectorate(trace, hosts, step)
    const lostQuorum = { available, voters: voters.length }
    if (2 * available <= voters.length)
      return { label: `no quorum: ${available}/${voters.length}`, leaders: [], lostQuorum }
  }
  const leaders = running.filter(({ actor }) => describeStates(trace, actor, step).health === 'healthy')
  if (leaders.length === 0) return { label: 'no leader', leaders: [] }
  const label = `${leaders.map(({ host }) => host).join(' and ')} ${leaders.length === 1 ? 'leads' : 'lead'}`
  return { label, leaders: leaders.map(({ address }) => address) }
}

/** Lists the steps at which the status of one of the addresses may change, in ascending order. */
export function listStatusSteps(trace: ClusterTrace, addresses: readonly string[]): number[] {
  const members = addresses.map(getProgram).includes('kube-apiserver') ? listReplicas(trace, 'etcd') : []
  const managers = addresses.flatMap((address) => findManager(trace, address) ?? [])
  const sources = [...addresses, ...managers, ...members.map(({ address }) => address)]
  const changes = new Set(trace.topologies.map(({ step }) => step))
  for (const actor of sources.flatMap((address) => trace.listIncarnations(address))) {
    const { steps = [], firstStep = 0, stoppedAt = Infinity } = trace.actors[actor] ?? {}
    // Steps share their arrays of states, so an actor with thousands of steps has only a few to describe.
    const descriptions = new Map<unknown, string>()
    let previous = ''
    for (const step of steps) {
      const states = trace.steps[step]?.states
      const description = descriptions.getOrInsertComputed(states, () =>
        JSON.stringify(describeStates(trace, actor, step)),
      )
      if (description !== previous) changes.add(step)
      previous = description
    }
    changes.add(firstStep).add(stoppedAt)
  }
  return [...changes].filter(Number.isFinite).sort((a, b) => a - b)
}

/** For example `pre-candidate` or `ready, no etcd`. */
export const formatStatus = ({ label, problem }: ComponentStatus): string => (problem ? `${label}, ${problem}` : label)
