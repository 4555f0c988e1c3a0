/**
 * Lists the nodes in evaluation order and tracks recent changes, so that per-node caches can invalidate only the
 * affected entries.
 */
import type { SortedMap } from '#actor-model/base/sorted-map'
import type { SchedulerSnapshot } from './cache.ts'
import type { ExistingNodeInfo, NodeInfo } from './node-info.ts'
import { listNodeNamesRoundRobin, type ZoneNodeTree } from './node-tree.ts'

/** A mutable node list that reflects the most recently requested snapshot, which may belong to any fork. */
export class OrderedNodeList {
  /** This array is updated in place. */
  readonly nodes: ExistingNodeInfo[]
  private nodeInfos: SortedMap<NodeInfo>
  private readonly indexes: ReadonlyMap<string, number>
  /** The indexes of changed nodes, oldest first. `discardedChanges` counts the entries dropped before them. */
  private changed: number[] = []
  private discardedChanges = 0

  constructor(nodeInfos: SortedMap<NodeInfo>, order: ZoneNodeTree) {
    this.nodeInfos = nodeInfos
    this.nodes = listNodeNamesRoundRobin(order).map((name) => nodeInfos.get(name) as ExistingNodeInfo)
    this.indexes = new Map(listNodeNamesRoundRobin(order).map((name, i) => [name, i]))
  }

  /** The total number of node changes. */
  get version(): number {
    return this.discardedChanges + this.changed.length
  }

  /** Returns the indexes of the nodes changed after `version`, or undefined if that history was discarded. */
  changedSince(version: number): readonly number[] | undefined {
    return version < this.discardedChanges ? undefined : this.changed.slice(version - this.discardedChanges)
  }

  /** Updates the list from a snapshot. NodeInfos without a Node object have no index and are skipped. */
  update(nodeInfos: SortedMap<NodeInfo>): void {
    if (nodeInfos === this.nodeInfos) return
    nodeInfos.differences(this.nodeInfos, (name, current, previous) => {
      const index = this.indexes.get(name)
      if (index === undefined) return
      this.nodes[index] = current as ExistingNodeInfo
      if (!isEquivalentNodeInfo(current, previous)) this.changed.push(index)
    })
    this.nodeInfos = nodeInfos
    if (this.changed.length > this.nodes.length) this.discardChanges()
  }

  private discardChanges(): void {
    this.discardedChanges = this.version
    this.changed = []
  }
}

/** An identity check suffices because `requested` is replaced whenever a pod is added or removed. */
const isEquivalentNodeInfo = (a: NodeInfo | undefined, b: NodeInfo | undefined): boolean =>
  a?.node === b?.node && a?.requested === b?.requested

const listsByOrder = new WeakMap<ZoneNodeTree, OrderedNodeList>()

export function getOrderedNodeList({ nodes, order }: Pick<SchedulerSnapshot, 'nodes' | 'order'>): OrderedNodeList {
  let list = listsByOrder.get(order)
  if (list === undefined) {
    list = new OrderedNodeList(nodes, order)
    listsByOrder.set(order, list)
  } else list.update(nodes)
  return list
}

export const listNodesInOrder = (snapshot: Pick<SchedulerSnapshot, 'nodes' | 'order'>): readonly ExistingNodeInfo[] =>
  getOrderedNodeList(snapshot).nodes

interface IndexLookup {
  readonly list: readonly ExistingNodeInfo[]
  readonly nodes: readonly ExistingNodeInfo[]
  readonly indexes: readonly number[]
}
/** The last lookup, cached because the phases of an attempt use the same nodes. */
let lastLookup: IndexLookup = { list: [], nodes: [], indexes: [] }

/** Returns the nodes at the given indexes and caches the mapping for `findNodeIndexes`. */
export function getNodesAtIndexes(
  list: readonly ExistingNodeInfo[],
  indexes: readonly number[],
): readonly ExistingNodeInfo[] {
  const nodes = indexes.map((index) => list[index] as ExistingNodeInfo)
  lastLookup = { list, nodes, indexes }
  return nodes
}

/** Returns each node's index in the list. Takes a single pass if the nodes are in list order, even with wraparound. */
export function findNodeIndexes(
  list: readonly ExistingNodeInfo[],
  nodes: readonly ExistingNodeInfo[],
): readonly number[] {
  if (lastLookup.list === list && lastLookup.nodes === nodes) return lastLookup.indexes
  let index = 0
  const indexes = nodes.map((node) => {
    let remaining = list.length
    while (remaining > 0 && list[index] !== node) {
      index = (index + 1) % list.length
      remaining--
    }
    return remaining > 0 ? index : NO_NODE_INDEX
  })
  lastLookup = { list, nodes, indexes }
  return indexes
}
/** The index of a node that is not in the node list. */
export const NO_NODE_INDEX = -1
