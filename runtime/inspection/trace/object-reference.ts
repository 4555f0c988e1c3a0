/**
 * Resolves a name that the user has given, as in `cluster.why('deployment/web')`, to the key of an object in a recorded
 * run, such as `deployments.apps/default/web`. For an unknown name, the error suggests a similar one. Start with
 * `resolveObjectKey`.
 */

import { findSimilarName } from '#actor-model/base/nearest'
import { abbreviateInput } from '#actor-model/options/abbreviate-input'
import { UsageError } from '#actor-model/options/usage-error'
import { findNearestName } from '#base/collections/nearest'
import { type NameParts, type ObjectReference, splitObjectName } from '#runtime/cluster-state/names/object-name'
import { findResourceNames } from './objects.ts'
import type { ClusterTrace } from './trace.ts'

const MAX_EXAMPLES = 3

/**
 * Returns a name as the one text that `resolveObjectKey` takes. Text without a namespace option is unchanged, because
 * it may be the address of an actor.
 *
 * @throws {UsageError} When the name is malformed, or contradicts `namespace`.
 */
export function toTraceReference(call: string, reference: ObjectReference, namespace: string | undefined): string {
  if (typeof reference === 'string' && namespace === undefined) return reference
  const parts = splitObjectName(reference, { call, namespace })
  if (parts.kind === undefined || parts.namespace === undefined) return parts.text
  return `${parts.namespace}/${parts.kind}/${parts.name}`
}

/** A trace knows only the kinds whose objects it has. A name without a namespace matches in every namespace. */
function findObjectKeys(trace: ClusterTrace, { kind = 'node', namespace, name }: NameParts): string[] {
  const resources = findResourceNames(trace, kind)
  return [...trace.objects.keys()].filter((key) => {
    const [keyResource = '', keyNamespace, keyName] = key.split('/')
    const isInNamespace = namespace === undefined || keyNamespace === '' || keyNamespace === namespace
    return resources.includes(keyResource) && keyName === name && isInNamespace
  })
}

/**
 * Resolves the name of an object, or an object key. Of several namespaces, the cluster's default one wins.
 *
 * @throws {UsageError} When the reference matches no object of the run, or several.
 */
export function resolveObjectKey(trace: ClusterTrace, reference: string): string {
  if (trace.objects.has(reference)) return reference
  // The address of an actor may have more segments than a name, and a misspelt one deserves a suggestion too.
  const isAddress = reference.split('/').length > 3
  const keys = isAddress ? [] : findObjectKeys(trace, splitObjectName(reference, { call: 'object' }))
  const key = keys.length === 1 ? keys[0] : keys.find((each) => each.split('/')[1] === trace.defaultNamespace)
  if (key !== undefined) return key
  if (keys.length > 1) {
    const choices = keys.map((each) => toReference(trace, each)).join(' or ')
    throw new UsageError(`${reference} exists in several namespaces; write ${choices}`)
  }
  throw new UsageError(describeUnknownObject(trace, reference))
}

/** Returns the key of an object that a verdict names as `Kind/namespace/name` or `Kind/name`. */
export function findKeyOfObjectId(trace: ClusterTrace, id: string): string | undefined {
  const [kind, ...path] = id.split('/')
  const [namespace, name] = path.length === 1 ? ['', ...path] : path
  for (const resource of trace.resources.values()) {
    if (resource.kind !== kind) continue
    const key = `${resource.name}/${namespace}/${name}`
    if (trace.objects.has(key)) return key
  }
  return undefined
}

function toReference(trace: ClusterTrace, key: string): string {
  const [resource = '', namespace, name] = key.split('/')
  const prefix = namespace === '' || namespace === trace.defaultNamespace ? '' : `${namespace}/`
  return `${prefix}${trace.resources.get(resource)?.kind.toLowerCase()}/${name}`
}

function describeUnknownObject(trace: ClusterTrace, reference: string): string {
  if (trace.objects.size === 0) return `${reference}: the run has no objects`
  const [name = '', kind] = reference.split('/').reverse()
  const addresses = trace.actors
    .map(({ address }) => address)
    .filter((address) => address.startsWith(`${reference.split('/')[0]}/`))
  const keys = [...trace.objects.keys()].filter((key) => !key.startsWith('events/'))
  const getName = (key: string): string => key.split('/')[2] ?? ''
  const resources = findResourceNames(trace, kind ?? '')
  const sameKind = keys.filter((key) => resources.includes(key.split('/')[0] ?? ''))
  if (sameKind.length === 0 && addresses.length > 0)
    return `${reference}: the run has no such actor; did you mean ${findNearestName(reference, addresses)}?`
  // The name of a pod begins with that of its workload.
  const candidates = [
    sameKind.filter((key) => getName(key).startsWith(name)),
    keys.filter((key) => getName(key) === name),
    (sameKind.length > 0 ? sameKind : keys).filter((key) => findSimilarName(name, [getName(key)]) !== undefined),
  ].find(({ length }) => length > 0)
  const toReferences = (list: readonly string[]) => list.map((key) => toReference(trace, key))
  const nearest = findNearestName(reference, toReferences(candidates ?? []))
  const examples = toReferences(sameKind.slice(0, MAX_EXAMPLES))
  let hint = examples.length === 0 ? '' : `; it has for example ${examples.join(', ')}`
  if (nearest !== undefined) hint = `; did you mean ${nearest}?`
  if (kind === undefined) return `${abbreviateInput(reference)}: expected kind/name or namespace/kind/name${hint}`
  const problem = sameKind.length === 0 ? `no object of the kind "${kind}"` : 'no such object'
  return `${reference}: the run has ${problem}${hint}`
}
