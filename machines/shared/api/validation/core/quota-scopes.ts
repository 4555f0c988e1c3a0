/** ResourceQuota scopes and the resources that each may limit (pkg/apis/core/helper). */
import { type Features, isEnabled } from '../../versions/features.ts'
import { GoLiteral } from '../field-errors.ts'
import { STANDARD_RESOURCE_NAMES } from './resources.ts'

const POD_SCOPES = [
  'Terminating',
  'NotTerminating',
  'BestEffort',
  'NotBestEffort',
  'PriorityClass',
  'CrossNamespacePodAffinity',
]
/** The standard resources that a Pod-scoped quota may limit. `BestEffort` allows only `pods`. */
const POD_COMPUTE_RESOURCES: ReadonlySet<string> = new Set([
  'pods',
  'cpu',
  'memory',
  'requests.cpu',
  'requests.memory',
  'limits.cpu',
  'limits.memory',
])
export const isStandardQuotaScope = (name: string, features: Features): boolean =>
  POD_SCOPES.includes(name) ||
  (name === 'VolumeAttributesClass' && isEnabled(features, 'VolumeAttributesClassQuotaScope'))
export const CONFLICTING_QUOTA_SCOPES = [
  ['BestEffort', 'NotBestEffort'],
  ['Terminating', 'NotTerminating'],
] as const

export function isQuotaScopeValidForResource(scope: string, resource: string, features: Features): boolean {
  const isStandard = STANDARD_RESOURCE_NAMES.has(resource) || /^(requests\.)?hugepages-/.test(resource)
  if (!isStandard || !isStandardQuotaScope(scope, features)) return true
  if (scope === 'BestEffort') return resource === 'pods'
  if (scope === 'VolumeAttributesClass') return resource === 'persistentvolumeclaims' || resource === 'requests.storage'
  return POD_COMPUTE_RESOURCES.has(resource)
}

export const toGoQuotaScopes = (scopes: readonly string[] | undefined): GoLiteral =>
  new GoLiteral(
    `[]core.ResourceQuotaScope${scopes === undefined ? '(nil)' : `{${scopes.map((scope) => JSON.stringify(scope)).join(', ')}}`}`,
  )
