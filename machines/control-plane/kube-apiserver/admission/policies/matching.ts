/**
 * Decides whether an admission policy or binding applies to a request
 * (k8s.io/apiserver/pkg/admission/plugin/policy/matching).
 */
import { getStorageResourceInfo } from '#api/conversion/index'
import type { ResourceInfo } from '#api/schema/schema'
import { isEmptyLabelSelector, matchesLabelSelector } from '#api/selectors/selector'
import type { RuleWithOperations } from '#api/validation/admissionregistration/match-rules'
import type { ApiObject, LabelSelector } from '#protocol/objects'
import { includesOrWildcard } from '../../rbac/rules.ts'
import { type AdmissionAttributes, getRequestedVersion } from './attributes.ts'
import type { PolicyMatchResources } from './types.ts'

/** Returns the version of the resource that the rules name, or undefined if the rules or selectors do not match. */
export function findMatchingVersion(
  match: PolicyMatchResources,
  attributes: AdmissionAttributes,
  namespace: ApiObject | undefined,
): ResourceInfo | undefined {
  const { namespaceSelector, objectSelector, resourceRules = [], excludeResourceRules = [] } = match
  if (!namespaceMatches(namespaceSelector, attributes, namespace)) return undefined
  if (!objectMatches(objectSelector, attributes.object) && !objectMatches(objectSelector, attributes.oldObject))
    return undefined
  const requested = getRequestedVersion(attributes)
  const findAmong = (rules: readonly RuleWithOperations[], versions: readonly ResourceInfo[]) =>
    rules.flatMap((rule) => versions.filter((version) => ruleMatches(rule, attributes, version)))[0]
  const equivalents = match.matchPolicy === 'Exact' ? [] : listEquivalentVersions(attributes)
  const find = (rules: readonly RuleWithOperations[]) => findAmong(rules, [requested]) ?? findAmong(rules, equivalents)
  if (find(excludeResourceRules) !== undefined) return undefined
  return resourceRules.length === 0 ? requested : find(resourceRules)
}

const listEquivalentVersions = ({ attempt: { profile, resourceInfo } }: AdmissionAttributes): readonly ResourceInfo[] =>
  profile.resources.filter(
    (each) => each.kind === resourceInfo.kind && getStorageResourceInfo(profile, each).name === resourceInfo.name,
  )

/** A Namespace being created or updated is matched by its new labels. Other cluster-scoped objects always match. */
function namespaceMatches(
  selector: LabelSelector = {},
  attributes: AdmissionAttributes,
  namespace: ApiObject | undefined,
): boolean {
  if (attributes.namespace === '' || isEmptyLabelSelector(selector)) return true
  const isNamespaceWrite =
    attributes.attempt.resourceInfo.name === 'namespaces' &&
    attributes.subresource === '' &&
    attributes.operation !== 'DELETE'
  return matchesLabelSelector(selector, (isNamespaceWrite ? attributes.object : namespace)?.metadata.labels)
}

const objectMatches = (selector: LabelSelector = {}, object: ApiObject | undefined): boolean =>
  isEmptyLabelSelector(selector) || (object !== undefined && matchesLabelSelector(selector, object.metadata?.labels))

/** Models upstream's `rules.Matcher`, plus the check of `resourceNames`. */
function ruleMatches(rule: RuleWithOperations, attributes: AdmissionAttributes, resourceInfo: ResourceInfo): boolean {
  const { resourceNames = [], scope = '*' } = rule
  const isNamespaced = resourceInfo.name !== 'namespaces' && attributes.namespace !== ''
  if (scope !== '*' && (scope === 'Namespaced') !== isNamespaced) return false
  if (!includesOrWildcard(rule.operations, attributes.operation)) return false
  if (
    !includesOrWildcard(rule.apiGroups, resourceInfo.group) ||
    !includesOrWildcard(rule.apiVersions, resourceInfo.version)
  )
    return false
  if (resourceNames.length > 0 && !resourceNames.includes(attributes.name)) return false
  return (rule.resources ?? []).some((resource) =>
    resourceMatches(resource, resourceInfo.plural, attributes.subresource),
  )
}

/** Matches a resource pattern such as `pods` or `pods/status`. Either part may be `*`. */
export function resourceMatches(pattern: string, resource: string, subresource: string): boolean {
  const [resourcePattern = '', subresourcePattern = ''] = pattern.split(/\/(.*)/)
  return (
    (resourcePattern === '*' || resourcePattern === resource) &&
    (subresourcePattern === '*' || subresourcePattern === subresource)
  )
}
