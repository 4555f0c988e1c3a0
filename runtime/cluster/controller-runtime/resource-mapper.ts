/** Maps the names and kinds in a controller's code to resources, like a RESTMapper. */

import { UsageError } from '#actor-model/options/usage-error'
import { guessPlural } from '#api/meta/plural'
import { type ApiProfile, findResourceByAlias, findResourceByKind, findResourceByName } from '#api/schema/schema'
import type { ApiObject, ResourceName } from '#protocol/objects'
import { FULL_NAME, splitObjectName } from '#runtime/cluster-state/names/object-name'
import { isNameWithKind, isObjectReference, parseNameOptions } from '#runtime/cluster-state/names/query-arguments'

/** @throws {UsageError} When the name is neither known nor of the form `plural.group`. */
export function resolveResourceName(profile: ApiProfile, name: string): ResourceName {
  const known = findResourceByName(profile, name) ?? findResourceByAlias(profile, name)
  if (known !== undefined) return known.name
  if (/^[a-z0-9-]+(\.[a-z0-9-]+){2,}$/.test(name)) return name
  const plural = name.replace(/\..*/, '')
  throw new UsageError(
    `unknown resource "${name}". A built-in one is written as 'deployments'. A custom resource needs its group: write '${plural}.GROUP', such as '${plural}.example.com'. If no manifest has its CRD, define the controller with for: { group, kind }.`,
  )
}

/** The plural of another CRD's kind is taken from the watched resources if possible. */
export function resolveObjectResource(
  profile: ApiProfile,
  watched: readonly ResourceName[],
  { apiVersion, kind }: ApiObject,
): ResourceName {
  if (typeof apiVersion !== 'string' || typeof kind !== 'string')
    throw new UsageError(
      'client writes, including delete, take an object with apiVersion, kind and metadata, such as the result of client.get',
    )
  const known = findResourceByKind(profile, apiVersion, kind)
  if (known !== undefined) return known.name
  const group = apiVersion.split('/')[0]
  const irregular = [`${kind.toLowerCase()}.${group}`, `${kind.toLowerCase()}s.${group}`]
  return irregular.find((name) => watched.includes(name)) ?? `${guessPlural(kind)}.${group}`
}

/**
 * Parses `(kind, name, options?)` or `(name, options?)`.
 *
 * @throws {UsageError} When the name is missing, or an argument is invalid.
 */
export function parseGetArguments(
  profile: ApiProfile,
  watched: readonly ResourceName[],
  [first, second, third]: readonly unknown[],
): { readonly resource: ResourceName; readonly namespace: string | undefined; readonly name: string } {
  const call = 'client.get'
  const hasKind = !isNameWithKind(first)
  if (hasKind && !isObjectReference(second))
    throw new UsageError(`${call}: the name after '${first}' is missing. For a list, write client.list('${first}').`)
  if (!hasKind && third !== undefined) throw new UsageError(`${call}: got 3 arguments. Write ${call}(name, options).`)

  // `parseObjectName` would refuse a CRD that the test applies, which the profile of a controller lacks.
  const reference = hasKind ? second : first
  const context = { call, profile, namespace: parseNameOptions(call, hasKind ? third : second) }
  const { text, namespace, kind, name } = splitObjectName(reference, context)
  const isObject = typeof reference === 'object' && !(FULL_NAME in (reference as object))
  const resource = isObject
    ? resolveObjectResource(profile, watched, reference as ApiObject)
    : resolveResourceName(profile, kind ?? (first as string))
  if (hasKind && resource !== resolveResourceName(profile, first as string))
    throw new UsageError(`${call}: "${text}" does not have the kind ${first}. Write ${call}('${text}').`)
  return { resource, namespace, name }
}
