/** Sends requests during an experiment, and records what happens to each workload's pods. */
import type { Cluster } from '#cluster/cluster'
import { getObjectCondition } from '#cluster/queries/views'
import { getController, type Workload } from '#cluster/queries/workloads'
import type { Traffic } from '#cluster/traffic'
import type { Pod } from '#protocol/objects'
import type { Baseline } from './baseline.ts'
import type { Probe } from './connectivity.ts'
import { countRestarts, isServing, isTerminating } from './objects.ts'
import type { TimeSeries } from './types.ts'

/** Requests per second to the Services of the affected workloads, and to all others. */
const RATES = { voluntary: 2, involuntary: 0.5, bystander: 0.1 }
/** Endpoint changes race with a pod for only tens of milliseconds, so each one is sampled densely. */
const BURST = { perSecond: 100, requests: 40 }

interface PodChange {
  readonly atMs: number
  readonly text: string
}
/** Formats the first few changes as evidence. */
export const formatChanges = (changes: readonly PodChange[], limit = 4): string[] =>
  changes.slice(0, limit).map(({ atMs, text }) => `${(atMs / 1_000).toFixed(2)}s: ${text}`)

export interface WorkloadHistory {
  readonly workload: Workload
  readonly pods: Map<string | undefined, Pod>
  readonly ready: [atMs: number, count: number][]
  /** The changes to its pods, as evidence. */
  readonly log: PodChange[]
  /** The last state of each pod that is gone. */
  readonly deleted: Pod[]
  /** Restarts, evictions and preemptions. */
  readonly disturbances: { readonly pod: Pod; readonly reason: string; readonly message: string }[]
}

export class Monitor {
  readonly histories: readonly WorkloadHistory[]
  readonly traffic = new Map<Probe, Traffic[]>()
  /** When a pod last became ready or disappeared. */
  lastProgressMs: number
  private readonly cluster: Cluster
  private readonly burstEnds = new Map<Probe, number>()
  private readonly owners = new Map<string | undefined, WorkloadHistory>()
  private readonly steady: Traffic[] = []
  private sendsBursts = false

  constructor(cluster: Cluster, { running }: Baseline) {
    this.cluster = cluster
    this.lastProgressMs = cluster.now
    this.histories = running.map((workload) => {
      const history = {
        workload,
        pods: new Map(workload.pods.map((pod) => [pod.metadata.uid, pod])),
        ready: [],
        log: [],
        deleted: [],
        disturbances: [],
      }
      this.owners.set(workload.object.metadata.uid, history)
      return history
    })
    cluster.watch$('replicasets').subscribe(({ object }) => {
      const history = this.owners.get(getController(object)?.uid)
      if (history !== undefined) this.owners.set(object.metadata.uid, history)
    })
    this.sample()
    cluster.watch$('pods').subscribe(({ type, object }) => this.observePod(object, type === 'DELETED'))
  }

  findHistory(id: string | undefined): WorkloadHistory | undefined {
    return this.histories.find(({ workload }) => workload.id === id)
  }

  /** Whether the workload that sends the requests has itself lost or gained a pod. */
  isSenderDisturbed({ sender }: Probe): boolean {
    return (this.findHistory(sender)?.ready.length ?? 0) > 1
  }

  startTraffic(probes: readonly Probe[], affected: readonly string[], disruption: 'voluntary' | 'involuntary'): void {
    this.sendsBursts = disruption === 'voluntary'
    for (const probe of probes) {
      const perSecond = probe.backends.some((id) => affected.includes(id)) ? RATES[disruption] : RATES.bystander
      const traffic = this.cluster.traffic(probe.url, { ...probe.options, perSecond })
      this.steady.push(traffic)
      this.traffic.set(probe, [traffic])
    }
  }

  /** Stops sending, and waits for the requests in flight. */
  stopTraffic(): void {
    this.sendsBursts = false
    for (const traffic of this.steady.splice(0)) traffic.stop()
    this.cluster.run(Math.max(0, ...[...this.traffic.keys()].map(({ options }) => Number(options.timeout))))
  }

  /** Records the number of serving pods. Call it after a change that the API does not show, such as a power loss. */
  sample(histories = this.histories): void {
    for (const { pods, ready } of histories) {
      const count = [...pods.values()].filter((pod) => isServing(this.cluster, pod)).length
      if (count !== ready.at(-1)?.[1]) ready.push([this.cluster.now, count])
    }
  }

