/** Adds to the graph of the user's application what a trace knows: the state of its workloads, calls and failed requests. */

import { groupBy } from '#actor-model/base/collections'
import { compareStrings } from '#base/collections/compare'
import { isPodTerminal } from '#client/controller/pod-utils'
import type { Pod, Service } from '#protocol/objects'
import { getId, getTemplatePod } from '#runtime/cluster-state/queries/pod-templates'
import { findKeyOfObjectId } from '../trace/object-reference.ts'
import type { ClusterTrace, TracedContainer, TracedTrafficResult } from '../trace/trace.ts'
import { ApplicationGraph, type GraphNode, ROUTE_RESOURCES } from './graph.ts'
import { listRouteRules } from './route-rules.ts'
import type { Application, ApplicationNode, FailedRequests } from './types.ts'
import { listWorkloadWarnings } from './warnings.ts'
import {
  describeWorkloadStatus,
  findWorkloadKey,
  type KeyedObject,
  listWorkloadObjects,
  readObjects,
} from './workloads.ts'

/** How long a failed request stays on the map, in simulated time. */
export const FAILURE_WINDOW_MS = 10_000

type TracedFailure = NonNullable<TracedTrafficResult['failure']>

/** Returns the application as of a step. Its nodes and edges are ordered by key, so that its layout is stable. */
export const summarizeApplication = (trace: ClusterTrace, step: number): Application =>
  new ApplicationBuilder(trace, step).build()

/** Lists the containers of a workload's template, each as `KEY NAME`. */
function listContainerIds({ key, object }: KeyedObject): string[] {
  const { initContainers = [], containers = [] } = getTemplatePod(object).spec
  return [...initContainers, ...containers].map(({ name }) => `${key} ${name}`)
}

class ApplicationBuilder {
  private readonly trace: ClusterTrace
  private readonly step: number
  private readonly workloads: readonly KeyedObject[]
  private readonly routes: readonly KeyedObject[]
  private readonly pods: readonly KeyedObject<Pod>[]
  private readonly graph: ApplicationGraph
  private readonly failingEdges = new Set<string>()
  /** The results of `getWorkload`, which is asked about each pod several times. */
  private readonly workloadKeys = new Map<string, string>()

  constructor(trace: ClusterTrace, step: number) {
    this.trace = trace
    this.step = step
    this.workloads = listWorkloadObjects(trace, step).filter(({ key }) => this.getWorkload(key) === key)
    this.routes = ROUTE_RESOURCES.flatMap((resource) => readObjects(trace, resource, step))
    this.pods = readObjects<Pod>(trace, 'pods', step)
    // A template stands in for missing pods, and a pod can have labels that its template lacks.
    const templates = this.workloads.map(({ key, object }) => ({ key, object: getTemplatePod(object) }))
    const pods = this.pods.map(({ key, object }) => ({ key: this.getWorkload(key), object }))
    this.graph = new ApplicationGraph({
      workloads: this.workloads,
      pods: [...templates, ...pods],
      services: readObjects<Service>(trace, 'services', step),
      routes: this.routes,
    })
  }

  build(): Application {
    this.addDeclaredCalls(this.workloads)
    const failures = this.markFailures()
    const podsByWorkload = Map.groupBy(this.pods, ({ key }) => this.getWorkload(key))
    const nodes = [...this.graph.nodes.values()].map((node): ApplicationNode => {
      const { key, kind, name, namespace } = node
      const services = node.services.map((service) => service.key)
      const state = this.describeState(node, podsByWorkload.get(key) ?? [])
      return { key, kind, name, namespace, status: '', warnings: [], services, ...state }
    })
    const edges = [...this.graph.edges].map(([id, edge]) => ({ ...edge, isFailing: this.failingEdges.has(id) }))
    return {
      nodes: nodes.sort((a, b) => compareStrings(a.key, b.key)),
      edges: edges.sort((a, b) => compareStrings(a.from, b.from) || compareStrings(a.to, b.to)),
      failures,
    }
  }

  private getWorkload(key: string): string {
    return this.workloadKeys.getOrInsertComputed(key, () => findWorkloadKey(this.trace, key, this.step))
  }

