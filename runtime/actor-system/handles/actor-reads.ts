/** Remembers what a condition has read from actors, so that it can be evaluated again when one of them takes a step. */

import type { Address } from '#actor-model/contract'
import type { ActorSnapshot } from '../engines/logic.ts'
import type { ActorIncarnation, ActorSystemState } from '../state/state.ts'

/** An actor and its snapshot when it was seen. After a restart, the address has another incarnation. */
export interface ActorSighting {
  readonly address: Address
  readonly incarnation: ActorIncarnation
  readonly snapshot: ActorSnapshot
}

/** The reads of one condition. It only compares values, so neither the system nor its forks know of it. */
export class ActorReads {
  /** The last actor that the condition has seen at each address. Its next evaluation may have only a new handle. */
  readonly sightings = new Map<Address, ActorSighting>()
  private values: { readonly read: () => unknown; readonly value: unknown }[] = []
  private system: ActorSystemState | undefined

  /** Whether something that the last evaluation has read is different now. */
  get hasChanged(): boolean {
    return this.values.length > 0 && this.values.some(({ read, value }) => read() !== value)
  }

  /** Forgets the values of the previous evaluation. */
  beginEvaluation(): void {
    this.values = []
    this.system = undefined
  }

  /** @param read Returns the present value, without side effects. Omit it for a list of actors. */
  add(system: ActorSystemState, read?: () => unknown): void {
    if (system !== this.system) {
      // The start or end of any actor can change a list of actors or children, or the leader that a handle follows.
      this.addValue(() => system.started)
      this.addValue(() => system.actors.size)
      this.system = system
    }
    if (read !== undefined) this.addValue(read)
  }

  private addValue(read: () => unknown): void {
    this.values.push({ read, value: read() })
  }
}
