/** Derives the user's application from a trace: its workloads, Services, routes, calls and failed requests. */

import { groupBy } from '#actor-model/base/collections'
import { compareStrings } from '#base/collections/compare'
import { isPodTerminal } from '#client/controller/pod-utils'
import { HTTP_ROUTES, type HttpRoute, listItems } from '#machines/addons/ingress/gateway-api'
import { INGRESSES, type Ingress, listIngressBackends } from '#machines/addons/ingress/routing'
import { isLoopback } from '#machines/container/network/resolver'
import type { ApiObject, Pod, Service } from '#protocol/objects'
import { isAddon } from '#runtime/cluster-state/queries/addons'
import { findServiceByHost } from '#runtime/cluster-state/queries/dependencies'
import { getId, getTemplatePod, selectsPod } from '#runtime/cluster-state/queries/pod-templates'
import { findKeyOfObjectId } from '../trace/object-reference.ts'
import type { ClusterTrace, TracedContainer, TracedTrafficResult } from '../trace/trace.ts'
import { isSystemKey } from './ownership.ts'
import type { Application, ApplicationEdge, ApplicationNode, FailedRequests } from './types.ts'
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

/** Lists the keys of the Services to which an Ingress or HTTPRoute leads. */
function listBackendKeys(route: ApiObject): string[] {
  const { namespace } = route.metadata
  if (route.kind === 'Ingress')
    return listIngressBackends(route as Ingress).map(({ name }) => `services/${namespace}/${name}`)
  return listItems((route as HttpRoute).spec?.rules)
    .flatMap(({ backendRefs }) => listItems(backendRefs))
    .filter(({ kind = 'Service' }) => kind === 'Service')
    .map((backend) => `services/${backend.namespace ?? namespace}/${backend.name}`)
}

/** Lists the containers of a workload's template, each as `KEY NAME`. */
function listContainerIds({ key, object }: KeyedObject): string[] {
  const { initContainers = [], containers = [] } = getTemplatePod(object).spec
  return [...initContainers, ...containers].map(({ name }) => `${key} ${name}`)
}

class ApplicationBuilder {
  private readonly trace: ClusterTrace
  private readonly step: number
  private readonly services: readonly KeyedObject<Service>[]
  private readonly routes: readonly KeyedObject[]
  private readonly pods: readonly KeyedObject<Pod>[]
  private readonly nodes = new Map<string, ApplicationNode>()
  private readonly edges = new Map<string, ApplicationEdge>()
  /** The key of the workload that shows a Service, by the key of the Service. */
  private readonly serviceWorkloads = new Map<string, string>()
  /** The results of `getWorkload`, which is asked about each pod several times. */
  private readonly workloadKeys = new Map<string, string>()

  constructor(trace: ClusterTrace, step: number) {
    this.trace = trace
    this.step = step
    this.services = readObjects<Service>(trace, 'services', step)
    this.routes = [INGRESSES, HTTP_ROUTES].flatMap((resource) => readObjects(trace, resource, step))
    this.pods = readObjects<Pod>(trace, 'pods', step)
  }

  build(): Application {
    const workloads = listWorkloadObjects(this.trace, this.step).filter(({ key }) => this.getWorkload(key) === key)
    this.addWorkloads(workloads)
    this.addServices(workloads)
    this.addRoutes()
    this.addDeclaredCalls(workloads)
    const failures = this.markFailures()
    return {
      nodes: [...this.nodes.values()].sort((a, b) => compareStrings(a.key, b.key)),
      edges: [...this.edges.values()].sort((a, b) => compareStrings(a.from, b.from) || compareStrings(a.to, b.to)),
      failures,
    }
  }

  private addNode(key: string, kind: string, fields?: Partial<ApplicationNode>): void {
    const [, namespace = '', name = key] = key.split('/')
    this.nodes.set(key, { key, kind, name, namespace, status: '', warnings: [], services: [], ...fields })
  }

  private addEdge(from: string, to: string, kind: ApplicationEdge['kind']): void {
    const id = `${from} ${to}`
    if (from !== to && !this.edges.has(id)) this.edges.set(id, { from, to, kind, isFailing: false })
  }

