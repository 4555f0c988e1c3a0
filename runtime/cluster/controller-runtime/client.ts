/** The client that a `reconcile` function receives. */

import * as v from 'valibot'
import { checkArguments } from '#actor-model/options/arguments'
import { refuseUnknownMembers } from '#actor-model/options/members'
import { gracePeriodSchema, parseOptions, toGracePeriodSeconds } from '#actor-model/options/parse'
import { UsageError } from '#actor-model/options/usage-error'
import { type ApiProfile, findResourceByName } from '#api/schema/schema'
import { closedObject, expecting, oneOf, openObject, stringSchema } from '#base/schema'
import { newFailureStatus } from '#machines/control-plane/kube-apiserver/statuses'
import { toApiObject } from '#manifests/typed-objects'
import type { ApiRequest, ApiResponse, RequestOptions } from '#protocol/api'
import type { InformerCaches } from '#protocol/cache'
import { type ApiObject, objectKey, toNamespacedKey } from '#protocol/objects'
import { type AccessLog, matchesQuery } from '#runtime/cluster-state/diagnosis/missed-changes'
import {
  parseSelector,
  rejectTextAsOptions,
  SELECTOR_CURES,
  selectorEntries,
} from '#runtime/cluster-state/names/selection'
import { parseGetArguments, resolveObjectResource, resolveResourceName } from './resource-mapper.ts'
import { ApiError, type ClientListOptions, type ControllerClient, type DeleteOptions, type Scale } from './types.ts'

export type ClientRequest = Omit<ApiRequest, 'type' | 'user'>

interface ClientOptions {
  readonly profile: ApiProfile
  readonly caches: InformerCaches
  readonly fieldManager: string
  readonly defaultNamespace: string | undefined
  readonly send: (request: ClientRequest) => ApiResponse
  /** The client appends its reads and writes to this log, from which a failure is explained. */
  readonly accessLog?: AccessLog
}

/** Copies a value as the wire would, which also drops undefined fields. */
export const copyJson = <T>(value: T): T => (value === undefined ? value : JSON.parse(JSON.stringify(value)))

/** Converts a body from a client library's form. A merge patch has no kind of its own, and borrows that of its target. */
function toApiBody(body: unknown, { apiVersion, kind }: ApiObject): unknown {
  if (typeof body !== 'object' || body === null || Array.isArray(body)) return body
  const converted = Object.entries(toApiObject({ apiVersion, kind, ...body }))
  return Object.fromEntries(converted.filter(([field]) => field in body || !['apiVersion', 'kind'].includes(field)))
}

type Scope = Pick<ClientRequest, 'resource' | 'namespace'>

const toScope = (profile: ApiProfile, resource: string, namespace: string | undefined): Scope =>
  !namespace || findResourceByName(profile, resource)?.namespaced === false ? { resource } : { resource, namespace }

/** Like `toScope`, for one object. client-go also refuses a request that lacks the object's namespace. */
function toObjectScope(profile: ApiProfile, resource: string, name: string, namespace: string | undefined): Scope {
  if (!namespace && findResourceByName(profile, resource)?.namespaced)
    throw new UsageError(
      `client: ${resource} "${name}" needs a namespace; set metadata.namespace, or pass { namespace } to get`,
    )
  return toScope(profile, resource, namespace)
}

/** controller-runtime's `client.Reader`: it reads a watched resource from its cache, and any other with `request`. */
function createReader(
  { profile, caches, defaultNamespace, accessLog }: ClientOptions,
  request: ClientOptions['send'],
): Pick<ControllerClient, 'get' | 'list'> {
  return {
    get(first: unknown, second?: unknown, third?: unknown) {
      const { resource, namespace, name } = parseGetArguments(profile, Object.keys(caches), [first, second, third])
      const scope = toObjectScope(profile, resource, name, namespace ?? defaultNamespace)
      const cached = caches[scope.resource]?.objects
      const object =
        cached === undefined
          ? request({ ...scope, name, verb: 'get' }).object
          : (cached.get(toNamespacedKey(scope.namespace, name)) ?? cached.get(name))
      accessLog?.reads.push({ ...scope, name, objects: object === undefined ? [] : [object] })
      return copyJson(object)
    },
    list(resource: string, options?: ClientListOptions) {
      rejectTextAsOptions('client.list', options)
      const { namespace, controlledBy, ...selectors } = parseOptions(listOptionsSchema, options ?? {}, 'client.list')
      const scope = toScope(profile, resolveResourceName(profile, resource), namespace ?? defaultNamespace)
      const all = (caches[scope.resource] ?? request({ ...scope, verb: 'list' }).list)?.objects.values() ?? []
      // In `fromClient`, the profile has a custom resource, and so its selectable fields, only after the first request.
      const unknownResource = { name: scope.resource, kind: scope.resource, custom: true } as const
      const resourceInfo = findResourceByName(profile, scope.resource) ?? unknownResource
      const selector = parseSelector('client.list', resourceInfo, selectors)
      const query = { ...scope, ...selectors, controllerUid: controlledBy && (controlledBy.metadata.uid ?? '') }
      const objects = all.filter((object) => matchesQuery(query, selector, object))
      accessLog?.reads.push({ ...query, objects })
      return objects.map(copyJson)
    },
  }
}

