/** The rule for the hosts of the cluster that a container's variables, flags and configuration files name. */

import { getSchemePort, splitServiceUrl } from '#base/net/service-url'
import { HTTP_ROUTES, listRouteHostnames } from '#machines/addons/ingress/gateways/gateway-api'
import { INGRESSES, type Ingress } from '#machines/addons/ingress/ingresses/routing'
import { listProjections } from '#machines/node/kubelet/pod/references'
import { isListedHost, isPublicName } from '#protocol/external-hosts'
import { objectKey, type Pod, type Service } from '#protocol/objects'
import { type ConfigurationText, listConfiguration } from '#runtime/cluster-state/queries/configuration'
import { listConfiguredAddresses } from '#runtime/cluster-state/queries/configured-hosts'
import {
  findServiceByHost,
  type HostMention,
  isAddressVariable,
  listHostMentions,
  mayBeDestination,
  OPEN_DEFAULT,
  SERVICE_SUFFIX,
} from '#runtime/cluster-state/queries/dependencies'
import type { ObjectHistory } from '#runtime/cluster-state/queries/object-history'
import { selectsPod } from '#runtime/cluster-state/queries/pod-templates'
import {
  defineReferenceRule,
  describeMissingService,
  formatAlternatives,
  listPodTemplates,
  listVersionsOf,
  type ReferenceOptions,
} from './reference.ts'
import { mayOperatorCreate } from './suppliers.ts'

/** Variables that say how a server is reached or where it listens, or that name an image such as `postgres:16`. */
const NO_DESTINATION_VARIABLE =
  /(^|_)(bind|listen|public|virtual|v|trusted|redirect|callback|image)(_|host|$)|^host(name)?$/i
/** A single word is a host only in a variable such as `DB_HOST`. In `WEB_SERVER`, it may name a product. */
const HOST_VARIABLE = /host$|(db|database|sql|postgres|mongo|redis)_(hosts|host_?name|server|addr|address)$/i
/** A connection string of libpq or ADO.NET, such as `Server=db;Database=shop`, has both of these keys. */
const HOST_KEY = /(^|[; ])(host|server|data source)=$/i
const DATABASE_KEY = /\b(dbname|database|initial catalog)=/i
/** Such as `Redis__ConnectionString`, `ConnectionStrings__Cache` or `REDIS_CONFIGURATION`. */
const CONNECTION_VARIABLE = /conn(ection)?_?str|(redis|valkey)_*(conn(ection)?|config(uration)?)$/i
/** A connection string without a scheme starts with its servers. The options after them may have a password. */
const LEADING_SERVERS = /^([\w.-]+:\d+, ?)*$/
const LIST_VARIABLE = /(hosts|brokers?|nodes|peers|addrs|addresses|endpoints|dsn)$/i
/** The values that stand in the place of a host, and the names that are local to every pod. */
const NO_HOST =
  /^(true|false|yes|no|on|off|none|null|nil|auto|all|any|default|disabled|unused|local|placeholder|unix|localhost(\..*)?)$/
/** Domains for private networks and for examples. `shop.local` is no attempt to name the Service `shop`. */
export const PRIVATE_DOMAIN = /^(local|localhost|localdomain|lan|home|corp|intranet|consul|test|example|invalid|tld)$/
const REPLICA_NAME = /^(.+)-\d+$/

