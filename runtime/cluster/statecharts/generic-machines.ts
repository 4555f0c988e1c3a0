/** The statecharts that many controllers share, which pictures show under names of their own. */
import { type AnyStateMachine, createMachine } from 'xstate'
import { type MachineCatalogEntry, machineCatalog } from '#machines/catalogue'
import type { SlideMeta } from '#runtime/diagrams/statechart/model'

/** A statechart that many controllers instantiate, each under its own id. */
export interface GenericMachine {
  readonly id: string
  readonly description: string
  readonly source: string
  /** The id of the instance that stands for all where a machine has to run. */
  readonly example: string
  readonly slide?: SlideMeta
}

export const WORK_QUEUE: GenericMachine = {
  id: 'work-queue',
  description: 'Runs the work queue of a controller, and dispatches each key to the actor that reconciles that object.',
  source: 'machines/shared/client/controller/controller.ts',
  example: 'deployment-controller',
  slide: {
    title: 'The work queue of a controller',
    states: {
      waitingForCaches: 'Fill the caches: list every kind that the controller watches',
      running:
        'Run the queue: add each changed object once, hand it to a free worker, and retry a failed sync with backoff',
    },
    arrows: { 'waitingForCaches > running': 'queue all objects' },
  },
}

export const GENERIC_MACHINES: readonly GenericMachine[] = [
  WORK_QUEUE,
  {
    id: 'reconciler',
    description: 'Sends the writes that a pure function computes for one object.',
    source: 'machines/shared/client/controller/reconciler.ts',
    example: 'default-service-account',
  },
]

export const listInstances = (generic: GenericMachine, entries = machineCatalog): MachineCatalogEntry[] =>
  entries.filter(({ source }) => source === generic.source)

/** Returns the shared statechart under its own name, without the captions of any instance. */
export function createGenericMachine({ id, description, example, slide }: GenericMachine): AnyStateMachine {
  const { machine } = machineCatalog.find((entry) => entry.machine.id === example) as MachineCatalogEntry
  // Of the implementations, a picture reads only the delays.
  const { delays } = machine.implementations
  return createMachine({ ...machine.config, id, description, meta: { slide } }).provide({ delays })
}
