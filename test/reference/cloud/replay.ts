/** Runs the steps of a cloud recording against a control plane without a scheduler or node CIDR allocation. */

import { formatRfc3339, formatRfc3339Micro } from '#base/time/time'
import { buildCreateRequest, buildDeleteRequest, buildPatchRequest, buildUpdateRequest } from '#client/requests'
import { cloudControllers } from '#machines/cloud/cloud-controller-manager/index'
import type { MvccKeyChange } from '#machines/control-plane/etcd/mvcc/store'
import { isLiveKeyVersion } from '#machines/control-plane/etcd/mvcc/versions'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import { CLOUD_API_ADDRESS, type CloudRequest } from '#protocol/cloud'
import type { TxnReply } from '#protocol/etcd'
import type { ApiObject, Event } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { findLatestEtcdStore } from '#runtime/cluster-state/queries/objects'
import { buildCloudControllerManagerInput } from '#runtime/cluster-state/topology/cloud-topology'
import { ADMIN_USER } from '../controllers/scripted-kubelets.ts'
import { RECORDED_RELEASE } from '../recorded-release.ts'
import type { CloudRecording, CloudRun, CloudStep, ObjectWrite, RecordedEvent } from './recording.ts'
import { ScriptedCloud } from './scripted-cloud.ts'

const CLIENT_ADDRESS = 'recorder/outside'
const MANAGER_ADDRESS = 'cloud-controller-manager/cp-1'
const RECORDED_KINDS = /^(Node|Service|Pod|PersistentVolume(Claim)?|VolumeAttachment|CSIDriver|CSINode)$/
const HEARTBEAT_INTERVAL_MS = 10_000

let controlPlane: Cluster | undefined
function forkControlPlane(): Cluster {
  if (controlPlane === undefined) {
    controlPlane = createCluster({
      ...RECORDED_RELEASE,
      nodes: 0,
      ready: false,
      localVolumes: false,
      csi: false,
      controllerRate: undefined,
    })
    controlPlane.run('30s')
    controlPlane.faults.stop('kube-scheduler/cp-1')
    controlPlane.system.operate({ op: 'stop', process: 'node-ipam-controller/cp-1' })
  }
  return controlPlane.fork()
}

export class CloudReplay {
  private readonly cluster = forkControlPlane()
  private readonly cloud = new ScriptedCloud()
  private readonly recording: CloudRecording
  /** The simulated time of t = 0. */
  private readonly origin: number
  private readonly responses = new Map<number, ApiResponse>()
  private readonly writes: ObjectWrite[] = []
  private readonly events: RecordedEvent[] = []
  private tasks: { readonly at: number; readonly node?: string; readonly run: () => void }[] = []

  /** @param phaseMs Shifts the scenario against the periodic loops of kube-controller-manager. */
  constructor(recording: CloudRecording, phaseMs: number) {
    this.recording = recording
    const { system } = this.cluster
    this.origin = system.now + 1_000 + phaseMs - Math.min(0, ...recording.steps.map(({ t }) => t)) * 1_000
    system.bindExternal(CLIENT_ADDRESS, ({ number, event }) => this.responses.set(number, event as ApiResponse))
    system.bindExternal(CLOUD_API_ADDRESS, ({ from, number, event }) => {
      const [seconds, finish] = this.cloud.startCall(event as CloudRequest, this.t)
      const run = () => system.operate({ op: 'respond', to: from, from: CLOUD_API_ADDRESS, number, event: finish() })
      this.tasks.push({ at: system.now + seconds * 1_000, run })
    })
    // The actor that handles an API request learns the revision of its write, which gives what an audit log would.
    system.observers.trace.subscribe(({ event }, { before }) => {
      if (event.type !== 'etcd.response') return
      const { revision, reply } = event as unknown as { revision: number; reply: TxnReply }
      const request = (before?.context as { request?: ApiRequest } | undefined)?.request
      if (request === undefined || !reply.succeeded) return
      const by = [request.user.name.split(':').at(-1), request.subresource].filter(Boolean).join('/')
      findLatestEtcdStore(system, ['etcd/cp-1'])?.changes.range(revision, ({ changes }) => {
        for (const change of changes) this.recordChange(change, by)
        return false
      })
    })
  }

  run(): CloudRun {
    const { namespace: name, steps, duration } = this.recording
    this.send(
      buildCreateRequest(
        ADMIN_USER,
        { resource: 'namespaces', name },
        { apiVersion: 'v1', kind: 'Namespace', metadata: { name } },
      ),
    )
    const responses = steps.flatMap((step) => {
      this.runTo(this.origin + step.t * 1_000)
      const request = this.buildRequest(step)
      const response = request && this.awaitResponse(this.send(request))
      this.applyStep(step)
      // The HTTP layer, which these requests bypass, adds the empty metadata of a Status.
      return response === undefined
        ? []
        : [{ code: response.code, reply: response.code < 300 ? undefined : { metadata: {}, ...response.status } }]
    })
    this.runTo(this.origin + duration * 1_000)
    return {
      responses,
      writes: this.writes,
      events: this.events,
      cloudCalls: this.cloud.calls,
      finalCloud: this.cloud.state,
    }
  }

