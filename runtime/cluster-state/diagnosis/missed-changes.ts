/** Finds the objects that have changed since a user's `reconcile` last read them, without triggering another call. */

import { groupBy, uniqueBy } from '#actor-model/base/collections'
import { findResourceByName } from '#api/schema/schema'
import { listFieldChanges } from '#base/collections/field-changes'
import type { ControllerContext, ControllerDefinition } from '#client/controller/definition'
import { getControllerOf } from '#client/controller/owner-references'
import type { ObjectReconcilerInput } from '#protocol/cache'
import { type ApiObject, objectKey, type ResourceName } from '#protocol/objects'
import { type ObjectSelector, parseSelector, type SelectorOptions } from '../names/selection.ts'
import type { ReadableCluster } from '../queries/object-reader.ts'

/** The objects that a `get` or a `list` asks for. */
export interface ObjectQuery extends SelectorOptions {
  readonly resource: ResourceName
  readonly namespace?: string | undefined
  readonly name?: string
  readonly controllerUid?: string | undefined
}

interface RecordedRead extends ObjectQuery {
  readonly objects: readonly ApiObject[]
}

/** What one call of `reconcile` has read and written. */
export interface AccessLog {
  readonly reads: RecordedRead[]
  /** `object` is the result of the write, or undefined if the write has removed the object. */
  readonly writes: { readonly resource: ResourceName; readonly key: string; readonly object: ApiObject | undefined }[]
}

/** The part of a reconciler's context that outlasts a call. */
export interface ReconcilerMemory extends ObjectReconcilerInput {
  readonly lastCall?: AccessLog | undefined
}

interface Change {
  readonly resource: ResourceName
  readonly object: ApiObject
  /** Completes "The object has …". */
  readonly description: string
  /** Whether the read has returned the object. */
  readonly wasFound: boolean
}

interface MissedChange extends Change {
  readonly reconciled: ApiObject
}

const MAX_CHANGES_PER_RESOURCE = 3
const MAX_LISTED_FIELDS = 4
const BOOKKEEPING_FIELDS = /^(apiVersion|metadata\.(resourceVersion|generation|managedFields))|\.lastHeartbeatTime$/

/** @param selector The parsed selectors of `query`, which holds only text because it is part of an actor's context. */
export function matchesQuery(query: ObjectQuery, selector: ObjectSelector | undefined, object: ApiObject): boolean {
  const { metadata } = object
  if (query.name !== undefined && metadata.name !== query.name) return false
  if (query.namespace && metadata.namespace && metadata.namespace !== query.namespace) return false
  if (query.controllerUid !== undefined && getControllerOf(object)?.uid !== query.controllerUid) return false
  return selector === undefined || selector.matches(object)
}

/** Returns a few changes for each controller and resource, and then a line that says why they have triggered nothing. */
export function describeMissedChanges(cluster: ReadableCluster): string[] {
  return cluster.options.controllers.flatMap(({ descriptor }) => {
    const controller = descriptor as ControllerDefinition
    return groupBy(listMissedChanges(cluster, controller), ({ resource }) => resource).flatMap((changes) => {
      const lines = changes.slice(0, MAX_CHANGES_PER_RESOURCE).map(formatChange)
      if (changes.length > lines.length) lines.push(`… and ${changes.length - lines.length} more`)
      return [...lines, describeWatch(controller, changes[0])]
    })
  })
}

function listMissedChanges(cluster: ReadableCluster, controller: ControllerDefinition): MissedChange[] {
  const { system } = cluster
  const reconcilers = system.addresses.filter((address) => system.incarnation(address)?.logic.id === controller.object)
  return reconcilers.flatMap((address) => {
    const memory = system.peek(address)?.context as ReconcilerMemory
    const { key, lastCall } = memory
    if (lastCall === undefined) return []
    const supervisor = system.peek(memory.supervisor)?.context as ControllerContext
    const reconciled = supervisor.view[controller.resource]?.objects.get(key)
    // A call that is queued or in progress may still see the change.
    if (reconciled === undefined || supervisor.queue.keyStates.has(key)) return []
    const changes = lastCall.reads.flatMap((read) => listChanges(cluster, supervisor, lastCall, read))
    return uniqueBy(changes, ({ object }) => formatObject(object)).map((change) => ({ ...change, reconciled }))
  })
}

