/**
 * The fields of each kind of fault, as editors show them. Types that are inferred from the schemas in `kinds/` lose their
 * doc comments in the published declarations, so these are written out. A type test compares the two.
 */

import type { Duration, DurationText } from '#actor-model/options/duration'
import type { ApiVerb } from '#protocol/api'
import type { CloudCall } from '#protocol/cloud'
import type { Offset } from './kinds/hosts.ts'
import type { ConcurrentAction } from './kinds/races.ts'
import type { PodSelector } from './pod-selector.ts'

interface ProcessFields {
  /** A component, such as `'scheduler'` or `'kubelet/node-1'`. Without a host, every instance at the fault's start. */
  process: string
}

interface HostFields {
  /** A host, such as `'node-1'` or `'cp-1'`. */
  host: string
}

interface InstanceFields {
  /** The worker that runs on the cloud instance, such as `'node-1'`. */
  node: string
}

interface ActorFields {
  /** The address of an actor, such as `'reflector/cp-1/kube-scheduler/pods'`. `stale-cache` also takes `'apiserver'`. */
  address: string
}

interface PodFields {
  /** A pod, a workload such as `'deployment/web'`, or a selector such as `{ labelSelector: 'app=web' }`. */
  pods: PodSelector
  /**
   * The namespace of `pods`.
   * Default: that of `kubectl config set-context`, or else the cluster option `namespace`, or else `default`.
   */
  namespace?: string | undefined
  /** A number, a percentage, which is rounded up, or `'all'`, which also covers later pods. Default 1. */
  count?: number | string | undefined
  /** Set in reports: the pods that the fault chose in that run. It does not affect the choice. */
  chosen?: string[] | undefined
}

interface ContainerFields extends PodFields {
  /** Default: the first container for `crash` and `consume-*`, and otherwise all. */
  container?: string | undefined
}

interface CrashFields extends ContainerFields {
  /** Default 137. */
  exitCode?: number | undefined
  /** Reports the container as `OOMKilled`. Default false. */
  oom?: boolean | undefined
}

interface SizeFields {
  /** How much is used, such as `'7Gi'`. */
  quantity: string
}

interface ShutdownFields extends HostFields {
  /** The kubelet's `shutdownGracePeriod`. Default `'30s'`. */
  gracePeriod?: DurationText | undefined
  /** The part of `gracePeriod` that is reserved for critical pods. Default: a third. */
  criticalPodsGracePeriod?: DurationText | undefined
}

interface HostLinkFields {
  /** A host, such as `'node-1'`. */
  from: string
  /** Another host. Default `'*'`, which is all other hosts. */
  to?: string | undefined
}

interface PodLinkFields extends PodFields {
  /** All matching pods, or a host with its pods. Default `'*'`, which is everything. */
  to?: PodSelector | undefined
  /** The namespace of `to`. Default: that of `pods`. */
  toNamespace?: string | undefined
}

interface PodResetFields extends PodFields {
  /** The `host:port` as the programs name it. Default `'*'`, which is every destination. */
  to?: string | undefined
}

interface DnsFields extends Omit<PodFields, 'pods'> {
  /** The pods whose lookups fail. Default: all clients. */
  pods?: PodSelector | undefined
  /** A pattern with `*` and `?`. It also matches a name that has further labels, such as a search domain. */
  name?: string | undefined
  /** Default `'SERVFAIL'`. */
  error?: 'SERVFAIL' | 'NXDOMAIN' | 'timeout' | undefined
}

interface ObjectFields {
  /** An object of any kind, such as `'configmap/settings'`. */
  object: string
  /** Default: that of `kubectl config set-context`, or else the cluster option `namespace`, or else `default`. */
  namespace?: string | undefined
}

interface DeletionFields {
  /** Rounded up to whole seconds. Default: that of the pod. */
  gracePeriod?: DurationText | undefined
  /** Removes a pod from the API without waiting for its containers to stop. Default false. */
  force?: boolean | undefined
}

interface WatchFilterFields {
  /** Matches a resource as kubectl names it, such as `'pods'` or `'deploy'`. */
  resource?: string | undefined
  /** Matches a namespace. A list or watch of all namespaces has none. */
  namespace?: string | undefined
  /** Matches a user name. `orrery:actor:<address>` matches one spawned actor. */
  user?: string | undefined
  /** Matches a part of an external client's User-Agent header. */
  userAgent?: string | undefined
  /** Matches external clients, or every simulated client but the administrator. */
  clients?: 'external' | 'components' | undefined
}

interface RequestFilterFields extends WatchFilterFields {
  /** Matches an API verb. */
  verb?: ApiVerb | undefined
  /** Matches a subresource, such as `'status'`. `''` is the resource itself. */
  subresource?: string | undefined
  /** Matches an object name. */
  name?: string | undefined
}

interface CallFilterFields extends RequestFilterFields {
  /** Instead of API requests, matches the calls to an external system, or those that programs make to `host:port` or answer on `:port`. */
  system?: string | undefined
  /** Matches one call of `system`. */
  call?: string | undefined
}

interface CountFields {
  /** How many matching requests pass first. Default 0. */
  skip?: number | undefined
  /** Ends the fault after it has affected this many requests. Default: no limit. */
  times?: number | undefined
}