  summarizeRequests(probe: Probe) {
    const streams = this.traffic.get(probe) ?? []
    // A request that could not leave its own node says nothing about the Service.
    const outages = streams
      .flatMap((stream) => stream.outages)
      .filter(({ hop }) => hop !== 'client')
      .sort((a, b) => a.startMs - b.startMs)
    return {
      outages,
      sent: streams.reduce((sum, { sent }) => sum + sent, 0),
      failed: outages.reduce((sum, { failed }) => sum + failed, 0),
      spanMs: Math.max(0, ...outages.map(({ endMs }) => endMs)) - (outages[0]?.startMs ?? 0),
    }
  }

  get series(): TimeSeries[] {
    const requests = [...this.traffic.keys()].map((probe): TimeSeries => {
      const { outages } = this.summarizeRequests(probe)
      // The failures of an outage are spread evenly over its duration.
      const countUntil = (atMs: number) =>
        outages.reduce(
          (sum, { startMs, endMs, failed }) =>
            sum + failed * Math.min(1, Math.max(0, (atMs - startMs) / Math.max(1, endMs - startMs))),
          0,
        )
      const points = outages
        .flatMap(({ startMs, endMs }) => [startMs, endMs + 1])
        .sort((a, b) => a - b)
        .map((atMs) => [atMs, Math.round(countUntil(atMs))] as const)
      return { object: probe.service, metric: 'failedRequests', points }
    })
    return [
      ...this.histories.map(
        ({ workload, ready }): TimeSeries => ({
          object: workload.id,
          metric: 'readyReplicas',
          points: [...ready, [this.cluster.now, ready.at(-1)?.[1] ?? 0]],
        }),
      ),
      ...requests,
    ]
  }

  private observePod(pod: Pod, isDeleted: boolean): void {
    const { cluster } = this
    const { uid, name } = pod.metadata
    const history = this.owners.get(uid) ?? this.owners.get(getController(pod)?.uid)
    if (history === undefined) return
    const previous = history.pods.get(uid)
    if (isDeleted) {
      history.pods.delete(uid)
      history.deleted.push(pod)
    } else history.pods.set(uid, pod)
    const [wasServing, serves] = [
      previous !== undefined && isServing(cluster, previous),
      !isDeleted && isServing(cluster, pod),
    ]
    if (isDeleted || (serves && !wasServing && countRestarts(pod) === 0)) this.lastProgressMs = cluster.now
    const disruption = getObjectCondition(pod, 'DisruptionTarget')
    if (disruption?.status === 'True' && getObjectCondition(previous, 'DisruptionTarget')?.status !== 'True')
      history.disturbances.push({ pod, reason: disruption.reason ?? '', message: disruption.message ?? '' })
    if (previous !== undefined && countRestarts(pod) > countRestarts(previous))
      history.disturbances.push({ pod, reason: 'Restarted', message: 'a container restarted' })
    if (serves === wasServing) return
    const change = serves ? 'became ready' : isDeleted || isTerminating(pod) ? 'was deleted' : 'became unready'
    history.log.push({ atMs: cluster.now, text: `Pod ${name} on ${pod.spec.nodeName} ${change}` })
    this.sample([history])
    if (this.sendsBursts) this.sendBursts(history.workload.id)
  }

  private sendBursts(workload: string): void {
    const { cluster } = this
    for (const [probe, streams] of this.traffic) {
      if (
        probe.isHeadless ||
        probe.isMetrics ||
        !probe.backends.includes(workload) ||
        cluster.now < (this.burstEnds.get(probe) ?? 0)
      )
        continue
      if (this.isSenderDisturbed(probe)) continue
      this.burstEnds.set(probe, cluster.now + (500 * BURST.requests) / BURST.perSecond)
      streams.push(cluster.traffic(probe.url, { ...probe.options, ...BURST }))
    }
  }
}

/** The total time for which a workload had no serving pod. */
export const measureDowntimeMs = ({ ready }: WorkloadHistory, nowMs: number): number =>
  ready.reduce((sum, [atMs, count], i) => (count > 0 ? sum : sum + (ready[i + 1]?.[0] ?? nowMs) - atMs), 0)
