/** Tracks what a search leaves out, which keeps it from passing. */
import type { EventQueueItem } from '../actor-system/queue-item.ts'
import type { ActorSystem } from '../actor-system.ts'
import { type Address, getAddressHost } from '../address.ts'
import { ACTOR_GAPS, type Assumption, type GapOccurrence } from '../assumptions.ts'
import type { SimulationFault } from '../simulation/faults.ts'
import { findUnstubbedActor } from '../xstate/pending.ts'
import { USED_STUB_TOPIC } from '../xstate/stub.ts'
import { isSentByTest, isStaleQueueItem } from './choices.ts'

export class SearchGaps {
  private readonly start: ActorSystem
  /** The dynamic stubs. `spawn` has checked the names of all others. */
  private readonly unusedStubs: Set<string>
  /** A restart loses the messages that are in flight when the search begins, so machines must send them again. */
  private lostToRestart: readonly EventQueueItem[]
  private unstubbedActor: string | undefined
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
    this.unstubbedActor ??= findUnstubbedActor(system)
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
    if (this.unstubbedActor !== undefined) return `the actor "${this.unstubbedActor}" never answers; give it a stub`
    if (asyncAction !== undefined)
      return `the async action "${asyncAction.field}" of ${asyncAction.object} was skipped; invoke a promise actor instead, and give it a stub`
    if (stub !== undefined) return `no actor used the stub "${stub}"; check its name`
    if (lost === undefined) return undefined
    return `${lost.from} sent "${lost.event.type}" to ${lost.to} before the search, and never after a restart; delay that message with "after"`
  }
}

const restarts = (fault: SimulationFault, address: Address): boolean =>
  fault.kind === 'restart'
    ? `${address}/`.startsWith(`${fault.process}/`)
    : fault.kind === 'power-on' && fault.host === getAddressHost(address)

const getStartSeq = ({ internals }: ActorSystem, address: Address): number | undefined =>
  internals.actors.get(address)?.incarnation.startSeq
