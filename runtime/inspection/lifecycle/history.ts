/** Turns the versions of objects, from a cluster, a trace or a watch log, into changes of state. */
import { formatObjectId } from '#api/assumptions/assumption'
import type { ApiObject } from '#protocol/objects'
import { ABSENT, DELETED, getStateNames, type StateFunction, type StateNames } from './states.ts'

/** One stored version of an object. */
export interface ObjectVersion {
  /** What led to an `existing` version is unknown. For `deleted`, `object` is the last version. */
  readonly type: 'existing' | 'created' | 'updated' | 'deleted'
  readonly object: ApiObject
  /** The time of the write, in milliseconds, if known. */
  readonly atMs?: number | undefined
  /** The component or field manager that wrote it, if known. An `existing` version has one only if it is the first. */
  readonly writer?: string | undefined
  /** Whether the version changes its object's state without being reported as a change. */
  readonly isFilteredOut?: boolean
}

export interface StateChange extends Omit<ObjectVersion, 'object'> {
  /** `Kind/namespace/name` or `Kind/name`. */
  readonly object: string
  /** Undefined if the object already existed. */
  readonly from: StateNames | undefined
  readonly to: StateNames
  /** The time spent in `from`, if known. */
  readonly afterMs: number | undefined
}

interface CurrentState {
  readonly uid: string | undefined
  readonly names: StateNames
  readonly sinceMs: number | undefined
}

/** Follows the state of each object. An object that is created again under the same name is a new one. */
export class StateTracker {
  private readonly state: StateFunction | undefined
  private readonly current = new Map<string, CurrentState>()

  constructor(state?: StateFunction) {
    this.state = state
  }

  /** Returns the changes of state that a version makes. */
  add(version: ObjectVersion): StateChange[] {
    const { type, object } = version
    const id = formatObjectId(object.kind, object.metadata)
    const { uid } = object.metadata
    const isNew = type === 'existing' || type === 'created' || this.current.get(id)?.uid !== uid
    if (isNew) this.current.delete(id)
    if (type === 'created') this.current.set(id, { uid, names: [ABSENT], sinceMs: undefined })
    const names = getStateNames(object, this.state)
    if (type !== 'deleted') return this.enter(id, names, version)
    const changes = [...this.enter(id, names, { ...version, type: 'updated' }), ...this.enter(id, [DELETED], version)]
    this.current.delete(id)
    return changes
  }

  private enter(id: string, to: StateNames, version: ObjectVersion): StateChange[] {
    const { type, object, atMs, writer, isFilteredOut } = version
    const { names: from, sinceMs } = this.current.get(id) ?? {}
    if (from?.join() === to.join()) return []
    // Only a coarser name changes when, for example, a terminating pod starts running.
    const isSameState = from?.[0] === to[0]
    this.current.set(id, { uid: object.metadata.uid, names: to, sinceMs: isSameState ? sinceMs : atMs })
    if (isFilteredOut) return []
    const afterMs = atMs === undefined || sinceMs === undefined ? undefined : Math.max(0, atMs - sinceMs)
    return [{ type: from === undefined ? 'existing' : type, object: id, from, to, atMs, writer, afterMs }]
  }
}
