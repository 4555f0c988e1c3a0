/** From a body to an object of its kind: what does not belong is dropped, what is missing gets its default. */

import { askedFacts, inStoredVersion } from '../../lib/conversion/index.ts'
import { joined } from '../../lib/joined.ts'
import { decoded as decodedBody } from '../../lib/schema/decoding.ts'
import { defaulted } from '../../lib/schema/defaults.ts'
import type { ResourceFacts } from '../../lib/schema.ts'
import type { ApiRequest } from '../../protocol/api.ts'
import type { ApiObject } from '../../protocol/objects.ts'
import { badRequest } from '../statuses.ts'
import { type Attempt, type Draft, draft, type Refusal, refuse } from './attempt.ts'
import { refusedKind, refusedOwnKind } from './kinds.ts'

/** In the version that the client speaks; what comes of it is as it is kept. */
export function decoded(attempt: Pick<Attempt, 'request' | 'facts' | 'profile'>, was?: ApiObject): Draft | Refusal {
  const { request, facts: kept, profile } = attempt
  const facts = askedFacts(profile, kept, request)
  const { body } = request
  const { apiVersion, kind } = (body ?? {}) as Partial<ApiObject>
  const isIt = kind === facts.kind && apiVersion === facts.apiVersion
  const refused = facts.custom === true ? refusedOwnKind : refusedKind
  const why = isIt ? undefined : refused(body, facts, profile)
  if (why !== undefined) return refuse(badRequest(why))
  const { value, error } = decodedBody(facts.schema, body, facts.custom, facts === kept ? was : undefined)
  if (error !== undefined) return refuse(unreadable(facts, error))
  const object = value as Partial<ApiObject>
  const metadata = object.metadata ?? ({} as ApiObject['metadata'])
  const elsewhere = misplaced(metadata, request, facts)
  if (elsewhere !== undefined) return refuse(badRequest(elsewhere))
  const sent = whole(object, placed(metadata, request, facts), facts)
  return draft(defaulted(kept, inStoredVersion(facts, kept, sent), was))
}

/** What says all this of itself already is taken as it is. */
function whole(given: Partial<ApiObject>, metadata: ApiObject['metadata'], facts: ResourceFacts) {
  const { apiVersion } = facts
  // That an own kind is of another name is for validation to say.
  const kind = facts.custom === true ? (given.kind as string) : facts.kind
  const isWhole = given.metadata === metadata && given.kind === kind && given.apiVersion === apiVersion
  return (isWhole ? given : joined(given, { apiVersion, kind, metadata })) as ApiObject
}

/** The namespace that stands in the path. */
function placed(metadata: ApiObject['metadata'], request: ApiRequest, facts: ResourceFacts): ApiObject['metadata'] {
  const namespace = facts.namespaced ? (request.namespace ?? 'default') : metadata.namespace
  return namespace === metadata.namespace || namespace === undefined ? metadata : joined(metadata, { namespace })
}

const unreadable = ({ kind, version }: ResourceFacts, error: string) =>
  badRequest(`${kind} in version "${version}" cannot be handled as a ${kind}: ${error}`)

/** The names in the body and in the path must be the same: endpoints/handlers and rest.EnsureObjectNamespaceMatches. */
function misplaced(metadata: ApiObject['metadata'], request: ApiRequest, facts: ResourceFacts): string | undefined {
  const { name, namespace } = metadata
  if (facts.namespaced && namespace !== undefined && namespace !== '' && namespace !== request.namespace) {
    return 'the namespace of the provided object does not match the namespace sent on the request'
  }
  return request.verb === 'create' ? undefined : misnamed(name, request)
}

/** checkName: a replacement says whom it replaces. */
export function misnamed(name: string | undefined, request: ApiRequest): string | undefined {
  if (!name) return `the name of the object (${request.name} based on URL) was undeterminable: name must be provided`
  if (name === request.name) return undefined
  return `the name of the object (${name}) does not match the name on the URL (${request.name})`
}
