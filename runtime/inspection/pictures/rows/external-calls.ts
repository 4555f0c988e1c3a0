/** The rows of a sequence diagram for the calls of external systems and of the cloud, with their arguments and results. */

import { type CloudErrorResponse, type CloudRequest, type CloudResponse, IMPLEMENTED_ELSEWHERE } from '#protocol/cloud'
import type { ExternalRequest, ExternalResponse } from '#protocol/external-system'
import type { SequenceMessage } from '#runtime/diagrams/sequence'
import type { Change } from '../../changes/types.ts'
import type { ClusterTrace } from '../../trace/trace.ts'
import { shortenNames } from './names.ts'
import { listLeavingNodes } from './node-routine.ts'
import { getName, getResource } from './subjects.ts'
import type { SequenceEvent } from './types.ts'
import { MIN_WAIT_MS } from './waits.ts'

const MAX_VALUES_LENGTH = 60

/** Long values are left out whole. Output is filtered for Secret values later, and a part of one would not be found. */
function formatValues(values: readonly unknown[]): string {
  const text = values.map((value) => JSON.stringify(value)).join(', ')
  return text.length > MAX_VALUES_LENGTH ? '…' : text
}

interface CallRows extends Readonly<Record<'requests' | 'responses', SequenceMessage[]>> {
  /** The steps between a call of the cloud and its error. A fault that rejects the call there needs no row of its own. */
  readonly failedSteps: ReadonlySet<number>
}

/**
 * Returns the request of each call, and its response if that reached the caller.
 *
 * @param isRequested Whether the filter or a note names a call, which is then drawn even if it is routine.
 */
export function listExternalCallRows(
  trace: ClusterTrace,
  events: readonly SequenceEvent[],
  isRequested: (event: SequenceEvent) => boolean,
): CallRows {
  const calls = events.filter((event): event is Change => event.callee !== undefined)
  if (calls.length === 0) return { requests: [], responses: [], failedSteps: new Set() }
  const getComponent = (actor: number) => trace.actors[actor]?.component
  const callees = new Set(calls.map(({ callee }) => callee))
  const callsByStep = new Map<number, Change>()
  const findCall = createCallFinder(trace, calls)
  const argumentsByCall = new Map<Change, string>()
  const responseSteps = new Map<Change, number[]>()
  for (const [step, { actor, sender, cause, isRequest }] of trace.steps.entries()) {
    const call = callsByStep.get(cause) ?? findCall(step)
    if (call === undefined) continue
    const isAtCallee = callees.has(getComponent(actor))
    // The steps of the system, and of a fault that delays a message, lead from the call to its response.
    // The cloud API passes a call for a disk on to the block storage.
    const isAtStorage = call.cloudCall !== undefined && trace.actors[actor]?.machine === 'storage-system'
    if (isAtCallee || isAtStorage || actor < 0) callsByStep.set(step, call)
    if (isAtCallee && isRequest && call.cloudCall === undefined) {
      const { args = [] } = (trace.getDetails(step).event ?? {}) as Partial<ExternalRequest>
      argumentsByCall.set(call, formatValues(args))
    } else if (!isAtCallee && actor >= 0 && getComponent(sender) === call.callee)
      responseSteps.getOrInsert(call, []).push(step)
  }
  const hasSucceeded = (call: Change): boolean =>
    (responseSteps.get(call) ?? []).some(
      (step) => (trace.getDetails(step).event as CloudResponse | undefined)?.type === 'cloud.response',
    )
  const routine = collectRoutineRoutes(events, hasSucceeded)
  const drawn = omitRepeatedCalls(calls, hasSucceeded).filter((call) => !routine.has(call) || isRequested(call))
  const responses = drawn.flatMap((call) =>
    (responseSteps.get(call) ?? []).flatMap((step) => toResponseRow(trace, step, call)),
  )
  const requests = drawn.map((call) => {
    const { step, atMs, component, callee = '', label, reason = '' } = call
    const sublabel = argumentsByCall.get(call) ?? shortenNames(trace, reason)
    return { step, atMs, from: component, to: callee, label: shortenNames(trace, label), ...(sublabel && { sublabel }) }
  })
  const errorSteps = new Set(responses.filter(({ isFailure }) => isFailure).map(({ step }) => step))
  const hasError = (call: Change): boolean => responseSteps.get(call)?.some((step) => errorSteps.has(step)) === true
  const failedSteps = new Set(
    [...callsByStep].flatMap(([step, call]) => (call.cloudCall && hasError(call) ? step : [])),
  )
  return { requests, responses, failedSteps }
}