interface FailedRequestFields extends CallFilterFields, CountFields {
  /** The HTTP status, from 400 to 599. Default 500. */
  status?: number | undefined
  /** After the first request, matches only its identical retries. Default false. */
  identical?: boolean | undefined
  /** Takes `system` down: programs lose their connections to it and cannot open new ones, and controllers get 503. */
  refuse?: boolean | undefined
}

interface DelayedRequestFields extends CallFilterFields, CountFields {
  /** The delay, in simulated time. */
  delay: Duration
}

interface LostResponseFields extends CallFilterFields, CountFields {
  /** The client hears nothing more, instead of losing its connection. Default false. */
  silent?: boolean | undefined
  /** The client receives only half of the response. Default false. */
  stall?: boolean | undefined
}

interface CloudFailureFields {
  /** Default: all calls. */
  call?: CloudCall | undefined
  /** A node, a Service such as `'service/web'`, a CIDR, a disk or a node pool with a `maxSize`. Default: any. */
  target?: string | undefined
  /** The message of the error. Default `'service unavailable'`. */
  error?: string | undefined
  /** How long the error tells the caller to wait before a retry. */
  retryAfter?: Duration | undefined
  /** Ends the fault after this many calls have failed. Default: no limit. */
  times?: number | undefined
}

export interface FaultFieldsByKind {
  crash: ProcessFields | CrashFields
  restart: ProcessFields
  stop: ProcessFields
  pause: ProcessFields | ContainerFields
  'lose-disk': ProcessFields
  power: HostFields
  shutdown: ShutdownFields
  skew: HostFields & {
    /** How far the wall clock is ahead, such as `'90s'`, or behind, such as `'-2m'`. */
    offset: Offset
  }
  'slow-disk': HostFields & {
    /** How long each disk sync (fsync) takes. */
    latency: Duration
  }
  'fill-disk': HostFields
  'consume-memory': (HostFields | ContainerFields) & SizeFields
  'consume-disk': (HostFields | ContainerFields) & SizeFields
  'consume-cpu': ContainerFields & {
    /** How much is used, such as `'500m'`. */
    quantity: string
  }
  'fail-probe': ContainerFields & {
    /** The probe that fails. */
    probe: 'readiness' | 'liveness' | 'startup'
  }
  'fail-http': ContainerFields & {
    /** The HTTP status, from 400 to 599. Default 500. */
    status?: number | undefined
  }
  'slow-http': ContainerFields & {
    /** The extra time for each response. */
    latency: Duration
  }
  partition: (HostLinkFields | PodLinkFields) & {
    /** Blocks only what `from` or `pods` send. Default false. */
    oneWay?: boolean | undefined
  }
  reset: HostLinkFields | PodResetFields
  delay: (HostLinkFields | PodLinkFields) & {
    /** The extra network latency. */
    latency: Duration
  }
  'fail-dns': DnsFields
  delete: (ObjectFields | PodFields) & DeletionFields
  'fail-image-pull': {
    /** A pattern such as `'nginx:*'`. Default: all images. */
    image?: string | undefined
  }
  'fail-request': FailedRequestFields
  'delay-request': DelayedRequestFields
  'delay-response': DelayedRequestFields
  'lose-response': LostResponseFields
  'hold-watch': WatchFilterFields
  'drop-watch': WatchFilterFields
  'break-watch': WatchFilterFields & {
    /** The HTTP status of the error; 410 forces a relist. Default: the connection is reset. */
    status?: number | undefined
  }
  disconnect: {
    /** An actor from `cluster.spawn`, such as `'elector/node-1'`. Without a host, all actors with that id. */
    process: string
  }
  'stale-list': WatchFilterFields &
    CountFields & {
      /** The revision of etcd that the lists show. Default: that at the start of the fault. */
      revision?: number | undefined
    }
  conflict: RequestFilterFields & CountFields
  'hold-request': CallFilterFields
  'concurrent-write': CallFilterFields &
    CountFields & {
      /** The administrator's API request that is executed first. */
      action: ConcurrentAction
    }
  'stale-cache': ActorFields
  'missed-event': ActorFields
  'stale-restart': ProcessFields & {
    /** The API server that is frozen, such as `'apiserver/cp-3'`. */
    apiserver: string
  }
  'duplicate-events': ProcessFields
  resync: {
    /** A controller, such as `'deployment-controller'`, or the address of another subscriber of an informer. */
    address: string
  }
  'crash-client': RequestFilterFields & CountFields
  downtime: RequestFilterFields & {
    /** The component that is stopped, such as `'controller-manager'`. Give either this or `client`. */
    process?: string | undefined
    /** The user name of the external client that is stopped. */
    client?: string | undefined
  }
  'stale-client-restart': {
    /** The user name of the external client. */
    user: string
    /** The resource whose lists are stale. Default: all. */
    resource?: string | undefined
  }
  'zone-outage': {
    /** One of `cluster.zones`. */
    zone: string
  }
  'stop-instance': InstanceFields
  'delete-instance': InstanceFields
  'interrupt-spot': InstanceFields
  'fail-launch': {
    /** The name of a node pool. The instances that it orders during the fault stay broken after the fault has ended. */
    pool: string
    /** What the cloud reports after the pool's `launchTime`. Default: nothing, and the instances seem to run. */
    error?: string | undefined
  }
  'fail-cloud-api': CloudFailureFields
  'throttle-cloud-api': {
    /** How many calls are accepted per second. Default 0, which rejects all. */
    perSecond?: number | undefined
  }
}
