/** The client that a `reconcile` function receives. */

import { type ApiProfile, findResourceByName } from '#api/schema/schema'
import { isControlledBy } from '#client/controller/owner-references'
import { newFailureStatus } from '#control-plane/kube-apiserver/statuses'
import { toApiObject } from '#manifests/typed-objects'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import type { InformerCaches } from '#protocol/cache'
import { type ApiObject, toNamespacedKey } from '#protocol/objects'
import { UsageError } from '../usage-error.ts'
import { resolveObjectResource, resolveResourceName } from './resource-mapper.ts'
import { ApiError, type ControllerClient, type ListOptions } from './types.ts'

export type ClientRequest = Omit<ApiRequest, 'type' | 'user'>

interface ClientOptions {
  readonly profile: ApiProfile
  readonly caches: InformerCaches
  readonly fieldManager: string
  readonly defaultNamespace: string | undefined
  readonly send: (request: ClientRequest) => ApiResponse
}

/** Copies a value as the wire would, which also drops undefined fields. */
export const copyJson = <T>(value: T): T => (value === undefined ? value : JSON.parse(JSON.stringify(value)))

export function createControllerClient({
  profile,
  caches,
  fieldManager,
  defaultNamespace,
  send,
}: ClientOptions): ControllerClient {
  const toScope = (resource: string, namespace = defaultNamespace): Pick<ClientRequest, 'resource' | 'namespace'> =>
    !namespace || findResourceByName(profile, resource)?.namespaced === false ? { resource } : { resource, namespace }
  const request = (message: ClientRequest): ApiResponse => {
    const response = send(copyJson(message))
    const { code, status } = response
    if ((code >= 200 && code < 300) || (code === 404 && ['get', 'delete'].includes(message.verb))) return response
    throw new ApiError(status ?? newFailureStatus(code, '', `status code ${code}`))
  }
  const write = <T extends ApiObject>(object: T, fields: Omit<ClientRequest, 'resource'>): T => {
    const resource = resolveObjectResource(profile, Object.keys(caches), object)
    const { name = '', namespace } = object.metadata
    const target = { ...toScope(resource, namespace), name, apiVersion: object.apiVersion }
    return copyJson(request({ ...target, options: { fieldManager }, ...fields }).object as T)
  }
  // As in controller-runtime, the argument can be written again without a conflict.
  const modify: typeof write = (object, fields) => Object.assign(object, write(object, fields))
  const setFinalizer = (object: ApiObject, finalizer: string, present: boolean): void => {
    const { finalizers = [] } = object.metadata
    if (finalizers.includes(finalizer) === present) return
    object.metadata.finalizers = present ? [...finalizers, finalizer] : finalizers.filter((name) => name !== finalizer)
    modify(object, { verb: 'update', body: object })
  }
  return {
    get(resource: string, name: string, namespace?: string) {
      const scope = toScope(resolveResourceName(profile, resource), namespace)
      const cached = caches[scope.resource]?.objects
      if (cached === undefined) return copyJson(request({ ...scope, name, verb: 'get' }).object)
      return copyJson(cached.get(toNamespacedKey(scope.namespace, name)) ?? cached.get(name))
    },
    list(resource: string, options: ListOptions = {}) {
      const { namespace, matchingLabels = {}, controlledBy } = validateListOptions(options)
      const scope = toScope(resolveResourceName(profile, resource), namespace)
      const objects = (caches[scope.resource] ?? request({ ...scope, verb: 'list' }).list)?.objects.values() ?? []
      return objects
        .filter(({ metadata }) => !scope.namespace || !metadata.namespace || metadata.namespace === scope.namespace)
        .filter(({ metadata }) =>
          Object.entries(matchingLabels).every(([key, value]) => metadata.labels?.[key] === value),
        )
        .filter((object) => controlledBy === undefined || isControlledBy(object, controlledBy))
        .map(copyJson)
    },
    create: (body) => write(body as ApiObject, { verb: 'create', body: toApiObject(body) }),
    apply: (body) =>
      write(body as ApiObject, {
        verb: 'patch',
        patchType: 'apply',
        body: toApiObject(body),
        options: { fieldManager, force: true },
      }),
    update: (body) => modify(body, { verb: 'update', body }),
    updateStatus: (body) => modify(body, { verb: 'update', subresource: 'status', body }),
    patch: (object, body) => modify(object, { verb: 'patch', patchType: 'merge', body }),
    delete: (object) => void write(object, { verb: 'delete', options: {} }),
    addFinalizer: (object, finalizer) => setFinalizer(object, finalizer, true),
    removeFinalizer: (object, finalizer) => setFinalizer(object, finalizer, false),
  }
}

const LIST_OPTION_NAMES = ['namespace', 'matchingLabels', 'controlledBy']

function validateListOptions(options: ListOptions): ListOptions {
  if (Object.keys(options).every((name) => LIST_OPTION_NAMES.includes(name))) return options
  throw new UsageError(
    `client.list: invalid options ${JSON.stringify(options)}; use { ${LIST_OPTION_NAMES.join(', ')} }`,
  )
}
