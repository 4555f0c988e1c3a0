/** The states of components over time, as lanes of a timeline diagram. */
import { groupBy } from '#actor-model/base/collections'
import type { TimelineLane, TimelineSegment, TimelineTone } from '#runtime/diagrams/timeline/types'
import { shortenAddress } from '../recording/labels.ts'
import {
  type ComponentHealth,
  findManager,
  formatStatus,
  getComponentStatus,
  getLeadership,
  hasFinished,
  isCutOff,
  isElected,
  isInstalled,
  listStatusSteps,
} from '../summaries/component-status.ts'
import {
  collectFaultTargets,
  isPlumbingProcess,
  listProcesses,
  listReplicas,
  NODE_PROGRAMS,
  type TracedProcess,
} from '../summaries/processes.ts'
import { memoizeByTrace } from '../trace/memoize.ts'
import { type ClusterTrace, findAtStep } from '../trace/trace.ts'
import { toSegments } from './object-lanes.ts'

const TONES: Readonly<Record<ComponentHealth, TimelineTone>> = {
  healthy: 'healthy',
  standby: 'standby',
  degraded: 'starting',
  stopped: 'failed',
}

/** Returns the lane of a process or of any other actor. It is empty before the start, and once the host is removed. */
export function createActorLane(trace: ClusterTrace, address: string): TimelineLane {
  const process = listProcesses(trace).find((each) => each.address === address)
  const first = process ?? trace.actors[trace.listIncarnations(address)[0] ?? -1]
  const states = listStatusSteps(trace, [address]).map((step) => {
    if (first === undefined || !isInstalled(trace, first, step)) return [step, undefined] as const
    const status = getComponentStatus(trace, address, step)
    // The state of a worker is about its object, such as an unreachable node, so it must not be coloured as good.
    const isNeutral = process === undefined && status.health === 'healthy'
    return [step, { label: formatStatus(status), tone: isNeutral ? 'waiting' : TONES[status.health] }] as const
  })
  const [label = '', ...rest] = shortenAddress(address).split('/')
  const segments = toSegments(trace, states)
  return { label, detail: rest.at(-1), actor: address, segments: process ? segments : markSkips(trace, segments) }
}

/**
 * An actor that alternates between states, as a load balancer does with each health check, stays in one of them while
 * idle time is skipped. Without a remark, a check of five seconds would seem to have taken minutes.
 */
function markSkips(trace: ClusterTrace, segments: readonly TimelineSegment[]): TimelineSegment[] {
  const skips = trace.listSkips()
  return segments.map((segment, i) => {
    const { label, startMs, endMs } = segment
    const alternates = segments[i - 2]?.label === label && segments[i + 2]?.label === label
    const spansSkip = alternates && skips.some(({ fromMs, toMs }) => startMs <= fromMs && toMs <= endMs)
    return spansSkip ? { ...segment, label: `${label}, with idle time skipped` } : segment
  })
}

function createLeadershipLane(trace: ClusterTrace, program: string): TimelineLane {
  const replicas = listReplicas(trace, program)
  const addresses = replicas.map(({ address }) => address)
  const states = listStatusSteps(trace, addresses).map((step) => {
    if (!replicas.some((replica) => isInstalled(trace, replica, step))) return [step, undefined] as const
    const { label, leaders } = getLeadership(trace, program, step)
    if (leaders.length === 0) return [step, { label, tone: 'failed' }] as const
    return [step, { label, tone: leaders.length === 1 ? 'healthy' : 'starting' }] as const
  })
  return { label: program, segments: toSegments(trace, states) }
}

/** The first election belongs to the boot, and is no change of role. */
const changesLeader = ({ segments }: TimelineLane): boolean =>
  segments.slice(0, -1).some(({ tone }) => tone === 'healthy') || segments.at(-1)?.tone === 'failed'

/** Whether a process stops in a way that no other lane shows. */
function hasNotableStop(trace: ClusterTrace, process: TracedProcess): boolean {
  const { address, program, host, machine } = process
  if (collectFaultTargets(trace).has(address)) return true
  if (isPlumbingProcess(process)) return false
  if (machine === '' || trace.topologies[0]?.pausedProcesses.includes(address)) return true
  return trace.listIncarnations(address).some((actor) => {
    const { stoppedAt = Infinity } = trace.actors[actor] ?? {}
    if (stoppedAt === Infinity) return hasFinished(trace, actor, Infinity)
    if (!isInstalled(trace, process, stoppedAt)) return false
    // A replica exits when it loses its Lease, which the lane of the leadership shows.
    if (machine === 'leading-process' && hasFinished(trace, actor, stoppedAt))
      return listReplicas(trace, program).length === 1
    // When a node loses power, its kubelet stands for its runtime and its kube-proxy.
    const isOff = findAtStep(trace.topologies, stoppedAt)?.hosts.some(({ name, isUp }) => name === host && !isUp)
    return !isOff || program === 'kubelet' || !NODE_PROGRAMS.includes(program)
  })
}

/** The kubelet stands for all processes of a node that a partition cuts off. */
const isCutOffKubelet = (trace: ClusterTrace, process: TracedProcess): boolean =>
  process.program === 'kubelet' &&
  trace.topologies.some(({ step }) => isCutOff(trace, process.host, step) && isInstalled(trace, process, step))

function listProgramLanes(trace: ClusterTrace, replicas: readonly [TracedProcess, ...TracedProcess[]]): TimelineLane[] {
  const [{ program, address }] = replicas
  // A user's controller gets a second replica only when another controller manager takes over.
  const hasMoved = replicas.length > 1 && findManager(trace, address) !== undefined
  if (hasMoved) return replicas.map((replica) => createActorLane(trace, replica.address))
  const leadership = replicas.some(isElected) ? createLeadershipLane(trace, program) : undefined
  const hasNewLeader = leadership !== undefined && changesLeader(leadership)
  const lanes = replicas.flatMap((replica) => {
    if (hasNotableStop(trace, replica) || isCutOffKubelet(trace, replica))
      return createActorLane(trace, replica.address)
    if (program !== 'etcd') return []
    const lane = createActorLane(trace, replica.address)
    const leavesRole = lane.segments.slice(0, -1).some(({ tone }) => tone !== 'starting')
    return hasNewLeader || leavesRole ? lane : []
  })
  return hasNewLeader && replicas.length > 1 ? [leadership, ...lanes] : lanes
}

/** Lists the components that stop or change their role, and the leadership of each program whose leader changes. */
export const listComponentLanes = memoizeByTrace((trace): readonly TimelineLane[] =>
  groupBy(listProcesses(trace), ({ program }) => program).flatMap((replicas) => listProgramLanes(trace, replicas)),
)

/** Lists the lanes of the given processes, with the leadership of each program whose replicas are all among them. */
export function listProcessLanes(trace: ClusterTrace, addresses: ReadonlySet<string>): TimelineLane[] {
  return groupBy(listProcesses(trace), ({ program }) => program).flatMap((replicas) => {
    const selected = replicas.filter(({ address }) => addresses.has(address))
    const lanes = selected.map(({ address }) => createActorLane(trace, address))
    const hasElection = replicas.length > 1 && selected.length === replicas.length && replicas.some(isElected)
    return hasElection ? [createLeadershipLane(trace, replicas[0].program), ...lanes] : lanes
  })
}
