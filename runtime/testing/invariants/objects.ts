/**
 * Invariants about pods, Services and ownership. A pod counts as running while one of its containers runs, whatever
 * its status says, because the status of a pod on an unreachable node is out of date.
 */

import { type Address, getAddressHost } from '#actor-model/contract'
import { findResourceByKind } from '#api/schema/schema'
import { toControllerUser } from '#client/controller/service-account'
import type { containerMachine } from '#machines/container/container'
import {
  getRequestedResourceOrThrow,
  isEtcdWriteStep,
  type WriteRequestContext,
} from '#machines/control-plane/kube-apiserver/request/context'
import { getServedResources } from '#machines/control-plane/kube-apiserver/served-resources'
import { toEtcdKey } from '#machines/control-plane/kube-apiserver/storage/etcd-keys'
import { isTxnSuccessful } from '#machines/control-plane/kube-apiserver/storage/etcd-requests'
import type { GcAttemptContext } from '#machines/control-plane/kube-controller-manager/controllers/garbage-collector/attempt-setup'
import type { SandboxRecord } from '#machines/node/container-runtime/containerd/records'
import type { ApiRequest, RequestOptions } from '#protocol/api'
import type { EtcdResponse } from '#protocol/etcd'
import type { ActorTransitionToCheck } from '#protocol/invariants'
import { objectKey, type Pod, type Service, toNamespacedKey } from '#protocol/objects'
import { isInState } from '#protocol/states'
import type { ContainerInput } from '#protocol/workload'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import { LiveList } from '#runtime/cluster-state/queries/live-list'
import { findLatestEtcdStore, getStoredObject } from '#runtime/cluster-state/queries/objects'

/** A violated invariant. `upstreamBug` describes the known Kubernetes bug that caused it, if any. */
type Violation = readonly [description: string, detail: string, upstreamBug?: string]
interface StartedContainer {
  readonly address: Address
  readonly sandbox: SandboxRecord
}

const GARBAGE_COLLECTOR_USERNAME = toControllerUser('generic-garbage-collector').name
const GARBAGE_COLLECTOR_INVARIANT = 'the garbage collector deletes nothing whose owner exists and is not terminating'
const GARBAGE_COLLECTOR_RACE_NOTE =
  'This is a bug in Kubernetes itself: the owner was added after the collector had read the object (https://github.com/kubernetes/kubernetes/issues/114603). Kubernetes 1.34 fixes it, except for a deletion that is repeated after a conflict.'

const isRunningState = (state: unknown): boolean =>
  isInState<typeof containerMachine>(state, 'running') || isInState<typeof containerMachine>(state, 'stopping')

export class ObjectInvariants {
  private readonly system: ActorSystem
  private readonly listMembers: () => readonly string[]
  /** Containers by pod name and by pod IP. Exited ones are removed when their key is next used. */
  private readonly containers = new Map<string, readonly StartedContainer[]>()
  private readonly statefulPodUids = new Set<string>()
  private readonly forceDeletedUids = new Set<string>()
  /** The UIDs of the owners that the garbage collector checked before it requested a deletion, by object UID. */
  private readonly checkedOwners = new Map<string, readonly string[]>()

  constructor(system: ActorSystem, listMembers: () => readonly string[]) {
    this.system = system
    this.listMembers = listMembers
    for (const address of system.addresses) {
      const snapshot = system.machineId(address) === 'container' ? system.peek(address) : undefined
      if (snapshot !== undefined && isRunningState(snapshot.value))
        this.checkContainerStart(address, snapshot.context as ContainerInput)
    }
  }

  findViolation(machine: string, step: ActorTransitionToCheck): Violation | undefined {
    if (machine === 'container' && isRunningState(step.state) && !isRunningState(step.previousState))
      return this.checkContainerStart(step.self, step.after as ContainerInput)
    if (machine === 'garbage-attempt') this.recordCheckedOwners(step as ActorTransitionToCheck<GcAttemptContext>)
    if (machine !== 'api-request') return undefined
    const { before, after, event, effects } = step as ActorTransitionToCheck<WriteRequestContext>
    // A write can be committed without its API server ever seeing the response, so pods are recorded beforehand.
    if (
      after.request.resource === 'pods' &&
      effects.some((effect) => effect.do === 'call' && effect.event.type === 'etcd.Txn')
    )
      this.recordPodWrite(after)
    if (before === undefined || event.type !== 'etcd.response') return undefined
    if (!isEtcdWriteStep(before.step) || !isTxnSuccessful(event as EtcdResponse)) return undefined
    return this.checkServiceIp(before) ?? this.checkGarbageCollection(before)
  }

  /** Like a forced deletion, a restore of etcd can remove a pod whose containers still run. */
  recordRestore(): void {
    for (const uid of this.statefulPodUids) this.forceDeletedUids.add(uid)
  }

  private recordCheckedOwners({ after, effects }: ActorTransitionToCheck<GcAttemptContext>): void {
    if (effects.some((effect) => effect.do === 'call' && (effect.event as ApiRequest).verb === 'delete'))
      this.checkedOwners.set(after.item.uid, after.latest?.metadata.ownerReferences?.map(({ uid }) => uid) ?? [])
  }

