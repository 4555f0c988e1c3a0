/**
 * The sequential model of one etcd key, for linearizability checking. Unknown fields, such as the revision of an
 * unacknowledged write, stay undefined until a read reveals them.
 */

import { EMPTY_MVCC_STORE } from '#machines/control-plane/etcd/mvcc/store'
import { getKeyAtRevision } from '#machines/control-plane/etcd/mvcc/versions'
import type { KeyValue, TxnCompare } from '#protocol/etcd'
import type { EtcdPerKeyOperation, EtcdSingleKeyAccess } from './key-operations.ts'

/** The state of one key. Version 0 means the key does not exist. */
export interface KeyRegisterState {
  readonly version: number | undefined
  readonly value: unknown
  readonly created: number | undefined
  readonly modified: number | undefined
}
const ABSENT: KeyRegisterState = { version: 0, value: undefined, created: 0, modified: 0 }
/** The key may be in any state. */
const UNKNOWN = { version: undefined, value: undefined, created: undefined, modified: undefined }

/**
 * Creates a model for `findLinearizabilityViolations`. Use one per history, because it interns that history's values.
 *
 * @param store The store when the history began.
 */
export function createKeyRegisterModel(store = EMPTY_MVCC_STORE) {
  const getPriorState = (key: string): KeyRegisterState | undefined => {
    const history = store.keys.get(key)
    return history && applyRead(UNKNOWN, getKeyAtRevision(history, store.revision), false)
  }
  const valueIds = new Map<unknown, number>()
  const getValueId = (value: unknown): number => {
    const id = valueIds.get(value)
    if (id !== undefined) return id
    valueIds.set(value, valueIds.size)
    return valueIds.size - 1
  }
  return {
    initial: ABSENT,
    getPriorState,
    step: nextStates,
    stateKey: ({ version, value, created, modified }: KeyRegisterState): string =>
      `${version} ${getValueId(value)} ${created} ${modified}`,
  }
}

function nextStates(state: KeyRegisterState, operation: EtcdPerKeyOperation): readonly KeyRegisterState[] {
  const { succeeded } = operation
  const comparisonResult = allTrue(operation.compare.map((compare) => evaluateCompare(state, compare)))
  const canTakeBranch = (branch: boolean): boolean => {
    if (succeeded !== undefined && succeeded !== branch) return false
    return branch ? comparisonResult !== false : comparisonResult !== true || operation.comparesOthers
  }
  const states = [canTakeBranch(true) ? applyActions(state, operation.success, operation) : undefined]
  if (canTakeBranch(false)) states.push(applyActions(state, operation.failure, operation))
  return states.filter((next) => next !== undefined)
}

/** True, false, or undefined where it is not known. */
type MaybeBoolean = boolean | undefined
const allTrue = (results: readonly MaybeBoolean[]): MaybeBoolean =>
  results.includes(false) ? false : results.includes(undefined) ? undefined : true

/** A value comparison on a missing key always fails. */
function evaluateCompare(state: KeyRegisterState, { target, result, than }: TxnCompare): MaybeBoolean {
  if (target === 'lease' || state.version === undefined) return undefined
  if (target === 'value' && state.version === 0) return false
  const value = { version: state.version, create: state.created, mod: state.modified, value: state.value }[target]
  if (value === undefined && target !== 'value') return undefined
  if (result === 'equal') return value === than
  if (result === 'not-equal') return value !== than
  return result === 'greater' ? (value as number) > (than as number) : (value as number) < (than as number)
}

/** Returns the resulting state, or undefined if the actions are impossible from `state`. */
function applyActions(
  state: KeyRegisterState,
  actions: readonly EtcdSingleKeyAccess[],
  operation: EtcdPerKeyOperation,
): KeyRegisterState | undefined {
  let current: KeyRegisterState | undefined = state
  for (const action of actions) {
    if (current === undefined) return undefined
    current = applyAction(current, action, operation)
  }
  return current
}

function applyAction(
  state: KeyRegisterState,
  action: EtcdSingleKeyAccess,
  { revision }: EtcdPerKeyOperation,
): KeyRegisterState | undefined {
  switch (action.actionType) {
    case 'put':
      return applyPut(state, action.keepsValue ? state.value : action.value, revision)
    case 'delete':
      if (action.deleted !== undefined && state.version !== undefined && action.deleted !== state.version > 0)
        return undefined
      return ABSENT
    case 'read':
      return applyRead(state, action.found, action.keysOnly)
    case 'anything':
      return UNKNOWN
  }
}

/** A write cannot have a lower revision than the previous one. */
function applyPut({ version, created, modified }: KeyRegisterState, value: unknown, revision: number | undefined) {
  if (revision !== undefined && modified !== undefined && revision < modified) return undefined
  return {
    version: version === undefined ? undefined : version + 1,
    value,
    created: version === 0 ? revision : created,
    modified: revision,
  }
}

function applyRead(state: KeyRegisterState, kv: KeyValue | undefined, keysOnly: boolean): KeyRegisterState | undefined {
  const { version, value, created, modified } = state
  if (kv === undefined) return version === undefined || version === 0 ? ABSENT : undefined
  const matches = (expected: number | undefined, observed: number): boolean =>
    expected === undefined || expected === observed
  if (version === 0 || !matches(version, kv.version)) return undefined
  if (!matches(created, kv.createRevision) || !matches(modified, kv.modRevision)) return undefined
  if (version !== undefined && !keysOnly && value !== kv.value) return undefined
  return {
    version: kv.version,
    value: keysOnly ? value : kv.value,
    created: kv.createRevision,
    modified: kv.modRevision,
  }
}
