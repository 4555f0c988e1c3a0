/** `orrery draw --list`: lists the components, and the state machines by component. */

import { type MachineCatalogEntry, machineCatalog } from '#machines/catalogue'
import { COMPONENTS, CONTROLLER_ALIASES } from '#machines/components'
import { listStateNodes, listTransitions } from '#runtime/actor-system/statechart/coverage'
import { wrapText } from '#runtime/diagrams/text'
import { type ComponentMachines, groupMachines } from './machine-groups.ts'
import { colorize, printJson, printLine } from './terminal.ts'

export function printMachineList(isJson: boolean): void {
  if (isJson) printJson(machineCatalog.map(summarizeMachine))
  else
    printLine([formatComponentNames(), formatControllerAliases(), ...groupMachines().map(formatComponent)].join('\n\n'))
}

function formatComponentNames(): string {
  const heading = 'Components, each drawn as one picture (for a machine of the same name, add --statechart)'
  const rows = COMPONENTS.map(({ name, aliases }) => `  ${name.padEnd(34)}${aliases.join(', ')}`.trimEnd())
  return [colorize('bold', heading), ...rows].join('\n')
}

function formatControllerAliases(): string {
  const heading = "A controller's name draws the machine that does its work. These controllers have a second name"
  const rows = Object.entries(CONTROLLER_ALIASES).map(([alias, name]) => `  ${name.padEnd(38)}${alias}`)
  return [colorize('bold', heading), ...rows].join('\n')
}

/** A state machine with its number of states (excluding the root) and transitions. */
export interface MachineSummary {
  readonly id: string
  readonly component: string
  readonly states: number
  readonly transitions: number
  readonly source: string
}

const summarizeMachine = ({ machine, component, source }: MachineCatalogEntry): MachineSummary => ({
  id: machine.id,
  component,
  states: listStateNodes(machine).length - 1,
  transitions: listStateNodes(machine).flatMap(listTransitions).length,
  source,
})

const MAX_LINE_WIDTH_PX = 640

function formatMachine(entry: MachineCatalogEntry): string {
  const { id, states, transitions } = summarizeMachine(entry)
  const size = `${String(states).padStart(3)} states ${String(transitions).padStart(3)} transitions`
  const role = entry.role === undefined ? '' : `(${entry.role}) `
  return `  ${id.padEnd(34)}${size}  ${role}${colorize('dim', entry.machine.root.description ?? '')}`.trimEnd()
}

const formatComponent = ({ component, entries, instances }: ComponentMachines): string =>
  [
    colorize('bold', component),
    ...entries.map(formatMachine),
    ...instances.flatMap(({ generic, ids }) => [
      `  ${ids.length} × the generic ${generic.id}:`,
      ...wrapText(ids.join(', '), MAX_LINE_WIDTH_PX).map((line) => colorize('dim', `    ${line}`)),
    ]),
  ].join('\n')
