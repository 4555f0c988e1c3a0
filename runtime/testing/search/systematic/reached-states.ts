/**
 * Reports how far a run has driven an operator, as the phase and conditions of each custom resource.
 *
 * It also judges the reference run, which is the run without faults that a systematic search compares all others with.
 * For example, if a custom resource has the phase Failed even there, equal final states would prove little, so the
 * verdict is inconclusive. Such a finding is called a doubt.
 */

import { findResourceByName } from '#api/schema/schema'
import { isRecord } from '#base/collections/records'
import type { ApiObject } from '#protocol/objects'
import { listWorkloads } from '#runtime/cluster/waits/readiness'
import { createDiagnostic, createWarning, type Diagnostic, type Verdict } from '../../engine/verdict.ts'
import { getId, readStoredObjects } from '../normalized-state.ts'
import { WriteHistory } from './write-history.ts'
import type { WriteObserver } from './writes.ts'

export interface ReachedState {
  /** `Kind/namespace/name`. */
  readonly object: string
  /** `status.phase` or `status.state`, or null if there is neither. */
  readonly phase: string | null
  /** The status of each condition, by type. */
  readonly conditions: Readonly<Record<string, string>>
  /** Only without a phase and conditions: the strings, numbers and booleans at the top of `status`, by name. */
  readonly fields?: Readonly<Record<string, string | number | boolean>>
}

export function listReachedStates({ apiWrites, cluster }: WriteObserver): readonly ReachedState[] {
  const states = new Map<string, ReachedState>()
  for (const { request, response } of apiWrites) {
    const object = response?.object
    const resource = findResourceByName(cluster.reader.profile, request.resource)
    if (!resource?.custom || object?.kind !== resource.kind || object.metadata.deletionTimestamp) continue
    states.set(getId(object), readReachedState(object))
  }
  return [...states.values()]
}

export function readReachedState(object: ApiObject): ReachedState {
  const state = readState(object)
  const { status } = object as { readonly status?: unknown }
  const hasSummary = state.phase !== null || Object.keys(state.conditions).length > 0
  if (hasSummary || !isRecord(status)) return state
  const scalars = Object.entries(status).filter(([, value]) => typeof value !== 'object')
  return { ...state, fields: Object.fromEntries(scalars) as NonNullable<ReachedState['fields']> }
}

/** Leaves out the other fields, which may differ between any two runs, as a timestamp does. */
function readState(object: ApiObject): ReachedState {
  const { status } = object as { readonly status?: unknown }
  const { phase, state, conditions } = isRecord(status) ? status : {}
  const entries = Array.isArray(conditions) ? conditions.filter(isRecord) : []
  return {
    object: getId(object),
    phase: [phase, state].find((value) => typeof value === 'string') ?? null,
    conditions: Object.fromEntries(entries.map(({ type, status }) => [String(type), String(status)])),
  }
}

function formatStatus({ phase, conditions, fields = {} }: ReachedState): string {
  const parts = [
    ...Object.entries(conditions).map(([type, status]) => `${type}=${status}`),
    ...Object.entries(fields).map(([name, value]) => `${name}=${JSON.stringify(value)}`),
  ]
  return [...(phase ? [`phase ${phase}`] : []), ...parts.sort()].join(', ') || 'no phase or conditions'
}

export const formatReachedState = (state: ReachedState): string => `${state.object}: ${formatStatus(state)}`

/** Describes each custom resource that ends in another state than the one that it reaches without faults. */
export function describeStuckResources(observer: WriteObserver, reference: WriteObserver): readonly string[] {
  const objects = [...readStoredObjects(observer.finalCluster).keys()]
  return listReachedStates(reference).flatMap((expected) => {
    const object = objects.find((each) => getId(each) === expected.object)
    const status = object && formatStatus(readState(object))
    const expectedStatus = formatStatus({ ...expected, fields: {} })
    if (status === undefined || status === expectedStatus) return []
    return `${expected.object} ends with ${status}; without faults it reaches ${expectedStatus}`
  })
}

/** Creates a diagnostic that `accepted` can name. */
const createDoubt = (property: string, object: string, message: string): Diagnostic =>
  createDiagnostic({ kind: 'coverage', property, object, message, harms: [{ property, object, message }] })

/** Returns a warning for each custom resource whose `Ready` or `Available` condition is not `True`. */
export const warnOfUnreadyCustomResources = (states: readonly ReachedState[]): readonly Diagnostic[] =>
  states
    .filter(({ conditions }) => (conditions.Ready ?? conditions.Available ?? 'True') !== 'True')
    .map(({ object }) =>
      createDoubt(`${object} becomes ready`, object, `${object} is not ready at the end of the run without faults`),
    )

/** Lists the signs that the operator does not work even without faults, so that a comparison would prove little. */
export function judgeReferenceRun(observer: WriteObserver): Pick<Verdict, 'inconclusive' | 'warnings'> {
  const history = new WriteHistory(observer)
  const states = listReachedStates(observer)
  const failed = states
    .filter(({ phase }) => phase === 'Failed')
    .map(({ object }) =>
      createDoubt('no resource fails without faults', object, `${object} has the phase Failed without faults`),
    )
  const rejected = history.listRejectedWrites().map(({ object, write: { request, response } }) => {
    const message = `without faults, the last attempt to ${request.verb} ${object} got ${response?.code}: ${response?.status?.message}`
    return createDoubt('no write is rejected without faults', object, message)
  })
  const unready = listWorkloads(observer.finalCluster)
    .filter(
      ({ id, problem }) => problem !== undefined && (history.listWrites(id).length > 0 || history.findWrittenOwner(id)),
    )
    .map(({ id, problem }) => {
      const message = `${id} is not ready at the end of the run without faults: ${problem}`
      return createDoubt('owned workloads are ready without faults', history.maskGeneratedName(id), message)
    })
  const doubts = [...warnOfUnreadyCustomResources(states), ...unready]
  const warnings = doubts.map((doubt) =>
    createWarning({
      ...doubt,
      id: 'unready-without-faults',
      why: 'Faults are injected only into the work that this run did, so whatever your controller does once the object is ready was not tested.',
      fix: 'add what the object is waiting for to the test, or let the test wait until it is ready.',
    }),
  )
  return { inconclusive: [...failed, ...rejected], warnings }
}
