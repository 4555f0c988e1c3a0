/**
 * The shape of the user's application: which objects get a box, and which arrows connect the boxes. The inspector's Map
 * adds the state of a run to it, and the application's picture adds what the manifests say.
 */

import { HTTP_ROUTES, OTHER_ROUTES } from '#machines/addons/ingress/gateways/gateway-api'
import { INGRESSES } from '#machines/addons/ingress/ingresses/routing'
import { isLoopback } from '#machines/container/network/resolver'
import type { ApiObject, Pod, Service } from '#protocol/objects'
import { isAddon } from '#runtime/cluster-state/queries/addons'
import { findServiceByHost } from '#runtime/cluster-state/queries/dependencies'
import { selectsPod } from '#runtime/cluster-state/queries/pod-templates'
import { isSystemKey } from './ownership.ts'
import { listRouteRules } from './route-rules.ts'
import type { ApplicationEdge, ApplicationNode } from './types.ts'
import type { KeyedObject } from './workloads.ts'

export const ROUTE_RESOURCES = [INGRESSES, HTTP_ROUTES, ...OTHER_ROUTES]

/** Each key has the form `resource/namespace/name`. */
export interface ApplicationObjects {
  /** Without those that another workload controls. */
  readonly workloads: readonly KeyedObject[]
  /** The pods and pod templates that a Service may select, each with the key of its workload. */
  readonly pods: readonly KeyedObject<Pod>[]
  readonly services: readonly KeyedObject<Service>[]
  readonly routes: readonly KeyedObject[]
}

export interface GraphNode extends Pick<ApplicationNode, 'key' | 'kind' | 'name' | 'namespace'> {
  /** Undefined for a host, and for a Service that does not exist. */
  readonly object: ApiObject | undefined
  /** The Services that select this workload and no other. */
  readonly services: KeyedObject<Service>[]
}

type GraphEdge = Pick<ApplicationEdge, 'from' | 'to' | 'kind'>

export class ApplicationGraph {
  readonly nodes = new Map<string, GraphNode>()
  /** By the keys of both ends, with a space between them. */
  readonly edges = new Map<string, GraphEdge>()
  private readonly objects: ApplicationObjects
  /** The key of the workload that shows a Service, by the key of the Service. */
  private readonly serviceWorkloads = new Map<string, string>()

  /** Adds the workloads, Services and routes. Their calls are for `addCall`. */
  constructor(objects: ApplicationObjects) {
    this.objects = objects
    for (const { key, object } of objects.workloads) if (!isAddon(object)) this.addNode(key, object.kind, object)
    for (const service of objects.services) this.addService(service)
    for (const { key, object } of objects.routes) {
      this.addNode(key, object.kind, object)
      for (const { service } of listRouteRules(object)) this.addEdge(key, this.placeService(service), 'route')
    }
  }

  listSelectedPods(service: Service): KeyedObject<Pod>[] {
    return this.objects.pods.filter(({ object }) => selectsPod(service, object))
  }

  /** Adds a call to `host:port`, and returns the key of the node that is called. */
  addCall(caller: GraphNode, destination: string): string {
    const callee = this.placeDestination(caller, destination)
    this.addEdge(caller.key, callee, 'call')
    return callee
  }

  /** Returns the key of the node that shows an object, if one does. */
  findPlace(key: string): string | undefined {
    return this.serviceWorkloads.get(key) ?? this.nodes.get(key)?.key
  }

  /** @param namespace That of the client. */
  findService(host: string, namespace?: string): KeyedObject<Service> | undefined {
    const { services } = this.objects
    const objects = services.map(({ object }) => object)
    const named = findServiceByHost(host, namespace, objects)
    return services.find(({ object }) => (named === undefined ? object.spec.clusterIP === host : object === named))
  }

  private addNode(key: string, kind: string, object?: ApiObject): void {
    const [, namespace = '', name = key] = key.split('/')
    this.nodes.set(key, { key, kind, name, namespace, object, services: [] })
  }

  private addEdge(from: string, to: string, kind: GraphEdge['kind']): void {
    if (from !== to) this.edges.getOrInsert(`${from} ${to}`, { from, to, kind })
  }

  /** A Service joins its only workload. With none or several, it is a node. */
  private addService({ key, object }: KeyedObject<Service>): void {
    const selected = this.listSelectedPods(object)
    const backends = [...new Set(selected.flatMap((pod) => this.nodes.get(pod.key) ?? []))]
    const [first] = backends
    if (first !== undefined && backends.length === 1) {
      this.serviceWorkloads.set(key, first.key)
      first.services.push({ key, object })
      return
    }
    const isOfSystem =
      isSystemKey(key) || key === 'services/default/kubernetes' || selected.some((pod) => isAddon(pod.object))
    if (first === undefined && isOfSystem) return
    this.addNode(key, 'Service', object)
    for (const backend of backends) this.addEdge(key, backend.key, 'route')
  }

  /** Returns the key of the node that shows a Service. A missing Service or one of the system gets its node here. */
  private placeService(key: string): string {
    const place = this.findPlace(key)
    if (place !== undefined) return place
    this.addNode(key, 'Service', this.objects.services.find((service) => service.key === key)?.object)
    return key
  }

  private placeDestination(caller: GraphNode, destination: string): string {
    const host = destination.replace(/:\d+$/, '')
    if (host === 'localhost' || isLoopback(host)) return caller.key
    const service = this.findService(host, caller.namespace)
    if (service !== undefined) return this.placeService(service.key)
    this.addNode(destination, 'Host')
    return destination
  }
}
