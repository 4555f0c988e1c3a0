/**
 * Starts a kubelet in a running cluster and collects its Node writes, Lease writes and Events. The recorded cluster had
 * a manual CNI configuration and no pod CIDR allocator.
 */

import { buildCreateRequest, buildDeleteRequest } from '#client/requests'
import type { MvccKeyChange } from '#machines/control-plane/etcd/mvcc/store'
import { isLiveKeyVersion } from '#machines/control-plane/etcd/mvcc/versions'
import type { ApiObject, Event, Lease } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { findLatestEtcdStore } from '#runtime/cluster-state/queries/objects'
import { bootWithSeed } from '#test/support/boot-with-seed'
import { ADMIN_USER } from '../controllers/scripted-kubelets.ts'
import { RECORDED_RELEASE } from '../recorded-release.ts'
import { createMergePatch, type JsonValue } from './matching.ts'
import { TEST_REGISTRY_IMAGES } from './test-registry.ts'

export interface NodeWrite {
  /** Seconds since the Node was created. */
  readonly t: number
  readonly op: 'ADDED' | 'MODIFIED'
  readonly object?: JsonValue
  readonly patch?: JsonValue
}
export interface ObservedNodeEvent {
  readonly t: number
  readonly type: string
  readonly reason: string
  readonly message: string
  readonly component: string
}
export interface NodeRegistrationRun {
  readonly writes: readonly NodeWrite[]
  readonly events: readonly ObservedNodeEvent[]
  readonly leases: readonly { readonly t: number; readonly object: JsonValue }[]
}
/** The configuration of the recorded node, inferred from its registration. */
export interface RecordedNodeConfig {
  readonly capacity: Readonly<Record<string, string>>
  readonly labels: Readonly<Record<string, string>>
  readonly cgroups: 1 | 2
}

const CLIENT_ADDRESS = 'driver/outside'
const NODE = 'node-1'

/** Creates a cluster whose only node has been powered off and whose Node and Lease have been deleted. */
export function createClusterWithoutNode(seed: number, { capacity, labels, cgroups }: RecordedNodeConfig): Cluster {
  const cluster = bootWithSeed({
    ...RECORDED_RELEASE,
    nodes: 1,
    seed,
    capacity,
    cgroups,
    labels: { [NODE]: labels },
    images: TEST_REGISTRY_IMAGES,
  })
  cluster.system.bindExternal(CLIENT_ADDRESS, () => {})
  cluster.run('5s')
  cluster.faults.powerOff(NODE)
  cluster.run('60s')
  for (const resource of ['nodes', 'leases.coordination.k8s.io'])
    cluster.system.operate({
      op: 'call',
      to: 'kube-apiserver/cp-1',
      from: CLIENT_ADDRESS,
      event: buildDeleteRequest(ADMIN_USER, {
        resource,
        name: NODE,
        ...(resource === 'nodes' ? {} : { namespace: 'kube-node-lease' }),
      }),
    })
  cluster.run('20s')
  return cluster
}

/**
 * Powers on the node and observes its registration.
 *
 * @param pulls When to pull images, in seconds since the Node was created.
 * @param untilSeconds How long to observe the node.
 */
export function runNodeRegistration(
  cluster: Cluster,
  pulls: readonly number[],
  untilSeconds: number,
): NodeRegistrationRun {
  const observer = new NodeObserver(cluster)
  cluster.faults.powerOn(NODE)
  while (cluster.system.snapshot(`containerd/${NODE}`) === undefined) observer.runTo(cluster.now + 10)
  const event = { type: 'cni.configured', podCIDR: '10.244.1.0/24' }
  cluster.system.operate({ op: 'send', to: `containerd/${NODE}`, from: CLIENT_ADDRESS, event })
  while (observer.nodeCreatedAt === undefined) observer.runTo(cluster.now + 10)
  for (const at of pulls) {
    observer.runTo(observer.nodeCreatedAt + at * 1_000)
    cluster.system.operate({
      op: 'call',
      to: 'kube-apiserver/cp-1',
      from: CLIENT_ADDRESS,
      event: createImagePullPod(`p${at}`),
    })
  }
  observer.runTo(observer.nodeCreatedAt + untilSeconds * 1_000)
  return observer.result
}

