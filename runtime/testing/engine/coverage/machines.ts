/**
 * Finds the transitions of the user's spawned machines that no run of a fault search has taken. A search that has tried
 * all its faults may still never have reached the branch that has a bug.
 *
 * `listMachineRuns` turns one run into JSON data, which a worker thread can return. `measureMachines` adds up the runs,
 * and `formatMachineCoverage` prints the result:
 *
 *     Transitions:   drainer: 14 of 16 taken; no run took "evicting: after 5 min → idle", "draining: cancel → idle"
 *
 * `createCoverageRecorder` counts, names and draws transitions with the same code, through `measureTransitions`.
 */

import type { AnyStateMachine, AnyTransitionDefinition } from 'xstate'
import { groupBy } from '#actor-model/base/collections'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { findLogicKind, isActorLogic } from '#runtime/actor-system/engines/xstate/actor-kind'
import { isStandInActor } from '#runtime/actor-system/handles/spawned'
import type { Cluster } from '#runtime/cluster/cluster'
import {
  describeStatechart,
  formatTransitionLabel,
  hashTransitions,
  listTransitionDefinitions,
  type StatechartTransition,
} from '#runtime/diagrams/statechart/model'
import type { Coverage, MachineCoverage, MachineRun, RunResult } from '../verdict.ts'

/** Lists what each spawned machine and each of its child machines has done in the clusters. Stand-ins are left out. */
export function listMachineRuns(clusters: readonly Cluster[]): MachineRun[] {
  const runs = clusters.flatMap(({ system }) =>
    [...(system.internals.takenTransitions?.values() ?? [])]
      .filter(({ root }) => !isStandInActor(system, root))
      .map(({ machine, name, transitions }) => describeMachineRun(machine, name, transitions)),
  )
  return mergeMachineRuns(runs)
}

/** Returns the field `machines` of a search's coverage, or nothing if it has injected no fault or has no machine. */
export function measureMachines(results: readonly RunResult[]): Pick<Coverage, 'machines'> {
  if (results.every(({ faults }) => faults.length === 0)) return {}
  const machines = mergeMachineRuns(results.flatMap((result) => result.machines ?? []))
    .map(toMachineCoverage)
    .filter(({ transitions }) => transitions.total > 0)
    // Worker threads finish in any order.
    .sort((a, b) => Number(a.name > b.name) - Number(a.name < b.name) || a.chartHash - b.chartHash)
  return machines.length === 0 ? {} : { machines }
}

export const hasUntakenTransitions = ({ machines = [] }: Pick<Coverage, 'machines'>): boolean =>
  machines.some(({ transitions }) => transitions.unreached.length > 0)

/**
 * Counts and names the transitions of one machine, and returns the overlay that shows them.
 *
 * @param taken XState's definitions of the transitions that were taken.
 */
export const measureTransitions = (machine: AnyStateMachine, taken: ReadonlySet<object>): MachineCoverage =>
  toMachineCoverage(describeMachineRun(machine, machine.id, taken))

const MAX_NAMED_TRANSITIONS = 3
const LABEL = 'Transitions:   '

/** Returns one line for each machine, and one more if the coverage suggests `overlap`. */
export function formatMachineCoverage({ machines = [], suggestsOverlap }: Coverage): string[] {
  const lines = machines.map(formatMachine)
  if (suggestsOverlap)
    lines.push(
      "Some transitions may need an event that interrupts another. To try those, set the model's overlap: true.",
    )
  return lines.map((line, i) => `${i === 0 ? LABEL : ' '.repeat(LABEL.length)}${line}`)
}

function formatMachine({ name, transitions: { reached, total, unreached } }: MachineCoverage): string {
  const count = `${name}: ${reached} of ${total} taken`
  if (unreached.length === 0) return count
  const named = unreached.slice(0, MAX_NAMED_TRANSITIONS).map((text) => `"${text}"`)
  const more = unreached.length > named.length ? ` and ${unreached.length - named.length} more` : ''
  return `${count}; no run took ${named.join(', ')}${more}`
}

function describeMachineRun(machine: AnyStateMachine, name: string, taken: ReadonlySet<object>): MachineRun {
  const { chartHash, transitions } = describeTransitions(machine)
  return {
    name,
    machineId: machine.id,
    chartHash,
    taken: transitions.filter(({ definition }) => taken.has(definition)).map(({ id }) => id),
    untaken: transitions
      .filter(({ definition }) => !taken.has(definition) && !awaitsEndOfWatch(definition))
      .map(({ id, text }) => ({ id, text })),
  }
}

/** Every run of a test with a spawned machine asks for this, even without a search. */
const describeTransitions = memoizeByIdentity((machine: AnyStateMachine) => {
  const statechart = describeStatechart(machine)
  const transitions = listTransitionDefinitions(machine).map((definition, id) => {
    const text = formatTransition(statechart.transitions[id] as StatechartTransition)
    return { definition, id, text }
  })
  return { chartHash: hashTransitions(statechart), transitions }
})

/** Formats a transition with the words of its arrow in a diagram, as in `evicting: after 5 min [pods remain] → idle`. */
function formatTransition(transition: StatechartTransition): string {
  const { source, targets, trigger } = transition
  const label = formatTransitionLabel({ ...transition, trigger: trigger || 'always' }, false)
  return `${source || '(root)'}: ${label}${targets.length === 0 ? '' : ` → ${targets.join(', ')}`}`
}

/** Whether a transition is the `onDone` or `onError` of a `fromWatch` actor, which retries forever and never ends. */
function awaitsEndOfWatch({ source, eventType }: AnyTransitionDefinition): boolean {
  const index = source.invoke.findIndex(({ id }) =>
    [`xstate.done.actor.${id}`, `xstate.error.actor.${id}`].includes(eventType),
  )
  const src: unknown = [source.config.invoke ?? []].flat()[index]?.src
  const logic = typeof src === 'string' ? source.machine.implementations.actors[src] : src
  return isActorLogic(logic) && findLogicKind(logic) === 'watch'
}

/** Replicas, variants from `provide`, and the copies of a machine that each run creates have one ID and one chart. */
function mergeMachineRuns(runs: readonly MachineRun[]): MachineRun[] {
  return groupBy(runs, ({ machineId, chartHash }) => `${machineId} ${chartHash}`).map((group) => {
    const taken = new Set(group.flatMap((run) => run.taken))
    const untaken = new Map(group.flatMap((run) => run.untaken).map((transition) => [transition.id, transition]))
    return {
      ...group[0],
      // An anonymous machine is named after its actors, which may differ between runs.
      name: group.map(({ name }) => name).reduce((first, name) => (name < first ? name : first)),
      taken: [...taken].sort((a, b) => a - b),
      untaken: [...untaken.values()].filter(({ id }) => !taken.has(id)).sort((a, b) => a.id - b.id),
    }
  })
}

const toMachineCoverage = ({ name, chartHash, taken, untaken }: MachineRun): MachineCoverage => ({
  name,
  transitions: {
    reached: taken.length,
    total: taken.length + untaken.length,
    unreached: untaken.map(({ text }) => text),
  },
  overlay: { coveredTransitions: taken },
  chartHash,
})
