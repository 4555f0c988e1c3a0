/** Reduces the objects of a simulated cluster to the series that were recorded from the real one. */
import type * as core from 'kubernetes-types/core/v1.js'
import { findStatusCondition } from '#api/meta/conditions'
import { isPodReady } from '#client/controller/pod-utils'
import type { Node, Pod } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import type { Change } from './recording.ts'

/** A field that is undefined keeps its previous value. */
type Fields = Readonly<Record<string, string | number | boolean | undefined>>

const getApp = (pod: Pod): string => pod.metadata.labels?.['app'] ?? ''
export const formatPlacement = (pod: Pod): string => `${getApp(pod)}@${pod.spec.nodeName}`

function formatContainerState({ waiting, terminated, running }: core.ContainerState = {}): string | undefined {
  if (terminated) return `${terminated.reason}:${terminated.exitCode}`
  return running ? 'Running' : waiting?.reason
}

function summarizePod(pod: Pod, isDeleted: boolean): Fields {
  const { status = {} } = pod
  const main = status.containerStatuses?.[0]
  const disruption = findStatusCondition(status, 'DisruptionTarget')
  const life = pod.metadata.deletionTimestamp ? 'terminating' : 'exists'
  return {
    life: isDeleted ? 'gone' : life,
    phase: status.reason ? `${status.phase}:${status.reason}` : status.phase,
    ready: isPodReady(pod),
    restarts: main?.restartCount ?? 0,
    state: formatContainerState(main?.state),
    lastState: main?.lastState?.terminated ? formatContainerState(main.lastState) : 'none',
    disruption: disruption?.status === 'True' ? disruption.reason : 'none',
    initRestarts: pod.spec.initContainers && (status.initContainerStatuses?.[0]?.restartCount ?? 0),
  }
}

function summarizeNode({ spec, status }: Node, isDeleted: boolean): Fields {
  const taints = (spec?.taints ?? []).map(({ key, effect }) => `${key.split('/').at(-1)}:${effect}`)
  return {
    ready: isDeleted ? 'gone' : findStatusCondition(status, 'Ready')?.status,
    taints: taints.sort().join() || 'none',
  }
}

/** Watches a cluster from now on. */
export class Timeline {
  readonly series: Record<string, Change[]> = {}
  private readonly cluster: Cluster
  /** Undefined while the watches deliver the objects that already exist. */
  private readonly startMs: number | undefined
  private readonly podNamesByUid = new Map<string | undefined, string>()

  constructor(cluster: Cluster) {
    this.cluster = cluster
    cluster.watch$('nodes').subscribe(({ type, object }) => {
      this.record(object.metadata.name, summarizeNode(object, type === 'DELETED'))
    })
    cluster.watch$('pods', { namespace: 'default' }).subscribe(({ type, object }) => {
      this.record(this.namePod(object), summarizePod(object, type === 'DELETED'))
    })
    cluster.watch$('endpointslices', { namespace: 'default' }).subscribe(({ object: { metadata, endpoints } }) => {
      if (metadata.name === 'kubernetes') return
      const ready = (endpoints ?? []).filter(({ conditions }) => conditions?.ready)
      this.record(`service/${metadata.labels?.['kubernetes.io/service-name']}`, { endpoints: ready.length })
    })
    this.watchWorkloads()
    this.startMs = cluster.now
  }

  private watchWorkloads(): void {
    const { cluster } = this
    cluster.watch$('deployments', { namespace: 'default' }).subscribe(({ object: { metadata, status } }) => {
      this.record(`deployment/${metadata.name}`, {
        available: status?.availableReplicas ?? 0,
        updated: status?.updatedReplicas ?? 0,
        condition: findStatusCondition(status, 'Available')?.status,
        progress: findStatusCondition(status, 'Progressing')?.reason,
      })
    })
    cluster.watch$('statefulsets', { namespace: 'default' }).subscribe(({ object: { metadata, status } }) => {
      this.record(`statefulset/${metadata.name}`, { ready: status?.readyReplicas ?? 0 })
    })
    cluster.watch$('daemonsets', { namespace: 'default' }).subscribe(({ object: { metadata, status } }) => {
      this.record(`daemonset/${metadata.name}`, { ready: status?.numberReady, desired: status?.desiredNumberScheduled })
    })
    cluster.watch$('jobs', { namespace: 'default' }).subscribe(({ object: { metadata, status } }) => {
      const result = ['Complete', 'Failed'].find((type) => findStatusCondition(status, type)) ?? 'none'
      this.record(`job/${metadata.name}`, { active: status?.active ?? 0, failed: status?.failed ?? 0, result })
    })
    cluster.watch$('poddisruptionbudgets', { namespace: 'default' }).subscribe(({ object: { metadata, status } }) => {
      this.record(`pdb/${metadata.name}`, { allowed: status?.disruptionsAllowed })
    })
  }

  /** Generated names differ between clusters, so a pod is named after its node or, if it is new, numbered. */
  private namePod(pod: Pod): string {
    const known = this.podNamesByUid.get(pod.metadata.uid)
    if (known !== undefined) return known
    const prefix = `${getApp(pod)}+`
    const earlier = [...this.podNamesByUid.values()].filter((name) => name.startsWith(prefix))
    const name = this.startMs === undefined ? formatPlacement(pod) : `${prefix}${earlier.length + 1}`
    this.podNamesByUid.set(pod.metadata.uid, name)
    return name
  }

  private record(object: string, fields: Fields): void {
    const seconds = this.startMs === undefined ? -1 : Math.round((this.cluster.now - this.startMs) / 100) / 10
    for (const [field, value] of Object.entries(fields)) {
      const key = `${object} ${field}`
      const series = this.series[key] ?? []
      const hasChanged = value !== undefined && series.at(-1)?.[1] !== String(value)
      if (hasChanged) this.series[key] = [...series, [seconds, String(value)]]
    }
  }
}
