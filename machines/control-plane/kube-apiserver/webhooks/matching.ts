/** Decides which admission webhooks a request calls (`ShouldCallHook` in apiserver/pkg/admission/plugin/webhook/generic). */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { formatObjectId } from '#api/assumptions/assumption'
import { toCelValue } from '#api/cel/values'
import type { ResourceInfo } from '#api/schema/schema'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { ApiRequest } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import type { AdmissionRequest } from '#protocol/webhook'
import type { AdmissionAttributes } from '../admission/policies/attributes.ts'
import { evaluateMatchConditions } from '../admission/policies/evaluate.ts'
import { compileExpression } from '../admission/policies/expressions.ts'
import { getPolicyHooks } from '../admission/policies/hooks.ts'
import { createAuthorizer, getNamespaceObject } from '../admission/policies/inputs.ts'
import { findMatchingVersion, resourceMatches } from '../admission/policies/matching.ts'
import type { WatchCache } from '../watch-cache/watch-cache.ts'
import type { AdmissionWebhook } from './types.ts'

const CONFIGURATION_RESOURCES = {
  mutating: 'mutatingwebhookconfigurations.admissionregistration.k8s.io',
  validating: 'validatingwebhookconfigurations.admissionregistration.k8s.io',
}
export type AdmissionPhase = keyof typeof CONFIGURATION_RESOURCES
const NO_WEBHOOKS: readonly AdmissionWebhook[] = []

/** Returns the webhooks in call order: by the name of their configuration, then as listed. */
export function listAdmissionWebhooks({ resources }: WatchCache, phase: AdmissionPhase): readonly AdmissionWebhook[] {
  const configurations = resources.get(CONFIGURATION_RESOURCES[phase])?.objects
  return configurations === undefined ? NO_WEBHOOKS : flattenConfigurations(configurations)
}
const flattenConfigurations = memoizeByIdentity((configurations: SortedMap<ApiObject>): readonly AdmissionWebhook[] =>
  configurations.values().flatMap(({ kind = '', metadata, webhooks }: ApiObject & { webhooks?: AdmissionWebhook[] }) =>
    (webhooks ?? []).map((webhook, i) => ({
      ...webhook,
      source: { object: formatObjectId(kind, metadata), field: `webhooks[${i}]` },
    })),
  ),
)

/** A quick test by resource name. Admission configuration is exempt, so that a broken webhook can always be removed. */
export const mayMatchWebhooks = (cache: WatchCache, request: ApiRequest): boolean =>
  (namesResource(listAdmissionWebhooks(cache, 'mutating'), request) ||
    namesResource(listAdmissionWebhooks(cache, 'validating'), request)) &&
  !request.resource.endsWith('.admissionregistration.k8s.io')

/** Mutating policies are dispatched together with mutating webhooks, because they are reinvoked together. */
export function mayMatchMutatingPolicies(cache: WatchCache, request: ApiRequest): boolean {
  const hooks = getPolicyHooks(cache, 'mutating')
  if (hooks.length === 0 || request.resource.endsWith('.admissionregistration.k8s.io')) return false
  return namesResource(
    hooks.map(({ policy }) => ({ rules: policy.spec.matchConstraints?.resourceRules ?? [] })),
    request,
  )
}

function namesResource(
  webhooks: readonly Pick<AdmissionWebhook, 'rules'>[],
  { resource, subresource }: ApiRequest,
): boolean {
  if (webhooks.length === 0) return false
  const [plural = '', group = ''] = resource.split(/\.(.*)/)
  // Events are served in two groups.
  const matchesGroup = (each: string) => each === '*' || each === group || resource === 'events'
  return webhooks.some(({ rules }) =>
    rules?.some(
      ({ apiGroups, resources }) =>
        apiGroups?.some(matchesGroup) &&
        resources?.some((pattern) => resourceMatches(pattern, plural, subresource ?? '')),
    ),
  )
}

/** Returns the version of the resource that the webhook wants, or undefined if its rules or selectors do not match. */
export function findWebhookVersion(
  webhook: AdmissionWebhook,
  attributes: AdmissionAttributes,
): ResourceInfo | undefined {
  const { rules: resourceRules = [] } = webhook
  if (resourceRules.length === 0) return undefined
  return findMatchingVersion({ ...webhook, resourceRules }, attributes, getNamespaceObject(attributes))
}

const compileConditions = memoizeByIdentity(({ matchConditions = [] }: AdmissionWebhook) =>
  matchConditions.map(({ expression }) => compileExpression(expression)),
)

export function evaluateWebhookConditions(
  webhook: AdmissionWebhook,
  attributes: AdmissionAttributes,
  { object, oldObject, ...request }: AdmissionRequest,
) {
  const conditions = compileConditions(webhook)
  return (
    conditions.length === 0 ||
    evaluateMatchConditions(conditions, {
      object: toCelValue(object),
      oldObject: toCelValue(oldObject),
      request: toCelValue(request),
      namespaceObject: null,
      authorizer: createAuthorizer(attributes),
    })
  )
}
