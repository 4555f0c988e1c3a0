/**
 * Lets an actor's handle follow a fork, which is a copy of an actor system. For example, a setup spawns an actor and
 * keeps its handle, and each run of the test then gets a fork of that cluster. While a run lasts, the handle must read
 * the actor in that run's fork, and not in the original.
 *
 * A fork adopts only the handles that were made before it was forked. That is why handles are grouped in generations.
 */

/** The handles that were made on one system between two of its forks. It does not keep that system alive. */
interface Generation<System> {
  readonly previous: Generation<System> | undefined
  /** The systems under test that have inherited these handles. Tests can be nested, and the innermost is last. */
  readonly tested: System[]
}

export class Lineage<System extends object> {
  private readonly system: System
  private latest: Generation<System> | undefined
  private isLatestShared = true

  /** @param source The lineage of the system that `system` is a fork of. */
  constructor(system: System, source?: Lineage<System>) {
    this.system = system
    this.latest = source?.latest
    if (source !== undefined) source.isLatestShared = true
  }

  /** Returns a function that gives the system of a new handle: this one, unless a later fork of it is under test. */
  createResolver(): () => System {
    if (this.isLatestShared) this.latest = { previous: this.latest, tested: [] }
    this.isLatestShared = false
    const { tested } = this.latest as Generation<System>
    return () => tested.at(-1) ?? this.system
  }

  /**
   * Makes the handles of this system's ancestors follow it.
   *
   * @returns A function that ends this.
   */
  adoptHandles(): () => void {
    const adopted: System[][] = []
    for (let each = this.latest; each !== undefined; each = each.previous) adopted.push(each.tested)
    for (const tested of adopted) tested.push(this.system)
    return () => {
      for (const tested of adopted) tested.splice(tested.lastIndexOf(this.system), 1)
    }
  }
}
