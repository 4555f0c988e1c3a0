/** Actions of the namespace deletion machine. */

import { call, closeChannel, createActionHelpers } from '#actor-model/contract'
import { API_SERVICE_RESOURCE, listUnavailableGroupVersions } from '#api/meta/api-service'
import { getFeatures, isEnabled } from '#api/versions/features'
import { finishSync } from '#client/controller/sync'
import {
  CRD_RESOURCE,
  type DiscoveredResource,
  discoverCustomResources,
  mergeDiscoveredResources,
} from '#client/discovery'
import {
  buildDeleteCollectionRequest,
  buildGetRequest,
  buildListRequest,
  buildUpdateRequest,
  toObjectRequestTarget,
} from '#client/requests'
import type { core, Namespace } from '#protocol/objects'
import { computeNamespaceConditions } from './conditions.ts'
import {
  computeDeletionRequeueMs,
  EMPTY_NAMESPACE_DELETION_PASS,
  estimateGracefulTerminationSeconds,
  recordRemainingNamespaceContent,
  startNamespaceDeletionPass,
  withNamespaceDeletionFailure,
  withPodsFirst,
} from './content.ts'
import type { NamespaceDeletionContext, NamespaceDeletionEvent } from './sync.ts'

const { update, effect } = createActionHelpers<NamespaceDeletionContext, NamespaceDeletionEvent>()

/** @param kinds The namespaced kinds to delete, in addition to those defined by CRDs. */
export const createNamespaceDeletionActions = (kinds: readonly DiscoveredResource[]) => ({
  'look up namespace in cache': update('sync.requested', ({ key }, { view }) => ({
    isCached: view.namespaces?.objects.has(key) === true,
    unavailableApis: listUnavailableGroupVersions(view[API_SERVICE_RESOURCE]?.objects.values() ?? []),
  })),
  'get live namespace': effect(({ apiserver, user, key }) =>
    call(apiserver, buildGetRequest(user, { resource: 'namespaces', name: key })),
  ),
  'store namespace': update('api.response', (_, { object }) => ({ namespace: object as Namespace | undefined })),
  'set phase to Terminating': effect(({ apiserver, user, namespace }) =>
    call(apiserver, buildUpdateRequest(user, toStatusTarget(namespace), withTerminatingPhase(namespace))),
  ),
  'list CRDs': effect(({ apiserver, user }) =>
    call(apiserver, buildListRequest(user, { resource: CRD_RESOURCE }, { resourceVersion: '0' })),
  ),
  'start deletion pass': update('api.response', ({ unavailableApis }, { list: listing }, delivery) => {
    const customKinds = discoverCustomResources(listing?.objects).filter(({ namespaced }) => namespaced)
    const allKinds = mergeDiscoveredResources(kinds, customKinds)
    const isOrdered = isEnabled(getFeatures(delivery), 'OrderedNamespaceDeletion')
    return {
      pendingKinds: isOrdered ? withPodsFirst(allKinds) : allKinds,
      gracePeriodSeconds: undefined,
      pass: startNamespaceDeletionPass(unavailableApis),
    }
  }),
  'postpone the other kinds': update(({ pass }) => ({
    pendingKinds: [],
    // Upstream ends this pass before it counts the remaining content, so the conditions say that none remains.
    pass: { ...pass, remaining: {}, finalizers: {} },
  })),
  'record discovery failure': update('api.response', (_, { status }) => ({
    pendingKinds: [],
    pass: { ...EMPTY_NAMESPACE_DELETION_PASS, discoveryError: status?.message ?? '' },
  })),
  'list the pods': effect(({ apiserver, user, key }) =>
    call(apiserver, buildListRequest(user, { resource: 'pods', namespace: key })),
  ),
  'estimate pod termination time': update('api.response', ({ namespace }, { list: listing }, { at }) => ({
    gracePeriodSeconds:
      namespace === undefined ? 0 : estimateGracefulTerminationSeconds(listing?.objects.values() ?? [], namespace, at),
  })),
  'delete the collection': effect(({ apiserver, user, key, pendingKinds }) =>
    call(
      apiserver,
      buildDeleteCollectionRequest(
        user,
        { resource: pendingKinds[0]?.resource ?? '', namespace: key },
        { propagationPolicy: 'Background' },
      ),
    ),
  ),
  'list remaining objects': effect(({ apiserver, user, key, pendingKinds }) =>
    call(apiserver, buildListRequest(user, { resource: pendingKinds[0]?.resource ?? '', namespace: key })),
  ),
  'count remaining objects': update(
    'api.response',
    ({ key, pendingKinds, gracePeriodSeconds = 0, pass }, { list: listing }) => ({
      pass: recordRemainingNamespaceContent(
        pass,
        key,
        pendingKinds[0] as DiscoveredResource,
        listing?.objects.values() ?? [],
        gracePeriodSeconds,
      ),
    }),
  ),
  'record deletion failure': update('api.response', ({ pass }, { status }) => ({
    pass: withNamespaceDeletionFailure(pass, status?.message ?? ''),
  })),
  'advance to next kind': update(({ pendingKinds }) => ({
    pendingKinds: pendingKinds.slice(1),
    gracePeriodSeconds: undefined,
  })),
  'compute conditions': update(({ namespace, pass }, _, { at }) => ({
    conditions: computeNamespaceConditions(namespace?.status?.conditions, pass, at),
  })),
  'update conditions': effect(({ apiserver, user, namespace, conditions }) =>
    call(apiserver, buildUpdateRequest(user, toStatusTarget(namespace), withConditions(namespace, conditions))),
  ),
  'remove the finalizer': effect(({ apiserver, user, namespace }) =>
    call(
      apiserver,
      buildUpdateRequest(
        user,
        { ...toStatusTarget(namespace), subresource: 'finalize' },
        withoutKubernetesFinalizer(namespace),
      ),
    ),
  ),
  'cancel request': effect(() => closeChannel('')),
  'finish sync': effect((context) => finishSync(context, 'done')),
  'requeue after estimated termination time': effect((context) =>
    finishSync(context, 'done', computeDeletionRequeueMs(context.pass)),
  ),
  'requeue with backoff': effect((context) => finishSync(context, 'failed')),
  'report object deleted': effect((context) => finishSync(context, 'gone')),
  'clear sync state': update(() => ({
    namespace: undefined,
    pendingKinds: [],
    pass: EMPTY_NAMESPACE_DELETION_PASS,
    conditions: undefined,
  })),
})

const requireNamespace = (namespace: Namespace | undefined): Namespace => {
  if (namespace === undefined) throw new Error('Invariant violated: the namespace is missing from the sync context')
  return namespace
}
const toStatusTarget = (namespace: Namespace | undefined) =>
  toObjectRequestTarget('namespaces', requireNamespace(namespace), 'status')
const withTerminatingPhase = (namespace: Namespace | undefined): Namespace => {
  const { status, ...rest } = requireNamespace(namespace)
  return { ...rest, status: { ...status, phase: 'Terminating' } }
}
const withConditions = (
  namespace: Namespace | undefined,
  conditions: readonly core.NamespaceCondition[] | undefined,
): Namespace => {
  const { status, ...rest } = requireNamespace(namespace)
  return { ...rest, status: { ...status, conditions: [...(conditions ?? [])] } }
}
const withoutKubernetesFinalizer = (namespace: Namespace | undefined): Namespace => {
  const { spec, ...rest } = requireNamespace(namespace)
  return { ...rest, spec: { ...spec, finalizers: (spec?.finalizers ?? []).filter((name) => name !== 'kubernetes') } }
}
