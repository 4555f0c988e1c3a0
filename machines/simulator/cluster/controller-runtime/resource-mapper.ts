/** Maps the names and kinds in a controller's code to resources, like a RESTMapper. */
import { guessPlural } from '#api/meta/plural'
import { type ApiProfile, findResourceByAlias, findResourceByKind, findResourceByName } from '#api/schema/schema'
import type { ApiObject, ResourceName } from '#protocol/objects'
import { UsageError } from '#runtime/base/options/usage-error'

/** @throws {UsageError} When the name is neither known nor of the form `plural.group`. */
export function resolveResourceName(profile: ApiProfile, name: string): ResourceName {
  const known = findResourceByName(profile, name) ?? findResourceByAlias(profile, name)
  if (known !== undefined) return known.name
  if (/^[a-z0-9-]+(\.[a-z0-9-]+){2,}$/.test(name)) return name
  throw new UsageError(`unknown resource "${name}"; use for example deployments, or websites.example.com for a CRD`)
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
