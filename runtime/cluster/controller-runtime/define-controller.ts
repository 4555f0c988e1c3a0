import * as v from 'valibot'
import { rejectExtraArguments } from '#actor-model/options/arguments'
import { parseOptions } from '#actor-model/options/parse'
import { callbackSchema, closedObject, listOf, mapOf, stringSchema, wholeNumber } from '#actor-model/options/schema'
import { UsageError } from '#actor-model/options/usage-error'
import type { CustomResourceDefinition } from '#api/crd/crd'
import { getServedCrdResources } from '#api/crd/served-resources'
import { guessPlural } from '#api/meta/plural'
import { type CustomResourceOptions, withCustomResources } from '#api/schema/custom-resource'
import { findResourceByName } from '#api/schema/schema'
import { getNewestApiProfile } from '#api/versions/profile'
import { MemoCache } from '#base/collections/memoize'
import { getControllerOf } from '#client/controller/owner-references'
import { type ControllerRegistration, defineQueueController } from '#client/controller/registration'
import { toApiObject } from '#manifests/typed-objects'
import type { CacheDelta, InformerCache, InformerCaches } from '#protocol/cache'
import { type ApiObject, toNamespacedKey } from '#protocol/objects'
import type { ResourceTypes } from '#runtime/cluster-state/queries/resource-types'
import { createObjectMachine } from './machine.ts'
import { resolveResourceName } from './resource-mapper.ts'
import type { Reconciler } from './run-reconcile.ts'
import type { ControllerOptions, CustomObject, CustomResourceSummary } from './types.ts'

/**
 * Defines your own controller, in the style of controller-runtime. Pass the result in the cluster option `controllers`.
 * The controller runs in the leading kube-controller-manager, with informer caches and a rate-limited work queue.
 *
 * @throws {UsageError} When an option is unknown or names an unknown resource, or `reconcile` is async.
 * @example
 * const controller = defineController({
 *   for: { group: 'example.com', kind: 'Website' },
 *   owns: ['configmaps'],
 *   reconcile({ metadata: { name } }, { client, setControllerReference }) {
 *     client.apply(setControllerReference({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } }))
 *   },
 * })
 */
export function defineController<R extends keyof ResourceTypes>(
  options: ControllerOptions<ResourceTypes[R]> & { readonly for: R },
): ControllerRegistration
/** Defines a controller for a custom resource whose objects have the type `T`. */
export function defineController<T extends ApiObject = CustomObject>(
  options: ControllerOptions<T>,
): ControllerRegistration
export function defineController<T extends ApiObject = CustomObject>(
  options: ControllerOptions<T>,
): ControllerRegistration {
  rejectExtraArguments('defineController(options)', arguments)
  validateOptions(options)
  const { owns = [], watches = {}, predicate = () => true, maxConcurrentReconciles: workers = 1 } = options
  const resources = toCustomResources(options.for)
  const profile = withCustomResources(getNewestApiProfile(), resources)
  const resolve = (name: string) => resolveResourceName(profile, name)
  const [custom] = resources
  const resource = resolve(custom === undefined ? String(options.for) : `${custom.plural}.${custom.group}`)
  const fieldManager = options.name ?? custom?.kind.toLowerCase() ?? resource.replace(/\..*/, '')
  // The address of the controller adds the suffix again.
  const name = fieldManager.replace(/-controller$/, '')
  const owned = owns.map(resolve)
  const handlers = new Map(Object.entries(watches).map(([watched, handler]) => [resolve(watched), handler]))
  const namespaced = findResourceByName(profile, resource)?.namespaced
  const mapToKeys = (changed: string, { key, previous, current }: CacheDelta, caches: InformerCaches) => {
    const versions = [previous, current].filter((object) => object !== undefined)
    const isTarget = changed === resource && (versions.length < 2 || predicate(previous as T, current as T))
    return [
      ...(isTarget ? [key] : []),
      ...(owned.includes(changed) ? versions.flatMap((object) => findOwnerKeys(object, caches[resource])) : []),
      ...versions
        .flatMap((object) => handlers.get(changed)?.(object) ?? [])
        .map((each) => validateKey(each, namespaced)),
    ]
  }
  const reconcile = options.reconcile as Reconciler['reconcile']
  const getMachine = cacheByNames((externalSystems) =>
    createObjectMachine({ name, fieldManager, resource, profile, reconcile, externalSystems }),
  )
  const machine = getMachine([])
  const caches = [...new Set([resource, ...owned, ...handlers.keys()])].map((watched) => ({ resource: watched }))
  const requeueReason = `the ${name} controller's requeueAfter`
  return {
    ...defineQueueController(
      { name, resource, object: machine.id, workers, caches, mapToKeys, requeueReason },
      machine,
    ),
    resources,
    bindExternalSystems: getMachine,
  }
}

/** Clusters with the same external systems share a machine, which is compiled once. */
function cacheByNames<T>(create: (names: readonly string[]) => T): (names: readonly string[]) => T {
  const cache = new MemoCache<string, T>(16)
  return (names) => cache.getOrCompute(names.join(), () => create(names))
}

const optionsSchema = closedObject({
  name: v.optional(stringSchema),
  for: v.optional(v.unknown()),
  owns: v.optional(listOf(stringSchema)),
  watches: v.optional(mapOf(callbackSchema)),
  predicate: v.optional(callbackSchema),
  maxConcurrentReconciles: v.optional(wholeNumber(1)),
  reconcile: callbackSchema,
})

function validateOptions<T extends ApiObject>(options: ControllerOptions<T>): void {
  parseOptions(optionsSchema, options, 'defineController')
  if (options.reconcile.constructor.name !== 'Function')
    throw new UsageError('defineController: reconcile must be a synchronous function. Client calls need no await.')
  if (!/^[a-z][a-z0-9-]*$/.test(options.name ?? 'default'))
    throw new UsageError(`defineController: the name "${options.name}" must be lowercase, such as "website"`)
}

/** `namespaced` is undefined for a CRD that is applied later. */
function validateKey(key: string, namespaced: boolean | undefined): string {
  if (typeof key === 'string' && (namespaced === undefined || key.includes('/') === namespaced)) return key
  throw new UsageError(
    `watches: the key ${JSON.stringify(key)} must have the form "${namespaced === false ? 'name' : 'namespace/name'}"`,
  )
}

function toCustomResources(target: ControllerOptions<ApiObject>['for']): readonly CustomResourceOptions[] {
  if (typeof target === 'string') return []
  if (target?.kind === 'CustomResourceDefinition')
    return getServedCrdResources(toApiObject(target) as CustomResourceDefinition).map(
      ({ establishedAt, ...resource }) => resource,
    )
  const summary = target as CustomResourceSummary | undefined
  if (!summary?.group?.includes('.') || typeof summary.kind !== 'string')
    throw new UsageError(
      "defineController: for must be a resource name, a CustomResourceDefinition, or { group: 'example.com', kind: 'Website' }",
    )
  return [{ version: 'v1', namespaced: true, subresources: ['status'], plural: guessPlural(summary.kind), ...summary }]
}

/** `handler.EnqueueRequestForOwner`. An owner that is not cached yet is reconciled when it arrives. */
function findOwnerKeys(object: ApiObject, owners: InformerCache | undefined): readonly string[] {
  const owner = getControllerOf(object)
  if (owner === undefined) return []
  const keys = [toNamespacedKey(object.metadata.namespace, owner.name), owner.name]
  return keys.filter((key) => owners?.objects.get(key)?.kind === owner.kind)
}
