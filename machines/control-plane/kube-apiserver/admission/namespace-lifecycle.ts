/** Rejects writes in a missing namespace, and new objects in a terminating one (plugin/namespace/lifecycle). */
import { isEnabled } from '#api/versions/features'
import type { Namespace } from '#protocol/objects'
import { rejectWrite } from '../registry/attempt.ts'
import { newForbidden, newNotFound } from '../statuses.ts'
import { getResourceCache } from '../watch-cache/watch-cache.ts'
import type { MutatingAdmissionPlugin } from './plugin.ts'

export const namespaceLifecyclePlugin: MutatingAdmissionPlugin = (
  { request, isNew, resourceInfo, cache, lookupResults, profile },
  object,
) => {
  const name = request.namespace
  if (!resourceInfo.namespaced || name === undefined) return object
  const isUpdate = !isNew && (request.verb === 'update' || request.verb === 'patch')
  const isCreation = isNew && request.subresource === undefined
  const needsNamespace = isCreation || (isUpdate && !isEnabled(profile.features, 'UpdateWithoutNamespace'))
  if (!needsNamespace) return object
  const namespace = lookupResults.namespace ?? getResourceCache(cache, 'namespaces').objects.get(name)
  if (namespace === undefined && lookupResults.namespace === undefined)
    return { actionType: 'lookUp', resultKey: 'namespace', resource: 'namespaces', key: name }
  if (namespace === undefined || namespace === null) return rejectWrite(newNotFound('namespaces', name))
  if (isUpdate) return object
  if ((namespace as Namespace).status?.phase !== 'Terminating' && namespace.metadata.deletionTimestamp === undefined)
    return object
  const reason = `unable to create new content in namespace ${name} because it is being terminated`
  return rejectWrite(
    newForbidden(resourceInfo.name, object.metadata.name || object.metadata.generateName || request.name, reason, [
      createTerminatingCause(name),
    ]),
  )
}
const createTerminatingCause = (namespace: string) => ({
  reason: 'NamespaceTerminating',
  message: `namespace ${namespace} is being terminated`,
  field: 'metadata.namespace',
})
