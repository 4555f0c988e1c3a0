/**
 * Decides whether a route or a call can reach a pod. It reads pod templates, and not endpoints, so its answers are the
 * same before, during and after a rollout, and a CronJob need not have run.
 */

import { evaluatePolicies } from '#api/selectors/network-policy'
import {
  recognizeGatewayController,
  recognizeIngressController,
} from '#machines/addons/ingress/controllers/recognition'
import { type HttpRoute, resolveParents } from '#machines/addons/ingress/gateways/gateway-api'
import { type Ingress, isIngressBackendPort } from '#machines/addons/ingress/ingresses/routing'
import { isBuiltInIngressController } from '#machines/addons/ingress/manifests'
import { netfilterActor } from '#machines/node/kube-proxy/netfilter'
import type { NetworkPolicyTable } from '#protocol/cni'
import { isListedHost, isPublicName } from '#protocol/external-hosts'
import type { ApiObject, core, Deployment, Pod, Service } from '#protocol/objects'
import { POD_CIDR } from '#protocol/pod-network'
import type { Cluster } from '#runtime/cluster/cluster'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import type { ObjectHistory } from '#runtime/cluster-state/queries/object-history'
import { createLister } from '#runtime/cluster-state/queries/object-reader'
import { getId, listContainers } from '#runtime/cluster-state/queries/pod-templates'
import { getTargetPort } from '#runtime/cluster-state/queries/ports'
import type { ApplicationGraph } from '#runtime/inspection/application/graph'
import type { RouteRule } from '#runtime/inspection/application/route-rules'
import { listRouteBackends, type RouteBackend, routeParent } from '#runtime/lint/references/routes'
import { podSelector } from '#runtime/lint/references/selectors'
import { mayOperatorCreate } from '#runtime/lint/references/suppliers'
import { findPolicyDenial, type Target } from '#runtime/testing/engine/warnings/denied-addresses'
import type { Call } from './calls.ts'
import { findScaling } from './workload-lines.ts'

export const DENIED = 'denied by a NetworkPolicy'
const REACHES_NO_POD = 'reaches no pod'

/** A template has no address, so these stand for any two pods, and for a load balancer in the nodes' network. */
const CLIENT_IP = '10.244.1.2'
const SERVER_IP = '10.244.2.2'
const LOAD_BALANCER_IP = '192.168.255.1'

export class Reachability {
  private readonly cluster: Cluster
  private readonly history: ObjectHistory
  private readonly graph: ApplicationGraph
  private readonly list: (resource: string) => readonly ApiObject[]
  private readonly backends: readonly RouteBackend[]
  /** The Services whose selector is wrong. Unlike the others without pods, no operator may supply theirs. */
  private readonly emptyServices: ReadonlySet<string>
  private readonly refusedRoutes: ReadonlySet<string>
  /** Undefined if the cluster's network does not enforce NetworkPolicies. */
  private readonly table: NetworkPolicyTable | undefined

  constructor(cluster: Cluster, history: ObjectHistory, graph: ApplicationGraph) {
    this.cluster = cluster
    this.history = history
    this.graph = graph
    this.list = createLister(cluster.reader)
    this.backends = listRouteBackends(this.list)
    const selectors = podSelector.resolve(history, cluster.options).filter(({ problem }) => problem !== undefined)
    this.emptyServices = new Set(selectors.map(({ from }) => getId(from)))
    const parents = Map.groupBy(routeParent.resolve(history, cluster.options), ({ from }) => getId(from))
    this.refusedRoutes = new Set([...parents].flatMap(([id, all]) => (all.every(({ problem }) => problem) ? id : [])))
    const readTable = ({ metadata }: ApiObject) => readContext(cluster.system, netfilterActor.at(metadata.name))?.policy
    this.table = this.list('nodes').map(readTable).find(Boolean)
  }

  isOutside(host: string): boolean {
    return isPublicName(host) || isListedHost(this.cluster.options.externalHosts, host) || /^[\d.]+$/.test(host)
  }

  selectsNoPod(service: Service): boolean {
    return this.emptyServices.has(getId(service))
  }

  /** Whether the route has Gateways, and none of them accepts it. */
  isRefused(route: ApiObject): boolean {
    return this.refusedRoutes.has(getId(route))
  }

  /** Says why the requests to some ports of a Service reach no pod, if they do not. */
  findServiceProblem(service: Service, ports: readonly core.ServicePort[]): string | undefined {
    if (this.selectsNoPod(service)) return REACHES_NO_POD
    const pods = this.graph.listSelectedPods(service)
    if (pods.length === 0 || service.spec.type === 'ExternalName') return undefined
    if (pods.every(({ key }) => this.isScaledToZero(key))) return `${REACHES_NO_POD}: 0 replicas`
    const lacksPort = ports.length > 0 && this.listTargets(service, ports).length === 0
    return lacksPort ? `${REACHES_NO_POD}: none has the target port` : undefined
  }

