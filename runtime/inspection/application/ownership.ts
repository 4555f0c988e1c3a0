/** The objects of a trace at one step, as a tree of namespaces, owners and dependents. */

import { groupBy } from '#actor-model/base/collections'
import { getTableColumns } from '#api/printers/columns'
import { buildTableRow } from '#api/printers/rows'
import { compareStrings } from '#base/collections/compare'
import type { ApiObject, Deployment, Pod } from '#protocol/objects'
import { describePodState, type PodSeverity } from '#runtime/cluster-state/queries/pod-state'
import { isReady } from '#runtime/cluster-state/queries/views'
import { parseRevision } from '../trace/objects.ts'
import { type ClusterTrace, findAtStep, type ObjectRevision } from '../trace/trace.ts'
import { findPodVersion } from './pod-versions.ts'

/** An object or, without a revision, a group such as a namespace. */
export interface OwnershipNode {
  readonly key: string
  readonly kind: string
  readonly name: string
  readonly revision?: ObjectRevision
  /** Whether its children are the cluster's own objects, which a user seldom looks for. */
  readonly isFolded: boolean
  readonly children: readonly OwnershipNode[]
}

const SYSTEM_NAMESPACES = new Set(['kube-system', 'kube-public', 'kube-node-lease'])
const [NODES, CLUSTER_SCOPED] = ['Nodes', 'Cluster-scoped']
/** Other kinds follow these in alphabetical order. */
const FIRST_KINDS = ['Deployment', 'StatefulSet', 'DaemonSet', 'CronJob', 'Job', 'Pod', 'Service']

export const isSystemKey = (key: string): boolean => SYSTEM_NAMESPACES.has(key.split('/')[1] ?? '')

const rankKind = ({ kind }: OwnershipNode): number =>
  FIRST_KINDS.includes(kind) ? FIRST_KINDS.indexOf(kind) : FIRST_KINDS.length
const compareObjects = (a: OwnershipNode, b: OwnershipNode): number =>
  rankKind(a) - rankKind(b) || compareStrings(a.kind, b.kind) || compareStrings(a.name, b.name)
const readMetadata = (revision: ObjectRevision) => (parseRevision(revision) as ApiObject).metadata

/** The user's namespaces come first. An object is listed once, under its controller or else its first owner. */
export function buildOwnershipTree(trace: ClusterTrace, step: number): OwnershipNode[] {
  const revisions = [...trace.objects].flatMap(([key, history]) => {
    const latest = findAtStep(history, step)
    return latest?.json === undefined || key.startsWith('events/') ? [] : latest
  })
  const byUid = new Map(revisions.map((revision) => [readMetadata(revision).uid, revision]))
  const findOwner = (revision: ObjectRevision): ObjectRevision | undefined => {
    const { ownerReferences = [] } = readMetadata(revision)
    const owner = ownerReferences.find(({ controller }) => controller) ?? ownerReferences[0]
    return owner && byUid.get(owner.uid)
  }
  const dependents = Map.groupBy(revisions, findOwner)
  const placed = new Set<ObjectRevision>()
  const toNodes = (revision: ObjectRevision): OwnershipNode[] => {
    if (placed.has(revision)) return []
    placed.add(revision)
    const [resource = '', , name = ''] = revision.key.split('/')
    const kind = trace.resources.get(resource)?.kind ?? resource
    const children = (dependents.get(revision) ?? []).flatMap(toNodes).sort(compareObjects)
    return [{ key: revision.key, kind, name, revision, isFolded: resource === 'nodes', children }]
  }
  // Objects that own each other have no root, and are placed last.
  const roots = [...(dependents.get(undefined) ?? []), ...revisions].flatMap(toNodes).sort(compareObjects)
  return groupBy(roots, getGroupName)
    .map((children) => {
      const name = getGroupName(children[0])
      const isFolded = name === CLUSTER_SCOPED || SYSTEM_NAMESPACES.has(name)
      return { key: name, kind: '', name, isFolded, children }
    })
    .sort((a, b) => rankGroup(a) - rankGroup(b) || compareStrings(a.name, b.name))
}

const getGroupName = ({ key }: OwnershipNode): string =>
  key.split('/')[1] || (key.startsWith('nodes/') ? NODES : CLUSTER_SCOPED)

/** `default` always has the Service of the API server, so it follows the namespaces that the user created. */
const rankGroup = ({ name }: OwnershipNode): number =>
  SYSTEM_NAMESPACES.has(name) ? 3 : ['default', NODES, CLUSTER_SCOPED].indexOf(name)

export interface ObjectSummary {
  readonly text: string
  readonly isHealthy: boolean
  /** Only a pod has a severity, and a version. */
  readonly severity?: PodSeverity
  readonly version?: string | undefined
}

/** Returns the STATUS or READY that `kubectl get` prints for an object. */
export function summarizeObject(trace: ClusterTrace, revision: ObjectRevision, step: number): ObjectSummary {
  const object = parseRevision(revision) as ApiObject
  const resource = trace.resources.get(revision.key.split('/')[0] ?? '')
  if (resource?.name === 'pods') {
    const { label, severity } = describePodState(object as Pod)
    const isHealthy = severity === 'healthy' || severity === 'completed'
    return { text: label, isHealthy, severity, version: findPodVersion(trace, revision.key, step) }
  }
  if (object.metadata.deletionTimestamp !== undefined) return { text: 'Terminating', isHealthy: false }
  if (resource === undefined) return { text: '', isHealthy: true }
  if (['deployments.apps', 'replicasets.apps', 'statefulsets.apps'].includes(resource.name)) {
    const { spec, status } = object as Deployment
    const [ready, desired] = [status?.readyReplicas ?? 0, spec.replicas ?? 1]
    return { text: `${ready}/${desired}`, isHealthy: ready >= desired }
  }
  const { cells } = buildTableRow(resource, object, trace.epochMs + trace.getTimeMs(step))
  const columns = getTableColumns(resource).map(({ name }) => name)
  const text = String(cells[columns.indexOf('Status')] ?? cells[columns.indexOf('Ready')] ?? '')
  return { text, isHealthy: resource.name !== 'nodes' || isReady(object) }
}