/** Repeats a read, and lists the differences that the call has neither made nor seen. */
function listChanges(
  { reader }: ReadableCluster,
  { view }: ControllerContext,
  log: AccessLog,
  read: RecordedRead,
): Change[] {
  const { resource } = read
  const resourceInfo = findResourceByName(reader.profile, resource)
  if (resourceInfo === undefined) return []
  const selector = parseSelector('client.list', resourceInfo, read)
  // A watched resource is compared with the cache, because a change that is still on its way has not been missed.
  const cached = view[resource]?.objects.values()
  const present = indexByKey(cached ?? reader.list(resource))
  const found = indexByKey(read.objects)
  const writes = log.writes.filter((write) => write.resource === resource)
  const candidates = [...read.objects, ...writes.flatMap(({ object }) => object ?? []), ...present.values()]
  const selected = indexByKey(candidates.filter((object) => matchesQuery(read, selector, object)))
  const allRead = log.reads.filter((each) => each.resource === resource).flatMap(({ objects }) => objects)
  const seenVersions = new Set(allRead.map(getVersion))

  return [...selected].flatMap(([key, object]) => {
    const current = present.get(key)
    const versions = [found.get(key), ...writes.filter((write) => write.key === key).map((write) => write.object)]
    // A cache may not show the call's own writes yet.
    const expected = cached === undefined ? versions.slice(-1) : versions
    if (seenVersions.has(getVersion(current)) || expected.map(getVersion).includes(getVersion(current))) return []
    // The result of `updateScale` is a Scale, whose fields cannot be compared with those of the object.
    const known = versions.findLast((version) => version?.kind === current?.kind)
    const description = describeDifference(read, known, current)
    if (description === undefined) return []
    return [{ resource, object: found.get(key) ?? object, description, wasFound: found.has(key) }]
  })
}

const indexByKey = (objects: readonly ApiObject[]) => new Map(objects.map((object) => [objectKey(object), object]))

const getVersion = (object: ApiObject | undefined): string | undefined => object?.metadata.resourceVersion

/** Returns undefined if only bookkeeping has changed, as with the heartbeat of a node. */
function describeDifference(query: ObjectQuery, known?: ApiObject, current?: ApiObject): string | undefined {
  if (current === undefined) return 'been deleted'
  const hasFilter = query.controllerUid !== undefined || Boolean(query.labelSelector || query.fieldSelector)
  if (known === undefined) return hasFilter ? 'begun to match' : 'been created'
  if (known.metadata.uid !== current.metadata.uid) return 'been replaced'
  const paths = listFieldChanges(known, current).map(({ path }) => path)
  // A controller is more likely to read `status.phase` than a detail of a list's item, so those are merged.
  const fields = [...new Set(paths.filter((path) => !BOOKKEEPING_FIELDS.test(path)).map((path) => path.split('[')[0]))]
  if (fields.length === 0) return undefined
  const ellipsis = fields.length > MAX_LISTED_FIELDS ? ', …' : ''
  return `changed (${fields.slice(0, MAX_LISTED_FIELDS).join(', ')}${ellipsis})`
}

const formatObject = (object: ApiObject): string => `${object.kind} ${objectKey(object)}`

function formatChange({ object, description, reconciled, wasFound }: MissedChange): string {
  const action = wasFound ? 'read it' : 'looked for it'
  return `${formatObject(object)} has ${description} since the last reconcile of ${formatObject(reconciled)} ${action}.`
}

function describeWatch({ name, caches }: ControllerDefinition, { resource, object, reconciled }: MissedChange): string {
  if (!caches.some((cache) => cache.resource === resource))
    return `The ${name} controller does not watch ${resource}. To react to them, add them to "owns" or "watches".`
  if (object.metadata.uid === reconciled.metadata.uid)
    return `The "predicate" of the ${name} controller has filtered out the update of ${formatObject(object)}.`
  return (
    `The ${name} controller watches ${resource}, but did not map the change to ${formatObject(reconciled)}. ` +
    `"owns" needs a controller reference, and a function in "watches" must return "${objectKey(reconciled)}".`
  )
}