  findRouteProblem(route: ApiObject, rule: RouteRule): string | undefined {
    if (this.isRefused(route)) return REACHES_NO_POD
    const [, namespace, name = ''] = rule.service.split('/')
    const service = this.cluster.reader.find('services', name, namespace) as Service | undefined
    if (service === undefined) return mayOperatorCreate(this.history, name, namespace) ? undefined : REACHES_NO_POD
    const { problem } =
      this.backends.find(
        (each) => each.route === route && each.name === name && each.namespace === namespace && each.port === rule.port,
      ) ?? {}
    if (problem === 'RefNotPermitted') return `${REACHES_NO_POD}: no ReferenceGrant`
    if (problem === 'PortNotFound') return `${REACHES_NO_POD}: the Service has no port ${rule.port ?? ''}`.trim()
    const port = typeof rule.port === 'string' ? { name: rule.port } : { number: rule.port ?? 0 }
    const ports = (service.spec.ports ?? []).filter((each) => isIngressBackendPort(each, { name, port }))
    return this.findServiceProblem(service, ports) ?? (this.isProxyDenied(route, service, ports) ? DENIED : undefined)
  }

  isCallDenied(pod: Pod, { target, texts }: Call): boolean {
    const { table } = this
    if (table === undefined || target === undefined) return false
    // The pods behind a missing Service are unknown, and an egress rule may well select them.
    if (target.service === undefined && !this.isOutside(target.host)) return false
    const listEndpoints = (service: Service, port: number | undefined): Target[] => {
      // Without a cluster IP, a client connects directly to the ports of the server.
      if (service.spec.clusterIP === 'None' && port !== undefined) return this.listTargets(service, [{ port }])
      const ports = (service.spec.ports ?? []).filter((each) => each.protocol === 'TCP')
      return this.listTargets(service, port === undefined ? ports : ports.filter((each) => each.port === port))
    }
    // No policy sees a pod on the host network, and the node that it will get decides whom it may reach.
    if (pod.spec.hostNetwork) return false
    const client = { reader: this.cluster.reader, table, pod, ip: CLIENT_IP, texts, listEndpoints }
    return findPolicyDenial(client, target) !== undefined
  }

  private isScaledToZero(key: string): boolean {
    const workload = this.graph.nodes.get(key)?.object as Deployment | undefined
    return workload?.spec.replicas === 0 && findScaling(this.list, workload) === undefined
  }

  private listTargets(service: Service, ports: readonly core.ServicePort[]): Target[] {
    return this.graph.listSelectedPods(service).flatMap(({ object: pod }) =>
      ports.flatMap((servicePort) => {
        const wanted = getTargetPort(servicePort)
        const declared = listContainers(pod.spec).flatMap((container) => container.ports ?? [])
        const port = typeof wanted === 'number' ? wanted : declared.find(({ name }) => name === wanted)?.containerPort
        return port === undefined ? [] : { ip: SERVER_IP, port, pod }
      }),
    )
  }

  private isProxyDenied(route: ApiObject, service: Service, ports: readonly core.ServicePort[]): boolean {
    const { table, list } = this
    const proxy = (list('pods') as Pod[]).find(isBuiltInIngressController)
    const gateway = route.kind === 'Ingress' ? undefined : resolveParents(list, route as HttpRoute)[0]?.gateway
    // A route without a Gateway belongs to a service mesh, and so has no proxy of its own.
    if (table === undefined || proxy === undefined || (route.kind !== 'Ingress' && gateway === undefined)) return false
    const controller =
      gateway === undefined
        ? recognizeIngressController(list, route as Ingress)
        : recognizeGatewayController(list, gateway)
    const source = controller.isCloudLoadBalancer
      ? ({ standIn: 'load-balancer', source: undefined, sourceIp: LOAD_BALANCER_IP } as const)
      : ({ standIn: 'proxy', source: proxy, sourceIp: CLIENT_IP } as const)
    const isDenied = ({ ip, port, pod }: Target): boolean => {
      const flow = { ...source, gateway, protocol: 'TCP', port, destination: pod, destinationIp: ip } as const
      return !pod?.spec.hostNetwork && !!evaluatePolicies(table, { ...flow, clusterCIDR: POD_CIDR }, 'ingress').denial
    }
    const targets = this.listTargets(service, ports)
    return targets.length > 0 && targets.every(isDenied)
  }
}
