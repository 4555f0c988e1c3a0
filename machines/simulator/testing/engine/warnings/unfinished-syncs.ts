/**
 * Finds the syncs that a hand-written controller began and did not end with `finishSync`. Its work queue sends
 * `sync.requested` to one actor for each object, and a sync that never ends occupies a worker for ever.
 */
import type { ControllerContext } from '#client/controller/definition'
import type { ControllerRegistration } from '#client/controller/registration'
import type { Address } from '#runtime/actor/contract'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { TraceRecord } from '#runtime/actor-system/trace'
import type { WarningInput } from '../verdict.ts'

/** A younger sync may just have been interrupted by the end of the run. */
const MIN_SYNC_AGE_MS = 10_000

interface Sync {
  readonly controllerName: string
  readonly controllerAddress: Address
  readonly key: string
  readonly startMs: number
}

export class UnfinishedSyncMonitor {
  private readonly system: ActorSystem
  /** The names of the controllers, by the ID of the machine that runs the work queue. */
  private readonly names: ReadonlyMap<string, string>
  /** The latest sync of each object actor. */
  private readonly syncs = new Map<Address, Sync>()

  constructor(system: ActorSystem, controllers: readonly ControllerRegistration[]) {
    this.system = system
    // Only `defineController` binds external systems, and its object machine calls `finishSync` for the user.
    const handWritten = controllers.filter((each) => 'mapToKeys' in each.descriptor && !each.bindExternalSystems)
    this.names = new Map(handWritten.map(({ descriptor: { name } }) => [`${name}-controller`, name]))
  }

  /** Notes the start of each sync that a work queue has requested in this step. */
  observe({ machine, to: controllerAddress, effects }: TraceRecord): void {
    const controllerName = this.names.get(machine)
    if (controllerName === undefined) return
    for (const effect of effects) {
      if (effect.do !== 'send' || effect.event.type !== 'sync.requested') continue
      const key = effect.to.slice(controllerAddress.length + 1)
      this.syncs.set(effect.to, { controllerName, controllerAddress, key, startMs: this.system.now })
    }
  }

  /** Lists, at the end of the run, the syncs that are overdue although nothing keeps them from finishing. */
  listWarnings(): WarningInput[] {
    return [...this.syncs]
      .filter(([address, sync]) => this.isOverdue(sync) && !this.isBlocked(address))
      .map(([, sync]) => toWarning(sync))
  }

  /** Whether the actor is paused or is waiting for a response, so that even a correct one could not finish. */
  private isBlocked(address: Address): boolean {
    const { actors, paused } = this.system.internals
    const actor = actors.get(address)
    if (actor === undefined) return false
    return paused.has(actor.incarnation.process) || actor.channels.all.some(({ kind }) => kind === 'call')
  }

  /** Whether the work queue still counts the key as being processed, long after the sync began. */
  private isOverdue({ controllerAddress, key, startMs }: Sync): boolean {
    const context = this.system.peek(controllerAddress)?.context as ControllerContext | undefined
    const state = context?.queue.keyStates.get(key)
    const isProcessing = state === 'processing' || state === 'processing-dirty'
    return isProcessing && this.system.now - startMs >= MIN_SYNC_AGE_MS
  }
}

const toWarning = ({ controllerName, key, startMs }: Sync): WarningInput => ({
  id: `unfinished-sync:${controllerName}`,
  kind: 'invariant',
  property: `the ${controllerName} controller finishes its syncs`,
  atMs: startMs,
  message:
    `the ${controllerName} controller did not finish its sync of ${key}, which still occupies a worker. ` +
    'Check that every path from sync.requested calls finishSync.',
})