/**
 * Collects the calls for the route of a node, unless one of them fails. After a pool has deleted a node's instance, they
 * are expected to fail until the Node is deleted.
 */
function collectRoutineRoutes(
  events: readonly SequenceEvent[],
  hasSucceeded: (call: Change) => boolean,
): Set<SequenceEvent> {
  const leaving = new Set<string>()
  const expected: SequenceEvent[] = []
  const others: Change[] = []
  for (const event of events) {
    for (const node of listLeavingNodes(event)) leaving.add(node)
    if (getResource(event) !== 'nodes') continue
    if (event.topic === 'create') leaving.delete(getName(event))
    if (event.cloudCall === undefined) continue
    if (leaving.has(getName(event))) expected.push(event)
    else others.push(event as Change)
  }
  const troubled = new Set(others.filter((call) => !hasSucceeded(call)).map(getName))
  return new Set([...expected, ...others.filter((call) => !troubled.has(getName(call)))])
}

/** Each change of an object makes its controller sync again, and repeat a call that has just succeeded, to no effect. */
function omitRepeatedCalls(calls: readonly Change[], hasSucceeded: (call: Change) => boolean): Change[] {
  const lastCalls = new Map<string, Change>()
  return calls.filter((call) => {
    const key = call.cloudCall?.objectKey
    if (key === undefined) return true
    const last = lastCalls.get(key)
    lastCalls.set(key, call)
    if (last === undefined || call.atMs - last.atMs >= MIN_WAIT_MS) return true
    const isSame = last.label === call.label && last.reason === call.reason
    return !(isSame && hasSucceeded(last) && hasSucceeded(call))
  })
}

/** Returns a function that finds the call whose request a step delivers. One step can make several calls of the cloud. */
function createCallFinder(trace: ClusterTrace, calls: readonly Change[]): (step: number) => Change | undefined {
  const callsByCause = Map.groupBy(calls, ({ step }) => step)
  const delivered = new Set<Change>()
  return (step) => {
    const candidates = callsByCause.get(trace.steps[step]?.cause ?? -1)
    if (candidates === undefined || candidates.length === 1) return candidates?.[0]
    const { target } = (trace.getDetails(step).event ?? {}) as Partial<CloudRequest>
    // The step of an intercepted request has no event, but the requests arrive in the order of their calls.
    const isIntercepted = trace.steps[step]?.actor === -1
    const call = candidates.find((each) => !delivered.has(each) && (isIntercepted || each.cloudCall?.target === target))
    if (call !== undefined) delivered.add(call)
    return call
  }
}

function toResponseRow(trace: ClusterTrace, step: number, call: Change): SequenceMessage[] {
  const { component, callee = '' } = call
  const row = { step, atMs: trace.getTimeMs(step), from: callee, to: component }
  const response = trace.getDetails(step).event as ExternalResponse | CloudResponse | CloudErrorResponse | undefined
  switch (response?.type) {
    case 'external.result': {
      const sublabel = formatValues([response.result])
      return [{ ...row, label: 'result', ...(sublabel && { sublabel }) }]
    }
    case 'external.exception':
    case 'external.failure':
      return [{ ...row, label: 'error', isFailure: true }]
    case 'cloud.response':
      // A prompt success says nothing new, but a late one explains a wait.
      if (row.atMs - call.atMs < MIN_WAIT_MS) return []
      return [{ ...row, label: 'done', sublabel: shortenNames(trace, call.label) }]
    case 'cloud.error':
      // The provider leaves such a Service to another controller, which is no failure.
      if (response.error === IMPLEMENTED_ELSEWHERE) return [{ ...row, label: 'declined', sublabel: response.error }]
      return [{ ...row, label: 'error', sublabel: response.error, isFailure: true }]
    default:
      return []
  }
}