/** Whether the form of a word and the name of its variable leave no doubt that the word is a host. */
function isHost(mention: HostMention): boolean {
  const { name, text, scheme, host, port, prefix } = mention
  if (!mayBeDestination(mention) || NO_DESTINATION_VARIABLE.test(name)) return false
  // A final dash is the start of a pattern, such as `shard-%d`.
  if (NO_HOST.test(host) || host.endsWith('-') || OPEN_DEFAULT.test(prefix)) return false
  const suggestsAddress = isAddressVariable(name) || HOST_VARIABLE.test(name) || LIST_VARIABLE.test(name)
  if (SERVICE_SUFFIX.test(host)) return (scheme ?? port) !== undefined || suggestsAddress
  // A whole file in a variable may define names of its own, as the upstreams of nginx are.
  if (text.includes('\n')) return false
  if (HOST_KEY.test(prefix) && DATABASE_KEY.test(text)) return true
  if (scheme !== undefined) return (port ?? getSchemePort(scheme)) !== undefined
  if (port !== undefined) return suggestsAddress || (CONNECTION_VARIABLE.test(name) && LEADING_SERVERS.test(prefix))
  return text === host && HOST_VARIABLE.test(name)
}

/** Returns the Service for which a host is meant, or undefined if the host may be outside the cluster. */
function findIntendedService(history: ObjectHistory, host: string, from: string | undefined) {
  const labels = host.replace(SERVICE_SUFFIX, '').split('.')
  const [name = '', namespace] = labels.slice(-2)
  if (namespace === undefined) return { name, namespace: from }
  if (SERVICE_SUFFIX.test(host)) return { name, namespace }
  const isReplica = REPLICA_NAME.test(labels[0] as string)
  if (isPublicName(host) || labels.length > (isReplica ? 3 : 2)) return undefined
  if (history.find('namespaces', namespace)) return { name, namespace }
  if (PRIVATE_DOMAIN.test(namespace)) return undefined
  if (history.list('services').some(({ metadata }) => metadata.name === name)) return { name, namespace }
  // In `db-0.db`, the second label names the Service.
  const isOwnReplica =
    isReplica && history.find('statefulsets.apps', name.replace(REPLICA_NAME, '$1'), from) !== undefined
  return isOwnReplica ? { name: namespace, namespace: from } : undefined
}

interface KnownHosts {
  readonly services: readonly Service[]
  /** The names that resolve without a Service. */
  readonly otherHosts: readonly string[]
  /** Lists the pods that may have the hostname under the Service. Returns undefined if they are not known. */
  listPods(service: Service, hostname: string): readonly Pod[] | undefined
}

/** Whether no Service, pod, host alias, search domain or name server gives the client an address for the host. */
export function isUnknownHost(client: Pod, host: string, known: KnownHosts): boolean {
  const { hostAliases = [], dnsConfig } = client.spec
  if (dnsConfig?.searches?.length || dnsConfig?.nameservers?.length) return false
  const aliases = hostAliases.flatMap(({ hostnames = [] }) => hostnames)
  if (isListedHost([...known.otherHosts, ...aliases], host)) return false
  const service = findServiceByHost(host, client.metadata.namespace, known.services)
  if (service === undefined) return true
  const hostname = findPodHostname(host, service)
  if (hostname === undefined || !service.spec.selector) return false
  const pods = known.listPods(service, hostname)
  return pods !== undefined && !pods.some((pod) => selectsPod(service, pod) && pod.spec.hostname === hostname)
}

/** Returns `db-0` for `db-0.db`, and undefined for a name of the Service itself. */
export function findPodHostname(host: string, { metadata }: Service): string | undefined {
  const [label] = host.split('.')
  return label === metadata.name ? undefined : label
}

/** Lists the templates behind a Service. A StatefulSet may grow, so it has the replica with any index. */
function listPossiblePods(history: ObjectHistory, service: Service, hostname: string): Pod[] | undefined {
  const selected = listPodTemplates(history).filter(({ pod }) => selectsPod(service, pod))
  // A selector that matches nothing has a rule of its own.
  if (selected.length === 0 || mayOperatorCreate(history, hostname, service.metadata.namespace)) return undefined
  return selected.map(({ workload: { kind, metadata }, pod }) => {
    const isReplica = kind === 'StatefulSet' && metadata.name === REPLICA_NAME.exec(hostname)?.[1]
    return isReplica ? { ...pod, spec: { ...pod.spec, hostname } } : pod
  })
}

