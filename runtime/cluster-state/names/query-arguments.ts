/** Parses the arguments of the queries that return Kubernetes objects. They follow the operands of `kubectl get`. */

import * as v from 'valibot'
import { abbreviateInput } from '#actor-model/options/abbreviate-input'
import { rejectExtraArguments } from '#actor-model/options/arguments'
import { parseOptions } from '#actor-model/options/parse'
import { closedObject } from '#actor-model/options/schema'
import { UsageError } from '#actor-model/options/usage-error'
import { findResourceByName, type ResourceInfo } from '#api/schema/schema'
import { isBuiltInObjectId } from '#manifests/placeholders'
import type { ApiObject, Event } from '#protocol/objects'
import type { ObjectReader, ReadableCluster } from '../queries/object-reader.ts'
import { findRemovedObject, getStoredObject } from '../queries/objects.ts'
import { getDefaultNamespace } from './default-namespace.ts'
import { parseObjectOrNodeName } from './node-name.ts'
import { FULL_NAME, isBareName, type ObjectName, parseObjectName } from './object-name.ts'
import { namespaceSchema, parseSelection, rejectTextAsOptions, type Selection } from './selection.ts'

/** One object, or the objects of a list. A namespaced object always has its `namespace`. */
export interface ObjectQuery extends Selection {
  readonly resource: ResourceInfo
  /** Undefined for a list. */
  readonly name: string | undefined
}

/** The arguments of `events`. */
export interface EventQuery extends Selection {
  /** The object that the Events are about. Undefined for all objects. */
  readonly subject: ObjectName | undefined
}

const NO_SELECTOR_CURE = 'give either a name or a selector'
const nameOptionsSchema = closedObject(
  { namespace: v.optional(namespaceSchema) },
  { labelSelector: NO_SELECTOR_CURE, fieldSelector: NO_SELECTOR_CURE },
)

/**
 * Parses `(kind, options?)`, `(kind, name, options?)` or `(name, options?)`.
 *
 * @param call The call as the user knows it, such as `cluster.get`. It begins the message of an error.
 * @throws {UsageError} When the kind is unknown, or an argument is invalid or was probably meant as something else.
 */
export function parseObjectQuery(call: string, args: readonly unknown[], cluster: ReadableCluster): ObjectQuery {
  const [first, second, third] = args
  if (isNameWithKind(first)) {
    if (args.length > 2) rejectExtraArguments(`${call}(name, options)`, args)
    return parseNamedQuery(call, first, second, cluster)
  }

  const kind = first as string
  const resource = resolveKind(call, kind, cluster.reader)
  if (args.length > 1 && second === undefined)
    throw new UsageError(
      `${call}: the name after '${kind}' is undefined, so the call would cover all ${resource.plural}. Pass a name, or write ${call}('${kind}').`,
    )
  if (!isObjectReference(second)) {
    if (args.length > 2) rejectExtraArguments(`${call}(kind, options)`, args)
    return { resource, name: undefined, ...parseSelection(call, resource, second) }
  }

  if (args.length > 3) rejectExtraArguments(`${call}(kind, name, options)`, args)
  const query = parseNamedQuery(call, second, third, cluster, resource)
  if (second === query.name) {
    rejectSelectorAsName(call, kind, query, cluster.reader)
    if (third === undefined) rejectNamespaceAsName(call, kind, query, cluster.reader)
  }
  return query
}

/** Whether the first argument of a query names one object, as opposed to a kind. The parser refuses other types. */
export const isNameWithKind = (value: unknown): boolean => typeof value !== 'string' || value.includes('/')

/** Tells a name from options. A summary throws if it is asked for `metadata`, so that comes last. */
export function isObjectReference(value: unknown): boolean {
  if (typeof value === 'string') return true
  return typeof value === 'object' && value !== null && (FULL_NAME in value || 'metadata' in value)
}

/** Returns the namespace of the options that follow the name of an object. */
export function parseNameOptions(call: string, options: unknown): string | undefined {
  if (options === undefined) return undefined
  rejectTextAsOptions(call, options)
  return parseOptions(nameOptionsSchema, options, call).namespace
}

/** Parses `(name, options?)`, and fills in the default namespace. With `givenResource`, the kind is implied. */
export function parseNamedQuery(
  call: string,
  reference: unknown,
  options: unknown,
  { reader, system }: ReadableCluster,
  givenResource?: ResourceInfo,
): ObjectQuery & ObjectName {
  const givenNamespace = parseNameOptions(call, options)
  // Conditions repeat their queries after every write, and most give a name that needs no parsing.
  if (givenResource !== undefined && isBareName(reference))
    return toNamedQuery(system, { resource: givenResource, namespace: givenNamespace, name: reference })
  const parsed = parseObjectName(reference, {
    call,
    profile: reader.profile,
    namespace: givenNamespace,
    defaultResource: givenResource,
    allowedResources: givenResource && [givenResource],
  })
  return toNamedQuery(system, parsed)
}

function toNamedQuery(
  system: ReadableCluster['system'],
  { resource, namespace, name }: ObjectName,
): ObjectQuery & ObjectName {
  if (!resource.namespaced) return { resource, namespace: undefined, name, selector: undefined }
  return { resource, namespace: namespace ?? getDefaultNamespace(system), name, selector: undefined }
}

function resolveKind(call: string, kind: string, reader: ObjectReader): ResourceInfo {
  try {
    return reader.resolve(kind)
  } catch (error) {
    if (!isStored(reader, 'nodes', kind)) throw error
    throw new UsageError(`${call}: "${kind}" is a node, but a single word means a kind. Write ${call}('node/${kind}').`)
  }
}

