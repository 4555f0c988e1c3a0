/** Maps informer events to DaemonSet keys (the event handlers in daemon_controller.go). */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { type Features, getFeatures, isEnabled } from '#api/versions/features'
import { semanticEqual } from '#base/collections/equality'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { ControllerDefinition } from '#client/controller/definition'
import { findAdopterKeys, getOwnerKeys } from '#client/controller/owner-keys'
import { resolveControllerRef } from '#client/controller/owner-references'
import { enqueueWhenAvailable, isPodReady, isPodTerminal } from '#client/controller/pod-utils'
import type { CacheDelta, InformerCaches } from '#protocol/cache'
import { type ApiObject, type DaemonSet, type Node, objectKey, type Pod } from '#protocol/objects'
import { getEligibilityByNode, getNodeEligibility, type NodeEligibility } from './node-eligibility.ts'
import { CONTROLLER_REVISIONS_RESOURCE, DAEMON_SETS_RESOURCE, getOwnedObjects } from './observed-state.ts'
import { groupDaemonPodsByNode, isPodScheduled } from './pods-by-node.ts'

const only = { controlledBy: 'DaemonSet' }

export const daemonSetController: ControllerDefinition = {
  name: 'daemonset',
  serviceAccount: 'daemon-set-controller',
  resource: DAEMON_SETS_RESOURCE,
  object: 'daemonset',
  requeueReason: ({ object }) => {
    const { numberReady = 0, numberAvailable = 0 } = (object as DaemonSet | undefined)?.status ?? {}
    return numberReady > numberAvailable
      ? "the DaemonSet's minReadySeconds"
      : "the DaemonSet's back-off after a failed pod"
  },
  workers: 2,
  caches: [
    { resource: DAEMON_SETS_RESOURCE },
    { resource: CONTROLLER_REVISIONS_RESOURCE, indexes: ['owner'], only },
    { resource: 'pods', indexes: ['owner'], only },
    { resource: 'nodes', only: 'placement' },
  ],
  mapToKeys(resource, delta, view, environment) {
    if (resource === 'nodes') return mapNodeToKeys(delta as CacheDelta<Node>, view, getFeatures({ environment }))
    if (resource === DAEMON_SETS_RESOURCE) return [delta.key]
    const sets = view[DAEMON_SETS_RESOURCE]
    const keys = [...getOwnerKeys(delta, sets), ...findAdopterKeys(delta, sets, ({ spec }) => spec.selector)]
    return resource === 'pods' ? [...keys, ...enqueueWhenAvailable(delta as CacheDelta<Pod>, sets)] : keys
  },
  isRedundantChange(resource, { previous, current }, view) {
    if (resource !== 'pods' || previous === undefined || current === undefined) return false
    return (
      isIrrelevantPodUpdate(previous as Pod, current as Pod) &&
      !hasStaleNodeCount(resolveControllerRef(current, view[DAEMON_SETS_RESOURCE]), view)
    )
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
function hasStaleNodeCount(set: DaemonSet | undefined, view: InformerCaches): boolean {
  if (set?.status === undefined || view.nodes === undefined) return false
  return countDesiredNodes(getEligibilityByNode(set, view.nodes.objects)) !== set.status.desiredNumberScheduled
}
const countDesiredNodes = memoizeByIdentity(
  (nodes: ReadonlyMap<string, NodeEligibility>) => [...nodes.values()].filter((each) => each === 'should-run').length,
)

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
