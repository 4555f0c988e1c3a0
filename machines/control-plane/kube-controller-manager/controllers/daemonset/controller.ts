/** Maps informer events to DaemonSet keys (the event handlers in daemon_controller.go). */

import { matchesLabelSelector } from '#api/selectors/selector'
import { type Features, getFeatures, isEnabled } from '#api/versions/features'
import { semanticEqual } from '#base/collections/equality'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { ControllerDefinition, EnqueueRequest } from '#client/controller/definition'
import { getControllerKey, getControllerOf } from '#client/controller/owner-references'
import { enqueueWhenAvailable, isPodReady, isPodTerminal } from '#client/controller/pod-utils'
import { getObjectsInNamespace } from '#client/namespace-objects'
import type { CacheDelta, InformerCaches } from '#protocol/cache'
import { type ApiObject, type DaemonSet, type Node, objectKey, type Pod } from '#protocol/objects'
import type { SortedMap } from '#runtime/base/sorted-map'
import { getEligibilityByNode, getNodeEligibility, type NodeEligibility } from './node-eligibility.ts'
import { CONTROLLER_REVISIONS_RESOURCE, DAEMON_SETS_RESOURCE, getOwnedObjects } from './observed-state.ts'
import { groupDaemonPodsByNode, isPodScheduled } from './pods-by-node.ts'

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
  mapToKeys(resource, delta, view, environment) {
    if (resource === 'nodes') return mapNodeToKeys(delta as CacheDelta<Node>, view, getFeatures({ environment }))
    if (resource === 'pods') return mapPodToKeys(delta as CacheDelta<Pod>, view)
    return resource === CONTROLLER_REVISIONS_RESOURCE
      ? [...getOwnerKeys(delta), ...findPotentialAdopters(delta.current, view)]
      : [delta.key]
  },
}

/** Returns the DaemonSets that a node's change affects (`addNode`, `updateNode`). Node deletions are ignored. */
function mapNodeToKeys(
  { previous, current }: CacheDelta<Node>,
  view: InformerCaches,
  features: Features,
): readonly string[] {
  if (current === undefined) return []
  const sets = view[DAEMON_SETS_RESOURCE]?.objects.values() ?? []
  const isAffected = (set: DaemonSet): boolean => {
    if (isEnabled(features, 'DaemonSetNodeUpdateQueue')) return needsSyncForNode(set, current, view)
    if (previous === undefined) return getNodeEligibility(set, current) === 'should-run'
    return getNodeEligibility(set, previous) !== getNodeEligibility(set, current)
  }
  return sets.filter(isAffected).map(objectKey)
}

/** Upstream's `syncNodeUpdate`. A new NoSchedule taint causes no sync, so the status goes on counting the node. */
function needsSyncForNode(set: DaemonSet, node: Node, view: InformerCaches): boolean {
  const eligibility = getNodeEligibility(set, node)
  const podsByNode = groupDaemonPodsByNode(getOwnedObjects(view.pods, set) as SortedMap<Pod>)
  if (!podsByNode.get(node.metadata.name)?.some(isPodScheduled)) return eligibility === 'should-run'
  return eligibility === 'must-not-run' || (set.status?.numberMisscheduled ?? 0) > 0
}

/** Whether nodes have changed without a sync, so that the status counts too many or too few of them. */
function hasStaleNodeCount(key: string | undefined, view: InformerCaches): boolean {
  const set = view[DAEMON_SETS_RESOURCE]?.objects.get(key ?? '')
  if (set?.status === undefined || view.nodes === undefined) return false
  return countDesiredNodes(getEligibilityByNode(set, view.nodes.objects)) !== set.status.desiredNumberScheduled
}
const countDesiredNodes = memoizeByIdentity(
  (nodes: ReadonlyMap<string, NodeEligibility>) => [...nodes.values()].filter((each) => each === 'should-run').length,
)

function mapPodToKeys(delta: CacheDelta<Pod>, view: InformerCaches): readonly EnqueueRequest[] {
  const { previous, current } = delta
  const owner = getControllerKey(current, KIND)
  // Upstream syncs after every update of a pod. Only the syncs that would find nothing to do are left out.
  const isIrrelevant = previous !== undefined && current !== undefined && isIrrelevantPodUpdate(previous, current)
  if (isIrrelevant && !hasStaleNodeCount(owner, view)) return []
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