  private describeState({ key, kind, object }: GraphNode, pods: readonly KeyedObject<Pod>[]): Partial<ApplicationNode> {
    if (kind === 'Host') return { status: 'no Service' }
    if (object === undefined) return { status: 'not found', health: 'unready' }
    if (kind === 'Service') {
      const service = object as Service
      const selectsNothing = service.spec.selector !== undefined && this.graph.listSelectedPods(service).length === 0
      return selectsNothing ? { status: 'selects no pods', health: 'unready' } : {}
    }
    if (this.routes.some((route) => route.key === key)) return {}
    const ownPods = pods.map((pod) => pod.object)
    return { ...describeWorkloadStatus(object), warnings: listWorkloadWarnings(object, ownPods) }
  }

  /** Each unfinished pod counts, old or new. A container of a template that none has started counts as of its last start. */
  private addDeclaredCalls(workloads: readonly KeyedObject[]): void {
    const unfinishedPods = new Set(this.pods.filter(({ object }) => !isPodTerminal(object)).map(({ key }) => key))
    const templateContainers = new Set(workloads.flatMap(listContainerIds))
    const getContainerId = ({ pod, name }: TracedContainer): string => `${this.getWorkload(pod)} ${name}`
    const starts = this.trace.containers.filter(({ step }) => step <= this.step)
    for (const group of groupBy(starts, getContainerId)) {
      let counted = group.filter(({ pod }) => unfinishedPods.has(pod))
      if (counted.length === 0 && templateContainers.has(getContainerId(group[0]))) counted = group.slice(-1)
      const latest = new Map(counted.map((start) => [start.pod, start]))
      for (const { pod, destinations } of latest.values())
        for (const destination of destinations) this.addCall(pod, destination)
    }
  }

  /** Returns the key of the node that is called, unless the caller is not on the map. */
  private addCall(pod: string, destination: string): string | undefined {
    const caller = this.graph.nodes.get(this.getWorkload(pod))
    return caller && this.graph.addCall(caller, destination)
  }

  /** Returns where the map shows an object, if it does. */
  private findPlace(key: string | undefined): string | undefined {
    if (key === undefined || key.startsWith('nodes/')) return key
    return this.graph.findPlace(key) ?? this.graph.findPlace(this.getWorkload(key))
  }

  /** Lists the nodes that a request passed on its way to its first server. */
  private listEntryPlaces({ host, route }: TracedFailure): (string | undefined)[] {
    if (route === undefined) return [this.findPlace(this.graph.findService(host)?.key)]
    const { key, object } = this.routes.find(({ object }) => getId(object) === route.object) ?? {}
    const backend = object && listRouteRules(object).find(({ service }) => service.endsWith(`/${route.service}`))
    return [key, this.findPlace(backend?.service)]
  }

  /** Marks the arrows that a failed request took, and returns the place where it ended. */
  private markPath(failure: TracedFailure): string | undefined {
    const path = this.listEntryPlaces(failure)
    for (const { pod, destination } of failure.calls) path.push(this.findPlace(pod), this.addCall(pod, destination))
    const last = path.at(-1)
    // A missing Service or an unknown host is no object, but it does have a node.
    const isMissing = last !== undefined && !this.trace.objects.has(last)
    const end = isMissing ? last : undefined
    const place = this.findPlace(findKeyOfObjectId(this.trace, failure.object ?? '')) ?? end
    path.push(place)
    for (const [i, to] of path.entries()) {
      const id = `${path[i - 1]} ${to}`
      if (this.graph.edges.has(id)) this.failingEdges.add(id)
    }
    return place
  }

  private markFailures(): FailedRequests[] {
    const { trace } = this
    const sinceMs = trace.getTimeMs(this.step) - FAILURE_WINDOW_MS
    const failures = new Map<string | undefined, FailedRequests>()
    for (const { step, failure } of trace.trafficResults) {
      if (step > this.step) break
      if (failure === undefined || trace.getTimeMs(step) <= sinceMs) continue
      const key = this.markPath(failure)
      failures.set(key, { key, count: (failures.get(key)?.count ?? 0) + 1, step, reason: failure.reason })
    }
    return [...failures.values()]
  }
}
