/** Bugs of the runner that the generated models must expose. `vi.restoreAllMocks` removes them. */
import { vi } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { listTrafficGenerators } from '#runtime/testing/engine/coverage/traffic'
import { TestRun } from '#runtime/testing/engine/run'
import { type EventuallyRequest, RunConditions } from '#runtime/testing/engine/run-conditions'
import { EventuallyCondition } from '#runtime/testing/engine/waiting/eventually'
import { PendingConditions } from '#runtime/testing/engine/waiting/pending-conditions'
import { ModelRunner } from '#runtime/testing/model/run-model'

interface PlantedBug {
  readonly name: string
  /** The number of a model in which the bug changes the status of a path. Any other such model would do. */
  readonly model: number
  readonly plant: () => void
}

export const PLANTED_BUGS: readonly PlantedBug[] = [
  {
    name: 'paths run on forks of one setup',
    model: 2,
    plant: () =>
      runBefore(ModelRunner.prototype, 'judgeModel', ({ plan }) => {
        const base = plan.test.setup() as Cluster
        Object.assign(plan.test, { setup: () => base.fork() })
      }),
  },
  {
    name: 'the conditions of a state need not hold together',
    model: 16,
    plant() {
      const { add } = PendingConditions.prototype
      vi.spyOn(PendingConditions.prototype, 'add').mockImplementation(function (
        this: PendingConditions,
        ...lists: (readonly EventuallyCondition[])[]
      ) {
        add.apply(
          this,
          lists.flat().map((condition) => [condition]),
        )
      })
    },
  },
  {
    name: 'a condition need not stay true',
    model: 17,
    plant: () => vi.spyOn(EventuallyCondition.prototype, 'hasHeld').mockReturnValue(true),
  },
  {
    name: 'the conditions of parent states are ignored',
    model: 17,
    plant() {
      const { awaitAll } = RunConditions.prototype
      vi.spyOn(RunConditions.prototype, 'awaitAll').mockImplementation(function (
        this: RunConditions,
        ...conditions: EventuallyRequest[]
      ) {
        const leaves = conditions.filter(
          (condition) => !conditions.some(({ name }) => name.startsWith(`${condition.name}.`)),
        )
        awaitAll.apply(this, leaves)
      })
    },
  },
  {
    name: 'there is no look-ahead',
    model: 14,
    plant: () => runBefore(TestRun.prototype, 'settle', ({ options }) => Object.assign(options, { lookAhead: 0 })),
  },
  {
    name: 'traffic stops after the last step',
    model: 35,
    plant: () =>
      runBefore(TestRun.prototype, 'settle', ({ cluster: { system } }) => {
        for (const address of listTrafficGenerators(system)) system.send(address, { type: 'traffic.stop' })
      }),
  },
]

function runBefore<T>(prototype: T, name: keyof T & string, prepare: (instance: T) => void): void {
  const methods = prototype as Record<string, (...args: unknown[]) => unknown>
  const original = methods[name]
  vi.spyOn(methods, name as string).mockImplementation(function (this: T, ...args) {
    prepare(this)
    return original?.apply(this, args)
  })
}
