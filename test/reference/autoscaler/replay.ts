/** Runs the steps of an autoscaler recording on a cluster with real kubelets, and plays the parts of its script. */

import type { core } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { readCloud } from '#runtime/cluster-state/queries/cloud-view'
import type { Manifest } from '#runtime/cluster-state/queries/resource-types'
import { AutoscalerObserver } from './observer.ts'
import { getScanIntervalMs, getValidSize, INIT_IMAGE, toClusterOptions } from './options.ts'
import { type AutoscalerRecording, type AutoscalerRun, getPoolName, type Step } from './recording.ts'

const POLL_MS = 250
const BOOT_TIME = '20s'
const NOT_READY_TAINT = 'node.kubernetes.io/not-ready'
/** The initial Nodes had been Ready for long enough to serve as templates, which takes a minute, but were young. */
const WARM_UP = '70s'
/** The scripted cloud deleted the Node and the pods of an instance this long after the instance. */
const NODE_DELETION_SECONDS = 1

export class AutoscalerReplay {
  private readonly recording: AutoscalerRecording
  private readonly cluster: Cluster
  private readonly observer: AutoscalerObserver
  /** The fault that decides the outcome of each pool's orders. */
  private readonly launchFaults = new Map<string, { stop(): void }>()
  private readonly unreadyNodes = new Set<string>()

  constructor(recording: AutoscalerRecording, seed: number) {
    this.recording = recording
    this.cluster = createCluster({ ...toClusterOptions(recording), seed, ready: false })
    this.cluster.run('1s')
    this.cluster.faults.stop('cluster-autoscaler')
    this.cluster.run(BOOT_TIME)
    for (const pool of recording.pools)
      if (getValidSize(pool) !== pool.size) this.cluster.scaleNodePool(pool.name, pool.size)
    this.cluster.run(WARM_UP)
    this.observer = new AutoscalerObserver(this.cluster)
  }

  run(): AutoscalerRun {
    const { cluster, observer, recording } = this
    this.addUnknownLabels()
    for (const step of recording.setup) {
      this.perform(step)
      this.settle()
    }
    const initial = observer.describeState()
    observer.timeline.length = 0
    observer.originMs = cluster.now + getScanIntervalMs(recording)
    cluster.faults.start('cluster-autoscaler')
    for (const step of recording.steps) {
      this.runTo(step.t)
      observer.add({ what: 'step' })
      this.perform(step)
    }
    this.runTo(recording.duration)
    const outcome = observer.describeOutcome(recording.pools.map(({ name }) => name))
    return { initial, outcome, timeline: observer.timeline }
  }

  private settle(): void {
    this.cluster.run('2s')
    this.cluster.runUntil((cluster) => {
      const claims = cluster.get('persistentvolumeclaims')
      const isBindingDue = ({ spec, status }: (typeof claims)[number]) =>
        status?.phase !== 'Bound' && spec?.volumeName !== undefined && cluster.exists('pv', spec.volumeName)
      const startingPods = cluster.pods().filter(({ nodeName, ready }) => nodeName !== undefined && !ready)
      return !claims.some(isBindingDue) && startingPods.every(({ nodeName = '' }) => !cluster.node(nodeName).ready)
    })
  }

  private runTo(t: number): void {
    const endMs = this.observer.originMs + t * 1_000
    while (this.cluster.now < endMs) {
      this.cluster.run(Math.min(POLL_MS, Math.ceil(endMs - this.cluster.now)))
      this.observer.poll()
      this.addUnknownLabels()
      this.hastenNewNodes()
      this.deleteNodesOfDeletedInstances()
    }
  }

  private addUnknownLabels(): void {
    for (const { name: pool, labels, labelsUnknownToCloud } of this.recording.pools)
      for (const key of labelsUnknownToCloud)
        for (const { name } of this.cluster.nodes({ labelSelector: `node-pool=${pool},!${key}` }))
          this.cluster.kubectl(['label', 'node', name, `${key}=${labels[key]}`])
  }

