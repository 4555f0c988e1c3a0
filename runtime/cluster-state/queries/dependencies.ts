/** Finds the addresses of Services in the settings of a workload. */

import { groupBy } from '#actor-model/base/collections'
import { getSchemePort, parseServiceUrl } from '#base/net/service-url'
import type { ApiObject, Pod, Service } from '#protocol/objects'
import { type ConfigurationText, listConfiguration, listPortMentions } from './configuration.ts'
import { isMisspeltHost } from './misspelt-hosts.ts'
import { getTemplatePod, selectsPod } from './pod-templates.ts'
import type { SettingSource } from './settings.ts'
import type { Workload } from './workloads.ts'

/** An optional scheme, which ends in three slashes for gRPC's `dns:///`, credentials, a host name, and a port. */
const ADDRESS_PATTERN =
  /(?:\b([a-zA-Z][\w+]{1,24}):\/\/(?:[^\s/@]*@|(?<=dns:\/\/)\/)?|@(?=[\w.-]+:\d)|(?<![\w./$})*@:-]))([a-z][a-z0-9._-]{0,250})(?::(\d{2,5}))?(?![\w.:@$({-])/g
/** Schemes that are followed by the name of a bucket or a file, and not by a host. */
const STORAGE_SCHEME = /^(s3[an]?|gc?s|az|azblob|oss|file|unix|sqlite3?)$/
/** Schemes that are followed by a host, although they have no default port in `getSchemePort`. */
const NETWORK_SCHEME = /^(tcp|dns|grpcs?|h2c|bolt|neo4j|clickhouse|cassandra|pulsar|smtps|s?ftp|ssh)(\+|$)/
/** The start of a default value, as in `${DB_URL:jdbc:mysql://db}`, which a variable may override. */
export const OPEN_DEFAULT = /\$\{[\w.]+:[^}\n]*$/
const ADDRESS_VARIABLE_SUFFIXES = ['HOST', 'PGHOST', 'ADDR', 'ADDRESS', 'URL', 'URI', 'ENDPOINT', 'SERVER', 'SERVERS']
const splitWords = (variable: string): string[] => variable.split(/[_.-]|(?<=[a-z])(?=[A-Z])/)
/** Whether the last word of a name such as `DB_HOST` or `apiUrl` suggests that the value is an address. */
export const isAddressVariable = (name = ''): boolean =>
  ADDRESS_VARIABLE_SUFFIXES.includes(splitWords(name).at(-1)?.toUpperCase() ?? '')

/** The name of a setting in a file or command, as in `host: `, `"url": "` or `--db-host=`. */
const TRAILING_KEY = /([\w.-]+)["']?[ \t]*[:=][ \t]*["']?$/
/** The name of a setting whose list of URLs is still open, as in `origins: [http://a, `. */
const LIST_KEY = /([\w.-]+)["']?[ \t]*[:=][\s"'[-]*(?:\w+:\/\/[^\s,"']+[\s,"'][\s,"'-]*)*$/
const MAX_PREFIX_LENGTH = 60

export interface Dependency extends Pick<ConfigurationText, 'origin' | 'kind'> {
  readonly scheme: string | undefined
  readonly host: string
  /** As `host:port`. */
  readonly address: string
  readonly service: Service | undefined
  /** Whether it is written as a URL, as `host:port` or as a cluster DNS name, and not as a single word or a default. */
  readonly isExplicit: boolean
  /** Whether it is only a default value, which a variable may override. */
  readonly isDefault: boolean
  /** For each mention, the setting, the preceding text and the form, by which it is found again if its host changes. */
  readonly places: readonly string[]
  /** The address of the base that this one replaces, if the new host is a near miss of the old one. */
  readonly intended: Dependency | undefined
}

export const SERVICE_SUFFIX = /\.svc(\.cluster\.local)?\.?$/
/** The pod itself, the API server, and the word that takes the place of a value which is not known. */
const UNCHECKED_HOST = /^(localhost|kubernetes|placeholder)(\.|$)/
/** Settings that list hosts in order to match them or to listen on them, and not to connect to them. */
const HOST_FILTER = /no_?proxy|allowed|cors|origins|listeners$/i

/** Finds the Service that a host name refers to, directly or through one of its pods, as `db-0.db.shop` does. */
export function findServiceByHost<T extends ApiObject>(host: string, from: string | undefined, services: readonly T[]) {
  const path = host.replace(SERVICE_SUFFIX, '')
  const names = [path, path.replace(path === host ? /^[^.]+-\d+\./ : /^[^.]+\./, '')]
  return services.find(({ metadata: { name, namespace } }) =>
    names.some((each) => each === `${name}.${namespace}` || (each === name && namespace === from && path === host)),
  )
}

/** Infers the port of an address without one: from its scheme, a separate setting, or the versions of its Service. */
function inferPort({ scheme, kind, name }: HostMention, versions: (Service | undefined)[], all: ConfigurationText[]) {
  const ports = versions.flatMap((service) => service?.spec?.ports ?? []).map(({ port }) => port)
  const schemePort = getSchemePort(scheme ?? '')
  // `API_PORT` belongs to `API_URL`, and `PGPORT` to `PGHOST`, but `PORT` to neither.
  const getPrefix = (variable: string) => splitWords(variable.replace(/(?<=.)(HOST|PORT)$/, ''))[0]
  const related = all.filter(
    (each) => kind !== 'variable' || each.kind !== kind || getPrefix(each.name) === getPrefix(name),
  )
  const standalone = related.flatMap(({ text }) => listPortMentions(text)).filter(({ owner }) => owner === 'unknown')
  const mentioned = ports.find((port) => standalone.some((each) => each.port === port))
  const isOffered = versions[0]?.spec?.ports?.some(({ port }) => port === schemePort)
  const inferred = (isOffered ? schemePort : mentioned) ?? schemePort ?? ports[0]
  if (inferred !== undefined || kind !== 'variable') return inferred ?? 80
  // No Service has this host, so only the variables can tell its port.
  const sibling = related.find((each) => each.name === name.replace(/HOST$/, 'PORT') && /^\d+$/.test(each.text))
  if (sibling !== undefined) return Number(sibling.text)
  const product = getPrefix(name)?.toLowerCase() ?? ''
  return getSchemePort(product === 'pg' ? 'postgres' : product) ?? 80
}

/** A word in a text that has the syntax of a host name. Most such words are not addresses. */
export const listHostMentions = (configuration: ConfigurationText) =>
  [...configuration.text.matchAll(ADDRESS_PATTERN)].map((match) => {
    const [, scheme, host = '', port] = match
    const prefix = configuration.text.slice(Math.max(0, match.index - MAX_PREFIX_LENGTH), match.index)
    const place = [configuration.origin, prefix, scheme, port !== undefined].join()
    return { ...configuration, scheme, host, port, prefix, place }
  })
export type HostMention = ReturnType<typeof listHostMentions>[number]

/** Whether the text is the host, or has it in a URL or before a port, whether or not a Service provides it. */
export const mentionsHost = (configuration: ConfigurationText, host: string): boolean =>
  configuration.text === host ||
  listHostMentions(configuration).some((each) => each.host === host && (each.scheme ?? each.port))

/** False for a host that is only matched or listened on, and for the name of a bucket or a file. */
export function mayBeDestination({ name, scheme, prefix }: HostMention): boolean {
  const isFilter = HOST_FILTER.test(name) || HOST_FILTER.test(LIST_KEY.exec(prefix)?.[1] ?? '')
  return !isFilter && !STORAGE_SCHEME.test(scheme ?? '')
}

/**
 * Whether a `--host` has the names for a certificate: it lists one host under several names, as in `web,web.shop.svc`,
 * or stands beside kube-webhook-certgen's `create` and `--secret-name`.
 */
function listsCertificateNames({ text }: ConfigurationText, all: readonly ConfigurationText[]): boolean {
  const hosts = /^--hosts?=(\S+)$/.exec(text)?.[1]?.split(',')
  if (hosts === undefined) return false
  const hasAlias = hosts.some((host) => hosts.some((other) => other.startsWith(`${host}.`)))
  const createsSecret = all.some((each) => each.text === 'create') && all.some(({ name }) => name === '--secret-name')
  return hasAlias || createsSecret
}

/** Whether the word follows a scheme of an application's own, as in the deep link `myapp://login`. */
function hasCustomScheme({ scheme, port, host, text }: HostMention): boolean {
  if (scheme === undefined || port !== undefined || text.includes(`@${host}`)) return false
  const name = scheme.toLowerCase()
  return getSchemePort(name) === undefined && !NETWORK_SCHEME.test(name)
}

/** Whether the form of the word, or the name of its setting, shows that it is an address in the cluster. */
function isAddress(
  mention: HostMention,
  service: Service | undefined,
  owner: ApiObject,
  all: readonly Service[],
  isAddressName: typeof isAddressVariable,
) {
  const { kind, name, text, scheme, host, port, prefix } = mention
  if (!mayBeDestination(mention)) return false
  const isClusterName = SERVICE_SUFFIX.test(host)
  const isLocalName = kind === 'variable' && !host.includes('.') && (isAddressName(name) || scheme === 'http')
  if (scheme ?? port) return service !== undefined || isClusterName || (isLocalName && !hasCustomScheme(mention))
  // A server's own name in a setting such as `host:` says where the server listens, so it is not a dependency.
  const namesOtherWorkload = service !== undefined && !selectsPod(service, owner as Pod)
  if (namesOtherWorkload && isClusterName) return true
  if (kind !== 'variable') return namesOtherWorkload && isAddressName(TRAILING_KEY.exec(prefix)?.[1])
  const isServiceName = service !== undefined || isClusterName || all.some(({ metadata }) => metadata.name === host)
  return isAddressName(name) && text === host && isServiceName
}

/** Whether a host that replaces an address is still meant for the cluster, as `bd` or `db.shpo` is for `db.shop`. */
function isVariantOf(host: string, { service }: Dependency): boolean {
  const [name, namespace, domain] = host.split('.')
  return !namespace || (!domain && (name === service?.metadata.name || namespace === service?.metadata.namespace))
}

/**
 * Finds the in-cluster TCP addresses in the texts of an object.
 *
 * @param previous The addresses of the base. They are recognized even if their Service is gone, or their host is wrong.
 * @param isAddressName Whether the name of a setting suggests that its value is an address.
 */
export function findAddresses(
  texts: ConfigurationText[],
  owner: ApiObject,
  services: readonly Service[],
  previous: readonly Dependency[] = [],
  isAddressName = isAddressVariable,
): Dependency[] {
  const mentions = texts
    .filter((each) => !listsCertificateNames(each, texts))
    .flatMap(listHostMentions)
    .filter(({ host }) => !UNCHECKED_HOST.test(host))
  const listLostPlaces = ({ host, places }: Dependency) => {
    // Two containers can have the same setting, of which only one changes.
    const remaining = mentions.filter((each) => each.host === host).map(({ place }) => place)
    const count = (all: readonly string[], place: string) => all.filter((each) => each === place).length
    return places.filter((place) => count(remaining, place) < count(places, place))
  }
  const replaced = previous
    .map((old) => ({ ...old, places: listLostPlaces(old) }))
    .filter(({ places }) => places.length > 0)
  const { namespace } = owner.metadata
  const found = mentions.flatMap((mention) => {
    const { host, origin, kind, scheme, prefix, place } = mention
    const service = findServiceByHost(host, namespace, services)
    const intended = replaced.find((old) => old.service && isMisspeltHost(host, old.host, old.service, namespace))
    // No Service has an underscore in its name, so such a word is an address only by mistake.
    if (host.includes('_') && intended === undefined) return []
    const predecessor = intended ?? replaced.find((old) => old.places.includes(place) && isVariantOf(host, old))
    const former = previous.find((each) => each.host === host)?.service
    const known = service ?? former ?? predecessor?.service
    if (!isAddress(mention, known, owner, services, isAddressName)) return []
    const port = Number(mention.port ?? inferPort(mention, [known, former], texts))
    const isUdp = known?.spec?.ports?.some((each) => each.port === port && (each.protocol ?? 'TCP') !== 'TCP')
    if (port > 65_535 || isUdp) return []
    const isDefault = OPEN_DEFAULT.test(prefix)
    const isExplicit = Boolean(scheme ?? mention.port ?? host.includes('.')) && !isDefault
    const address = `${host}:${port}`
    return { scheme, host, address, origin, kind, service, isExplicit, isDefault, intended, places: [place] }
  })
  return groupBy(found, ({ address }) => address).map((all) => ({
    ...(all.find(({ isExplicit }) => isExplicit) ?? all[0]),
    places: all.flatMap(({ places }) => places),
  }))
}

/** Finds the addresses in a workload's variables, arguments and mounted files. */
export function findDependencies(cluster: SettingSource, workload: Pick<Workload, 'object'>, previous?: Dependency[]) {
  const pod = getTemplatePod(workload.object)
  return findAddresses(
    listConfiguration(cluster, workload),
    pod,
    cluster.reader.list('services') as Service[],
    previous,
  )
}

/**
 * Returns the entry of `dependsOn` for an address. It has no credentials, and refers to a variable if one has the address
 * or its host, so that it follows the manifests.
 */
export function toDependencyUrl(
  { scheme, host, address }: Pick<Dependency, 'scheme' | 'host' | 'address'>,
  texts: readonly ConfigurationText[],
): string {
  const variables = texts.filter(({ kind }) => kind === 'variable')
  const withAddress = variables.find(({ text }) => {
    const url = parseServiceUrl(text)
    return 'host' in url && `${url.host}:${url.port}` === address
  })
  if (withAddress !== undefined) return `$(${withAddress.name})`
  const withHost = variables.find(({ name, text }) => text === host && isAddressVariable(name))
  const target = withHost === undefined ? address : `$(${withHost.name})${address.slice(host.length)}`
  return scheme === 'http' ? `http://${target}` : target
}

/** A URL without a host, as in `redis://:6379` or `mongodb:///app`, or a port that stands alone, as in `:5432`. */
const HOSTLESS_ADDRESS =
  /\b(?!dns:)([a-z][\w+]{1,24}):\/\/(?:[^\s/@]*@)?(?::\d*)?(?![^\s/?"'])|(?<![^\s="']):(\d{2,5})\b/g

/** Whether the new text has an address without a host, where the old text has a host for that scheme or port. */
export function losesHost(before: string, after: string): boolean {
  // A server that moves from `localhost:80` to `:80` only listens on more interfaces.
  const remote = [...before.matchAll(ADDRESS_PATTERN)].filter(([, , host]) => host !== 'localhost')
  const withHost = new Set(remote.map(([, scheme, , port]) => scheme ?? port))
  const count = (text: string) =>
    [...text.matchAll(HOSTLESS_ADDRESS)].filter(([, scheme, port]) => withHost.has(scheme ?? port)).length
  return count(after) > count(before)
}
