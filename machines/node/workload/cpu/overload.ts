/** When a container counts as overloaded, and how that is explained. Neither affects what the container does. */
import { formatDuration } from '#base/time/duration'
import {
  countJobs,
  divideCores,
  getLongestDelayMs,
  getMaxCores,
  isRunnable,
  type NodeCpu,
  type RunQueue,
} from './run-queues.ts'

/** Half of the shortest timeout of a probe, so that an overload is known before a probe fails because of it. */
const OVERLOAD_DELAY_MS = 500

const describeQueue = (count: number): string => (count === 1 ? '1 request needs CPU' : `${count} requests need CPU`)

function describeBottleneck({ cores, queues }: NodeCpu, queue: RunQueue): string {
  const getDemand = (each: RunQueue) => Math.min(each.running.length, getMaxCores(each, cores))
  const shareMillis = Math.round(1_000 * (divideCores(cores, queues.filter(isRunnable), getDemand).get(queue) ?? 0))
  if (shareMillis < Math.round(1_000 * getDemand(queue))) return `its share of the busy node is ${shareMillis}m`
  if (shareMillis === queue.limitMillis) return `its limit is ${queue.limitMillis}m`
  if (shareMillis === queue.podLimitMillis) return `the limit of its pod is ${queue.podLimitMillis}m`
  return queue.isSingleThreaded ? 'its program uses only one core' : 'it uses all cores of its node'
}

/** Returns why the container is overloaded, or undefined if it is not. */
export function detectOverload(cpu: NodeCpu, queue: RunQueue): string | undefined {
  if (!isRunnable(queue) || getLongestDelayMs(queue) < OVERLOAD_DELAY_MS) return undefined
  return `${describeQueue(countJobs(queue))}, and ${describeBottleneck(cpu, queue)}`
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