/** Only a few kinds, such as Role, allow these characters in a name. */
function rejectSelectorAsName(call: string, kind: string, query: ObjectName, reader: ObjectReader): void {
  const { resource, namespace, name } = query
  if (!/[=*]/.test(name) || reader.find(resource, name, namespace) !== undefined) return
  const labelSelector = name.includes('=') ? name : 'app=web'
  throw new UsageError(
    `${call}: "${abbreviateInput(name)}" is not a name. To select by labels, write ${call}('${kind}', { labelSelector: '${abbreviateInput(labelSelector)}' }).`,
  )
}

/** `get('pods', 'shop')` would give undefined, which passes for "there are no pods in shop". */
function rejectNamespaceAsName(call: string, kind: string, query: ObjectName, reader: ObjectReader): void {
  const { resource, namespace, name } = query
  const { namespaced, plural, singular } = resource
  const isPlural = kind.toLowerCase().split('.')[0] === plural
  // An object is often named after its own namespace, so `exists('deploy', 'shop')` is right in the namespace shop.
  const mayMeanList = isPlural || (name !== namespace && isShortName(resource, kind))
  if (!namespaced || !mayMeanList || !isStored(reader, 'namespaces', name)) return
  if (!isPlural && findRemovedObject(reader.store, resource, `${namespace}/${name}`) !== undefined) return
  if (reader.find(resource, name, namespace) !== undefined) return
  // If that namespace has no such objects, the answer is "none" for either meaning.
  if (!isPlural && (!hasCreatedObjects(reader, resource, name) || hasHadNamesake(reader, query))) return
  throw new UsageError(
    `${call}: there is no ${resource.kind} named "${name}", but there is such a namespace. For the ${plural} in that namespace, write ${call}('${kind}', { namespace: '${name}' }). For one ${resource.kind} that may be missing, write ${call}('${singular}/${name}').`,
  )
}

/**
 * Whether `exists(kind, name)`, which has found nothing, may be meant for the objects in the namespace `name`.
 * As for `get`, the object must then exist at some time of the test.
 */
export function mayMeanNamespace(reader: ObjectReader, kind: unknown, query: ObjectName): boolean {
  const { resource, namespace, name } = query
  if (!resource.namespaced) return false
  // An object is often named after its own namespace, so `exists('secret', 'shop')` is right in the namespace shop.
  const namesNamespace =
    name === namespace
      ? isShortName(resource, kind)
      : reader.mirror === undefined && isStored(reader, 'namespaces', name)
  return namesNamespace && hasCreatedObjects(reader, resource, name) && !hasHadNamesake(reader, query)
}

/** A test may assert that an object which is named after its namespace exists there only, or has gone. */
const hasHadNamesake = (reader: ObjectReader, { resource, name }: ObjectName): boolean =>
  reader.mirror === undefined &&
  (reader.list(resource).some(({ metadata }) => metadata.name === name) ||
    findRemovedObject(reader.store, resource, `${name}/${name}`) !== undefined)

/** Whether `kind` is a name such as `pvc`, which stands for one object as well as for several. */
const isShortName = ({ shortNames }: ResourceInfo, kind: unknown): boolean =>
  typeof kind === 'string' && shortNames.includes(kind.toLowerCase())

/** Whether a namespace has objects of a resource, besides those that every namespace gets. */
const hasCreatedObjects = (reader: ObjectReader, resource: ResourceInfo, namespace: string): boolean =>
  reader
    .list(resource, namespace)
    .some(({ metadata }) => !isBuiltInObjectId(`${resource.kind}/${namespace}/${metadata.name}`))

/** Unlike `reader.find`, this is not refused on a real cluster, and starts no watch there. */
function isStored(reader: ObjectReader, resource: 'nodes' | 'namespaces', name: string): boolean {
  const resourceInfo = findResourceByName(reader.profile, resource)
  return resourceInfo !== undefined && getStoredObject(reader.store, resourceInfo, name) !== undefined
}

/**
 * Parses `(options?)` or `(name, options?)`. Without a namespace in either, the query covers all namespaces.
 *
 * @throws {UsageError} When an argument is invalid.
 */
export function parseEventQuery(call: string, args: readonly unknown[], cluster: ReadableCluster): EventQuery {
  const [first, second] = args
  const events = cluster.reader.resolve('events')
  if (args.length > 0 && first === undefined)
    throw new UsageError(
      `${call}: the name is undefined, so the call would cover all objects. Pass a name, or write ${call}() or ${call}({ namespace: 'shop' }).`,
    )
  if (!isObjectReference(first)) {
    if (args.length > 1) rejectExtraArguments(`${call}(options)`, args)
    return { subject: undefined, ...parseSelection(call, events, first) }
  }

  if (args.length > 2) rejectExtraArguments(`${call}(name, options)`, args)
  const { namespace, selector } = parseSelection(call, events, second)
  const subject = parseObjectOrNodeName(first, cluster, { call, namespace })
  return { subject, namespace: subject.namespace, selector }
}

export function isEventAbout({ resource, name }: ObjectName, event: ApiObject): boolean {
  const { involvedObject } = event as Event
  return involvedObject.kind === resource.kind && involvedObject.name === name
}

/** Whether an object of the query's resource has its name and matches its selectors. The namespace is not compared. */
export function matchesObjectQuery({ name, selector }: ObjectQuery, object: ApiObject): boolean {
  if (name !== undefined) return object.metadata.name === name
  return selector === undefined || selector.matches(object)
}
