/**
 * How the containers of a node work off their queues. Modelled on Linux's CFS bandwidth control
 * (Documentation/scheduler/sched-bwc.rst) and on the kubelet's `MilliCPUToShares` and `MilliCPUToQuota`. There are no
 * time slices: between two events, each container runs at a constant speed. Steady usage is spread evenly over time,
 * so it causes no events of its own.
 */

import { sumBy } from '#actor-model/base/collections'
import { SortedMap } from '#actor-model/base/sorted-map'
import type { Address } from '#actor-model/contract'
import type { CpuSettings } from './types.ts'

export const CPU_PERIOD_MS = 100
const MIN_QUOTA_MS = 1
const MIN_SHARES = 2
/** A remainder below this is a rounding error. */
const EPSILON_MS = 1e-6

/** The time that a container's work has lost to its own limit, to that of its pod, and to other work on the node. */
export interface LostTime {
  readonly limitMs: number
  readonly podLimitMs: number
  readonly nodeMs: number
}

export interface CpuJob {
  readonly containerId: string
  readonly owner: Address
  readonly id: number
  readonly cpuMs: number
  /** The value of `RunQueue.lost` when the job was added. */
  readonly lostBefore: LostTime
  readonly remainingMs: number
  /** When the job would end on a core of its own, on the scale of `RunQueue.clockMs`. */
  readonly idealEndMs: number
}

export interface RunQueue extends CpuSettings {
  readonly containerId: string
  /** One job for each busy thread. */
  readonly running: readonly CpuJob[]
  /** The other jobs, by consecutive numbers from `startedCount` on. */
  readonly waiting: SortedMap<CpuJob>
  readonly startedCount: number
  /** A clock that runs only while the container has work and is not paused. */
  readonly clockMs: number
  /** The CPU time that the container's jobs have used in all. */
  readonly usedMs: number
  /** Only explanations read this. */
  readonly lost: LostTime
}

export interface QuotaPeriod {
  readonly usedMs: number
  readonly remainingMs: number
}

export interface NodeCpu {
  readonly cores: number
  readonly queues: readonly RunQueue[]
  /** The current periods, by container ID or pod UID. One begins with the first work after the previous one. */
  readonly periods: Readonly<Record<string, QuotaPeriod>>
}

const NEW_PERIOD: QuotaPeriod = { usedMs: 0, remainingMs: CPU_PERIOD_MS }

export const createRunQueue = (containerId: string, settings: CpuSettings): RunQueue => ({
  ...settings,
  containerId,
  running: [],
  waiting: SortedMap.of(),
  startedCount: 0,
  clockMs: 0,
  usedMs: 0,
  lost: { limitMs: 0, podLimitMs: 0, nodeMs: 0 },
})

export function addJob(queue: RunQueue, owner: Address, id: number, cpuMs: number): RunQueue {
  const { containerId, lost: lostBefore } = queue
  const job = { containerId, owner, id, cpuMs, lostBefore, remainingMs: cpuMs, idealEndMs: queue.clockMs + cpuMs }
  return { ...queue, waiting: queue.waiting.set(String(queue.startedCount + queue.waiting.size), job) }
}

export const countJobs = ({ running, waiting }: RunQueue): number => running.length + waiting.size
export const isRunnable = (queue: RunQueue): boolean => countJobs(queue) > 0 && !queue.isPaused

/** Returns how many cores the container can keep busy on a node without other work. */
export function getMaxCores(settings: CpuSettings, nodeCores: number): number {
  const limits = [settings.limitMillis, settings.podLimitMillis].filter((millis) => millis > 0)
  return Math.min(settings.isSingleThreaded ? 1 : nodeCores, ...limits.map((millis) => millis / 1_000))
}

/** Returns the time for which a job has been without a core. */
export const getDelayMs = ({ clockMs }: RunQueue, job: CpuJob): number => clockMs + job.remainingMs - job.idealEndMs

/** Returns the longest time for which an unfinished job has been without a core. */
export function getLongestDelayMs(queue: RunQueue): number {
  const { running, waiting, startedCount } = queue
  const oldest = running.concat(waiting.get(String(startedCount)) ?? [])
  return Math.max(0, ...oldest.map((job) => getDelayMs(queue, job)))
}

const countJobThreads = ({ isPaused, running }: RunQueue): number => (isPaused ? 0 : running.length)
const countSteadyThreads = ({ isPaused, steadyMillis }: RunQueue): number =>
  isPaused ? 0 : Math.ceil(steadyMillis / 1_000)

/** Returns the part of a cgroup's CPU to which its steady usage is entitled. All threads have the same weight. */
function getSteadyFraction(members: readonly RunQueue[]): number {
  const threads = sumBy(members, countSteadyThreads)
  return threads === 0 ? 0 : threads / (threads + sumBy(members, countJobThreads))
}

