/** The values that the CEL expressions of admission policies and webhooks can read. */
import { toServiceAccountUser } from '#api/authentication/service-account-token'
import { CelAuthorizer } from '#api/cel/library/authorizer'
import { toCelValue } from '#api/cel/values'
import type { ApiObject } from '#protocol/objects'
import { authorize } from '../../auth/authorization.ts'
import { getResourceCache } from '../../watch-cache/watch-cache.ts'
import { type AdmissionAttributes, createAdmissionRequest } from './attributes.ts'

export const getNamespaceObject = ({ attempt, namespace }: AdmissionAttributes): ApiObject | undefined =>
  namespace === ''
    ? undefined
    : (attempt.lookupResults.namespace ?? getResourceCache(attempt.cache, 'namespaces').objects.get(namespace))

export function buildCelInputs(attributes: AdmissionAttributes, params: ApiObject | undefined) {
  const isNamespace = attributes.attempt.resourceInfo.name === 'namespaces'
  return {
    object: toCelValue(attributes.object),
    oldObject: toCelValue(attributes.oldObject),
    request: toCelValue(createAdmissionRequest(attributes)),
    params: toCelValue(params),
    namespaceObject: isNamespace ? null : toCelValue(getNamespaceObject(attributes)),
    authorizer: createAuthorizer(attributes),
  }
}

export function createAuthorizer({ attempt, subresource, name, namespace }: AdmissionAttributes): CelAuthorizer {
  const { cache, resourceInfo, request } = attempt
  const requestResource = { group: resourceInfo.group, resource: resourceInfo.plural, subresource, namespace, name }
  return new CelAuthorizer(
    (check, account) =>
      authorize(
        cache,
        account === undefined ? request.user : toServiceAccountUser(account.namespace, account.name),
        check,
      ),
    requestResource,
  )
}
