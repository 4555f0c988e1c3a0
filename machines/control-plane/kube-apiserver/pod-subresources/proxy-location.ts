/**
 * Resolves the target of a proxy or port-forward request (`ResourceLocation` in pkg/registry/core/pod/strategy.go and
 * pkg/registry/core/service/storage). Pods and Services are addressed as `web`, `web:80` or `https:web:443`.
 */

import { deriveRandom } from '#actor-model/contract'
import type { ApiRequest, Status } from '#protocol/api'
import { getRuntimeAddress, type RuntimeAddress } from '#protocol/container-runtimes'
import { kubeletActor } from '#protocol/kubelet'
import { type ProxiedMessage, toEndpointTarget } from '#protocol/network'
import type { Endpoints, Node, Pod, Service } from '#protocol/objects'
import { newBadRequest, newFailureStatus, newNotFound } from '../statuses.ts'
import { getResourceCache, type WatchCache } from '../watch-cache/watch-cache.ts'
import { KUBELET_PORT } from './kubelet-connection.ts'

export interface PodProxyTarget {
  /** The container runtime of the pod's node. Undefined if the address is outside the cluster. */
  readonly runtime: RuntimeAddress | undefined
  /** Set instead of `runtime` if the target is a kubelet. */
  readonly kubelet?: string
  readonly ip: string
  readonly port: number
  /** The node of a Service's endpoint. */
  readonly node?: string | undefined
  /** The pod of a Service's endpoint, as `Pod/namespace/name`. */
  readonly target?: string
}
/** The HTTP path to request and, for port forwarding, the port. */
export interface PodProxyOptions {
  readonly path: string
  readonly port?: number
  readonly message?: ProxiedMessage | undefined
}

/** @param seed Selects one of a Service's endpoints. */
export function resolveProxyTarget(cache: WatchCache, request: ApiRequest, seed: number): PodProxyTarget | Status {
  const { resource, namespace, name: id = '', subresource, body } = request
  const [name, port] = subresource === 'proxy' ? splitSchemeNamePort(id) : [id, `${(body as PodProxyOptions).port}`]
  const key = `${namespace}/${name}`
  if (resource === 'nodes') return resolveKubelet(cache, name, Number(port || KUBELET_PORT))
  if (resource === 'services') return resolveServiceEndpoint(cache, key, { id, name, port }, seed)
  const pod = getResourceCache(cache, 'pods').objects.get(key) as Pod | undefined
  if (pod === undefined) return newNotFound('pods', name)
  const ip = pod.status?.podIP
  if (!ip) return newBadRequest('address not allowed')
  return { runtime: findRuntime(cache, pod.spec.nodeName), ip, port: port === '' ? getDefaultPort(pod) : Number(port) }
}

function resolveKubelet(cache: WatchCache, name: string, port: number): PodProxyTarget | Status {
  const node = getResourceCache(cache, 'nodes').objects.get(name) as Node | undefined
  if (node === undefined) return newNotFound('nodes', name)
  const ip = node.status?.addresses?.[0]?.address ?? name
  return { runtime: undefined, ip, port, ...(port === KUBELET_PORT ? { kubelet: kubeletActor.at(name) } : {}) }
}

function findRuntime(cache: WatchCache, nodeName: string | undefined): string | undefined {
  if (nodeName === undefined) return undefined
  const node = getResourceCache(cache, 'nodes').objects.get(nodeName) as Node | undefined
  return getRuntimeAddress(nodeName, node?.status?.nodeInfo?.containerRuntimeVersion)
}

/** Parses `[scheme:]name[:port]`, like upstream's `SplitSchemeNamePort`. */
function splitSchemeNamePort(id: string): readonly [name: string, port: string] {
  const parts = id.split(':')
  const [name = '', port = ''] = parts.length === 3 ? parts.slice(1) : parts
  return [name, port]
}

const HTTP_PORT = 80
const getDefaultPort = ({ spec }: Pod): number =>
  spec.containers.flatMap(({ ports }) => ports ?? [])[0]?.containerPort ?? HTTP_PORT

interface ServicePortRef {
  readonly id: string
  readonly name: string
  readonly port: string
}

/** Picks an endpoint of a Service port, which is identified by number or name. */
function resolveServiceEndpoint(
  cache: WatchCache,
  key: string,
  { id, name, port }: ServicePortRef,
  seed: number,
): PodProxyTarget | Status {
  const service = getResourceCache(cache, 'services').objects.get(key) as Service | undefined
  if (service === undefined) return newNotFound('services', name)
  const servicePort = service.spec.ports?.find((candidate) => `${candidate.port}` === port)
  if (/^\d+$/.test(port) && servicePort === undefined)
    return newUnavailable(`no service port ${port} found for service ${JSON.stringify(name)}`)
  const portName = servicePort === undefined ? port : (servicePort.name ?? '')
  if (!getResourceCache(cache, 'endpoints').objects.has(key)) return newNotFound('services', name)
  return chooseEndpoint(cache, key, portName, seed) ?? newUnavailable(`no endpoints available for service "${id}"`)
}

/** Returns one of the ready endpoints of a Service's port, chosen by the seed. An unnamed port has the name `''`. */
export function chooseEndpoint(
  cache: WatchCache,
  key: string,
  portName: string,
  seed: number,
): PodProxyTarget | undefined {
  const endpoints = getResourceCache(cache, 'endpoints').objects.get(key) as Endpoints | undefined
  const targets = (endpoints?.subsets ?? []).flatMap(({ addresses = [], ports = [] }) =>
    ports
      .filter((candidate) => (candidate.name ?? '') === portName)
      .flatMap((candidate) =>
        addresses.map(({ ip, nodeName, targetRef }) => ({
          runtime: findRuntime(cache, nodeName),
          ip,
          port: candidate.port,
          node: nodeName,
          ...toEndpointTarget(targetRef),
        })),
      ),
  )
  return targets[deriveRandom(seed, 'endpoint') % targets.length]
}

const newUnavailable = (message: string): Status => newFailureStatus(503, 'ServiceUnavailable', message)
