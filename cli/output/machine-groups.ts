/** Groups the built-in machines for `orrery draw --list` and the statechart reference. */

import { groupBy } from '#actor-model/base/collections'
import { type MachineCatalogEntry, machineCatalog } from '#machines/catalogue'
import { GENERIC_MACHINES, type GenericMachine, listInstances } from '#runtime/cluster/statecharts/generic-machines'

export interface ComponentMachines {
  readonly component: string
  /** The machines that have a statechart of their own. */
  readonly entries: readonly MachineCatalogEntry[]
  readonly instances: readonly { readonly generic: GenericMachine; readonly ids: readonly string[] }[]
}

export const groupMachines = (): ComponentMachines[] =>
  groupBy(machineCatalog, ({ component }) => component).map((all) => ({
    component: all[0].component,
    entries: all.filter(({ source }) => !GENERIC_MACHINES.some((generic) => generic.source === source)),
    instances: GENERIC_MACHINES.map((generic) => ({
      generic,
      ids: listInstances(generic, all).map(({ machine }) => machine.id),
    })).filter(({ ids }) => ids.length > 0),
  }))
