/** The settings of the cluster autoscaler, and the reasons for its decisions (kubernetes/autoscaler 1.34). */

import * as v from 'valibot'
import { defineActor, isDuration, toMilliseconds } from '#actor-model/contract'
import { wideDurationSchema } from '#actor-model/options/parse'
import { closedObject, expecting } from '#actor-model/options/schema'
import { CLOUD_HOST } from './cloud.ts'
import type { NodePoolChangedEvent } from './node-pool.ts'
import type { ObjectReference } from './objects.ts'

/** The taint (`PreferNoSchedule`) of a node that is unneeded. */
export const DELETION_CANDIDATE_TAINT = 'DeletionCandidateOfClusterAutoscaler'
/** The taint (`NoSchedule`) of a node that is being removed. */
export const TO_BE_DELETED_TAINT = 'ToBeDeletedByClusterAutoscaler'

/** A Node that is not Ready counts as still starting up to this age, even if it was Ready before. */
export const MAX_NODE_STARTUP_TIME_MS = 15 * 60_000

/** The object of the autoscaler's Events that concern no single Pod or Node. */
export const STATUS_CONFIG_MAP: ObjectReference = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  namespace: 'kube-system',
  name: 'cluster-autoscaler-status',
}

const notShare = expecting('a number from 0 to 1')

/** Each key is a flag of upstream's program, written in camel case. */
export const autoscalerSettingsSchema = closedObject({
  /** The time between two scans of the cluster. Default `'10s'`. */
  scanInterval: v.exactOptional(
    v.pipe(
      wideDurationSchema,
      v.check((interval) => !isDuration(interval) || toMilliseconds(interval) >= 1, 'must be at least 1ms'),
    ),
  ),
  /** A node is unneeded only if its requests of CPU and of memory are at most this share of allocatable. Default 0.5. */
  scaleDownUtilizationThreshold: v.exactOptional(
    v.pipe(v.number(notShare), v.minValue(0, notShare), v.maxValue(1, notShare)),
  ),
  /** How long a node must be unneeded before it is removed. Default `'10m'`. */
  scaleDownUnneededTime: v.exactOptional(wideDurationSchema),
  /** How long a node that is not Ready must be unneeded before it is removed. Default `'20m'`. */
  scaleDownUnreadyTime: v.exactOptional(wideDurationSchema),
  /** How long no node is removed after any pool has grown. Default `'10m'`. */
  scaleDownDelayAfterAdd: v.exactOptional(wideDurationSchema),
  /** How long no node is removed after a removal could not be started. Default `'3m'`. */
  scaleDownDelayAfterFailure: v.exactOptional(wideDurationSchema),
  /** How long a node that could not be removed is left alone before it is examined again. Default `'5m'`. */
  unremovableNodeRecheckTimeout: v.exactOptional(wideDurationSchema),
  /** The time between tainting a node and evicting its pods. Default `'5s'`. */
  nodeDeleteDelayAfterTaint: v.exactOptional(wideDurationSchema),
  /** How long a refused eviction is retried. Default `'2m'`. */
  maxPodEvictionTime: v.exactOptional(wideDurationSchema),
  /**
   * The longest grace period that an evicted pod gets. The autoscaler waits 30 s longer for the pods to go, and then
   * keeps the node. Zero leaves each pod its own grace period. Upstream's flag ends in `-sec`. Default `'10m'`.
   */
  maxGracefulTermination: v.exactOptional(wideDurationSchema),
  /** How long a new instance may take to register its Node. Default `'15m'`. */
  maxNodeProvisionTime: v.exactOptional(wideDurationSchema),
  /** How long a pool is avoided after its first failed launch. The time doubles with each failure. Default `'5m'`. */
  initialNodeGroupBackoffDuration: v.exactOptional(wideDurationSchema),
  /** The longest time for which a pool is avoided. Default `'30m'`. */
  maxNodeGroupBackoffDuration: v.exactOptional(wideDurationSchema),
  /**
   * Up to what age a pod in `kube-system` without a PodDisruptionBudget keeps its node. Upstream's flag spells the word
   * "distruption". Default `'1h'`.
   */
  blockingSystemPodDisruptionTimeout: v.exactOptional(wideDurationSchema),
})

/** The timers and the utilization threshold of the cluster autoscaler. */
export interface AutoscalerSettings extends Readonly<v.InferInput<typeof autoscalerSettingsSchema>> {}

