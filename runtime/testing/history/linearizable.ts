/** The scenario check `linearizable`. See docs/guides/histories.md. */

import type { AnyStateMachine, EventObject, SnapshotFrom } from 'xstate'
import { isPlainData } from '#actor-model/base/plain-data'
import { rejectExtraArguments } from '#actor-model/options/arguments'
import { UsageError } from '#actor-model/options/usage-error'
import type { HistoryEntry } from '#machines/container/network/history'
import { getRequestedHost } from '#machines/container/network/request-names'
import { isMachine } from '#runtime/actor-system/engines/xstate/actor-kind'
import { findLinearizabilityViolations } from '#runtime/actor-system/simulation/explore/linearizable'
import { rejectOtherXStateVersion } from '#runtime/actor-system/statechart/xstate-version'
import { Traffic } from '#runtime/cluster/traffic/traffic'
import { PASSES_ADVICE } from '#runtime/cluster-state/condition'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import { RunEndedError } from '../engine/errors.ts'
import { ConditionInterpreter } from '../engine/evaluation/interpreter.ts'
import type { TestRun } from '../engine/run.ts'
import type { DiagnosticInput } from '../engine/verdict.ts'
import { describeConflict } from './conflict.ts'
import {
  type EntryCheck,
  listOperations,
  MachineModel,
  type RequestOperation,
  TooManyStatesError,
  validateModel,
} from './machine-model.ts'
import { describeOtherWrites } from './other-writes.ts'

/** An HTTP response, as the `checks` of `linearizable` get it. Its status is below 500. */
export interface OperationResponse {
  readonly status: number
  /** The names are in lower case. A repeated header has a list of values. */
  readonly headers: Readonly<Record<string, string | readonly string[]>>
  /** UTF-8 text. If the server's content is not simulated, reading it makes the test inconclusive. */
  readonly body: string
}

/**
 * The `checks` of `linearizable`: for each event type, a function that says whether a response is correct, given that
 * the event takes the model from `before` to `after`. A function returns a boolean, or is a block of assertions wrapped
 * in `passes`. It must have no side effects, because it is also called for many orders of requests that did not happen.
 */
export type ResponseChecks<Machine extends AnyStateMachine, Event extends EventObject> = {
  readonly [Type in Event['type']]?: (
    response: OperationResponse,
    after: SnapshotFrom<Machine>,
    before: SnapshotFrom<Machine>,
    event: Event & { readonly type: Type },
  ) => boolean
}

/** Creates the `linearizable` function of a run. */
export function createLinearizable(run: TestRun) {
  let calls = 0
  return function linearizable(requests: unknown, machine: unknown, functions: unknown): void {
    rejectExtraArguments('linearizable(requests, machine, checks)', arguments)
    rejectOtherXStateVersion(machine, 'linearizable: the machine')
    const { cluster, diagnostics } = run
    if (!(requests instanceof Traffic && isMachine(machine) && isPlainData(functions)))
      throw new UsageError(
        'linearizable takes traffic, a machine and functions: linearizable(requests, counter, { read: (response, after) => … })',
      )
    const input = readContext(cluster.system, requests.address)?.input
    if (input?.operations === undefined)
      throw new UsageError("linearizable: start the traffic in the scenario's cluster, with the option operations")
    const types = [...new Set(input.operations.choices.map(({ event }) => event.type))]
    validateModel(machine, types)
    const property = `linearizable: requests to ${getRequestedHost(input.request)}`
    const checks = new Map<string, EntryCheck>()
    for (const [type, check] of Object.entries(functions)) {
      if (!types.includes(type))
        throw new UsageError(`linearizable: no operation has the event "${type}"; choose from ${types.join(', ')}`)
      checks.set(type, createEntryCheck(run, property, type, check))
    }
    const id = `${property} #${++calls}`
    run.conditions.checkAtEnd('linearizable', input.startMs, () => {
      const { history } = requests.in(cluster)
      const operations = listOperations(history, machine, checks)
      const isChecked = operations.some(({ check }) => check !== undefined)
      diagnostics.require(id, isChecked ? undefined : describeUnchecked(property, history))
      const problem = judgeOperations(property, operations, machine)
      if (problem === undefined) return
      const [outcome, diagnostic] = problem
      if (outcome === 'inconclusive') return diagnostics.report(outcome, diagnostic)
      const { details = [], atMs } = diagnostic
      const judged = { address: requests.address, input, machine }
      const otherWrites = describeOtherWrites(cluster.system, judged, atMs as number)
      diagnostics.report(outcome, { ...diagnostic, details: [...details, ...otherWrites] })
    })
  }
}

function describeUnchecked(property: string, history: readonly HistoryEntry[]): Omit<DiagnosticInput, 'id'> {
  const failure = history.findLast((entry) => entry.failure)?.failure
  const advice = failure ? `The last failure: ${failure.reason}` : 'Give an event a function, and let time pass.'
  return { kind: 'coverage', property, message: `${property}: no function got a response to check. ${advice}` }
}

/** Returns undefined if the operations are linearizable. */
export function judgeOperations(
  property: string,
  operations: readonly RequestOperation[],
  machine: AnyStateMachine,
  maxSteps?: number,
): ['failed' | 'inconclusive', DiagnosticInput] | undefined {
  const model = new MachineModel(machine)
  try {
    const [violation] = findLinearizabilityViolations(operations, model, maxSteps)
    if (violation === undefined) return undefined
    if (!violation.gaveUp) {
      const conflict = describeConflict(operations, model, violation)
      return ['failed', { ...conflict, kind: 'invariant', property, message: `${property}: ${conflict.message}` }]
    }
  } catch (error) {
    if (!(error instanceof TooManyStatesError)) throw error
  }
  const unanswered = operations.filter(({ ended }) => ended === undefined).length
  const message = `${property}: the checker gave up, because ${operations.length} operations, ${unanswered} of them unanswered, have too many orders. Send fewer requests, or fewer different events.`
  return ['inconclusive', { kind: 'coverage', property, message }]
}

function createEntryCheck(run: TestRun, property: string, type: string, check: unknown): EntryCheck {
  if (typeof check !== 'function')
    throw new UsageError(`linearizable: ${type} must be a function such as (response, after, before) => boolean`)
  const responses = new Map<HistoryEntry, OperationResponse>()
  const interpreter = new ConditionInterpreter(run, 'linearizable', type)
  return (entry, after, before) => {
    if (!responses.has(entry)) responses.set(entry, toResponse(property, entry))
    const { value } = interpreter.attempt(() => check(responses.get(entry), after, before, entry.event))
    if (value !== undefined) return value
    throw new UsageError(`linearizable: the function ${type} must return a boolean. ${PASSES_ADVICE}`)
  }
}

function toResponse(property: string, { response, server }: HistoryEntry): OperationResponse {
  const { status, headers = {}, body } = response as NonNullable<HistoryEntry['response']>
  return {
    status,
    headers,
    get body() {
      if (body !== undefined) return body
      const message = `${property}: the response body that ${server} sends is not simulated. Give its entry of \`images\` a Node.js program, with the \`program\` field.`
      throw new RunEndedError('inconclusive', { kind: 'coverage', property, message })
    },
  }
}
