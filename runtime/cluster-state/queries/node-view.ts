/** The summary of a node, and the list of the workers. */

import { UsageError } from '#actor-model/options/usage-error'
import { ZONE_LABEL } from '#machines/addons/csi/drivers'
import { CONTROL_PLANE_ROLE } from '#machines/addons/kubeadm/manifests'
import type { kubeletMachine } from '#machines/node/kubelet/kubelet'
import type { core, Node, Pod } from '#protocol/objects'
import type { ListOptions } from '../names/selection.ts'
import { createUnexpectedlyEmptyList, getListKey } from './empty-lists.ts'
import {
  computeLater,
  createHandle,
  type ListSource,
  type ObjectView,
  toViews,
  type ViewKind,
  type ViewWithActor,
} from './object-view.ts'
import { type ListedPodView, POD_LISTS, withPodLists } from './pod-view.ts'
import { findObjectListener } from './reads.ts'
import { isReady } from './views.ts'

/**
 * A summary of a node, as `cluster.node(name)` returns it. The summary describes the moment of the query, and does not
 * update. Reading a field whose value has changed since then throws a `UsageError`, so query again after time has
 * passed.
 */
export interface NodeView extends ObjectView<Node>, ViewWithActor<typeof kubeletMachine> {
  /** The label `topology.kubernetes.io/zone`. */
  readonly zone: string | undefined
  /** `spec.taints`, such as `[{ key: 'gpu', value: 'true', effect: 'NoSchedule' }]`. */
  readonly taints: readonly core.Taint[]
  /** Whether the node exists and its status condition `Ready` is True. */
  readonly ready: boolean
  /** Whether the node is cordoned: `spec.unschedulable`. */
  readonly unschedulable: boolean
  /**
   * The pods of all namespaces that are bound to the node, including finished and terminating ones. On a real cluster,
   * they are only those of the test's namespace.
   */
  readonly pods: readonly ListedPodView[]
  /** The `pods` that are neither finished (`Succeeded` or `Failed`) nor terminating. */
  readonly activePods: readonly ListedPodView[]
}

/** A summary of a node in the result of `cluster.nodes()`. The node exists, so `object` is always defined. */
export interface ListedNodeView extends NodeView {
  readonly object: Node
}

export const NODE_VIEW: ViewKind<NodeView> = {
  method: 'node',
  resource: 'nodes',
  lists: POD_LISTS,
  summarize(source, { name, object }, common) {
    const listPods = computeLater(source, (reader) =>
      (reader.list('pods') as Pod[]).filter(({ spec }) => spec.nodeName === name),
    )
    const fields = {
      ...common,
      zone: object?.metadata.labels?.[ZONE_LABEL],
      taints: object?.spec?.taints ?? Object.freeze([]),
      ready: isReady(object),
      unschedulable: object?.spec?.unschedulable === true,
      get actor() {
        return createHandle<typeof kubeletMachine>(source, 'kubelet', () => name)
      },
    }
    return withPodLists(fields, listPods)
  },
}

function isWorker({ metadata, spec }: Node, isReal: boolean): boolean {
  if (metadata.labels?.[CONTROL_PLANE_ROLE] === undefined) return true
  // The only node of a small real cluster, such as kind's, is a control plane that accepts every pod.
  return isReal && !spec?.taints?.some(({ key }) => key === CONTROL_PLANE_ROLE)
}

/**
 * Implements `Cluster.nodes`.
 *
 * @throws {UsageError} When labels or a name select only control planes, which would pass for a match of no node.
 */
export function listNodeViews(source: ListSource, options: ListOptions | undefined): ListedNodeView[] {
  const nodes = source.queries.select('cluster.nodes', 'nodes', options) as Node[]
  const workers = nodes.filter((node) => isWorker(node, source.reader.mirror !== undefined))
  if (nodes.length > 0 && workers.length === 0) rejectSelectors(options)
  // A selector may rightly leave no node, as that of a pool does once the pool has been removed.
  const lacksWorkers = workers.length === 0 && !options?.labelSelector && !options?.fieldSelector
  if (!lacksWorkers) return toViews(source, NODE_VIEW, workers)
  const key = getListKey({ resource: 'nodes', namespace: undefined, name: undefined, field: 'items' })
  return createUnexpectedlyEmptyList(findObjectListener(source.system), { key, describe: () => 'cluster.nodes()' })
}

function rejectSelectors(options: ListOptions | undefined): void {
  // A selector such as `spec.unschedulable=false` rightly matches no worker once all of them are cordoned.
  const selectsByName = /metadata\.name==?/.test(options?.fieldSelector ?? '')
  if (!options?.labelSelector && !selectsByName) return
  const keys = (['labelSelector', 'fieldSelector'] as const).filter((key) => options?.[key])
  const selectors = `{ ${keys.map((key) => `${key}: '${options?.[key]}'`).join(', ')} }`
  throw new UsageError(
    `cluster.nodes lists only workers, and ${selectors} matches only control planes. Write get('nodes', ${selectors}).`,
  )
}
