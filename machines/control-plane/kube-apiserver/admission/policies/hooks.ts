/** Finds the policies, bindings and params that apply to a request (k8s.io/apiserver/pkg/admission/plugin/policy/generic). */

import type { SortedMap } from '#actor-model/base/sorted-map'
import type { ResourceInfo } from '#api/schema/schema'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { Status } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import { newForbidden } from '../../statuses.ts'
import type { WatchCache } from '../../watch-cache/watch-cache.ts'
import { findConversionWebhook } from '../../webhooks/conversion.ts'
import { type AdmissionAttributes, getRequestedVersion } from './attributes.ts'
import { getNamespaceObject } from './inputs.ts'
import { findMatchingVersion } from './matching.ts'
import { checkParamKindExists, collectPolicyParams } from './params.ts'
import type { AdmissionPolicy, AdmissionPolicyBinding } from './types.ts'

const RESOURCES = {
  mutating: {
    policies: 'mutatingadmissionpolicies.admissionregistration.k8s.io',
    bindings: 'mutatingadmissionpolicybindings.admissionregistration.k8s.io',
  },
  validating: {
    policies: 'validatingadmissionpolicies.admissionregistration.k8s.io',
    bindings: 'validatingadmissionpolicybindings.admissionregistration.k8s.io',
  },
}
/** Policies do not apply to policies, so that a broken one can always be removed. */
const EXEMPT_RESOURCES = Object.values(RESOURCES).flatMap(({ policies, bindings }) => [policies, bindings])

interface PolicyHook {
  readonly policy: AdmissionPolicy
  readonly bindings: readonly AdmissionPolicyBinding[]
}
const NO_HOOKS: readonly PolicyHook[] = []

/** Returns the policies that have bindings. The result is memoized until a policy or binding changes. */
export function getPolicyHooks({ resources }: WatchCache, phase: keyof typeof RESOURCES): readonly PolicyHook[] {
  const bindings = resources.get(RESOURCES[phase].bindings)?.objects
  if (bindings === undefined || bindings.size === 0) return NO_HOOKS
  const policies = resources.get(RESOURCES[phase].policies)?.objects
  return policies === undefined ? NO_HOOKS : hooksForPolicies(policies).forBindings(bindings)
}
const hooksForPolicies = memoizeByIdentity((policies: SortedMap<ApiObject>) => ({
  forBindings: memoizeByIdentity((bindings: SortedMap<ApiObject>): readonly PolicyHook[] => {
    const allBindings = bindings.values() as unknown as readonly AdmissionPolicyBinding[]
    return (policies.values() as unknown as readonly AdmissionPolicy[])
      .map((policy) => ({
        policy,
        bindings: allBindings.filter(({ spec }) => spec.policyName === policy.metadata.name),
      }))
      .filter((hook) => hook.bindings.length > 0)
  }),
}))

export interface PolicyInvocation {
  readonly policy: AdmissionPolicy
  readonly binding: AdmissionPolicyBinding
  readonly params: ApiObject | undefined
  readonly version: ResourceInfo
}
export interface PolicyFailure {
  readonly policy: AdmissionPolicy
  readonly binding?: AdmissionPolicyBinding
  readonly message: string
  /** The Status reason. */
  readonly reason?: string
  /** Default: Deny. */
  readonly action?: 'Deny' | 'Warn'
}

/** Returns one invocation per matching binding and param object, and the configuration errors that are not ignored. */
export function listPolicyInvocations(
  hooks: readonly PolicyHook[],
  attributes: AdmissionAttributes,
): readonly (PolicyInvocation | PolicyFailure)[] {
  if (EXEMPT_RESOURCES.includes(attributes.attempt.resourceInfo.name)) return []
  const namespace = getNamespaceObject(attributes)
  return hooks.flatMap(({ policy, bindings }) => {
    const { matchConstraints = {}, paramKind, failurePolicy } = policy.spec
    const version = findMatchingVersion(matchConstraints, attributes, namespace)
    if (version === undefined) return []
    const fail = (failure: PolicyFailure) => (failurePolicy === 'Ignore' ? [] : [failure])
    const paramKindError = checkParamKindExists(paramKind, attributes)
    if (paramKindError !== undefined) return fail({ policy, message: `failed to configure policy: ${paramKindError}` })
    return bindings.flatMap((binding): readonly (PolicyInvocation | PolicyFailure)[] => {
      if (findMatchingVersion(binding.spec.matchResources ?? {}, attributes, namespace) === undefined) return []
      if (needsConversionWebhook(attributes, version)) {
        const message = `failed to convert object version: the simulator calls no conversion webhook for a policy; add ${getRequestedVersion(attributes).version} to its apiVersions`
        // A real cluster would evaluate the policy, so `failurePolicy: Ignore` must not hide that it was skipped.
        const actions = binding.spec.validationActions ?? ['Deny']
        return actions.flatMap((action) => (action === 'Audit' ? [] : [{ policy, binding, message, action }]))
      }
      const found = collectPolicyParams(paramKind, binding.spec.paramRef, attributes)
      if (typeof found === 'string') return fail({ policy, binding, message: `failed to configure binding: ${found}` })
      return found.map((params) => ({ policy, binding, params, version }))
    })
  })
}

const needsConversionWebhook = (attributes: AdmissionAttributes, version: ResourceInfo): boolean =>
  attributes.kind.kind === version.kind &&
  version.apiVersion !== getRequestedVersion(attributes).apiVersion &&
  findConversionWebhook(attributes.attempt.cache, version.name) !== undefined

/** @param messages The first is the message of the Status; all are its causes. */
export function newPolicyDenial({ attempt, name, object }: AdmissionAttributes, messages: readonly string[]): Status {
  const objectName = name || object?.metadata?.name || object?.metadata?.generateName || 'Unknown'
  const causes = messages.map((message) => ({ message }))
  return newForbidden(attempt.resourceInfo.name, objectName, messages[0] ?? '', causes)
}
