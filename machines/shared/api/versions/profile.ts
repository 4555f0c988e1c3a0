/** The built-in API of a release. */

import { compareStrings } from '#base/collections/compare'
import { memoize } from '#base/collections/memoize'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { createApiProfile, type GeneratedResource } from '../schema/profile.ts'
import type { ApiProfile } from '../schema/schema.ts'
import { definitions } from './data/definitions.generated.ts'
import { resources } from './data/resources.generated.ts'
import { type Features, isEnabled, resolveFeatures } from './features.ts'
import { selectRelease } from './marks.ts'
import { type KubernetesVersion, NEWEST_KUBERNETES_VERSION } from './releases.ts'

/** The resources of a release in discovery order, without the cost of linking their schemas. */
export const listBuiltInResources = memoize((release: KubernetesVersion): readonly GeneratedResource[] =>
  Object.values(selectRelease<GeneratedResource>(resources, release)),
)

/** Each set of features has its own schemas, so that what is cached by schema may depend on gates. */
export const getApiProfile = memoizeByIdentity(
  (features: Features): ApiProfile =>
    createApiProfile(
      features,
      selectRelease(definitions, features.release),
      listBuiltInResources(features.release).map((resource) =>
        applyColumnChanges(applyDeprecation(applyResizeGate(resource, features), features), features),
      ),
    ),
)

/** For code that runs before a cluster exists and only needs names or shapes, which releases add but do not change. */
export const getNewestApiProfile = (): ApiProfile =>
  getApiProfile(resolveFeatures({ kubernetesVersion: NEWEST_KUBERNETES_VERSION }))

/** Has the fields of all releases, to read a dump that may come from any of them. Restoring it applies the chosen one. */
export const createMergedApiProfile = (): ApiProfile =>
  createApiProfile(
    resolveFeatures({ kubernetesVersion: NEWEST_KUBERNETES_VERSION }),
    selectRelease(definitions, 'any'),
    Object.values(selectRelease<GeneratedResource>(resources, 'any')),
  )

const RESIZE = { name: 'resize', kind: 'Pod', verbs: ['get', 'patch', 'update'] }

/** `pods/resize` is the only part of a stable API group that a gate switches on and off. */
function applyResizeGate(resource: GeneratedResource, features: Features): GeneratedResource {
  if (resource.plural !== 'pods') return resource
  const others = resource.subresources?.filter(({ name }) => name !== RESIZE.name) ?? []
  const subresources = isEnabled(features, 'InPlacePodVerticalScaling') ? [...others, RESIZE] : others
  return { ...resource, subresources: subresources.sort((a, b) => compareStrings(a.name, b.name)) }
}

const applyDeprecation = (resource: GeneratedResource, features: Features): GeneratedResource =>
  resource.plural === 'endpoints' && isEnabled(features, 'DeprecatedEndpoints')
    ? { ...resource, deprecationWarning: 'v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice' }
    : resource

/** Columns are recorded from real servers, of which the newest is older than this change. */
function applyColumnChanges(resource: GeneratedResource, features: Features): GeneratedResource {
  if (resource.plural !== 'serviceaccounts' || !isEnabled(features, 'OmitServiceAccountSecretsColumn')) return resource
  return { ...resource, columns: (resource.columns ?? []).filter(({ name }) => name !== 'Secrets') }
}
