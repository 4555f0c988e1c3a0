/** Messages between the node, lease and pod stage actors of the kwok controller. */
import { defineActor } from '#actor-model/contract'
import type { ApiServerAddress, UserInfo } from './api.ts'
import type { InformerCacheChanged } from './cache.ts'
import type { Node, Pod } from './objects.ts'

/** The API client settings shared by all kwok actors. Requests are not rate-limited. */
export interface KwokClient {
  readonly apiserver: ApiServerAddress
  readonly user: UserInfo
}
/** Input of the `kwok` machine. */
export interface KwokInput {
  readonly host: string
  readonly apiserver: ApiServerAddress
  /** `--node-ip`, `--node-name` and `--node-port`: the address that every fake node reports. */
  readonly nodeIP: string
  readonly nodeName: string
  readonly nodePort: number
  /** `--cidr`: the pod IP range for nodes without a podCIDR. */
  readonly cidr: string
}

/** Carries the current API object of a fake node. */
export interface FakeNodeChanged {
  readonly type: 'fakeNode.changed'
  readonly node: Node
}
/** This kwok instance acquired the node's Lease and now manages the node. Sent once per acquisition. */
export interface FakeNodeLeaseAcquired {
  readonly type: 'fakeLease.acquired'
}
/** Another kwok instance holds the node's Lease. */
export interface FakeNodeLeaseLost {
  readonly type: 'fakeLease.lost'
}
/** Starts simulating the pods on this node. Sent again when the node's addresses change. */
export interface FakeNodeManaged {
  readonly type: 'fakeNode.managed'
  readonly node: string
  readonly hostIP: string
  readonly podCIDR: string | undefined
}
export interface FakeNodeReleased {
  readonly type: 'fakeNode.released'
  readonly node: string
}
/** The pods bound to a node that kwok has just started to manage. */
export interface FakePodsListed {
  readonly type: 'fakePods.listed'
  readonly pods: readonly Pod[]
}

/** kwok's default pod stages (kustomize/stage/pod/fast). */
export type KwokPodStage = 'pod-ready' | 'pod-complete' | 'pod-delete'
/** A kwok stage is due to be applied to a pod. */
export interface KwokStageDue {
  readonly type: 'stage.due'
  readonly key: string
  readonly pod: Pod
  readonly stage: KwokPodStage
  /** The pod's new status, or undefined if the stage deletes the pod. */
  readonly status: object | undefined
}
export interface KwokStageFinished {
  readonly type: 'stage.finished'
  readonly key: string
  /** A `failed` stage is not retried; kwok waits for the pod's next change. */
  readonly outcome: 'done' | 'failed' | 'retry'
}

export interface KwokProtocol {
  readonly machine: 'kwok'
  readonly input: KwokInput
  readonly events: InformerCacheChanged
}
export const kwokActor = defineActor<KwokProtocol>('kwok')

/** Whether kwok manages the node, by the value of `--manage-nodes-with-annotation-selector`. */
export const isFakeNode = ({ metadata }: Node): boolean => metadata.annotations?.['kwok.x-k8s.io/node'] === 'fake'
