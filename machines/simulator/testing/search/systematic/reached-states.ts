/** Reports the last status of each custom resource without faults, which shows how far the test drove the operator. */
import { findResourceByName } from '#api/schema/schema'
import { isRecord } from '#base/collections/records'
import { createDiagnostic, type Diagnostic } from '../../engine/verdict.ts'
import { getId } from '../normalized-state.ts'
import type { WriteObserver } from './writes.ts'

export interface ReachedState {
  /** `Kind/namespace/name`. */
  readonly object: string
  /** `status.phase` or `status.state`, or null if there is neither. */
  readonly phase: string | null
  /** The status of each condition, by type. */
  readonly conditions: Readonly<Record<string, string>>
}

export function listReachedStates({ apiWrites, cluster }: WriteObserver): readonly ReachedState[] {
  const states = new Map<string, ReachedState>()
  for (const { request, response } of apiWrites) {
    const object = response?.object
    const resource = findResourceByName(cluster.profile, request.resource)
    if (!resource?.custom || object?.kind !== resource.kind || object.metadata.deletionTimestamp) continue
    const { status } = object as { readonly status?: unknown }
    states.set(getId(object), { object: getId(object), ...readStatus(isRecord(status) ? status : {}) })
  }
  return [...states.values()]
}

function readStatus({ phase, state, conditions }: Readonly<Record<string, unknown>>): Omit<ReachedState, 'object'> {
  const entries = Array.isArray(conditions) ? conditions.filter(isRecord) : []
  return {
    phase: [phase, state].find((value) => typeof value === 'string') ?? null,
    conditions: Object.fromEntries(entries.map(({ type, status }) => [String(type), String(status)])),
  }
}

export function formatReachedState({ object, phase, conditions }: ReachedState): string {
  const parts = Object.entries(conditions).map(([type, status]) => `${type}=${status}`)
  return `${object}: ${[...(phase ? [`phase ${phase}`] : []), ...parts].join(', ') || 'no phase or conditions'}`
}

/** Returns a warning for each custom resource whose `Ready` or `Available` condition is not `True`. */
export const warnOfUnreadyCustomResources = (states: readonly ReachedState[] = []): readonly Diagnostic[] =>
  states
    .filter(({ conditions }) => (conditions.Ready ?? conditions.Available ?? 'True') !== 'True')
    .map(({ object }) =>
      createDiagnostic({
        kind: 'coverage',
        property: `${object} becomes ready`,
        object,
        message: `${object} is not ready at the end of the run without faults, so any later work of the operator was not searched`,
      }),
    )
