/**
 * Sample controllers that maintain one ConfigMap in the namespace `shop`: one correct, the others with a typical bug.
 */

import type { ControllerDefinition } from '#client/controller/definition'
import { createReconcilerMachine, type PlannedApiWrite, type ReconcilePlan } from '#client/controller/reconciler'
import { type ControllerRegistration, defineQueueController } from '#client/controller/registration'
import { getObjectsInNamespace } from '#client/namespace-objects'
import { buildCreateRequest, buildPatchRequest } from '#client/requests'
import type { UserInfo } from '#protocol/api'
import type { InformerCaches } from '#protocol/cache'
import { createObjectAction, deleteObjectAction, makeObject } from '../object-builders.ts'
import type { ConvergenceTest } from './types.ts'

type Decide = (view: InformerCaches, namespace: string, user: UserInfo) => ReconcilePlan

function createSampleController(
  name: string,
  decide: Decide,
  mapToKeys?: ControllerDefinition['mapToKeys'],
): ControllerRegistration {
  const controller: ControllerDefinition = {
    ...{ name, resource: 'namespaces', object: `${name}-object`, workers: 1 },
    caches: [{ resource: 'namespaces' }, { resource: 'configmaps' }],
    mapToKeys:
      mapToKeys ??
      ((resource, { key, previous, current }) =>
        resource === 'namespaces' ? [key] : [(current ?? previous)?.metadata.namespace ?? '']),
  }
  return defineQueueController(
    controller,
    createReconcilerMachine({ id: `${name}-object`, decide: (view, key, { user }) => decide(view, key, user) }),
  )
}

const isManagedNamespace = (namespace: string): boolean => namespace === 'shop'
const listManagedConfigMaps = (view: InformerCaches, namespace: string) =>
  (getObjectsInNamespace(view['configmaps'], namespace)?.values() ?? []).filter(({ metadata }) =>
    metadata.name.startsWith('kept'),
  )
const namespaceExists = (view: InformerCaches, namespace: string): boolean =>
  view['namespaces']?.objects.get(namespace) !== undefined

const createConfigMap = (namespace: string, user: UserInfo, metadata: object): PlannedApiWrite => ({
  request: buildCreateRequest(
    user,
    { resource: 'configmaps', namespace, name: (metadata as { name?: string }).name ?? '' },
    {
      ...{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, ...metadata } },
    },
  ),
  ignoreReasons: ['AlreadyExists'],
})
const patchConfigMap = (namespace: string, name: string, user: UserInfo): PlannedApiWrite => ({
  request: buildPatchRequest(user, { resource: 'configmaps', namespace, name }, 'merge', { data: { touched: 'yes' } }),
})

const needsConfigMap = (namespace: string, view: InformerCaches): boolean =>
  isManagedNamespace(namespace) && namespaceExists(view, namespace)

export const correctController = createSampleController('good', (view, namespace, user) =>
  needsConfigMap(namespace, view) && listManagedConfigMaps(view, namespace).length === 0
    ? { writes: [createConfigMap(namespace, user, { name: 'kept' })] }
    : {},
)
/** Bug: writes on every sync, even when nothing needs to change. */
export const alwaysWritingController = createSampleController('restless', (view, namespace, user) => {
  if (!needsConfigMap(namespace, view)) return {}
  const [configMap] = listManagedConfigMaps(view, namespace)
  return {
    writes: [
      configMap === undefined
        ? createConfigMap(namespace, user, { name: 'kept' })
        : patchConfigMap(namespace, configMap.metadata.name, user),
    ],
  }
})
/** Bug: uses `generateName` and trusts its cache, so a stale cache causes a duplicate. */
export const cacheTrustingController = createSampleController('forgetful', (view, namespace, user) =>
  needsConfigMap(namespace, view) && listManagedConfigMaps(view, namespace).length === 0
    ? { writes: [createConfigMap(namespace, user, { generateName: 'kept-' })] }
    : {},
)
/** Bug: counts events instead of reconciling state. */
export const edgeTriggeredController = createSampleController(
  'counting',
  (view, namespace, user) => {
    if (!needsConfigMap(namespace, view)) return {}
    const [configMap] = listManagedConfigMaps(view, namespace) as { readonly data?: { readonly count?: string } }[]
    const data = { count: String(Number(configMap?.data?.count ?? 0) + 1) }
    const location = { resource: 'configmaps', namespace, name: 'kept' }
    if (configMap === undefined) return { writes: [createConfigMap(namespace, user, { name: 'kept' })] }
    return { writes: [{ request: buildPatchRequest(user, location, 'merge', { data }) }] }
  },
  (resource, { key }) => (resource === 'namespaces' ? [key] : []),
)
/** Bug: makes two writes and assumes that the second happened if the first did. */
export const crashUnsafeController = createSampleController('half-done', (view, namespace, user) => {
  if (!needsConfigMap(namespace, view) || listManagedConfigMaps(view, namespace).length > 0) return {}
  return { writes: [createConfigMap(namespace, user, { name: 'kept' }), patchConfigMap(namespace, 'kept', user)] }
})

export const makeConvergenceTest = (
  controller: ControllerRegistration,
  isConverged?: ConvergenceTest['isConverged'],
): ConvergenceTest => ({
  controller,
  userActions: [
    createObjectAction('namespaces', makeObject('v1', 'Namespace', 'shop')),
    deleteObjectAction({ resource: 'configmaps', namespace: 'shop', name: 'kept' }, (cluster) =>
      cluster.get('configmaps', { namespace: 'shop' }).some(({ metadata }) => metadata.name === 'kept'),
    ),
  ],
  expectedState: 'namespace shop has one ConfigMap',
  isConverged: isConverged ?? ((cluster) => cluster.get('configmaps', { namespace: 'shop' }).length === 1),
})
