/**
 * Summarizes what a component, such as one node's kubelet, is doing at a step of a recorded run. A component consists
 * of actors, which are running statecharts. A part is the actors of one statechart, such as all pod workers.
 *
 * `getProcessState` says what keeps the whole component from working, and `getPartState` gives a part's status, such as
 * `3 running, 1 mounting`.
 */

import { groupBy } from '#actor-model/base/collections'
import { type ComponentPart, findComponentOfActor, isPlumbing } from '#machines/components'
import type { StatesAroundChange } from '#runtime/diagrams/statechart/latest-pass'
import { listInitialStatePaths, type Statechart } from '#runtime/diagrams/statechart/model'
import { memoizeByTrace } from '../trace/memoize.ts'
import { nameState } from '../trace/state-names.ts'
import { type ClusterTrace, findAtStep, findLastAtMost, type TraceStep } from '../trace/trace.ts'
import { findLatestActorChange } from './actor-changes.ts'
import { getComponentStatus, getLeadership, hasFinished, isCutOff, listUnreachableHosts } from './component-status.ts'
import { getBoxAddress, getProgram, skipOpeningSteps } from './processes.ts'

/** Bounds the cost of a seek. An etcd member takes thousands of steps without changing its role. */
const MAX_RECENT_STEPS = 200
const MAX_NAMED_STATES = 2

/** Lists an actor's latest steps up to `step`, newest first. */
function listRecentSteps(trace: ClusterTrace, actor: number, step: number): TraceStep[] {
  const steps = trace.actors[actor]?.steps ?? []
  const end = findLastAtMost(steps, step, Number) + 1
  const recent = steps.slice(Math.max(0, end - MAX_RECENT_STEPS), end)
  return recent.reverse().flatMap((id) => trace.steps[id] ?? [])
}

/** An actor that has finished stays in its final state, but one that was killed is in none. */
export function listActiveStates(trace: ClusterTrace, actor: number, step: number): readonly string[] {
  const hasStopped = step > (trace.actors[actor]?.stoppedAt ?? Infinity)
  return hasStopped && !hasFinished(trace, actor, step) ? [] : trace.getStates(actor, step)
}

/** Lists the paths of the innermost states that an actor has recently been in, also transient ones, oldest first. */
export function listVisitedStates(trace: ClusterTrace, actor: number, step: number): string[] {
  const statechart = trace.statecharts.get(trace.actors[actor]?.machine ?? '')
  return listStatesOfSteps(statechart, listRecentSteps(trace, actor, step).toReversed())
}

/** Returns the states around an actor's latest change up to `step`, or undefined if it has made none. */
export function findStatesAroundChange(
  trace: ClusterTrace,
  actor: number,
  step: number,
): StatesAroundChange | undefined {
  const latest = findLatestActorChange(trace, actor, step)
  if (latest === undefined) return undefined
  const { machine = '', steps = [] } = trace.actors[latest.actor] ?? {}
  const start = findLastAtMost(steps, latest.step, Number) + 1
  const later = steps.slice(start, start + MAX_RECENT_STEPS).flatMap((id) => (id <= step && trace.steps[id]) || [])
  return {
    atMs: trace.getTimeMs(latest.step),
    before: listVisitedStates(trace, latest.actor, latest.step),
    after: listStatesOfSteps(trace.statecharts.get(machine), later),
  }
}

/** Lists the paths of the innermost states that an actor's steps lead through, also transient ones. */
export function listStatesOfSteps(statechart: Statechart | undefined, steps: readonly TraceStep[]): string[] {
  if (statechart === undefined) return []
  const parents = new Set(statechart.states.map(({ parent }) => parent))
  return steps.flatMap(({ states, transitions }) => {
    const passed = transitions
      .flatMap((id) => statechart.transitions[id] ?? [])
      .flatMap(({ source, targets }) => [
        // An enclosing state does not tell which of its children was active.
        ...(parents.has(source) ? [] : [source]),
        ...targets.flatMap((target) => listInitialStatePaths(statechart, target)),
      ])
    return [...passed, ...states]
  })
}

/**
 * Returns the actor that has worked last, even if it has ended since, or -1 if none has started. Work is a change, or
 * the start of an actor that still runs. Other steps, such as resyncs, count only without work, and heartbeats last.
 */
export function findLastWorker(trace: ClusterTrace, actors: readonly number[], step: number): number {
  const isForeground = (id: number) => id <= step && !trace.steps[id]?.isBackground
  let latest = { actor: -1, worked: -1, moved: -1 }
  for (const actor of actors) {
    const { steps = [], firstStep = Infinity, stoppedAt = Infinity } = trace.actors[actor] ?? {}
    if (firstStep > step) continue
    const servesHeartbeat = trace.steps[firstStep]?.isBackground
    const isNew = firstStep > skipOpeningSteps(trace, 0) && step < stoppedAt
    const started = isNew ? firstStep : -1
    const changed = findLatestActorChange(trace, actor, step)?.change.decisionStep ?? -1
    const worked = servesHeartbeat ? -1 : Math.max(started, changed)
    if (worked < latest.worked) continue
    const moved = servesHeartbeat ? -1 : (steps.findLast(isForeground) ?? -1)
    if (worked > latest.worked || moved >= latest.moved) latest = { actor, worked, moved }
  }
  return latest.actor
}

/** Returns the label of the request that an actor was started for. The address of such an actor is only a number. */
export function findServedRequest({ actors, steps }: ClusterTrace, actor: number): string | undefined {
  const trigger = steps[steps[actors[actor]?.firstStep ?? -1]?.cause ?? -1]
  return trigger?.isRequest ? trigger.label : undefined
}

