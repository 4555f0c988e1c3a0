/** Tests connectivity before any disruption: every Service port, its NodePort and load balancer, and DNS. */

import { INGRESS_CONTROLLER_NAME, INGRESS_NAMESPACE } from '#machines/addons/ingress/manifests'
import type { RequestResult } from '#machines/container/network/types'
import type { core, Pod, Service } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import type { RequestOptions } from '#runtime/cluster/traffic/traffic'
import { asMeasurement } from '#runtime/cluster/traffic/traffic'
import { createLister } from '#runtime/cluster-state/queries/object-reader'
import {
  getId,
  getNamespace,
  getPodSpec,
  getTemplatePod,
  selectsPod,
} from '#runtime/cluster-state/queries/pod-templates'
import { getTargetPort, isMetricsPort } from '#runtime/cluster-state/queries/ports'
import type { Workload } from '#runtime/cluster-state/queries/workloads'
import { listRouteBackends } from '#runtime/lint/references/routes'
import { admitsOnlyOwnPods, findMistakenPolicyPort } from '../queries/network-policies.ts'
import { findReferencedObject, getEndpoint, isServing, toReference } from '../queries/objects.ts'
import { isAssumed, listDependencyPaths } from '../queries/programs.ts'
import { listSelectedWorkloads, listWorkloadsWithoutPort } from '../queries/selectors.ts'
import { type Fact, type FactOf, type FailedRequest, isInformational, type TestRequest } from './facts.ts'
import type { EntryRequest } from './routes.ts'
import type { Measurement } from './types.ts'

/** A Service port that has ready pods, but to which no request can be sent. */
interface UntestedPort extends Pick<TestRequest, 'service' | 'backends'> {
  readonly reason: string
}

type Client = Pick<Workload, 'id' | 'object'>

/** A Service that selects several workloads gets this many requests, because only some may reach a wrong pod. */
const REQUESTS_TO_SHARED_SERVICE = 30

export const getClientOptions = ({ object }: Pick<Workload, 'object'>) =>
  ({ ...getNamespace(object), from: toReference(object) }) as RequestOptions
const isDenied = ({ failure }: Pick<RequestResult, 'failure'>): boolean => failure?.policies !== undefined
const hasNoProperty = ({ spec }: Service, port: core.ServicePort): boolean =>
  spec.clusterIP === 'None' || isMetricsPort(port)

/** Sends a request. Returns a list with its failure, or an empty list if it succeeds. */
export function tryRequest(cluster: Cluster, url: string, options: RequestOptions): FailedRequest[] {
  const { failure } = cluster.request(url, asMeasurement(options))
  return failure === undefined ? [] : [{ url, failure }]
}

/** Connects to a ready pod of each selected workload, and lists those that refuse although others accept. */
export function findRefusingBackends(
  cluster: Cluster,
  service: Service,
  port: core.ServicePort,
  workloads: readonly Workload[],
  source: RequestOptions,
): FactOf<'refusing-backend'>[] {
  const results = listSelectedWorkloads(service, workloads).flatMap((workload) => {
    const pod = workload.pods.find((each) => isServing(cluster, each))
    const endpoint = pod && getEndpoint(pod, getTargetPort(port))
    return endpoint ? [{ workload, pod, failure: cluster.request(`tcp://${endpoint}`, source).failure }] : []
  })
  const servers = results.filter(({ failure }) => !failure).map(({ workload }) => workload)
  return results.flatMap(({ workload, pod, failure }) =>
    failure?.error === 'refused' && servers.length > 0
      ? { type: 'refusing-backend' as const, service, port, workload, pod, failure, servers }
      : [],
  )
}

