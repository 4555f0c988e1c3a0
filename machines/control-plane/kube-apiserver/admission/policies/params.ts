/** Resolves the `paramRef` of an admission policy binding (upstream's `generic.CollectParams`). */
import { matchesLabelSelector } from '#api/selectors/selector'
import type { ApiObject, admission } from '#protocol/objects'
import { getResourceCache } from '../../watch-cache/watch-cache.ts'
import type { AdmissionAttributes } from './attributes.ts'
import type { PolicyParamKind } from './types.ts'

/** The policy is evaluated once for each entry. An undefined entry is an evaluation without params. */
export type AdmissionPolicyParams = readonly (ApiObject | undefined)[]
const NO_PARAMS: AdmissionPolicyParams = [undefined]

/** Returns the param objects, or an error message if the binding is misconfigured. */
export function collectPolicyParams(
  kind: PolicyParamKind | undefined,
  ref: admission.ParamRef | undefined,
  attributes: AdmissionAttributes,
): AdmissionPolicyParams | string {
  if (kind === undefined || ref === undefined) return NO_PARAMS
  const { profile, cache } = attributes.attempt
  const resourceInfo = profile.resources.find(
    (candidate) => candidate.kind === kind.kind && candidate.apiVersion === kind.apiVersion,
  )
  if (resourceInfo === undefined) return `paramKind kind \`${kind.kind}\` not known`
  if (!resourceInfo.namespaced && (ref.namespace ?? '') !== '')
    return 'paramRef.namespace must not be provided for a cluster-scoped `paramKind`'
  const namespace = resourceInfo.namespaced ? ref.namespace || attributes.namespace : undefined
  if (namespace === '') return 'cannot use namespaced paramRef in policy binding that matches cluster-scoped resources'
  const params = getResourceCache(cache, resourceInfo.name)
    .objects.values()
    .filter(({ metadata }) => metadata.namespace === namespace && matchesParamRef(ref, metadata))
  if (params.length === 0 && ref.parameterNotFoundAction === 'Deny')
    return 'no params found for policy binding with `Deny` parameterNotFoundAction'
  return params
}

const matchesParamRef = ({ name = '', selector }: admission.ParamRef, metadata: ApiObject['metadata']): boolean =>
  name === '' ? matchesLabelSelector(selector, metadata.labels) : metadata.name === name

/** Returns an error message if the API server does not serve the policy's `paramKind`. */
export function checkParamKindExists(
  kind: PolicyParamKind | undefined,
  { attempt }: AdmissionAttributes,
): string | undefined {
  const isKnown = ({ kind: name, apiVersion }: PolicyParamKind): boolean =>
    name === kind?.kind && apiVersion === kind.apiVersion
  if (kind === undefined || attempt.profile.resources.some(isKnown)) return undefined
  const [group, version] = kind.apiVersion.includes('/') ? kind.apiVersion.split('/') : ['', kind.apiVersion]
  return `failed to find resource referenced by paramKind: '${group}/${version}, Kind=${kind.kind}'`
}
