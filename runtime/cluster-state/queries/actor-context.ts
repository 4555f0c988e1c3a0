/** Reads the context of a built-in actor. A context is private to its component, so protocols do not name it. */

import type { ContextFrom } from 'xstate'
import type { SpawnAddress } from '#actor-model/contract'
import type { reflectorMachine } from '#client/cache/reflector'
import type { CorednsContext } from '#machines/addons/coredns/coredns'
import type { LogStoreContext } from '#machines/addons/logging/log-store'
import type { AutoscalerContext } from '#machines/cloud/cluster-autoscaler/context'
import type { CloudApiContext } from '#machines/cloud/provider/cloud-api'
import type { CloudLoadBalancerContext } from '#machines/cloud/provider/load-balancer'
import type { CloudInstanceInput } from '#machines/cloud/provider/messages'
import type { NodePoolInput } from '#machines/cloud/provider/node-pool/messages'
import type { ContainerContext } from '#machines/container/container-context'
import type { TrafficContext } from '#machines/container/network/traffic'
import type { loadBalancerMachine } from '#machines/control-plane/apiserver-load-balancer/load-balancer'
import type { EtcdMemberContext } from '#machines/control-plane/etcd/context'
import type { kubeApiserverMachine } from '#machines/control-plane/kube-apiserver/apiserver'
import type { SchedulerContext } from '#machines/control-plane/kube-scheduler/scheduling-cycle'
import type { ContainerdContext } from '#machines/node/container-runtime/containerd/context'
import type { NodeNetwork } from '#machines/node/kube-proxy/forward'
import type { KubeletContext } from '#machines/node/kubelet/kubelet'
import type { StatusManagerContext } from '#machines/node/kubelet/status-manager'
import type { ActorSystem } from '#runtime/actor-system/actor-system'

interface ContextByMachine {
  readonly 'cloud-api': CloudApiContext
  readonly 'cloud-instance': CloudInstanceInput
  readonly 'cloud-load-balancer': CloudLoadBalancerContext
  readonly 'cluster-autoscaler': AutoscalerContext
  readonly container: ContainerContext
  readonly containerd: ContainerdContext
  readonly coredns: CorednsContext
  readonly etcd: EtcdMemberContext
  readonly 'kube-apiserver': ContextFrom<typeof kubeApiserverMachine>
  readonly kubelet: KubeletContext
  readonly 'load-balancer': ContextFrom<typeof loadBalancerMachine>
  readonly 'log-store': LogStoreContext
  readonly netfilter: NodeNetwork
  readonly 'node-pool': NodePoolInput
  readonly reflector: ContextFrom<typeof reflectorMachine>
  readonly scheduler: SchedulerContext
  readonly 'status-manager': StatusManagerContext
  readonly traffic: TrafficContext
}

/** Returns the context of the actor at `address`, or undefined if none is running. */
export const readContext = <Machine extends keyof ContextByMachine>(
  system: ActorSystem,
  address: SpawnAddress<Machine, never>,
) => system.peek(address)?.context as ContextByMachine[Machine] | undefined

/** Returns the context with which the process at `address` last terminated, if it ever has. */
export const readFinalContext = <Machine extends keyof ContextByMachine>(
  system: ActorSystem,
  address: SpawnAddress<Machine, never>,
) => system.peekFinal(address)?.context as ContextByMachine[Machine] | undefined