function mayPatchPods({ kubectl }: Cluster, { metadata: { namespace }, spec }: Pod): boolean {
  const user = `system:serviceaccount:${namespace}:${spec.serviceAccountName ?? 'default'}`
  const groups = ['system:serviceaccounts', `system:serviceaccounts:${namespace}`]
  return ['patch', 'update'].some((verb) => {
    const body = {
      apiVersion: 'authorization.k8s.io/v1',
      kind: 'SubjectAccessReview',
      spec: { user, groups, resourceAttributes: { namespace, verb, resource: 'pods' } },
    }
    const { object } = kubectl.request({ verb: 'create', resource: 'subjectaccessreviews.authorization.k8s.io', body })
    return (object as { readonly status?: { readonly allowed?: boolean } }).status?.allowed
  })
}

export class Connectivity {
  readonly requests: TestRequest[] = []
  readonly loadBalancerRequests: EntryRequest[] = []
  readonly untestedPorts: UntestedPort[] = []
  readonly facts: Fact[] = []
  readonly measurements: Measurement[] = []
  private readonly cluster: Cluster
  private readonly workloads: readonly Workload[]
  private readonly running: readonly Workload[]

  /**
   * @param running The workloads that have ready pods.
   * @param others The running workloads of a cluster dump, which a Service of the input may select.
   */
  constructor(
    cluster: Cluster,
    workloads: readonly Workload[],
    running: readonly Workload[],
    services: readonly Service[],
    others: readonly Workload[] = [],
  ) {
    this.cluster = cluster
    this.workloads = workloads
    this.running = [...running, ...others]
    for (const service of services) this.tryService(service)
    for (const workload of running) this.tryLookup(workload)
  }

  private skip(object: string, reason: string): void {
    this.measurements.push({ experiment: 'deploy', object, message: `not checked: ${reason}` })
  }
  /** Records that a port gets no requests. Headless Services and metrics ports only get an informational note. */
  private skipPort(service: Service, port: core.ServicePort, backends: readonly string[], reason: string): void {
    if (hasNoProperty(service, port) || backends.length === 0) this.skip(getId(service), reason)
    else this.untestedPorts.push({ service: getId(service), backends, reason })
  }

  private tryService(service: Service): void {
    const object = getId(service)
    const { selector, ports = [], type } = service.spec
    if (selector === undefined || type === 'ExternalName')
      return this.skip(object, 'the Service has no pod selector, or is an ExternalName')
    const selected = this.workloads.filter((each) =>
      [...each.pods, getTemplatePod(each.object)].some((pod) => selectsPod(service, pod)),
    )
    const backends = selected.map(({ id }) => id).filter((id) => this.running.some((workload) => workload.id === id))
    if (selected.length > 0 && backends.length === 0)
      return this.skip(object, 'the workload behind the Service has no ready pods')
    const tcpPorts = ports.filter(({ protocol }) => protocol === 'TCP')
    for (const port of ports) {
      if (tcpPorts.includes(port)) this.tryPort(service, port, backends)
      else if (tcpPorts.some((each) => each.port === port.port))
        this.skip(object, `${port.protocol} on port ${port.port}, because the check sends only TCP requests`)
      else this.skipPort(service, port, backends, `port ${port.port} uses ${port.protocol}`)
    }
  }