function getSteadyMillisWithinLimit(queue: RunQueue): number {
  if (queue.isPaused) return 0
  if (queue.limitMillis === 0) return queue.steadyMillis
  return Math.min(queue.steadyMillis, queue.limitMillis * getSteadyFraction([queue]))
}

/** Returns how many cores the steady usage may take within the limits of its container and its pod. */
export function getSteadyCores({ queues }: NodeCpu, queue: RunQueue): number {
  if (countSteadyThreads(queue) === 0) return 0
  const cores = getSteadyMillisWithinLimit(queue) / 1_000
  if (queue.podLimitMillis === 0) return cores
  const members = queues.filter(({ podUid }) => podUid === queue.podUid)
  const allowedMillis = queue.podLimitMillis * getSteadyFraction(members)
  return cores * Math.min(1, allowedMillis / sumBy(members, getSteadyMillisWithinLimit))
}

/** Lists what is left for jobs of the container's quota and of its pod's in their current periods. */
function listQuotas(cpu: NodeCpu, queue: RunQueue) {
  const limits = [
    { key: queue.containerId, millis: queue.limitMillis },
    { key: queue.podUid, millis: queue.podLimitMillis },
  ]
  return limits
    .filter(({ millis }) => millis > 0)
    .map(({ key, millis }) => {
      const period = cpu.periods[key] ?? NEW_PERIOD
      const quotaMs = Math.max(MIN_QUOTA_MS, (millis * CPU_PERIOD_MS) / 1_000)
      const isMember = ({ containerId, podUid }: RunQueue) => containerId === key || podUid === key
      const steadyCores = sumBy(cpu.queues, (each) => (isMember(each) ? getSteadyCores(cpu, each) : 0))
      return { key, period, unusedMs: quotaMs - steadyCores * CPU_PERIOD_MS - period.usedMs }
    })
}

const isThrottled = (cpu: NodeCpu, queue: RunQueue): boolean =>
  listQuotas(cpu, queue).some(({ unusedMs }) => unusedMs < EPSILON_MS)

const getShares = ({ requestMillis }: RunQueue): number =>
  Math.max(MIN_SHARES, Math.floor((requestMillis * 1_024) / 1_000))

/**
 * Divides the node's cores in proportion to CPU requests. What one container cannot use goes to the others.
 *
 * @param getDemand Returns how many cores a container could use.
 */
export function divideCores(cpu: NodeCpu, getDemand: (queue: RunQueue) => number): ReadonlyMap<RunQueue, number> {
  const queues = cpu.queues.filter((queue) => getDemand(queue) > 0)
  const granted = new Map<RunQueue, number>()
  let freeCores = cpu.cores
  let shares = sumBy(queues, getShares)
  for (const queue of queues.toSorted((a, b) => getDemand(a) / getShares(a) - getDemand(b) / getShares(b))) {
    const share = Math.min(getDemand(queue), (freeCores * getShares(queue)) / shares)
    granted.set(queue, share)
    freeCores -= share
    shares -= getShares(queue)
  }
  return granted
}

/** A time in which no job ends, and no quota runs out or is renewed. Speeds are in cores. */
export interface CpuInterval {
  readonly durationMs: number
  readonly speeds: ReadonlyMap<RunQueue, number>
  readonly speedsByQuota: ReadonlyMap<string, number>
}

/** Returns the cores that the jobs of each of the `working` containers get, beside all steady usage. */
function computeJobSpeeds(cpu: NodeCpu, working: readonly RunQueue[]): ReadonlyMap<RunQueue, number> {
  const getJobDemand = (queue: RunQueue) => (working.includes(queue) ? queue.running.length : 0)
  const granted = divideCores(cpu, (queue) => getJobDemand(queue) + getSteadyCores(cpu, queue))
  const speeds = new Map<RunQueue, number>()
  for (const queue of working) {
    const cores = granted.get(queue) ?? 0
    speeds.set(queue, cores - Math.min(getSteadyCores(cpu, queue), cores * getSteadyFraction([queue])))
  }
  return speeds
}

