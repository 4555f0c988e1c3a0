/** What a server serves: the kinds of its Kubernetes version and the user's own. Looked up, never kept in a context. */
import type { Tree } from '../../runtime/tree.ts'
import { DEFINITIONS } from '../lib/definitions/definition.ts'
import { kindsDefinedBy } from '../lib/definitions/kinds.ts'
import { oncePer } from '../lib/once-per.ts'
import { extended, type OwnResource } from '../lib/schema/own-resource.ts'
import { type Profile, type ResourceFacts, resourceOf } from '../lib/schema.ts'
import builtIn from '../profiles/v1.32/index.ts'
import type { ApiObject, ResourceName } from '../protocol/objects.ts'
import { type Prefixes, prefixesOf } from './etcd-keys.ts'
import type { WatchCache } from './watch-cache.ts'

export type OwnKinds = readonly OwnResource[]

/** Those given to a cluster, and those that its definitions bring: one list while no definition changes, the given one without any. */
export function kindsServed(given: OwnKinds, { resources }: WatchCache): OwnKinds {
  const definitions = resources.get(DEFINITIONS)?.objects
  if (definitions === undefined || definitions.size === 0) return given
  return kindsBy(given).of(definitions)
}
const kindsBy = oncePer((given: OwnKinds) => {
  const of = oncePer((definitions: Tree<ApiObject>): OwnKinds => [...given, ...kindsDefinedBy(definitions.values())])
  return { of }
})

export interface Served {
  readonly profile: Profile
  readonly prefixes: Prefixes
}

/** Remembered per list of own kinds: the same list gives the same facts. */
export const served = oncePer((ownKinds: OwnKinds): Served => {
  const profile = extended(builtIn, ownKinds)
  return { profile, prefixes: prefixesOf(profile.resources) }
})

export const factsOf = (ownKinds: OwnKinds, resource: ResourceName): ResourceFacts | undefined =>
  resourceOf(served(ownKinds).profile, resource)
