/**
 * The differences between ReplicaSets and ReplicationControllers, which share one controller implementation
 * (`NewBaseController`).
 */
import type { LabelSelector, ReplicaSet, ResourceName } from '#protocol/objects'

export interface ReplicaControllerKind {
  /** The controller's name, also used as the id of its per-object machine. */
  readonly name: string
  readonly kind: string
  readonly apiVersion: string
  readonly resource: ResourceName
  /** The `source.component` of the controller's Events and the name of its ServiceAccount. */
  readonly component: string
  /** Whether the status has the field `terminatingReplicas`. */
  readonly hasTerminatingReplicas: boolean
  /** Returns the pod selector, converting a ReplicationController's plain label map. */
  readonly getSelector: (set: ReplicaSet) => LabelSelector
}

export const replicaSetKind: ReplicaControllerKind = {
  name: 'replicaset',
  kind: 'ReplicaSet',
  apiVersion: 'apps/v1',
  resource: 'replicasets.apps',
  component: 'replicaset-controller',
  hasTerminatingReplicas: true,
  getSelector: ({ spec }) => spec.selector,
}
export const replicationControllerKind: ReplicaControllerKind = {
  name: 'replicationcontroller',
  kind: 'ReplicationController',
  apiVersion: 'v1',
  resource: 'replicationcontrollers',
  component: 'replication-controller',
  hasTerminatingReplicas: false,
  getSelector: ({ spec }) => {
    const plain = spec.selector as unknown as Readonly<Record<string, string>> | undefined
    return { matchLabels: { ...(plain ?? spec.template?.metadata?.labels) } }
  },
}
