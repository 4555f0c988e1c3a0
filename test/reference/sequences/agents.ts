/**
 * Plays the kubelets and a volume provisioner, alike on both control planes. The simulated kubelet takes no part.
 * Recordings contain what these agents write, so a change here needs new recordings.
 */
import { formatRfc3339 } from '#base/time/time'
import { isPodReady, isPodTerminal } from '#client/controller/pod-utils'
import { buildDeleteRequest, buildPatchRequest } from '#client/requests'
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '#protocol/objects'
import { ADMIN_USER } from '../controllers/scripted-kubelets.ts'
import { type ControlPlane, createObject, getSequenceId, send } from './control-plane.ts'
import { KINDS, toTarget } from './kinds.ts'
import { CSI_DRIVER } from './operations.ts'
import type { Answer, KubeletMode, PodStatusOperation } from './types.ts'

const PROVISIONED_BY = 'pv.kubernetes.io/provisioned-by'
const DEFAULT_MODE: KubeletMode = { starts: true, stops: true }

interface PodReport {
  readonly ready?: boolean
  /** Ends the pod. */
  readonly exitCode?: number
  readonly reason?: string
  readonly hasRestarted?: boolean
}

export class Agents {
  readonly kubeletModes = new Map<string, KubeletMode>()
  private readonly controlPlane: ControlPlane
  private readonly startedActions = new Set<string>()
  private addressCount = 0

  constructor(controlPlane: ControlPlane) {
    this.controlPlane = controlPlane
  }

  async sync(): Promise<void> {
    const { forEach, list } = this.controlPlane
    await forEach(list('pod'), (pod) => this.syncPod(pod as Pod))
    await forEach(list('pvc'), (claim) => this.provision(claim as PersistentVolumeClaim))
    await forEach(list('pv'), (volume) => this.reclaim(volume as PersistentVolume))
  }

  changeStatus(pod: Pod, operation: PodStatusOperation): Promise<Answer> {
    if (operation.do === 'ready') return this.report(pod, { ready: operation.ready })
    if (operation.do === 'fail') return this.report(pod, { exitCode: 137, reason: 'Evicted' })
    const { restartPolicy } = pod.spec
    const restarts = restartPolicy === 'Always' || (restartPolicy === 'OnFailure' && operation.code !== 0)
    return this.report(pod, restarts ? { ready: true, hasRestarted: true } : { exitCode: operation.code })
  }

  private async syncPod(pod: Pod): Promise<void> {
    if (pod.spec.nodeName === undefined) return
    const { uid = '', deletionTimestamp } = pod.metadata
    const { starts, stops } = this.kubeletModes.get(getSequenceId(pod.metadata)) ?? DEFAULT_MODE
    if (deletionTimestamp === undefined) {
      if (starts && pod.status?.phase === 'Pending' && this.startOnce(`start ${uid}`))
        await this.report(pod, { ready: !pod.spec.containers[0]?.image?.startsWith('unready') })
      return
    }
    const shouldStop = stops === 'late' ? this.controlPlane.now() >= Date.parse(deletionTimestamp) : stops
    if (!shouldStop || !this.startOnce(`stop ${uid}`)) return
    if (!isPodTerminal(pod)) await this.report(pod, { exitCode: 143 })
    const options = { gracePeriodSeconds: 0, preconditions: { uid } }
    await send(this.controlPlane, buildDeleteRequest(ADMIN_USER, toTarget('pod', pod.metadata), options))
  }

  private report(pod: Pod, { ready = false, exitCode, reason, hasRestarted }: PodReport): Promise<Answer> {
    const now = formatRfc3339(this.controlPlane.now())
    const ip = pod.status?.podIP ?? this.allocateAddress()
    const lastTransitionTime = ready && isPodReady(pod) ? undefined : now
    const restartCount = (pod.status?.containerStatuses?.[0]?.restartCount ?? 0) + (hasRestarted ? 1 : 0)
    const isRunning = exitCode === undefined
    const state = isRunning
      ? { running: { startedAt: now } }
      : { terminated: { exitCode, startedAt: now, finishedAt: now } }
    const finalPhase = exitCode === 0 ? 'Succeeded' : 'Failed'
    const status = {
      phase: isRunning ? 'Running' : finalPhase,
      reason,
      podIP: ip,
      podIPs: [{ ip }],
      startTime: pod.status?.startTime ?? now,
      conditions: ['Ready', 'ContainersReady'].map((type) => ({
        type,
        status: ready ? 'True' : 'False',
        lastTransitionTime,
      })),
      containerStatuses: [{ name: 'c', image: 'app', imageID: 'app', ready, restartCount, state }],
    }
    const target = { ...toTarget('pod', pod.metadata), subresource: 'status' } as const
    const body = { metadata: { uid: pod.metadata.uid }, status }
    return send(this.controlPlane, buildPatchRequest(ADMIN_USER, target, 'strategic', body))
  }

  private allocateAddress(): string {
    const count = ++this.addressCount
    return `10.9.${Math.floor(count / 128)}.${(count % 128) + 1}`
  }

  private async provision({ metadata, spec }: PersistentVolumeClaim): Promise<void> {
    const { name, namespace, uid, annotations, deletionTimestamp } = metadata
    const isRequested = annotations?.['volume.kubernetes.io/storage-provisioner'] !== undefined
    const needsVolume = isRequested && !spec.volumeName && deletionTimestamp === undefined
    if (!needsVolume || !this.startOnce(`provision ${uid}`)) return
    await createObject(this.controlPlane, 'pv', `${namespace}-${name}-${uid}`, {
      metadata: { annotations: { [PROVISIONED_BY]: CSI_DRIVER } },
      spec: {
        capacity: spec.resources?.requests,
        accessModes: spec.accessModes,
        storageClassName: spec.storageClassName,
        persistentVolumeReclaimPolicy: 'Delete',
        claimRef: { ...KINDS.pvc.typeMeta, name, namespace, uid },
        csi: { driver: CSI_DRIVER, volumeHandle: uid },
      },
    })
  }

  private async reclaim({ metadata, spec, status }: PersistentVolume): Promise<void> {
    const isProvisioned = metadata.annotations?.[PROVISIONED_BY] !== undefined
    const needsDeletion = status?.phase === 'Released' && spec.persistentVolumeReclaimPolicy === 'Delete'
    if (isProvisioned && needsDeletion && this.startOnce(`reclaim ${metadata.uid}`))
      await send(this.controlPlane, buildDeleteRequest(ADMIN_USER, toTarget('pv', metadata)))
  }

  /** Returns false if the action was already started. A watch may not show its result yet. */
  private startOnce(action: string): boolean {
    if (this.startedActions.has(action)) return false
    this.startedActions.add(action)
    return true
  }
}
