/** Assumptions: the places where a result rests on assumed behaviour or on a feature that is not modelled. */

import type { Assumption, GapOccurrence, RecordDiagnosticNoteEffect } from '#actor-model/contract'
import type { ApiObject } from '#protocol/objects'
import type { SimulationGapId } from './features.ts'

/** One use of a registered feature. */
export type SimulationGapOccurrence = GapOccurrence<SimulationGapId>

/**
 * One thing that the simulator assumed, or did not simulate, as listed in `cluster.assumptions`. It says which object
 * and field are concerned, and how to override the assumption. It is plain JSON data.
 */
export interface SimulatorAssumption extends Assumption<SimulationGapId> {
  /**
   * Set in a verdict if a wait, a condition or a request has needed the address that the object lacks.
   *
   * @internal
   */
  readonly isAwaited?: true
}

/** Equal for two reports of the same assumption. */
export const getSimulatorAssumptionKey = ({ feature, object, field, detail = '' }: SimulationGapOccurrence): string =>
  `${feature} ${object} ${field} ${detail}`

/** The effect that records an assumption. Repeating it changes nothing. */
export const recordSimulatorAssumption = (use: SimulationGapOccurrence): RecordDiagnosticNoteEffect => ({
  do: 'note',
  topic: use.feature,
  key: getSimulatorAssumptionKey(use),
  value: use,
})

export const formatObjectId = (kind: string, { namespace, name }: ApiObject['metadata']): string =>
  namespace ? `${kind}/${namespace}/${name}` : `${kind}/${name}`

/** Combines the assumptions of several runs, keeping each once. */
export function mergeSimulatorAssumptions(
  ...lists: readonly (readonly SimulatorAssumption[])[]
): readonly SimulatorAssumption[] {
  const byKey = new Map<string, SimulatorAssumption>()
  for (const assumption of lists.flat()) {
    const key = getSimulatorAssumptionKey(assumption)
    if (!byKey.get(key)?.isAwaited) byKey.set(key, assumption)
  }
  return [...byKey.values()]
}