export function createControllerClient(clientOptions: ClientOptions): ControllerClient {
  const { profile, caches, fieldManager, defaultNamespace, send, accessLog } = clientOptions
  const request = (message: ClientRequest): ApiResponse => {
    const response = send(copyJson(message))
    const { code, status } = response
    const mayBeMissing = message.subresource === undefined && ['get', 'delete'].includes(message.verb)
    if ((code >= 200 && code < 300) || (code === 404 && mayBeMissing)) return response
    // A real API server does not tell a controller which fields have changed.
    const { changedFields: _, ...received } = status ?? newFailureStatus(code, '', `status code ${code}`)
    throw new ApiError(received)
  }
  const write = <T extends ApiObject>(object: T, fields: Omit<ClientRequest, 'resource'>): T => {
    const resource = resolveObjectResource(profile, Object.keys(caches), object)
    const { name = '', namespace } = object.metadata
    const target = {
      ...toObjectScope(profile, resource, name, namespace ?? defaultNamespace),
      name,
      apiVersion: object.apiVersion,
    }
    const body = fields.body === undefined ? undefined : toApiBody(fields.body, object)
    const message = { ...target, options: { fieldManager }, ...fields, body }
    const result = request(message).object
    if (accessLog !== undefined) logWrite(accessLog, message, result)
    return copyJson(result as T)
  }
  // As in controller-runtime, the argument can be written again without a conflict.
  const modify: typeof write = (object, fields) => Object.assign(object, write(object, fields))
  const setFinalizer = (object: ApiObject, finalizer: string, present: boolean): void => {
    const { finalizers = [] } = object.metadata
    if (finalizers.includes(finalizer) === present) return
    object.metadata.finalizers = present ? [...finalizers, finalizer] : finalizers.filter((name) => name !== finalizer)
    modify(object, { verb: 'update', body: object })
  }
  const createForPod = (pod: ApiObject, subresource: 'eviction' | 'binding', fields: object): void => {
    if (pod?.kind !== 'Pod') throw new UsageError(`only a Pod has the ${subresource} subresource`)
    const { name, namespace = defaultNamespace, uid } = pod.metadata
    const metadata = { name, namespace, ...(subresource === 'binding' && { uid }) }
    write(pod, { verb: 'create', subresource, body: { ...fields, metadata } })
  }
  return withArgumentChecks({
    ...createReader(clientOptions, request),
    create: (body) => write(body as ApiObject, { verb: 'create', body }),
    apply: (body) =>
      write(body as ApiObject, { verb: 'patch', patchType: 'apply', body, options: { fieldManager, force: true } }),
    update: (body: ApiObject) => modify(body, { verb: 'update', body }),
    updateStatus: (body: ApiObject) => modify(body, { verb: 'update', subresource: 'status', body }),
    resize: (body) => modify(body, { verb: 'update', subresource: 'resize', body }) as typeof body,
    patch: (object: ApiObject, body: object) => modify(object, { verb: 'patch', patchType: 'merge', body }),
    delete: (object, options) => void write(object, { verb: 'delete', options: parseDeleteOptions(options, 'delete') }),
    evict(pod, options) {
      const deleteOptions = parseDeleteOptions(options, 'evict')
      createForPod(pod, 'eviction', { apiVersion: 'policy/v1', kind: 'Eviction', deleteOptions })
    },
    bind(pod, node) {
      const target = { apiVersion: 'v1', kind: 'Node', name: parseOptions(stringSchema, node, 'client.bind: node') }
      createForPod(pod, 'binding', { apiVersion: 'v1', kind: 'Binding', target })
    },
    getScale: (object) => write(object, { verb: 'get', subresource: 'scale', options: {} }) as Scale,
    updateScale(object, scale) {
      const { spec, metadata: read } = parseOptions(scaleSchema, scale, 'client.updateScale')
      const { name, namespace } = object.metadata
      const body = { apiVersion: 'autoscaling/v1', kind: 'Scale', metadata: { name, namespace, ...read }, spec }
      return write(object, { verb: 'update', subresource: 'scale', body }) as Scale
    },
    addFinalizer: (object, finalizer) => setFinalizer(object, finalizer, true),
    removeFinalizer: (object, finalizer) => setFinalizer(object, finalizer, false),
  })
}

