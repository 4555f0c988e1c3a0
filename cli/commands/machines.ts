/** `orrery machines`: lists the state machines, one per line. */
import { Command } from '@commander-js/extra-typings'
import { type MachineCatalogEntry, machineCatalog } from '#machines/catalogue'
import { listStateNodes, listTransitions } from '#runtime/coverage'
import { colorize, printJson, printLine } from '../output/terminal.ts'

export const machinesCommand = () =>
  new Command('machines')
    .description('list all state machines')
    .option('--json', 'print the list as JSON')
    .action(({ json }) => {
      if (json === true) printJson(machineCatalog.map(summarizeMachine))
      else
        for (const entry of machineCatalog)
          printLine(formatMachineSummary(summarizeMachine(entry), entry.machine.root.description))
    })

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

const formatMachineSummary = ({ id, component, states, transitions }: MachineSummary, description = ''): string =>
  `${colorize('bold', id.padEnd(34))}${component.padEnd(26)}${String(states).padStart(3)} states ${String(transitions).padStart(3)} transitions  ${colorize('dim', description)}`.trimEnd()