  private get t(): number {
    return (this.cluster.now - this.origin) / 1_000
  }

  private runTo(end: number): void {
    const { system } = this.cluster
    while (system.now < end) {
      const until = Math.min(end, ...this.tasks.map(({ at }) => at))
      if ((system.due ?? Number.POSITIVE_INFINITY) <= until) system.step()
      else system.sleep(until)
      const due = this.tasks.filter(({ at }) => at <= system.now)
      this.tasks = this.tasks.filter(({ at }) => at > system.now)
      for (const { run } of due) run()
    }
  }

  private send(event: ApiRequest): number {
    return this.cluster.system.operate({ op: 'call', to: 'kube-apiserver/cp-1', from: CLIENT_ADDRESS, event })
  }

  private awaitResponse(call: number): ApiResponse | undefined {
    const deadline = this.cluster.now + 5_000
    while (!this.responses.has(call) && this.cluster.now < deadline) this.runTo(this.cluster.now + 1)
    return this.responses.get(call)
  }

  private buildRequest(step: CloudStep): ApiRequest | undefined {
    const { op, name, subresource, gracePeriodSeconds, status } = step
    const resource = this.cluster.reader.profile.resources.find(({ kind }) => kind === step.kind)
    if (resource === undefined) return undefined
    const namespace = resource.namespaced ? this.recording.namespace : undefined
    const target = { resource: resource.name, name, namespace, ...(subresource && { subresource }) }
    if (op === 'create') return buildCreateRequest(ADMIN_USER, target, step.object)
    if (op === 'patch') return buildPatchRequest(ADMIN_USER, target, step.type ?? 'merge', step.patch)
    if (op === 'delete')
      return buildDeleteRequest(ADMIN_USER, target, gracePeriodSeconds === undefined ? {} : { gracePeriodSeconds })
    if (op !== 'nodeReady') return undefined
    const now = formatRfc3339(this.cluster.system.clock('cp-1'))
    const [reason, message] =
      status === 'True'
        ? ['KubeletReady', 'kubelet is posting ready status']
        : ['KubeletNotReady', 'container runtime is down']
    const conditions = [{ type: 'Ready', status, reason, message, lastHeartbeatTime: now, lastTransitionTime: now }]
    return buildPatchRequest(ADMIN_USER, { ...target, subresource: 'status' }, 'strategic', { status: { conditions } })
  }

  private applyStep(step: CloudStep): void {
    const { op, kind, name } = step
    if (op === 'kubeletStart' || (op === 'create' && kind === 'Node')) this.renewLease(name)
    else if (op === 'kubeletStop' || (op === 'delete' && kind === 'Node'))
      this.tasks = this.tasks.filter(({ node }) => node !== name)
    else if (op === 'ccmStart') this.startManager(step.controllers ?? [])
    else if (op === 'ccmStop') this.cluster.system.operate({ op: 'stop', process: MANAGER_ADDRESS })
    else if (step.code === undefined) this.cloud.applyStep(step)
  }

  private startManager(names: readonly string[]): void {
    const { system, options } = this.cluster
    const controllers = cloudControllers.filter(({ descriptor }) =>
      names.includes(descriptor.serviceAccount ?? `${descriptor.name}-controller`),
    )
    // The recordings have no leader election, so each start takes a Lease that nobody holds.
    const input = {
      ...buildCloudControllerManagerInput('cp-1', controllers, options),
      lease: `cloud-${system.counts.steps}`,
    }
    system.operate({ op: 'spawn', address: MANAGER_ADDRESS, machine: 'leading-process', input })
  }

  private renewLease(name: string): void {
    const target = { resource: 'leases.coordination.k8s.io', namespace: 'kube-node-lease', name }
    const spec = {
      holderIdentity: name,
      leaseDurationSeconds: 40,
      renewTime: formatRfc3339Micro(this.cluster.system.clock('cp-1')),
    }
    const lease = this.cluster.get(target.resource, name, { namespace: target.namespace })
    const body = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { name }, ...lease, spec }
    this.send((lease === undefined ? buildCreateRequest : buildUpdateRequest)(ADMIN_USER, target, body))
    this.tasks.push({ at: this.cluster.now + HEARTBEAT_INTERVAL_MS, node: name, run: () => this.renewLease(name) })
  }

  private recordChange({ kv, prev }: MvccKeyChange, by: string): void {
    const isLive = isLiveKeyVersion(kv)
    const object = (isLive ? kv.value : prev?.value) as ApiObject | undefined
    if (object?.kind === 'Event') {
      const {
        type = '',
        reason = '',
        message = '',
        count = 1,
        source,
        involvedObject: { kind, name },
      } = object as Event
      this.events.push({
        t: this.t,
        type,
        reason,
        message,
        count,
        component: source?.component ?? '',
        object: `${kind}/${name}`,
      })
    } else if (object !== undefined && RECORDED_KINDS.test(object.kind)) {
      const { resourceVersion, managedFields, ...metadata } = object.metadata
      this.writes.push({
        t: this.t,
        key: `${object.kind}/${metadata.name}`,
        by,
        object: isLive ? { ...object, metadata } : undefined,
      })
    }
  }
}