  private getWorkload(key: string): string {
    return this.workloadKeys.getOrInsertComputed(key, () => findWorkloadKey(this.trace, key, this.step))
  }

  private addWorkloads(workloads: readonly KeyedObject[]): void {
    const podsByWorkload = Map.groupBy(this.pods, ({ key }) => this.getWorkload(key))
    for (const { key, object } of workloads) {
      if (isAddon(object)) continue
      const pods = podsByWorkload.get(key)?.map((pod) => pod.object) ?? []
      this.addNode(key, object.kind, {
        ...describeWorkloadStatus(object),
        warnings: listWorkloadWarnings(object, pods),
      })
    }
  }

  private addServices(workloads: readonly KeyedObject[]): void {
    // A template stands in for missing pods, and a pod can have labels that its template lacks.
    const templates = workloads.map(({ key, object }) => ({ key, object: getTemplatePod(object) }))
    const pods = [...templates, ...this.pods]
    for (const { key, object: service } of this.services) {
      const selected = pods.filter(({ object }) => selectsPod(service, object))
      const backends = [...new Set(selected.flatMap((pod) => this.nodes.get(this.getWorkload(pod.key)) ?? []))]
      const [first] = backends
      if (first !== undefined && backends.length === 1) {
        this.serviceWorkloads.set(key, first.key)
        this.nodes.set(first.key, { ...first, services: [...first.services, key] })
        continue
      }
      const isOfSystem =
        isSystemKey(key) || key === 'services/default/kubernetes' || selected.some(({ object }) => isAddon(object))
      if (first === undefined && isOfSystem) continue
      const selectsNothing = service.spec.selector !== undefined && selected.length === 0
      this.addNode(key, 'Service', selectsNothing ? { status: 'selects no pods', health: 'unready' } : {})
      for (const backend of backends) this.addEdge(key, backend.key, 'route')
    }
  }

  /** Returns the key of the node that shows a Service. A missing Service or one of the system gets its node here. */
  private placeService(key: string): string {
    const place = this.serviceWorkloads.get(key) ?? key
    if (this.nodes.has(place)) return place
    const exists = this.services.some((service) => service.key === key)
    this.addNode(key, 'Service', exists ? {} : { status: 'not found', health: 'unready' })
    return key
  }

  private addRoutes(): void {
    for (const { key, object } of this.routes) {
      this.addNode(key, object.kind)
      for (const backend of listBackendKeys(object)) this.addEdge(key, this.placeService(backend), 'route')
    }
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
    const caller = this.nodes.get(this.getWorkload(pod))
    if (caller === undefined) return undefined
    const callee = this.placeDestination(caller, destination)
    this.addEdge(caller.key, callee, 'call')
    return callee
  }

  private placeDestination(caller: ApplicationNode, destination: string): string {
    const host = destination.replace(/:\d+$/, '')
    if (host === 'localhost' || isLoopback(host)) return caller.key
    const service = this.findServiceKey(host, caller.namespace)
    if (service !== undefined) return this.placeService(service)
    this.addNode(destination, 'Host', { status: 'no Service' })
    return destination
  }

  private findServiceKey(host: string, namespace?: string): string | undefined {
    const services = this.services.map(({ object }) => object)
    const service = findServiceByHost(host, namespace, services) ?? services.find(({ spec }) => spec.clusterIP === host)
    return service && `services/${service.metadata.namespace}/${service.metadata.name}`
  }

  /** Returns where the map shows an object, if it does. */
  private findPlace(key: string | undefined): string | undefined {
    if (key === undefined || key.startsWith('nodes/')) return key
    return this.serviceWorkloads.get(key) ?? this.nodes.get(this.getWorkload(key))?.key
  }

  /** Lists the nodes that a request passed on its way to its first server. */
  private listEntryPlaces({ host, route }: TracedFailure): (string | undefined)[] {
    if (route === undefined) return [this.findPlace(this.findServiceKey(host))]
    const { key, object } = this.routes.find(({ object }) => getId(object) === route.object) ?? {}
    const backend = object && listBackendKeys(object).find((service) => service.endsWith(`/${route.service}`))
    return [key, this.findPlace(backend)]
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
      const edge = this.edges.get(id)
      if (edge !== undefined) this.edges.set(id, { ...edge, isFailing: true })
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
