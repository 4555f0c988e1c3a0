/** Derives the user's application from a trace: its workloads, Services, routes, calls and failed requests. */
import { HTTP_ROUTES, type HttpRoute, listItems } from '#addons/ingress/gateway-api'
import { INGRESSES, type Ingress, listIngressBackends } from '#addons/ingress/routing'
import { compareStrings } from '#base/collections/compare'
import { findServiceByHost } from '#cluster-core/queries/dependencies'
import { getTemplatePod, selectsPod } from '#cluster-core/queries/pod-templates'
import { isLoopback } from '#node/workload/network/resolver'
import type { ApiObject, Pod, Service } from '#protocol/objects'
import { findKeyOfObjectId } from '../explanations/object-reference.ts'
import { isSystemKey } from '../ownership.ts'
import type { ClusterTrace, TracedContainer } from '../trace.ts'
import type { Application, ApplicationEdge, ApplicationNode, FailedRequests } from './types.ts'
import {
  describeWorkloadStatus,
  findWorkloadKey,
  type KeyedObject,
  listTopLevelWorkloads,
  readObjects,
} from './workloads.ts'

/** How long a failed request stays on the map, in virtual time. */
export const FAILURE_WINDOW_MS = 10_000

const isUserObject = ({ key }: KeyedObject): boolean => !isSystemKey(key) && key !== 'services/default/kubernetes'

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

class ApplicationBuilder {
  private readonly trace: ClusterTrace
  private readonly step: number
  private readonly services: readonly KeyedObject<Service>[]
  private readonly nodes = new Map<string, ApplicationNode>()
  private readonly edges = new Map<string, ApplicationEdge>()
  /** The key of the workload that shows a Service, by the key of the Service. */
  private readonly serviceWorkloads = new Map<string, string>()

  constructor(trace: ClusterTrace, step: number) {
    this.trace = trace
    this.step = step
    this.services = readObjects<Service>(trace, 'services', step)
  }

  build(): Application {
    const workloads = listTopLevelWorkloads(this.trace, this.step).filter(isUserObject)
    for (const { key, object } of workloads) this.addNode(key, object.kind, describeWorkloadStatus(object))
    this.addServices(workloads)
    this.addRoutes()
    this.addDeclaredCalls()
    const failures = this.markFailures()
    return {
      nodes: [...this.nodes.values()].sort((a, b) => compareStrings(a.key, b.key)),
      edges: [...this.edges.values()].sort((a, b) => compareStrings(a.from, b.from) || compareStrings(a.to, b.to)),
      failures,
    }
  }

  private addNode(key: string, kind: string, fields?: Partial<ApplicationNode>): void {
    const [, namespace = '', name = key] = key.split('/')
    this.nodes.set(key, { key, kind, name, namespace, status: '', services: [], ...fields })
  }

  private addEdge(from: string, to: string, kind: ApplicationEdge['kind'], isFailing = false): void {
    if (from !== to) this.edges.set(`${from} ${to}`, { from, to, kind, isFailing })
  }

  private getWorkload(key: string): string {
    return findWorkloadKey(this.trace, key, this.step)
  }

  private addServices(workloads: readonly KeyedObject[]): void {
    // A template stands in for missing pods, and a pod can have labels that its template lacks.
    const templates = workloads.map(({ key, object }) => ({ key, object: getTemplatePod(object) }))
    const pods = [...templates, ...readObjects<Pod>(this.trace, 'pods', this.step)]
    for (const { key, object: service } of this.services.filter(isUserObject)) {
      const selected = pods.filter(({ object }) => selectsPod(service, object))
      const backends = [...new Set(selected.flatMap((pod) => this.nodes.get(this.getWorkload(pod.key)) ?? []))]
      const [first] = backends
      if (first !== undefined && backends.length === 1) {
        this.serviceWorkloads.set(key, first.key)
        this.nodes.set(first.key, { ...first, services: [...first.services, key] })
        continue
      }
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
    const routes = [INGRESSES, HTTP_ROUTES].flatMap((resource) => readObjects(this.trace, resource, this.step))
    for (const { key, object } of routes.filter(isUserObject)) {
      this.addNode(key, object.kind)
      for (const backend of listBackendKeys(object)) this.addEdge(key, this.placeService(backend), 'route')
    }
  }

  /** The latest start of each container counts, so the arrows stay while a workload has no running pod. */
  private addDeclaredCalls(): void {
    const latest = new Map<string, TracedContainer>()
    for (const container of this.trace.containers) {
      if (container.step > this.step) break
      latest.set(`${this.getWorkload(container.pod)} ${container.name}`, container)
    }
    for (const { pod, destinations } of latest.values())
      for (const destination of destinations) this.addCall(pod, destination, false)
  }

  /** Returns the key of the node that is called, unless the caller is not on the map. */
  private addCall(pod: string, destination: string, isFailing: boolean): string | undefined {
    const caller = this.nodes.get(this.getWorkload(pod))
    if (caller === undefined) return undefined
    const callee = this.placeDestination(caller, destination)
    this.addEdge(caller.key, callee, 'call', isFailing)
    return callee
  }

  private placeDestination(caller: ApplicationNode, destination: string): string {
    const host = destination.replace(/:\d+$/, '')
    if (host === 'localhost' || isLoopback(host)) return caller.key
    const services = this.services.map(({ object }) => object)
    const service =
      findServiceByHost(host, caller.namespace, services) ?? services.find(({ spec }) => spec.clusterIP === host)
    if (service !== undefined)
      return this.placeService(`services/${service.metadata.namespace}/${service.metadata.name}`)
    this.addNode(destination, 'Host', { status: 'no Service' })
    return destination
  }

  /** Returns where the map shows the object at which a request has ended, if it does. */
  private findPlace(objectId = ''): string | undefined {
    const key = findKeyOfObjectId(this.trace, objectId)
    if (key === undefined || key.startsWith('nodes/')) return key
    return this.serviceWorkloads.get(key) ?? this.nodes.get(this.getWorkload(key))?.key
  }

  private markFailures(): FailedRequests[] {
    const { trace } = this
    const sinceMs = trace.getTimeMs(this.step) - FAILURE_WINDOW_MS
    const failures = new Map<string | undefined, FailedRequests>()
    for (const { step, failure } of trace.trafficResults) {
      if (step > this.step) break
      if (failure === undefined || trace.getTimeMs(step) <= sinceMs) continue
      const callees = failure.calls.map(({ pod, destination }) => this.addCall(pod, destination, true))
      // A name that no Service has is no object, but it does have a node.
      const host = callees.slice(-1).find((callee = '') => this.nodes.get(callee)?.kind === 'Host')
      const key = this.findPlace(failure.object) ?? host
      failures.set(key, { key, count: (failures.get(key)?.count ?? 0) + 1, step, reason: failure.reason })
    }
    return [...failures.values()]
  }
}