  private tryPort(service: Service, port: core.ServicePort, backends: readonly string[]): void {
    const { cluster } = this
    const address = this.getAddress(service, port)
    const url = `tcp://${address}`
    const { failure } = cluster.request(url)
    const needsSender = failure !== undefined && isDenied({ failure })
    const sender = needsSender
      ? this.listClients(service).find((client) => this.isAdmitted(client, url, backends))
      : undefined
    if (needsSender && sender === undefined) {
      const mistakenPolicy = hasNoProperty(service, port) ? undefined : findMistakenPolicyPort(cluster, service, port)
      const backend = this.running.find(({ id }) => id === backends[0])
      if (mistakenPolicy && backend)
        return void this.facts.push({
          type: 'unreachable-port',
          url,
          failure,
          service,
          port,
          backend,
          podPatchers: [],
          mistakenPolicy,
        })
      const reason = `NetworkPolicies allow none of the workloads in your manifests to reach port ${port.port}`
      this.skipPort(service, port, backends, reason)
      return this.tryFromOutside(service, port, backends)
    }
    const source = sender === undefined ? {} : getClientOptions(sender)
    const isHeadless = service.spec.clusterIP === 'None'
    const isShared = backends.length > 1 && !isHeadless && !isMetricsPort(port)
    const refusals = isShared ? findRefusingBackends(cluster, service, port, this.running, source) : []
    if (refusals.length > 0) return void this.facts.push(...refusals)
    const count = backends.length > 1 ? REQUESTS_TO_SHARED_SERVICE : 1
    const [failed] = Array.from({ length: count }, () => tryRequest(cluster, url, source)).flat()
    if (failed !== undefined) return this.recordUnreachable(service, port, backends, failed)
    if (backends.length === 0) return this.skip(getId(service), 'the pods behind the Service are not in your manifests')
    // The final dot saves each of the many requests three lookups in the search domains, as `ndots:5` would cause.
    const direct = isHeadless ? address.replace(':', '.:') : address
    const response = cluster.request(`http://${direct}`, asMeasurement({ ...source, timeout: '5m' }))
    const [scheme, durationMs] = response.failure === undefined ? ['http', response.durationMs] : ['tcp', 0]
    const request: TestRequest = {
      service: getId(service),
      port: port.port,
      url: `${scheme}://${direct}`,
      options: { ...source, timeout: Math.round(durationMs) + 1_000 },
      targetPort: getTargetPort(port),
      backends,
      backendsWithoutPort: (isShared ? listWorkloadsWithoutPort(service, port, this.running) : [])
        .filter(({ object }) => isAssumed(cluster, object, 'serves'))
        .map(({ id }) => id),
      sender: sender?.id,
      isHeadless,
      isMetrics: isMetricsPort(port),
    }
    this.requests.push(request)
    if (!isInformational(request)) this.tryDependencyPaths(request, address)
    this.tryFromOutside(service, port, backends)
  }

  /** Adds the requests that make the backends call a dependency which has `paths`. */
  private tryDependencyPaths(request: TestRequest, address: string): void {
    const backends = this.running.filter(({ id }) => request.backends.includes(id))
    const covered = request.url.startsWith('http:') ? ['/'] : []
    for (const path of listDependencyPaths(this.cluster, backends, covered)) {
      const url = `http://${address}${path}`
      const { failure, durationMs } = this.cluster.request(url, asMeasurement({ ...request.options, timeout: '5m' }))
      const options = { ...request.options, timeout: Math.round(durationMs) + 1_000 }
      if (failure === undefined) this.requests.push({ ...request, url, path, options })
      // The rule `dependency` reports a call that fails.
      else if (failure.dependency === undefined)
        this.skip(request.service, `the path ${path} of dependsOn on port ${request.port}, because ${failure.reason}`)
    }
  }

  /** Lists who may send requests to the Service. The ingress controller is a client only if a route leads there. */
  private listClients({ metadata }: Service): Client[] {
    const { cluster } = this
    const object = findReferencedObject(cluster, 'deployments', INGRESS_CONTROLLER_NAME, INGRESS_NAMESPACE)
    const isRouted = listRouteBackends(createLister(cluster.reader)).some(
      ({ name, namespace }) => name === metadata.name && namespace === metadata.namespace,
    )
    const hasController = cluster.options.ingress && object?.status?.readyReplicas
    return isRouted && hasController ? [...this.running, { id: getId(object), object }] : [...this.running]
  }

