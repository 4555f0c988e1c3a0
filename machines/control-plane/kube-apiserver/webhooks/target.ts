/** Finds where the call of a webhook goes (decision 80). */

import { cleanPath } from '#base/clean-path'
import { nodeNetworkActor } from '#protocol/cni'
import { isFakeNode } from '#protocol/kwok'
import type { Node, Service } from '#protocol/objects'
import { ROUTER_ADDRESS } from '#protocol/router'
import type { ApiserverFlags } from '../flags.ts'
import { chooseEndpoint } from '../pod-subresources/proxy-location.ts'
import { getResourceCache, type WatchCache } from '../watch-cache/watch-cache.ts'
import type { Webhook, WebhookTarget } from './types.ts'

export interface WebhookClient {
  readonly cache: WatchCache
  readonly flags: ApiserverFlags
}

/**
 * @param host The host of the API server.
 * @param seed Selects one of a Service's endpoints.
 */
export function resolveWebhookTarget(
  client: WebhookClient,
  host: string,
  { clientConfig, timeoutSeconds }: Webhook,
  seed: number,
): WebhookTarget {
  const query = `?timeout=${timeoutSeconds}s`
  // client-go applies `path.Join` to the path. envtest relies on that, because it writes URLs such as `host//validate`.
  if (clientConfig.service === undefined)
    return {
      url: `${clientConfig.url?.replace(/^(https:\/\/[^/]*)(.*)/, (_, origin, path) => origin + cleanPath(path))}${query}`,
    }
  const { namespace, name, port = 443, path } = clientConfig.service
  const url = `https://${name}.${namespace}.svc:${port}${cleanPath(path)}${query}`
  return { url, ...routeToService(client, host, { namespace, name, port }, seed) }
}

/** As with kubeadm, the API server dials the Service's cluster IP (`ResolveCluster`). */
function routeToService(
  { cache, flags: { hostNetwork } }: WebhookClient,
  host: string,
  { namespace, name, port }: { readonly namespace: string; readonly name: string; readonly port: number },
  seed: number,
): Omit<WebhookTarget, 'url'> {
  const key = `${namespace}/${name}`
  const service = getResourceCache(cache, 'services').objects.get(key) as Service | undefined
  if (service === undefined) return { dialError: `service "${name}" not found` }
  const { type, clusterIP = '', ports, internalTrafficPolicy } = service.spec
  if (type === 'ExternalName') return {}
  if (clusterIP === 'None') return { dialError: 'cannot route to service with ClusterIP "None"' }
  if (!ports?.some((each) => each.port === port))
    return { dialError: `no service port ${port} found for service "${name}"` }
  const serviceAddress = `${clusterIP}:${port}`
  const tcpPort = ports.find((each) => each.port === port && each.protocol === 'TCP')
  const endpoint = tcpPort && chooseEndpoint(cache, key, tcpPort.name ?? '', seed)
  const node = getResourceCache(cache, 'nodes').objects.get(endpoint?.node ?? '') as Node | undefined
  if (node !== undefined && isFakeNode(node)) return {}
  // No host has a rule for a port that lacks TCP, so such a packet leaves for the router as it is.
  if (hostNetwork !== undefined && (hostNetwork.hasKubeProxy || tcpPort === undefined)) {
    const source = {
      ip: hostNetwork.ip,
      firstHop: hostNetwork.hasKubeProxy ? nodeNetworkActor.at(host) : ROUTER_ADDRESS,
    }
    return { route: { source, destination: { host: clusterIP, port }, serviceAddress } }
  }
  // Without kube-proxy on its host, the API server chooses the endpoint. Borrowing the rules of some node would make
  // the call depend on a node that it does not pass in a real cluster.
  if (endpoint === undefined) return { dialError: formatRefusal(serviceAddress) }
  // Whether a `Local` Service answers depends on the node through which the platform sends the call.
  if (hostNetwork === undefined || internalTrafficPolicy === 'Local') return {}
  const firstHop = node === undefined ? ROUTER_ADDRESS : nodeNetworkActor.at(node.metadata.name)
  const destination = { host: endpoint.ip, port: endpoint.port }
  return { route: { source: { ip: hostNetwork.ip, firstHop }, destination, pod: endpoint.target, serviceAddress } }
}

export const formatRefusal = (address: string): string => `dial tcp ${address}: connect: connection refused`
