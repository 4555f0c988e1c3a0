/** Maps informer events to DaemonSet keys (the event handlers in daemon_controller.go). */

import { matchesLabelSelector } from '#api/selectors/selector'
import { semanticEqual } from '#base/collections/equality'
import type { ControllerDefinition, EnqueueRequest } from '#client/controller/definition'
import { getControllerKey, getControllerOf } from '#client/controller/owner-references'
import { enqueueWhenAvailable, isPodReady, isPodTerminal } from '#client/controller/pod-utils'
import { getObjectsInNamespace } from '#client/namespace-objects'
import type { CacheDelta, InformerCaches } from '#protocol/cache'
import { type ApiObject, type DaemonSet, type Node, objectKey, type Pod } from '#protocol/objects'
import { getNodeEligibility } from './node-eligibility.ts'
import { CONTROLLER_REVISIONS_RESOURCE, DAEMON_SETS_RESOURCE } from './observed-state.ts'

const KIND = 'DaemonSet'
const only = { controlledBy: KIND }

export const daemonSetController: ControllerDefinition = {
  name: 'daemonset',
  serviceAccount: 'daemon-set-controller',
  resource: DAEMON_SETS_RESOURCE,
  object: 'daemonset',
  workers: 2,
  caches: [
    { resource: DAEMON_SETS_RESOURCE },
    { resource: CONTROLLER_REVISIONS_RESOURCE, indexes: ['owner'], only },
    { resource: 'pods', indexes: ['owner'], only },
    { resource: 'nodes', only: 'placement' },
  ],
  mapToKeys(resource, delta, view) {
    if (resource === 'nodes') return mapNodeToKeys(delta as CacheDelta<Node>, view)
    if (resource === 'pods') return mapPodToKeys(delta as CacheDelta<Pod>, view)
    return resource === CONTROLLER_REVISIONS_RESOURCE
      ? [...getOwnerKeys(delta), ...findPotentialAdopters(delta.current, view)]
      : [delta.key]
  },
}

/**
 * Returns the DaemonSets for which the node's eligibility changed (`addNode`, `updateNode`). Node deletions are
 * ignored.
 */
function mapNodeToKeys({ previous, current }: CacheDelta<Node>, view: InformerCaches): readonly string[] {
  if (current === undefined) return []
  const sets = view[DAEMON_SETS_RESOURCE]?.objects.values() ?? []
  const isAffected = (set: DaemonSet): boolean =>
    previous === undefined
      ? getNodeEligibility(set, current) === 'should-run'
      : getNodeEligibility(set, previous) !== getNodeEligibility(set, current)
  return sets.filter(isAffected).map(objectKey)
}

function mapPodToKeys(delta: CacheDelta<Pod>, view: InformerCaches): readonly EnqueueRequest[] {
  const { previous, current } = delta
  if (previous !== undefined && current !== undefined && isIrrelevantPodUpdate(previous, current)) return []
  const owner = getControllerKey(current, KIND)
  return [
    ...getOwnerKeys(delta),
    ...findPotentialAdopters(current, view),
    ...enqueueWhenAvailable(previous, current, owner, view[DAEMON_SETS_RESOURCE]),
  ]
}

/** Only a pod's labels, owners, deletion, terminal phase and readiness affect its DaemonSet. */
const isIrrelevantPodUpdate = (previous: Pod, now: Pod): boolean =>
  isPodReady(previous) === isPodReady(now) &&
  isPodTerminal(previous) === isPodTerminal(now) &&
  hasSameOwnershipMetadata(previous, now)
const hasSameOwnershipMetadata = ({ metadata: previous }: ApiObject, { metadata: now }: ApiObject): boolean =>
  previous.uid === now.uid &&
  previous.deletionTimestamp === now.deletionTimestamp &&
  semanticEqual(previous.labels, now.labels) &&
  semanticEqual(previous.ownerReferences, now.ownerReferences)

const getOwnerKeys = ({ previous, current }: CacheDelta): readonly string[] => [
  ...new Set([getControllerKey(previous, KIND), getControllerKey(current, KIND)].filter((key) => key !== undefined)),
]

/** Returns the keys of all DaemonSets whose selector matches an orphan. */
function findPotentialAdopters(orphan: ApiObject | undefined, view: InformerCaches): readonly string[] {
  if (orphan === undefined || getControllerOf(orphan) !== undefined) return []
  if (orphan.metadata.deletionTimestamp !== undefined) return []
  const sets = getObjectsInNamespace(view[DAEMON_SETS_RESOURCE], orphan.metadata.namespace)?.values() ?? []
  return sets.filter(({ spec }) => matchesLabelSelector(spec.selector, orphan.metadata.labels ?? {})).map(objectKey)
}