const createImagePullPod = (name: string) =>
  buildCreateRequest(ADMIN_USER, { resource: 'pods', namespace: 'default', name }, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: 'default' },
    spec: { nodeName: NODE, containers: [{ name: 'c', image: `registry.test/${name}:1` }] },
  } as ApiObject)

class NodeObserver {
  nodeCreatedAt: number | undefined
  private readonly cluster: Cluster
  private revision: number
  private node: JsonValue | undefined
  private readonly writes: NodeWrite[] = []
  private readonly events: (Omit<ObservedNodeEvent, 't'> & { readonly at: number })[] = []
  private readonly leases: { t: number; object: JsonValue }[] = []

  constructor(cluster: Cluster) {
    this.cluster = cluster
    this.revision = cluster.revision
  }
  get result(): NodeRegistrationRun {
    const { writes, leases } = this
    const events = this.events.map(({ at, ...event }) => ({ ...event, t: (at - (this.nodeCreatedAt ?? 0)) / 1_000 }))
    return { writes, events, leases }
  }
  runTo(end: number): void {
    const { cluster } = this
    const { system } = cluster
    while (cluster.now < end) {
      if ((system.due ?? Number.POSITIVE_INFINITY) <= end) system.step()
      else system.sleep(end)
      if (cluster.revision !== this.revision) this.processNewRevisions()
    }
  }
  private processNewRevisions(): void {
    const store = findLatestEtcdStore(this.cluster.system, ['etcd/cp-1'])
    const from = this.revision + 1
    this.revision = store?.revision ?? 0
    store?.changes.range(from, ({ changes }) => {
      for (const change of changes) this.processChange(change)
      return true
    })
  }
  private processChange({ kv }: MvccKeyChange): void {
    if (!isLiveKeyVersion(kv)) return
    const object = kv.value as ApiObject
    if (kv.key === `/registry/minions/${NODE}`) this.recordNodeWrite(object)
    else if (kv.key === `/registry/leases/kube-node-lease/${NODE}`)
      this.leases.push({ t: this.elapsedSeconds, object: normalizeLease(object as Lease) })
    else if (kv.key.startsWith(`/registry/events/default/${NODE}.`) && kv.version === 1)
      this.recordEvent(object as Event)
  }
  private get elapsedSeconds(): number {
    return this.nodeCreatedAt === undefined ? 0 : (this.cluster.now - this.nodeCreatedAt) / 1_000
  }
  /** Once the Node has a pod CIDR, writes that change no compared field are ignored. */
  private recordNodeWrite(object: ApiObject): void {
    this.nodeCreatedAt ??= this.cluster.now
    const [before, after] = [this.node, normalizeNode(object)]
    this.node = after
    if (before === undefined) {
      this.writes.push({ t: 0, op: 'ADDED', object: after })
      return
    }
    const patch = createMergePatch(before, after)
    const isIgnored = (object as { spec?: { podCIDR?: string } }).spec?.podCIDR !== undefined && patch === undefined
    if (!isIgnored)
      this.writes.push({ t: this.elapsedSeconds, op: 'MODIFIED', ...(patch === undefined ? {} : { patch }) })
  }
  private recordEvent({ type, reason, message, source, reportingComponent }: Event): void {
    const component = source?.component ?? reportingComponent ?? ''
    this.events.push({
      at: this.cluster.now,
      type: type ?? '',
      reason: reason ?? '',
      message: message ?? '',
      component,
    })
  }
}

/** Removes the fields that the recording omits: server-managed metadata, images and pod CIDRs. */
function normalizeNode(object: ApiObject): JsonValue {
  const { metadata, spec, status } = object as unknown as Record<string, Record<string, unknown>>
  const { name, labels, annotations } = metadata as Record<string, unknown>
  const { podCIDR: _cidr, podCIDRs: _cidrs, ...comparedSpec } = spec ?? {}
  const { images: _images, ...comparedStatus } = status ?? {}
  return JSON.parse(
    JSON.stringify({ metadata: { name, labels, annotations }, spec: comparedSpec, status: comparedStatus }),
  ) as JsonValue
}
function normalizeLease({ metadata: { name, namespace, ownerReferences }, spec }: Lease): JsonValue {
  return JSON.parse(JSON.stringify({ metadata: { name, namespace, ownerReferences }, spec })) as JsonValue
}
