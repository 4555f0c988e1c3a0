/**
 * Follows the events that a user writes by hand for `getPathsFromEvents`, and formats events for messages. Such an
 * event may be partial. For example, `{ type: 'api.response', code: 404 }` takes its other fields from a sample, which
 * is an event that the model's search would try in that snapshot.
 */

import type { AnyStateMachine, EventObject } from 'xstate'
import { getErrorMessage } from '#actor-model/base/error-message'
import { findSimilarName } from '#actor-model/base/nearest'
import { UsageError } from '#actor-model/options/usage-error'
import { isRecord, type JsonObject } from '#base/collections/records'
import { ACTOR_START_EVENT } from '#runtime/actor-system/observation/trace'
import { formatStateValue } from '#runtime/actor-system/statechart/state-value'
import { fingerprintValue } from './identity.ts'
import type { ModelGraph } from './search.ts'
import {
  handlesEventType,
  listHandledEventTypes,
  type ModelEvent,
  type ModelNode,
  type Stimulus,
  stepMachine,
  toModelEvent,
} from './step.ts'

/** A finished search, from which hand-written events take the fields that they omit. */
export interface SampleSource {
  readonly graph: ModelGraph
  /** Lists the events that the search would try at a node. `events` replaces the user's sample events. */
  listStimuli(node: ModelNode, events?: readonly EventObject[]): Stimulus[]
}

/**
 * Applies the first completion of a hand-written event that takes a transition. The step may lie outside the graph.
 *
 * @throws {UsageError} When there is no such completion.
 */
export function followWrittenEvent(
  machine: AnyStateMachine,
  source: SampleSource,
  node: ModelNode,
  written: EventObject,
): ModelNode {
  const createError = (problem: string): UsageError =>
    new UsageError(
      `${machine.id}: getPathsFromEvents cannot follow event ${node.depth + 1}, ${summarizeEvent(written)}, ` +
        `in ${formatStateValue(node.snapshot.value) || 'the root state'}: ${problem}`,
    )
  const known = new Map(source.graph.get(node)?.map(({ step }) => [step.stimulus, step]))
  const isActive = node.snapshot.status === 'active'
  const available = [...known.keys(), ...(isActive ? source.listStimuli(node) : [])]
  let samples = available.filter(({ event }) => event.type === written.type)
  if (samples.length === 0) {
    if (!isActive) throw createError('the machine is done')
    if (written.type.startsWith('xstate.after.')) throw createError('this timer is not running, or another fires first')
    samples = source.listStimuli(node, [written]).filter(({ event }) => event === written)
    if (samples.length === 0) throw createError('a timer fires first')
  }
  const misspelling = findMisspelledField(samples, written)
  if (misspelling !== undefined) throw createError(misspelling)
  let exception: string | undefined
  for (const stimulus of listCompletions(samples, written)) {
    const isStart = node.depth === 0 && stimulus.delivery !== undefined && written.type === ACTOR_START_EVENT
    try {
      if (isStart) return known.get(stimulus) ?? { ...stepMachine(machine, undefined, stimulus), depth: 1 }
      const step = known.get(stimulus) ?? stepMachine(machine, node, stimulus)
      if (known.has(stimulus) || step.transitions.length > 0) return step
    } catch (error) {
      exception ??= getErrorMessage(error)
    }
  }
  if (exception !== undefined) throw createError(`the machine throws: ${exception}`)
  if (handlesEventType(node.snapshot, written.type)) throw createError('no guard accepts it')
  const handled = [...listHandledEventTypes(node.snapshot)].join(', ') || 'no event'
  throw createError(`the machine ignores it; it handles ${handled}`)
}

/** A misspelled field would count as omitted, and silently take the value of a sample. */
function findMisspelledField(samples: readonly Stimulus[], written: EventObject): string | undefined {
  const known = new Set(samples.flatMap((sample) => Object.keys(toModelEvent(sample))))
  const omitted = new Set([...known].filter((field) => !(field in written)))
  for (const field of Object.keys(written)) {
    const nearest = known.has(field) ? undefined : findSimilarName(field, omitted)
    if (nearest !== undefined) return `no sample has the field "${field}"; did you mean "${nearest}"? If not, give both`
  }
  return undefined
}

/** Lists the samples that equal the event, or else those that have its fields, and then the others with its fields. */
function listCompletions(samples: readonly Stimulus[], written: EventObject): Stimulus[] {
  const matching = samples.filter((sample) => hasFields(toModelEvent(sample), written))
  const equal = matching.filter(({ event }) => hasFields(written, event))
  if (equal.length > 0) return equal
  const others = samples.filter((sample) => !matching.includes(sample))
  const edited = others.map((sample) => {
    const { $delivery: delivery, ...event } = withFields(toModelEvent(sample), written) as ModelEvent
    return { ...sample, event, delivery }
  })
  return [...matching, ...edited]
}

const isDataRecord = (value: unknown): value is JsonObject =>
  isRecord(value) && Object.getPrototypeOf(value) === Object.prototype

/** Whether `actual` has every field of `written`, at any depth. */
function hasFields(actual: unknown, written: unknown): boolean {
  if (actual === written) return true
  if (!isDataRecord(actual) || !isDataRecord(written)) return fingerprintValue(actual) === fingerprintValue(written)
  return Object.entries(written).every(([key, value]) => hasFields(actual[key], value))
}

/** Returns `sample` with every field of `written`, at any depth. */
function withFields(sample: unknown, written: unknown): unknown {
  if (!isDataRecord(sample) || !isDataRecord(written)) return written
  const fields = Object.entries(written).map(([key, value]) => [key, withFields(sample[key], value)])
  return { ...sample, ...Object.fromEntries(fields) }
}

const SUMMARY_FIELDS = ['code', 'reason', 'channel', 'key']

/** Formats an event with the few fields that tell it apart, such as `api.response (code 404)`. */
export function summarizeEvent(event: EventObject): string {
  const fields = SUMMARY_FIELDS.flatMap((field) => {
    const value = (event as ModelEvent)[field]
    return typeof value === 'number' || (typeof value === 'string' && value !== '') ? `${field} ${value}` : []
  })
  return fields.length === 0 ? event.type : `${event.type} (${fields.join(', ')})`
}