  /** The scripted Nodes registered Ready. A simulated one takes about seven seconds, which is more than three scans. */
  private hastenNewNodes(): void {
    // Each command lets time pass, after which a summary may no longer be read.
    const nodes = this.cluster.nodes().map(({ name, ready, taints }) => ({ name, ready, taints }))
    for (const { name, ready, taints } of nodes) {
      if (this.unreadyNodes.has(name)) continue
      if (!ready) this.setReadyCondition(name, 'True')
      if (taints.some(({ key }) => key === NOT_READY_TAINT))
        this.cluster.kubectl.attempt(['taint', 'node', name, `${NOT_READY_TAINT}-`])
    }
  }

  private deleteNodesOfDeletedInstances(): void {
    const { cluster, observer } = this
    const deletions = observer.timeline.filter(
      ({ what, t }) => what === 'deleteInstances' && t + NODE_DELETION_SECONDS <= observer.t,
    )
    for (const node of deletions.flatMap(({ nodes = [] }) => nodes.map((name) => this.toOwnName(name)))) {
      if (!cluster.exists('node', node)) continue
      cluster.kubectl(['delete', 'node', node, '--wait=false'])
      for (const { name, namespace = 'default' } of cluster.pods({ fieldSelector: `spec.nodeName=${node}` }))
        cluster.kubectl(['delete', 'pod', name, '-n', namespace, '--force', '--ignore-not-found', '--wait=false'])
    }
  }

  /** Returns the name that a recorded node has here. Any other text stays as it is. */
  private toOwnName(text: string): string {
    const pool = getPoolName(text)
    if (pool === text || !this.recording.pools.some(({ name }) => name === pool)) return text
    const instances = this.observer.listInstances(pool)
    const number = Number(text.slice(pool.length + 1))
    // A manifest may name a node that is yet to come. The guess is right unless another pool grows first.
    return (
      instances[number - 1] ?? `node-${readCloud(this.cluster.system).instances.length + number - instances.length}`
    )
  }

  private translate<T>(object: T): T {
    return JSON.parse(JSON.stringify(object), (key, value: unknown) => {
      if (typeof value === 'string') return this.toOwnName(value)
      if (key !== 'initContainers') return value
      return (value as core.Container[]).map((container) => {
        const isSidecar = container.restartPolicy === 'Always'
        return isSidecar ? container : { ...container, image: INIT_IMAGE }
      })
    })
  }

  private perform(recorded: Step): void {
    const { cluster } = this
    if (recorded.op === 'launches') return this.setLaunchOutcome(recorded)
    const step = this.translate(recorded)
    if (step.op === 'create') cluster.apply(step.object as Manifest)
    else if (step.op === 'nodeNotReady') this.makeNotReady(step.name)
    else if (step.op === 'delete')
      cluster.kubectl(['delete', step.kind, step.name, '-n', step.namespace, '--wait=false'])
    else {
      const patch = JSON.stringify(step.patch)
      cluster.kubectl(['patch', step.kind, step.name, '-n', step.namespace, '--type=merge', '-p', patch])
    }
  }

  private setLaunchOutcome({ pool, outcome }: Extract<Step, { op: 'launches' }>): void {
    const { faults } = this.cluster
    this.launchFaults.get(pool)?.stop()
    this.launchFaults.delete(pool)
    if (outcome === 'refused')
      this.launchFaults.set(pool, faults.inject({ kind: 'fail-cloud-api', call: 'IncreaseSize', target: pool }))
    else if (outcome === 'neverRegisters') this.launchFaults.set(pool, faults.inject({ kind: 'fail-launch', pool }))
    else if (outcome === 'soldOut')
      this.launchFaults.set(pool, faults.inject({ kind: 'fail-launch', pool, error: 'sold out' }))
  }

  private makeNotReady(node: string): void {
    // A running kubelet would report Ready again.
    this.cluster.faults.stop(`kubelet/${node}`)
    this.unreadyNodes.add(node)
    this.setReadyCondition(node, 'False')
  }

  private setReadyCondition(node: string, status: 'True' | 'False'): void {
    const patch = { status: { conditions: [{ type: 'Ready', status }] } }
    this.cluster.kubectl(['patch', 'node', node, '--subresource=status', '-p', JSON.stringify(patch)])
  }
}