function listOtherHosts(history: ObjectHistory, pod: Pod, options: ReferenceOptions): string[] {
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
  return [...hosts, hostname, `${hostname}-0`]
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
  const services = history.list('services') as Service[]
  const service = findServiceByHost(host, pod.metadata.namespace, services)
  if (service !== undefined && findPodHostname(host, service) === undefined)
    return { problem: port && findPortProblem(history, service, port) }
  const isUnknown = isUnknownHost(pod, host, {
    services,
    otherHosts: listOtherHosts(history, pod, options),
    listPods: (each, hostname) => listPossiblePods(history, each, hostname),
  })
  if (!isUnknown) return { problem: undefined }
  if (service !== undefined) return { problem: `the Service ${objectKey(service)} selects no pod with that hostname` }
  const intended = findIntendedService(history, host, pod.metadata.namespace)
  if (intended === undefined) return undefined
  const { name, namespace } = intended
  if (mayOperatorCreate(history, name, namespace)) return { problem: undefined }
  return describeMissingService(history, name, namespace)
}

/** A URL, up to the next one of a list, or a DSN such as `user:password@tcp(db:3306)/shop`. */
const URL_OR_DSN = /(?:\b[a-z][\w+]{1,24}:\/\/|^\w+:)(?:(?!,\w+:\/\/)[^\s"'])*/g

/** A part of an unescaped password, such as `p@ss/word`, would otherwise be reported as a host. */
function removeCredentials(url: string): string {
  if (!url.includes('@')) return url
  const { scheme, address } = splitServiceUrl(url)
  return scheme === '' ? address : `${scheme}://${address}`
}

export const omitCredentials = (setting: ConfigurationText): ConfigurationText => ({
  ...setting,
  text: setting.text.trim().replace(URL_OR_DSN, removeCredentials),
})

/** Python's `socket.create_connection(('db', 5432))`, with which a script waits for a server. */
const SOCKET_CALL = /\b(?:create_connection|connect|connect_ex)\(\s*\(\s*\\?["']([\w.-]+)\\?["'],\s*(\d+)\s*\)/g

const listSocketAddresses = (command: ConfigurationText): ConfigurationText[] =>
  [...command.text.matchAll(SOCKET_CALL)].map(([, host, port]) => ({ ...command, text: `tcp://${host}:${port}` }))

/** Lists the hosts to which the pod's settings say that it connects. */
export function listHosts(history: Pick<ObjectHistory, 'find' | 'list'>, pod: Pod): HostMention[] {
  // The files of Secrets are mostly keys and credentials for what is outside the cluster.
  const volumes =
    pod.spec.volumes?.filter((each) => listProjections(each).every(({ kind }) => kind === 'configmap')) ?? []
  const object: Pod = { ...pod, spec: { ...pod.spec, volumes } }
  const texts = listConfiguration({ reader: history }, { object })
  const variables = texts.filter(({ kind }) => kind === 'variable')
  const others = texts.filter(({ kind }) => kind === 'file' || kind === 'argument')
  const commands = texts.filter(({ kind }) => kind === 'command')
  return [...variables, ...listConfiguredAddresses(others), ...commands.flatMap(listSocketAddresses)]
    .flatMap((each) => listHostMentions(omitCredentials(each)))
    .filter(isHost)
}

export const clusterHost = defineReferenceRule({
  id: 'dependency',
  resolve: (history, options) =>
    listPodTemplates(history).flatMap(({ workload, pod }) =>
      listHosts(history, pod).flatMap((mention) => {
        const result = resolveHost(history, pod, mention, options)
        if (result === undefined) return []
        const { host, port, origin } = mention
        const address = port ? `${host}:${port}` : host
        return { from: workload, claim: `names ${address} in ${origin}`, address, ...result }
      }),
    ),
  fix:
    'Correct the address, or list a host outside the test in the cluster option externalHosts. ' +
    "If the program works without the host, set this warning's ID to 'off' in the option warnings.",
})
