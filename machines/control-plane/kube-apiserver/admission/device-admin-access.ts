/** Restricts `adminAccess` to labelled namespaces. Upstream does this in the strategies of claims and templates. */

import { fieldForbidden } from '#api/validation/field-errors'
import type { ResourceClaimSpec } from '#api/validation/resource/claims'
import { rejectWrite } from '../registry/attempt.ts'
import { newInvalidStatus } from '../registry/validation.ts'
import { getResourceCache } from '../watch-cache/watch-cache.ts'
import type { ValidatingAdmissionPlugin } from './plugin.ts'

const LABEL = 'resource.kubernetes.io/admin-access'
const MESSAGE = `admin access to devices requires the \`${LABEL}: true\` label on the containing namespace`

interface Claim {
  readonly spec?: ResourceClaimSpec & { readonly spec?: ResourceClaimSpec }
  readonly status?: {
    readonly allocation?: { readonly devices?: { readonly results?: readonly { adminAccess?: boolean }[] } }
  }
}

function findAdminAccess({ spec, status }: Claim, isNew: boolean): string | undefined {
  const requests = isNew ? ((spec?.spec ?? spec)?.devices?.requests ?? []) : []
  const request = requests.findIndex(({ exactly }) => exactly?.adminAccess === true)
  if (request >= 0) return `spec.devices.requests[${request}].adminAccess`
  const result = (status?.allocation?.devices?.results ?? []).findIndex(({ adminAccess }) => adminAccess === true)
  return result >= 0 ? `status.allocation.devices.results[${result}].adminAccess` : undefined
}

export const restrictDeviceAdminAccess: ValidatingAdmissionPlugin = (
  { resourceInfo, cache, isNew },
  object,
  previous,
) => {
  const { group, kind, namespaced } = resourceInfo
  if (group !== 'resource.k8s.io' || !namespaced || (previous as Claim | undefined)?.status?.allocation)
    return undefined
  const field = findAdminAccess(object as Claim, isNew)
  const namespace = getResourceCache(cache, 'namespaces').objects.get(object.metadata.namespace ?? '')
  if (field === undefined || namespace?.metadata.labels?.[LABEL] === 'true') return undefined
  return rejectWrite(newInvalidStatus(kind, group, object.metadata.name, [fieldForbidden(field, MESSAGE)]))
}
