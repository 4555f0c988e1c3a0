/**
 * Makes sure that the inspector calls the `teardown` of a model-based test once for each system, even if a run hangs or
 * the process is stopped. A system is whatever the test's `setup` returns, such as a real server.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { RunAbandonedError } from '#runtime/testing/engine/errors'
import { isPromiseLike } from '#runtime/testing/engine/task'
import type { ParsedModelTest } from '#runtime/testing/model/options/test-options'

/** How long to wait for a `setup` or a `teardown` that is under way. */
const GRACE_PERIOD_MS = 30_000

export class OpenSystems {
  /** The model, with a `setup` and a `teardown` that keep track of its systems. */
  readonly test: ParsedModelTest
  private readonly original: ParsedModelTest
  private readonly systems = new Set<unknown>()
  private lastCall: Promise<unknown> = Promise.resolve()
  private isClosed = false

  constructor(test: ParsedModelTest) {
    this.original = test
    const events = { ...test.events }
    for (const [type, action] of Object.entries(test.events))
      events[type] = (system, ...rest) => {
        this.throwIfTornDown(system)
        return action(system, ...rest)
      }
    const { advance } = test
    this.test = {
      ...test,
      events,
      ...(advance && {
        advance: (system, ms) => {
          this.throwIfTornDown(system)
          return advance(system, ms)
        },
      }),
      setup: () => this.track(this.setUp()),
      teardown: (system) => {
        this.throwIfTornDown(system)
        return this.track(this.tearDown(system))
      },
    }
  }

  /** Calls `teardown` at once for the systems that have not had it. */
  async tearDownAll(): Promise<void> {
    await Promise.all([...this.systems].map(async (system) => this.track(this.tearDown(system))))
  }

  /** Tears down all systems, and refuses further ones. */
  async close(): Promise<void> {
    this.isClosed = true
    await Promise.race([this.lastCall, sleep(GRACE_PERIOD_MS, undefined, { ref: false })])
    await this.tearDownAll()
  }

  throwIfClosed(): void {
    if (this.isClosed) throw new RunAbandonedError()
  }

  /** A run that has timed out may wake up after its `teardown`. It must then neither act nor give a verdict. */
  private throwIfTornDown(system: unknown): void {
    if (!this.systems.has(system)) throw new RunAbandonedError()
  }

  /** This is async only if the model's `setup` is, because an async model takes no random walks. */
  private setUp(): unknown {
    this.throwIfClosed()
    const system = this.original.setup()
    if (isPromiseLike(system)) return this.finishSetUp(system)
    this.systems.add(system)
    return system
  }

  private async finishSetUp(starting: PromiseLike<unknown>): Promise<unknown> {
    const system = await starting
    this.systems.add(system)
    if (this.isClosed) await this.tearDown(system)
    this.throwIfClosed()
    return system
  }

  /** This is async only if the model's `teardown` is, because an async model does not run again without an action. */
  private tearDown(system: unknown): unknown {
    if (!this.systems.delete(system)) return undefined
    return this.original.teardown?.(system)
  }

  private track<T>(call: T): T {
    this.lastCall = Promise.allSettled([this.lastCall, call]).then(() => undefined)
    return call
  }
}
