/** When a container counts as slowed or overloaded, and how that is explained. None of it affects what the container does. */
import { formatDuration } from '#base/time/duration'
import {
  type CpuJob,
  countJobs,
  divideCores,
  getDelayMs,
  getLongestDelayMs,
  getMaxCores,
  getSteadyCores,
  isRunnable,
  type LostTime,
  type NodeCpu,
  type RunQueue,
} from './run-queues.ts'

/** Half of the shortest timeout of a probe, so that an overload is known before a probe fails because of it. */
const OVERLOAD_DELAY_MS = 500

const describeQueue = (count: number): string => (count === 1 ? '1 request needs CPU' : `${count} requests need CPU`)

const toMillis = (cores = 0): number => Math.round(1_000 * cores)

/** Names the container that gets most of the cores, as the end of a sentence. */
function describeLargestUser(users: readonly (readonly [RunQueue, number])[]): string {
  const [largest] = users.toSorted(([, a], [, b]) => b - a)
  if (largest === undefined) return ''
  const [{ name }, cores] = largest
  return `, while ${name} uses ${toMillis(cores)}m`
}

function getDemand(cpu: NodeCpu, queue: RunQueue): number {
  const jobCores = isRunnable(queue) ? queue.running.length : 0
  // Steady usage has its own threads, also beside a program.
  return Math.min(jobCores + getSteadyCores(cpu, queue), getMaxCores({ ...queue, isSingleThreaded: false }, cpu.cores))
}

function describeBottleneck(cpu: NodeCpu, queue: RunQueue): string {
  const granted = divideCores(cpu, (each) => getDemand(cpu, each))
  const shareMillis = toMillis(granted.get(queue))
  const neighbours = [...granted].filter(([each]) => each !== queue)
  if (shareMillis < toMillis(getDemand(cpu, queue)))
    return `its share of the busy node is ${shareMillis}m${describeLargestUser(neighbours)}`
  const siblings = neighbours.filter(([{ podUid }]) => podUid === queue.podUid)
  const podMillis = siblings.reduce((total, [, cores]) => total + toMillis(cores), shareMillis)
  const isAtLimit = shareMillis === queue.limitMillis
  const isPodAtLimit = queue.podLimitMillis > 0 && podMillis >= queue.podLimitMillis
  if (isPodAtLimit && (!isAtLimit || siblings.length > 0))
    return `the limit of its pod is ${queue.podLimitMillis}m${describeLargestUser(siblings)}`
  if (isAtLimit) return `its limit is ${queue.limitMillis}m`
  return queue.isSingleThreaded ? 'its program uses only one core' : 'it uses all cores of its node'
}

/** Returns why the container is overloaded, or undefined if it is not. */
export function detectOverload(cpu: NodeCpu, queue: RunQueue): string | undefined {
  if (!isRunnable(queue) || getLongestDelayMs(queue) < OVERLOAD_DELAY_MS) return undefined
  const steadyUsage = queue.steadyMillis > 0 ? ` besides a steady ${queue.steadyMillis}m` : ''
  return `${describeQueue(countJobs(queue))}${steadyUsage}, and ${describeBottleneck(cpu, queue)}`
}

/** A delay is worth naming if it is more than this part of a request's time. */
const NOTABLE_FRACTION = 0.1

function describeBusyNode(cpu: NodeCpu): string {
  const [largest] = [...divideCores(cpu, (each) => getDemand(cpu, each))].sort(([, a], [, b]) => b - a)
  return largest === undefined ? 'its busy node' : `its busy node, where ${largest[0].name} uses the most CPU`
}

/** Names what a job has lost time to, such as `its CPU limit of 150m`. Returns undefined if it was hardly delayed. */
export function detectSlowdown(cpu: NodeCpu, queue: RunQueue, job: CpuJob): string | undefined {
  const delayMs = getDelayMs(queue, job)
  const notableMs = NOTABLE_FRACTION * (delayMs + job.cpuMs - job.remainingMs)
  if (delayMs <= notableMs) return undefined
  const getLostMs = (cause: keyof LostTime): number => queue.lost[cause] - job.lostBefore[cause]
  const isNotable = (cause: keyof LostTime): boolean => getLostMs(cause) > NOTABLE_FRACTION * delayMs
  const causes: string[] = []
  if (isNotable('limitMs')) causes.push(`its CPU limit of ${queue.limitMillis}m`)
  if (isNotable('podLimitMs')) causes.push(`its pod's CPU limit of ${queue.podLimitMillis}m`)
  if (isNotable('nodeMs')) causes.push(describeBusyNode(cpu))
  if (causes.length > 0) return causes.join(' and ')
  return `earlier requests, which occupy ${queue.isSingleThreaded ? 'its only thread' : 'all cores of its node'}`
}

/** Adds a result of `detectSlowdown` to one of `describeCpuWait`. */
export const addSlowdown = (wait: string, slowdown: string | undefined): string =>
  slowdown === undefined ? wait : `${wait}, and is slowed by ${slowdown}`

/**
 * Returns the reason that a client reports if its request is too slow.
 *
 * @param queued The number of requests in the queue, including this one.
 * @param threads How many of them the server works on at a time.
 */
export function describeCpuWait(server: string, cpuMs: number, queued: number, threads: number): string {
  const cost = formatDuration(cpuMs)
  if (queued <= threads) return `${server} needs ${cost} of CPU time for a request`
  return `${server} is overloaded: ${describeQueue(queued)}, ${cost} each`
}
