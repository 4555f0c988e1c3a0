/**
 * Tracks what `exploreStateSpace` leaves out when it tries every order of events. Any such gap keeps the search from
 * passing. For example, if a guard reads `Math.random()`, the search has tried only one of its values. A stub is what
 * the test supplies in place of a promise, callback or observable actor.
 */

import { type Address, getAddressHost } from '#actor-model/address'
import { ACTOR_GAPS, type Assumption, type GapOccurrence } from '#actor-model/assumptions'
import type { ActorSystem } from '../../actor-system.ts'
import { READ_GLOBAL_TOPIC } from '../../engines/xstate/step.ts'
import { USED_STUB_TOPIC } from '../../engines/xstate/stub.ts'
import { findManualActor } from '../../handles/pending-stubs.ts'
import type { EventQueueItem } from '../../queue/queue-item.ts'
import { isSentByTest, isStaleQueueItem } from '../choices.ts'
import type { SimulationFault } from '../faults.ts'

export class SearchGaps {
  private readonly start: ActorSystem
  /** The dynamic stubs. `spawn` has checked the names of all others. */
  private readonly unusedStubs: Set<string>
  /** A restart loses the messages that are in flight when the search begins, so machines must send them again. */
  private lostToRestart: readonly EventQueueItem[]
  private manualActor: string | undefined
  /** Names an actor and the clock or source of randomness that it has read. */
  private globalRead: string | undefined
  private readonly assumptionsByKey = new Map<string, Assumption>()

  constructor(start: ActorSystem, faults: readonly SimulationFault[]) {
    const { logics, eventQueue } = start.internals
    this.start = start
    const stubs = [...logics.values()].flatMap((logic) => [...(logic.stubs ?? [])])
    this.unusedStubs = new Set(stubs.filter(([, { dynamic }]) => dynamic).map(([name]) => name))
    this.lostToRestart = eventQueue.items.filter(
      (item) =>
        item.link !== '' &&
        item.from !== item.to &&
        !isSentByTest(item) &&
        !isStaleQueueItem(start, item) &&
        faults.some((fault) => restarts(fault, item.to)),
    )
  }

  /** What the runtime assumed in any state. */
  get assumptions(): readonly Assumption[] {
    return [...this.assumptionsByKey.values()]
  }

  /** Takes the result of every step, even a known state, because notes are not part of a state's fingerprint. */
  observe(system: ActorSystem): void {
    this.manualActor ??= findManualActor(system)
    this.globalRead ??= system.notes.get(READ_GLOBAL_TOPIC)?.keys()[0]
    for (const [feature, gap] of Object.entries(ACTOR_GAPS))
      for (const [key, use] of system.notes.get(feature)?.entries() ?? [])
        this.assumptionsByKey.set(`${feature} ${key}`, { ...(use as GapOccurrence<string>), ...gap })
    for (const name of system.notes.get(USED_STUB_TOPIC)?.keys() ?? []) this.unusedStubs.delete(name)
  }

  observeDelivery(system: ActorSystem, { from, to, event }: EventQueueItem): void {
    if (getStartSeq(system, to) === getStartSeq(this.start, to)) return
    this.lostToRestart = this.lostToRestart.filter(
      (lost) => lost.from !== from || lost.to !== to || lost.event.type !== event.type,
    )
  }

  /** Describes the first gap, if there is one. */
  describe(): string | undefined {
    const [stub] = this.unusedStubs
    const [lost] = this.lostToRestart
    const asyncAction = this.assumptions.find(({ feature }) => feature === 'async-action')
    if (this.manualActor !== undefined)
      return `the actor "${this.manualActor}" never answers; give it a stub that is not manual`
    if (this.globalRead !== undefined)
      return `${this.globalRead}, of which the search tries only one value; use "after" or "choose", or pass the value as input`
    if (asyncAction !== undefined)
      return `the action "${asyncAction.field}" of ${asyncAction.object} returned a promise, which was ignored; invoke a promise actor instead, and give it a stub`
    if (stub !== undefined) return `no actor used the stub "${stub}"; check its name`
    if (lost === undefined) return undefined
    return `${lost.from} sent "${lost.event.type}" to ${lost.to} before the search began, so the search never tried that message after a restart; delay the message with "after"`
  }
}

const restarts = (fault: SimulationFault, address: Address): boolean =>
  fault.kind === 'restart'
    ? `${address}/`.startsWith(`${fault.process}/`)
    : fault.kind === 'power-on' && fault.host === getAddressHost(address)

const getStartSeq = ({ internals }: ActorSystem, address: Address): number | undefined =>
  internals.actors.get(address)?.incarnation.startSeq