export interface ProcessState {
  readonly address: string
  /** What keeps the process from working, as sentences. */
  readonly problems: readonly string[]
  readonly isDown: boolean
  readonly unreachableHosts: readonly string[]
  /** For a healthy replica that waits for the Lease: the address of the process that holds it. */
  readonly leader: string | undefined
  /** The ids of the actors that have started so far, by machine. */
  readonly actors: ReadonlyMap<string, readonly number[]>
}

/** @param address The address of a component's process, such as `kubelet/node-1`. */
export function getProcessState(trace: ClusterTrace, address: string, step: number): ProcessState {
  const [program = '', hostName = ''] = address.split('/')
  const { label, health } = getComponentStatus(trace, address, step)
  const { isUp = true, isRemoved } =
    findAtStep(trace.topologies, step)?.hosts.find(({ name }) => name === hostName) ?? {}
  const isPaused = health === 'stopped' && label === 'paused'
  const isDown = health === 'stopped' && !isPaused

  const problems: string[] = []
  if (isRemoved) problems.push(`${hostName} has been removed.`)
  else if (!isUp) problems.push(`${hostName} is powered off.`)
  if (isDown) problems.push('The process is not running.')
  if (isPaused) problems.push('The process is paused.')
  if (isCutOff(trace, hostName, step)) problems.push(`${hostName} is partitioned from the control plane.`)

  const actors = new Map<string, number[]>()
  trace.actors.forEach(({ host, process, machine, firstStep }, id) => {
    if (host !== hostName || firstStep > step) return
    // Containers, sandboxes and netfilter are processes of their own, which are named after their machines.
    if (process !== address && getProgram(process) !== machine) return
    if (!actors.has(machine)) actors.set(machine, [])
    actors.get(machine)?.push(id)
  })

  const isElected = findComponentOfActor(address)?.process === 'leading-process'
  const leader = isElected && health === 'standby' ? getLeadership(trace, program, step).leaders[0] : undefined
  return { address, problems, isDown, unreachableHosts: listUnreachableHosts(trace, hostName, step), leader, actors }
}

export interface PartState {
  /** Such as `idle`, or `3 running, 1 mounting`. */
  readonly status: string
  readonly isTroubled: boolean
  /** The actor that shows the part's work or its trouble best; -1 if none has started. */
  readonly actor: number
}

/** @param region The path of a parallel region, to describe only that. */
export function getPartState(
  trace: ClusterTrace,
  process: ProcessState,
  { machine, count, worker }: Pick<ComponentPart, 'machine' | 'count' | 'worker'>,
  step: number,
  region = '',
): PartState {
  const isRunning = (id: number) => step < (trace.actors[id]?.stoppedAt ?? 0)
  const own = process.actors.get(machine) ?? []
  const workers = process.actors.get(worker?.machine ?? '') ?? []
  const failing = [...own, ...workers].filter((id) => isRunning(id) && hasFailedRequest(trace, id, step))
  // A controller is always `running`, and its workers say what it does.
  const hasWorkers = workers.some(isRunning)
  const running = (hasWorkers ? workers : own).filter(isRunning)
  // The part is shown by an actor from the first of these lists that is not empty.
  const candidates = [failing, workers].find((ids) => ids.length > 0) ?? own
  const actor = findLastWorker(trace, candidates, step)

  if (running.length === 0) {
    if (process.isDown) return { status: 'stopped', isTroubled: true, actor }
    return { status: own.length > 0 ? `none now, ${own.length} ended` : 'none', isTroubled: false, actor }
  }
  const names = running.map((id) => nameState(trace, id, step, region))
  const states = count === 'one' && !hasWorkers ? names.join(', ') : countNames(names)
  if (failing.length > 0) return { status: `request failed; ${states}`, isTroubled: true, actor }
  return { status: states, isTroubled: false, actor }
}

/** Returns whether a request has timed out or failed since the actor last heard from another process. */
function hasFailedRequest(trace: ClusterTrace, actor: number, step: number): boolean {
  for (const { requestOutcome, sender } of listRecentSteps(trace, actor, step)) {
    if (requestOutcome === 'failed') return true
    const isFromOutside = sender >= 0 && trace.actors[sender]?.process !== trace.actors[actor]?.process
    // A controller gets its responses through an API client in its own process.
    if (isFromOutside || requestOutcome === 'answered') return false
  }
  return false
}

/** Maps the address of each box on the Map to those of its actors that ever have a failed request. */
const indexFailedClients = memoizeByTrace(({ steps, actors }) => {
  const clients = new Set(steps.filter(({ requestOutcome }) => requestOutcome === 'failed').map(({ actor }) => actor))
  const parts = [...clients].filter((id) => !isPlumbing(actors[id]?.machine ?? ''))
  const findBox = (id: number) => actors[id] && getBoxAddress(actors[id])
  return Map.groupBy(parts, findBox)
})

/** Whether the latest request of any running part of a process has failed. */
export function hasFailingRequests(trace: ClusterTrace, address: string, step: number): boolean {
  const clients = indexFailedClients(trace).get(address) ?? []
  return clients.some((id) => step < (trace.actors[id]?.stoppedAt ?? 0) && hasFailedRequest(trace, id, step))
}

function countNames(names: readonly string[]): string {
  const groups = groupBy(names, (name) => name).toSorted((a, b) => b.length - a.length)
  const counts = groups.slice(0, MAX_NAMED_STATES).map((group) => `${group.length} ${group[0]}`)
  const others = groups.slice(MAX_NAMED_STATES).flat()
  if (others.length > 0) counts.push(`${others.length} more`)
  return counts.join(', ')
}
