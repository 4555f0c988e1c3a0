/** Groups the built-in machines for `orrery draw --list` and the statechart reference. */
import { groupBy } from '#base/collections/group-by'
import { type MachineCatalogEntry, machineCatalog } from '#machines/catalogue'

/** A statechart that many controllers instantiate, each under its own id. */
export interface GenericMachine {
  readonly id: string
  readonly description: string
  readonly source: string
}

export const GENERIC_MACHINES: readonly GenericMachine[] = [
  {
    id: 'work-queue',
    description:
      'Runs the work queue of a controller, and dispatches each key to the actor that reconciles that object.',
    source: 'machines/shared/client/controller/controller.ts',
  },
  {
    id: 'reconciler',
    description: 'Sends the writes that a pure function computes for one object.',
    source: 'machines/shared/client/controller/reconciler.ts',
  },
]

export interface ComponentMachines {
  readonly component: string
  /** The machines that have a statechart of their own. */
  readonly entries: readonly MachineCatalogEntry[]
  readonly instances: readonly { readonly generic: GenericMachine; readonly ids: readonly string[] }[]
}

export const listInstances = (generic: GenericMachine, entries = machineCatalog): MachineCatalogEntry[] =>
  entries.filter(({ source }) => source === generic.source)

export const groupMachines = (): ComponentMachines[] =>
  groupBy(machineCatalog, ({ component }) => component).map((all) => ({
    component: all[0].component,
    entries: all.filter(({ source }) => !GENERIC_MACHINES.some((generic) => generic.source === source)),
    instances: GENERIC_MACHINES.map((generic) => ({
      generic,
      ids: listInstances(generic, all).map(({ machine }) => machine.id),
    })).filter(({ ids }) => ids.length > 0),
  }))
