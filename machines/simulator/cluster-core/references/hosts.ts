/** The rule for the hosts of the cluster that a container's variables name. */
import { HTTP_ROUTES, listRouteHostnames } from '#addons/ingress/gateway-api'
import { INGRESSES, type Ingress } from '#addons/ingress/routing'
import { getSchemePort } from '#base/net/service-url'
import { isPublicName } from '#protocol/external-hosts'
import { objectKey, type Pod, type Service } from '#protocol/objects'
import { listConfiguration } from '../queries/configuration.ts'
import {
  findServiceByHost,
  type HostMention,
  isAddressVariable,
  listHostMentions,
  mayBeDestination,
  mayResolveWithoutService,
  OPEN_DEFAULT,
  SERVICE_SUFFIX,
} from '../queries/dependencies.ts'
import type { ObjectHistory } from '../queries/object-history.ts'
import { listContainers } from '../queries/pod-templates.ts'
import {
  describeMissingService,
  formatAlternatives,
  listPodTemplates,
  listVersionsOf,
  type ReferenceOptions,
  type ReferenceRule,
} from './rule.ts'
import { mayOperatorCreate } from './suppliers.ts'

/** Variables that say how a server is reached or where it listens, or that name an image such as `postgres:16`. */
const NO_DESTINATION_VARIABLE =
  /(^|_)(bind|listen|public|virtual|v|trusted|redirect|callback|image)(_|host|$)|^host(name)?$/i
/** A single word is a host only in a variable such as `DB_HOST`. In `WEB_SERVER`, it may name a product. */
const HOST_VARIABLE = /host$|(db|database|sql|postgres|redis)_(hostname|server|addr|address)$/i
const LIST_VARIABLE = /(hosts|brokers?|nodes|peers|addrs|addresses|endpoints|dsn)$/i
/** The values that stand in the place of a host, and the names that are local to every pod. */
const NO_HOST =
  /^(true|false|yes|no|on|off|none|null|nil|auto|all|any|default|disabled|unused|local|placeholder|unix|localhost(\..*)?)$/
/** Domains for private networks and for examples. `shop.local` is no attempt to name the Service `shop`. */
const PRIVATE_DOMAIN = /^(local|localhost|localdomain|lan|home|corp|intranet|consul|test|example|invalid|tld)$/

/** Whether the form of a word and the name of its variable leave no doubt that the word is a host. */
function isHost(mention: HostMention): boolean {
  const { name, text, scheme, host, port, prefix } = mention
  if (!mayBeDestination(mention) || NO_DESTINATION_VARIABLE.test(name)) return false
  if (NO_HOST.test(host) || OPEN_DEFAULT.test(prefix)) return false
  const suggestsAddress = isAddressVariable(name) || HOST_VARIABLE.test(name) || LIST_VARIABLE.test(name)
  if (SERVICE_SUFFIX.test(host)) return (scheme ?? port) !== undefined || suggestsAddress
  // A whole file in a variable may define names of its own, as the upstreams of nginx are.
  if (text.trim().includes('\n')) return false
  if (scheme !== undefined) return (port ?? getSchemePort(scheme)) !== undefined
  if (port !== undefined) return suggestsAddress
  return text === host && HOST_VARIABLE.test(name)
}

/** Returns the Service for which a host is meant, or undefined if the host may be outside the cluster. */
function findIntendedService(history: ObjectHistory, host: string, from: string | undefined) {
  const labels = host.replace(SERVICE_SUFFIX, '').split('.')
  const [name = '', namespace] = labels.slice(-2)
  if (namespace === undefined) return { name, namespace: from }
  if (SERVICE_SUFFIX.test(host)) return { name, namespace }
  const isReplica = /-\d+$/.test(labels[0] as string)
  if (isPublicName(host) || labels.length > (isReplica ? 3 : 2)) return undefined
  if (history.find('namespaces', namespace)) return { name, namespace }
  if (PRIVATE_DOMAIN.test(namespace)) return undefined
  if (history.list('services').some(({ metadata }) => metadata.name === name)) return { name, namespace }
  // In `db-0.db`, the second label names the Service.
  const isOwnReplica = isReplica && history.find('statefulsets.apps', name.replace(/-\d+$/, ''), from) !== undefined
  return isOwnReplica ? { name: namespace, namespace: from } : undefined
}

/** Whether something other than a Service may give the pod an address for the host. */
function mayResolveOtherwise(history: ObjectHistory, pod: Pod, host: string, options: ReferenceOptions): boolean {
  const { hostname = pod.metadata.name } = pod.spec
  const hosts = [
    ...options.externalHosts,
    ...history.list('nodes').map(({ metadata }) => metadata.name),
    ...history
      .list(INGRESSES)
      .flatMap(({ spec }: Ingress) => spec?.rules ?? [])
      .flatMap((rule) => rule.host ?? []),
    ...history.list(HTTP_ROUTES).flatMap(listRouteHostnames),
  ]
  // The first replica of a StatefulSet finds its own name in /etc/hosts, as a bare pod does.
  return mayResolveWithoutService(pod, host, [...hosts, hostname, `${hostname}-0`])
}

function findPortProblem(history: ObjectHistory, service: Service, port: string): string | undefined {
  const versions = listVersionsOf(history, 'services', objectKey(service)) as Service[]
  // Without a cluster IP, a client connects directly to the ports of the server.
  if (versions.some(({ spec }) => spec.clusterIP === 'None' || spec.type === 'ExternalName')) return undefined
  const ports = versions.flatMap(({ spec }) => spec.ports ?? []).map((each) => String(each.port))
  if (ports.includes(port)) return undefined
  return `the Service ${objectKey(service)} never had that port ${formatAlternatives('ports', port, ports)}`
}

/** Returns undefined if the host is not known to belong to the cluster. */
function resolveHost(history: ObjectHistory, pod: Pod, { host, port }: HostMention, options: ReferenceOptions) {
  const service = findServiceByHost(host, pod.metadata.namespace, history.list('services') as Service[])
  if (service !== undefined) {
    const namesPod = host.split('.')[0] !== service.metadata.name
    return { problem: port === undefined || namesPod ? undefined : findPortProblem(history, service, port) }
  }
  const intended = findIntendedService(history, host, pod.metadata.namespace)
  if (intended === undefined) return undefined
  const { name, namespace } = intended
  const mayResolve = mayResolveOtherwise(history, pod, host, options) || mayOperatorCreate(history, name, namespace)
  return { problem: mayResolve ? undefined : describeMissingService(history, name, namespace) }
}

function listHosts(history: ObjectHistory, pod: Pod): HostMention[] {
  const containers = listContainers(pod.spec)
    .filter(({ env, envFrom }) => env ?? envFrom)
    .map(({ name, env = [], envFrom = [] }) => ({ name, env, envFrom }))
  const object: Pod = { ...pod, spec: { containers } }
  return listConfiguration({ reader: history }, { object }).flatMap(listHostMentions).filter(isHost)
}

export const clusterHost: ReferenceRule = {
  resolve: (history, options) =>
    listPodTemplates(history).flatMap(({ workload, pod }) =>
      listHosts(history, pod).flatMap((mention) => {
        const result = resolveHost(history, pod, mention, options)
        if (result === undefined) return []
        const { host, port, origin } = mention
        return { from: workload, claim: `names ${port ? `${host}:${port}` : host} in ${origin}`, ...result }
      }),
    ),
  fix: 'Correct the address. If the host exists outside the test, list it in the cluster option externalHosts.',
}