  private recordPodWrite({ request, current }: WriteRequestContext): void {
    if (!current?.metadata.ownerReferences?.some(({ kind }) => kind === 'StatefulSet')) return
    const { uid = '' } = current.metadata
    this.statefulPodUids.add(uid)
    const { verb, subresource, user, body, options } = request
    // A kubelet's deletion confirms that the containers have stopped.
    if ((verb !== 'delete' && subresource !== 'eviction') || user.name.startsWith('system:node:')) return
    const graceSeconds =
      options?.gracePeriodSeconds ??
      (body as { readonly deleteOptions?: RequestOptions } | undefined)?.deleteOptions?.gracePeriodSeconds ??
      (current as Pod).spec.terminationGracePeriodSeconds
    if (graceSeconds === 0) this.forceDeletedUids.add(uid)
  }

  private checkContainerStart(address: Address, { runtime, id }: ContainerInput): Violation | undefined {
    const records = readContext(this.system, runtime)
    const sandbox = records?.sandboxes.get(records.containers.get(id)?.sandbox ?? '')
    if (sandbox === undefined) return undefined
    const started = { address, sandbox }
    const isProtected = (container: StartedContainer): boolean =>
      this.statefulPodUids.has(getPodUid(container)) && !this.forceDeletedUids.has(getPodUid(container))
    const podWithSameName = this.claim(getPodKey(started), started).find(isProtected)
    if (podWithSameName !== undefined && isProtected(started))
      return [
        'at most one pod runs per StatefulSet identity',
        `${getPodKey(started)} runs on ${getAddressHost(podWithSameName.address)} and on ${getAddressHost(address)}`,
      ]
    for (const ip of sandbox.config.hostNetwork ? [] : sandbox.ips) {
      const [other] = this.claim(ip, started)
      if (other !== undefined)
        return ['running pods have unique IPs', `${getPodKey(other)} and ${getPodKey(started)} both have ${ip}`]
    }
    return undefined
  }

  /** Records that a container uses a name or IP, and returns the running containers of other pods that use it too. */
  private claim(key: string, started: StartedContainer): readonly StartedContainer[] {
    const running = (this.containers.get(key) ?? []).filter(({ address }) =>
      isRunningState(this.system.peek(address)?.value),
    )
    this.containers.set(key, [...running, started])
    return running.filter((other) => getPodUid(other) !== getPodUid(started))
  }

  private checkServiceIp(context: WriteRequestContext): Violation | undefined {
    const { request, step } = context
    if (request.resource !== 'services' || step?.actionType !== 'store') return undefined
    const ip = (step.value as Service).spec?.clusterIP
    if (!ip || ip === 'None') return undefined
    const store = findLatestEtcdStore(this.system, this.listMembers())
    if (store === undefined) return undefined
    const services = new LiveList(toEtcdKey(getRequestedResourceOrThrow(context), '')).read(store)
    const holders = services.filter((service) => (service as Service).spec?.clusterIP === ip)
    if (holders.length < 2) return undefined
    const cause = 'the simulator picks cluster IPs from a watch cache that may be stale; Kubernetes prevents duplicates'
    return ['Services have unique cluster IPs', `${holders.map(objectKey).join(' and ')} both have ${ip}; ${cause}`]
  }

  private checkGarbageCollection({ request, current, servedApi }: WriteRequestContext): Violation | undefined {
    if (request.verb !== 'delete' || request.user.name !== GARBAGE_COLLECTOR_USERNAME) return undefined
    if (current === undefined || current.metadata.deletionTimestamp !== undefined) return undefined
    const checkedOwners = this.checkedOwners.get(current.metadata.uid ?? '')
    const mayRace = request.options?.preconditions?.resourceVersion === undefined
    for (const { apiVersion, kind, name, uid } of current.metadata.ownerReferences ?? []) {
      const resourceInfo = findResourceByKind(getServedResources(servedApi).profile, apiVersion, kind)
      if (resourceInfo === undefined) continue
      const key = toNamespacedKey(resourceInfo.namespaced ? current.metadata.namespace : undefined, name)
      const owner = getStoredObject(findLatestEtcdStore(this.system, this.listMembers()), resourceInfo, key)
      if (owner?.metadata.uid !== uid || owner.metadata.deletionTimestamp !== undefined) continue
      const detail = `the collector deleted ${current.kind} ${objectKey(current)}, owned by ${kind} ${key}`
      return mayRace && checkedOwners?.includes(uid) === false
        ? [GARBAGE_COLLECTOR_INVARIANT, detail, GARBAGE_COLLECTOR_RACE_NOTE]
        : [GARBAGE_COLLECTOR_INVARIANT, detail]
    }
    return undefined
  }
}

const getPodUid = ({ sandbox }: StartedContainer): string => sandbox.config.metadata.uid
const getPodKey = ({ sandbox: { config } }: StartedContainer): string =>
  toNamespacedKey(config.metadata.namespace, config.metadata.name)