/** What a pool can do for a pod that the scheduler could not place. */
export type PoolOutcome =
  | { readonly kind: 'at-maximum'; readonly maxSize: number }
  | { readonly kind: 'in-backoff'; readonly untilMs: number; readonly error: string }
  /** `reason` is the message of the scheduler's filter, such as `Insufficient cpu`. */
  | { readonly kind: 'would-not-fit'; readonly reason: string; readonly fitsWithoutDaemonSets?: true }
  /** The pod fits on a node that was ordered at `sinceMs`, and is not Ready yet. */
  | { readonly kind: 'node-is-coming'; readonly sinceMs: number }
  /** The pod fits on a young Node that counts as starting until `untilMs`, but that need not become usable by itself. */
  | {
      readonly kind: 'node-counts-as-starting'
      readonly node: string
      /** Continues "Node NAME …", as in `is not Ready`. */
      readonly problem: string
      readonly untilMs: number
    }
  /** A new node would help, but only one pool grows in each scan. */
  | { readonly kind: 'not-chosen' }

/** Why an unschedulable pod has no node yet. */
export type PendingPodFinding =
  | { readonly kind: 'expendable'; readonly priority: number }
  | { readonly kind: 'belongs-to-daemonset' }
  | { readonly kind: 'fits-existing-node'; readonly node: string }
  | { readonly kind: 'needs-node'; readonly pools: Readonly<Record<string, PoolOutcome>> }

/** Why a pod keeps its node (`drain.BlockingPodReason`). */
export type BlockingPodReason =
  | 'ControllerNotFound'
  | 'NotReplicated'
  | 'UnmovableKubeSystemPod'
  | 'NotSafeToEvictAnnotation'
  | 'LocalStorageRequested'
  | 'NotEnoughPdb'

/** The larger of a node's requests of CPU and of memory, as a share of allocatable. */
export interface NodeUtilization {
  readonly resource: 'cpu' | 'memory'
  readonly share: number
}

/** What keeps a node, or why it goes (`simulator.UnremovableReason`). A pod is given as `NAMESPACE/NAME`. */
export type NodeFinding =
  | { readonly kind: 'at-minimum'; readonly minSize: number }
  | { readonly kind: 'scale-down-disabled' }
  /** `untilMs` is absent while the Node has not been matched with its instance. */
  | { readonly kind: 'starting'; readonly untilMs?: number }
  | { readonly kind: 'utilized'; readonly utilization: NodeUtilization; readonly threshold: number }
  | { readonly kind: 'blocked-by-pod'; readonly pod: string; readonly reason: BlockingPodReason }
  | { readonly kind: 'no-place-for-pod'; readonly pod: string }
  /** Nothing keeps the node any more, but a pod did when the autoscaler last examined it. Its wait begins at `recheckAtMs`. */
  | { readonly kind: 'recently-unremovable'; readonly recheckAtMs: number }
  | {
      readonly kind: 'unneeded'
      readonly utilization: NodeUtilization
      readonly sinceMs: number
      /** When the node's own wait and every cooldown have ended. */
      readonly removableAtMs: number
    }
  | { readonly kind: 'being-removed'; readonly utilization: NodeUtilization }

/** The last attempt to remove a node, which has failed. */
export interface FailedRemoval {
  readonly atMs: number
  readonly error: string
}

/**
 * The result of the last scan, which the autoscaler keeps as `findings` in its context. Times are in milliseconds since
 * the epoch, on the simulated clock.
 */
export interface AutoscalerFindings {
  /** Set while too many Nodes are unready. The autoscaler then does nothing, and has no other findings. */
  readonly halt?: { readonly unreadyNodes: number; readonly totalNodes: number }
  /** By `NAMESPACE/NAME`. */
  readonly pods: Readonly<Record<string, PendingPodFinding>>
  /** By name, for each Node of a pool that has a `maxSize`. */
  readonly nodes: Readonly<Record<string, NodeFinding>>
  /** By node. Absent if there are none. */
  readonly failedRemovals?: Readonly<Record<string, FailedRemoval>>
}

export interface ClusterAutoscalerProtocol {
  readonly events: NodePoolChangedEvent
}

/** One replica runs on the cloud's host, as in a managed cluster, so it needs no leader election. */
export const CLUSTER_AUTOSCALER_ADDRESS = defineActor<ClusterAutoscalerProtocol>('cluster-autoscaler').at(CLOUD_HOST)
