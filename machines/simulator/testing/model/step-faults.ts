/** Schedules generated faults at the steps of a model's path. */
import type { Cluster } from '#cluster/cluster'
import { DEFAULT_WITHIN } from '#cluster/waiting'
import { acceptsWrites } from '#cluster-core/queries/write-probe'
import { postponeFault } from '#faults/aim'
import { type Fault, getTrigger } from '#faults/kinds'
import type { FaultState } from '#faults/schedule'
import { listUserCode } from '#faults/user-code'
import { toMilliseconds } from '#runtime/options/duration'
import type { FaultGenerator } from '../engine/generated-faults.ts'
import type { TestRun } from '../engine/run.ts'

/** The schedule of random faults is divided into slots of this length, one for each event of the path. */
export const FAULT_SLOT_MS = 60_000
/** How long a fault starts before a step's action, so that the fault is in effect when the action runs. */
const FAULT_LEAD_MS = 100
/** How long an aimed fault waits for the work that a step's action causes. */
const WORK_WAIT_MS = 5_000
const API_PROBE_INTERVAL_MS = 1_000
/** The extra wait after an API server restart, because custom resources are served later than built-in ones. */
const API_STARTUP_MS = 10_000

/**
 * Assigns each scheduled fault to a step of the path. Time spent waiting for a step's conditions does not count towards
 * the schedule, so a fault stays with its step when shrinking removes other faults.
 */
export class StepFaultSchedule {
  private readonly run: TestRun
  private readonly originMs: number
  private readonly hasEvents: boolean
  private timed: readonly Fault[]
  /** Draws the faults again once a step has spawned an actor. Undefined if they need no such update. */
  private redraw: FaultGenerator | undefined
  private readonly originals = new Map<Fault['start'], Fault>()

  constructor(run: TestRun, source: readonly Fault[] | FaultGenerator, eventCount: number) {
    const faults = typeof source === 'function' ? source(run.cluster) : source
    if (typeof source === 'function' && listUserCode(run.cluster).length === 0) this.redraw = source
    this.run = run
    this.hasEvents = eventCount > 0
    this.originMs = run.cluster.now
    this.timed = faults.filter((fault) => getTrigger(fault) === undefined)
    run.inject(faults.filter((fault) => getTrigger(fault) !== undefined))
  }

  /** Starts the first fault of a step, before its action. Call the result afterwards to run the others. */
  begin(stepIndex: number): () => void {
    // Step 0 is the initial state, which has a slot only in a path without events.
    const slot = this.hasEvents ? stepIndex - 1 : 0
    const { cluster } = this.run
    if (this.redraw !== undefined && listUserCode(cluster).length > 0) {
      const offsetMs = Math.ceil(this.originMs + slot * FAULT_SLOT_MS - cluster.now)
      this.timed = this.redraw(cluster).map((fault) => postponeFault(fault, offsetMs))
      this.redraw = undefined
    }
    const isInSlot = (fault: Fault): boolean => Math.floor((getStartMs(fault) - this.originMs) / FAULT_SLOT_MS) === slot
    const [first, ...others] = this.timed.filter(isInSlot)
    if (first === undefined) return () => undefined
    const awaitsWork = getWaitMs(first) > 0
    if (awaitsWork) this.schedule(first, WORK_WAIT_MS, WORK_WAIT_MS)
    else this.start(first, 0)
    awaitApi(cluster)
    return () => {
      if (awaitsWork) cluster.clock.advance(() => !cluster.faults.list().some(isAwaitingWork))
      let previous = first
      for (const fault of others) {
        this.start(fault, getStartMs(fault) - getStartMs(previous))
        previous = fault
      }
      cluster.clock.advance(() => cluster.faults.list().every(needsNoWaitForFault))
    }
  }

  findOriginal(fault: Fault): Fault {
    const original = this.originals.get(fault.aim?.untilMs ?? fault.start) ?? fault
    // An aimed fault keeps the target that it has found, so that reports name it.
    return fault.aim ? { ...fault, start: original.start, aim: original.aim } : original
  }

  private start(fault: Fault, delayMs: number): void {
    const { cluster } = this.run
    cluster.run(this.schedule(fault, delayMs, getWaitMs(fault)) - cluster.now + FAULT_LEAD_MS)
  }

  /**
   * Returns the time at which the fault starts at the latest.
   *
   * @param waitMs For how long before that time an aimed fault waits for work.
   */
  private schedule(fault: Fault, delayMs: number, waitMs: number): number {
    const start = Math.ceil(this.run.cluster.now + delayMs)
    const aim = fault.aim && { aim: { ...fault.aim, fromMs: start - waitMs, untilMs: start } }
    this.originals.set(start, fault)
    this.run.inject([{ ...fault, ...aim, start }])
    return start
  }
}

/** Waits until the API server accepts writes, so that an injected outage does not fail the test's own action. */
function awaitApi(cluster: Cluster): void {
  const isAvailable = (): boolean => acceptsWrites(cluster.system, cluster.options)
  if (isAvailable()) return
  cluster.clock.advance(isAvailable, { every: API_PROBE_INTERVAL_MS, withinMs: toMilliseconds(DEFAULT_WITHIN) })
  cluster.run(API_STARTUP_MS)
}

const getStartMs = ({ start }: Fault): number => Number(start)

const getWaitMs = ({ aim }: Fault): number => (aim === undefined ? 0 : aim.untilMs - aim.fromMs)

const isAwaitingWork = ({ fault, status }: FaultState): boolean => status === 'pending' && fault.aim !== undefined

const needsNoWaitForFault = ({ owner, status, endsAtMs }: FaultState): boolean =>
  owner !== 'generated' || status !== 'active' || endsAtMs === undefined

const MAX_FAULT_SHIFTS = 10

/** Yields the faults unchanged, and then shifted earlier step by step, to fit a path that shrinking has shortened. */
export function* listEarlierFaults(faults: readonly Fault[], originMs: number): Generator<readonly Fault[]> {
  const moveEarlier = (fault: Fault): Fault => {
    const trigger = getTrigger(fault)
    const nth = trigger?.nth ?? 1
    if (trigger !== undefined) return nth > 1 ? { ...fault, start: { ...trigger, nth: nth - 1 } } : fault
    const start = getStartMs(fault) - FAULT_SLOT_MS
    return start >= originMs ? { ...fault, start } : fault
  }
  let moved = faults
  for (let i = 0; i < MAX_FAULT_SHIFTS; i++) {
    yield moved
    const previous = moved
    moved = previous.map(moveEarlier)
    if (moved.every((fault, index) => fault === previous[index])) return
  }
}