  private tryFromOutside(service: Service, port: core.ServicePort, backends: readonly string[]): void {
    const { type, healthCheckNodePort } = service.spec
    const [backend] = backends
    if (backend === undefined) return
    const pods = this.running.filter(({ id }) => backends.includes(id)).flatMap((each) => each.pods)
    // A load balancer's health checks avoid the nodes that have no local endpoint.
    const isUsed = (node: string) => !healthCheckNodePort || pods.some(({ spec }) => spec.nodeName === node)
    const { nodePort } = port
    const requests = this.cluster
      .get('nodes')
      .filter(({ metadata }) => nodePort !== undefined && isUsed(metadata.name))
      .flatMap(({ metadata }) => tryRequest(this.cluster, `tcp://${metadata.name}:${nodePort}`, { from: 'outside' }))
    const [failed] = requests
    if (failed === undefined || nodePort === undefined) return this.tryLoadBalancer(service, port)
    if (type === 'LoadBalancer' && isDenied(failed) && admitsOnlyOwnPods(this.cluster, service, port))
      this.facts.push({ type: 'failed-route', ...failed, route: service, service, port })
    else this.facts.push({ type: 'unreachable-node-port', service, nodePort, backend, requests })
  }

  /** Without a cloud, a Service gets no load balancer, and its node ports are the way in. */
  private tryLoadBalancer(service: Service, port: core.ServicePort): void {
    const [address] = service.status?.loadBalancer?.ingress ?? []
    if (address === undefined || isMetricsPort(port)) return
    const url = `tcp://${address.ip ?? address.hostname}:${port.port}`
    const options = { from: 'outside', timeout: 1_000 }
    const [failed] = tryRequest(this.cluster, url, options)
    if (failed === undefined) this.loadBalancerRequests.push({ url, options, entry: getId(service), service })
    // A load balancer may be internal, or admit only some addresses.
    else this.skip(getId(service), `port ${port.port} of its load balancer, because ${failed.failure.reason}`)
  }

  /** Returns the `host:port` to connect to. For a headless Service, that is its DNS name and the target port. */
  private getAddress({ metadata, spec }: Service, { name, port }: core.ServicePort): string {
    if (spec.clusterIP !== 'None') return `${spec.clusterIP}:${port}`
    const [subset] = this.cluster.get('endpoints', metadata.name, { namespace: metadata.namespace })?.subsets ?? []
    const targetPort = subset?.ports?.find((each) => each.name === name)?.port ?? port
    return `${metadata.name}.${metadata.namespace}.svc.cluster.local:${targetPort}`
  }

  private isAdmitted(client: Client, url: string, backends: readonly string[]): boolean {
    // NetworkPolicies always allow traffic from a pod's own node, so these clients could lose access when the pod
    // moves.
    if (backends.includes(client.id) || getPodSpec(client).hostNetwork) return false
    const result = this.cluster.request(url, asMeasurement(getClientOptions(client)))
    return !isDenied(result) && result.failure?.hop !== 'dns'
  }

  private recordUnreachable(service: Service, port: core.ServicePort, [id]: readonly string[], failed: FailedRequest) {
    const backend = this.running.find((each) => each.id === id)
    const isPatcher = ({ object }: Workload) =>
      object.metadata.namespace === service.metadata.namespace && mayPatchPods(this.cluster, getTemplatePod(object))
    const podPatchers = backend === undefined ? this.workloads.filter(isPatcher) : []
    this.facts.push({ type: 'unreachable-port', ...failed, service, port, backend, podPatchers })
  }

  private tryLookup(workload: Workload): void {
    const { dnsPolicy, hostNetwork } = getPodSpec(workload)
    // These pods do not use cluster DNS. If they refer to a Service by name, the table of references has the failure.
    if (dnsPolicy !== 'ClusterFirstWithHostNet' && (hostNetwork || dnsPolicy !== 'ClusterFirst')) return
    const url = 'kubernetes.default.svc.cluster.local'
    // Only the lookup matters, so the request goes to the discard port.
    const { ip, failure } = this.cluster.request(`tcp://${url}:9`, getClientOptions(workload))
    if (ip === '' && failure !== undefined) this.facts.push({ type: 'failed-lookup', workload, url, failure })
  }
}