export function planInterval(cpu: NodeCpu): CpuInterval {
  const runnable = cpu.queues.filter(isRunnable)
  const unthrottled = runnable.filter((queue) => !isThrottled(cpu, queue))
  const speeds = computeJobSpeeds(cpu, unthrottled)
  const speedsByQuota = new Map<string, number>()
  const endsMs = runnable.flatMap((queue) => listQuotas(cpu, queue).map(({ period }) => period.remainingMs))
  for (const [queue, speed] of speeds) {
    for (const { remainingMs } of queue.running) endsMs.push((remainingMs * queue.running.length) / speed)
    for (const { key, unusedMs } of listQuotas(cpu, queue)) {
      // Each further container of a pod brings the end of the pod's quota forward.
      const totalSpeed = speed + (speedsByQuota.get(key) ?? 0)
      speedsByQuota.set(key, totalSpeed)
      endsMs.push(unusedMs / totalSpeed)
    }
  }
  return { durationMs: Math.min(...endsMs), speeds, speedsByQuota }
}

/** @param speed The cores that the container's jobs get, or undefined while it is throttled. */
function addLostTime(cpu: NodeCpu, queue: RunQueue, speed: number | undefined, durationMs: number): LostTime {
  const { lost, running } = queue
  const add = (cause: keyof LostTime, fraction: number) => ({ ...lost, [cause]: lost[cause] + fraction * durationMs })
  if (speed === undefined) {
    const exhausted = listQuotas(cpu, queue).find(({ unusedMs }) => unusedMs < EPSILON_MS)
    return add(exhausted?.key === queue.containerId && hasOwnLimit(queue) ? 'limitMs' : 'podLimitMs', 1)
  }
  if (speed < running.length - EPSILON_MS) return add('nodeMs', 1 - speed / running.length)
  // A limit also caps the number of threads, so a limit of whole cores holds jobs up without ever running out.
  const unlimitedThreads = Math.min(countJobs(queue), queue.isSingleThreaded ? 1 : cpu.cores)
  if (running.length >= unlimitedThreads) return lost
  return add(hasOwnLimit(queue) ? 'limitMs' : 'podLimitMs', 1 - running.length / unlimitedThreads)
}

/** A container without a limit inherits that of its pod. */
const hasOwnLimit = ({ limitMillis, podLimitMillis }: RunQueue): boolean =>
  limitMillis > 0 && limitMillis !== podLimitMillis

function runInterval(cpu: NodeCpu, { speeds, speedsByQuota }: CpuInterval, durationMs: number): NodeCpu {
  const periods: Record<string, QuotaPeriod> = {}
  for (const key of new Set([...Object.keys(cpu.periods), ...speedsByQuota.keys()])) {
    const period = cpu.periods[key] ?? NEW_PERIOD
    const remainingMs = period.remainingMs - durationMs
    const usedMs = period.usedMs + (speedsByQuota.get(key) ?? 0) * durationMs
    if (remainingMs >= EPSILON_MS) periods[key] = { usedMs, remainingMs }
  }
  const queues = cpu.queues.map((queue) => {
    if (!isRunnable(queue)) return queue
    const usedMs = (speeds.get(queue) ?? 0) * durationMs
    const progressMs = usedMs / queue.running.length
    const running = queue.running.map((job) => ({ ...job, remainingMs: job.remainingMs - progressMs }))
    const lost = addLostTime(cpu, queue, speeds.get(queue), durationMs)
    return { ...queue, running, lost, clockMs: queue.clockMs + durationMs, usedMs: queue.usedMs + usedMs }
  })
  return { ...cpu, queues, periods }
}

/** Moves the jobs that have ended to `finished`, and gives each free thread the next job. */
function dispatchJobs(queue: RunQueue, nodeCores: number, finished: CpuJob[]): RunQueue {
  if (!isRunnable(queue)) return queue
  const threads = Math.ceil(getMaxCores(queue, nodeCores))
  const running: CpuJob[] = []
  const place = (job: CpuJob) => (job.remainingMs < EPSILON_MS ? finished : running).push(job)
  for (const job of queue.running) place(job)
  let { waiting, startedCount } = queue
  for (; running.length < threads && waiting.size > 0; startedCount++) {
    place(waiting.get(String(startedCount)) as CpuJob)
    waiting = waiting.delete(String(startedCount))
  }
  return { ...queue, running, waiting, startedCount }
}

/** Lets time pass, and returns the jobs that have ended in it. */
export function runQueues(start: NodeCpu, elapsedMs: number): readonly [NodeCpu, readonly CpuJob[]] {
  const finished: CpuJob[] = []
  const dispatch = (node: NodeCpu): NodeCpu => ({
    ...node,
    queues: node.queues.map((queue) => dispatchJobs(queue, node.cores, finished)),
  })
  let cpu = dispatch(start)
  let remainingMs = elapsedMs
  while (remainingMs > 0) {
    const interval = planInterval(cpu)
    const durationMs = Math.min(remainingMs, interval.durationMs)
    cpu = dispatch(runInterval(cpu, interval, durationMs))
    remainingMs -= durationMs
  }
  return [cpu, finished]
}