function logWrite({ writes }: AccessLog, request: ClientRequest, result: ApiObject | undefined): void {
  const { verb, resource, subresource, namespace, name = '' } = request
  // The responses to these two do not have the pod.
  if (subresource === 'eviction' || subresource === 'binding') return
  const isRemoved = verb === 'delete' && result?.metadata?.deletionTimestamp === undefined
  if (isRemoved) writes.push({ resource, key: toNamespacedKey(namespace, name), object: undefined })
  else if (result !== undefined) writes.push({ resource, key: objectKey(result), object: result })
}

const listOptionsSchema = closedObject(
  {
    namespace: v.optional(stringSchema),
    ...selectorEntries,
    controlledBy: v.optional(openObject<ApiObject>({ metadata: openObject() })),
  },
  SELECTOR_CURES,
)
const deleteOptionsSchema = closedObject(
  {
    preconditions: v.optional(
      closedObject({ uid: v.optional(stringSchema), resourceVersion: v.optional(stringSchema) }),
    ),
    propagationPolicy: v.optional(oneOf(['Orphan', 'Background', 'Foreground'])),
    gracePeriod: v.optional(gracePeriodSchema),
  },
  { gracePeriodSeconds: "write gracePeriod: '30s'" },
)

function parseDeleteOptions(options: DeleteOptions | undefined, method: string): RequestOptions {
  const { gracePeriod, ...others } = parseOptions(deleteOptionsSchema, options ?? {}, `client.${method}`)
  return { ...others, ...(gracePeriod && { gracePeriodSeconds: toGracePeriodSeconds(gracePeriod) }) } as RequestOptions
}

const scaleSchema = openObject<Partial<Scale>>({ spec: closedObject({ replicas: v.optional(v.number()) }) })

const objectSchema = v.custom((value) => typeof value === 'object' && value !== null, expecting('an object'))

/** Each method with its parameters, and the schemas of those that the method does not parse. */
const SIGNATURES: Readonly<Record<keyof ControllerClient, readonly [string, ...v.GenericSchema[]]>> = {
  get: ['client.get(kind, name, options)'],
  list: ['client.list(kind, options)', stringSchema],
  create: ['client.create(object)', objectSchema],
  apply: ['client.apply(object)', objectSchema],
  update: ['client.update(object)', objectSchema],
  updateStatus: ['client.updateStatus(object)', objectSchema],
  resize: ['client.resize(pod)', objectSchema],
  patch: ['client.patch(object, patch)', objectSchema, objectSchema],
  delete: ['client.delete(object, options)', objectSchema],
  evict: ['client.evict(pod, options)', objectSchema],
  bind: ['client.bind(pod, node)', objectSchema],
  getScale: ['client.getScale(object)', objectSchema],
  updateScale: ['client.updateScale(object, scale)', objectSchema],
  addFinalizer: ['client.addFinalizer(object, finalizer)', objectSchema, stringSchema],
  removeFinalizer: ['client.removeFinalizer(object, finalizer)', objectSchema, stringSchema],
}

const CURES = {
  status: 'Write client.updateStatus(object).',
  watch: 'Use the option watches, or fromWatch in a machine.',
}

function withArgumentChecks(client: ControllerClient): ControllerClient {
  const methods = Object.entries(SIGNATURES).map(([name, [signature, ...schemas]]) => [
    name,
    (...args: readonly unknown[]): unknown => {
      checkArguments(signature, args, schemas)
      return Reflect.apply(Reflect.get(client, name), client, args)
    },
  ])
  return refuseUnknownMembers(Object.fromEntries(methods), 'client', { cures: CURES })
}
