/** When a container counts as overloaded, and how that is explained. Neither affects what the container does. */
import { formatDuration } from '#base/time/duration'
import {
  countJobs,
  divideCores,
  getLongestDelayMs,
  getMaxCores,
  getSteadyCores,
  isRunnable,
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

function describeBottleneck(cpu: NodeCpu, queue: RunQueue): string {
  const getDemand = (each: RunQueue): number => {
    const jobCores = isRunnable(each) ? each.running.length : 0
    // Steady usage has its own threads, also beside a program.
    return Math.min(jobCores + getSteadyCores(cpu, each), getMaxCores({ ...each, isSingleThreaded: false }, cpu.cores))
  }
  const granted = divideCores(cpu, getDemand)
  const shareMillis = toMillis(granted.get(queue))
  const neighbours = [...granted].filter(([each]) => each !== queue)
  if (shareMillis < toMillis(getDemand(queue)))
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

/**
 * Returns the reason that a client reports if its request is too slow.
 *
 * @param queued The number of requests in the queue, including this one.
 * @param threads How many of them the server works on at a time.
 */
export function describeCpuWait(server: string, cpuMs: number, queued: number, threads: number): string {
  const cost = formatDuration(cpuMs)
  if (queued <= threads)
    return `${server} needs ${cost} of CPU time for a request, within its limit and its share of the node`
  return `${server} is overloaded: ${describeQueue(queued)}, ${cost} each`
}
