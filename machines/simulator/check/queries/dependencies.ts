/** Finds the Services and the mounted configuration that a workload's pod spec refers to. */
import { findNearestName } from '#base/collections/nearest'
import { decodeBase64 } from '#base/encoding/base64'
import type { Workload } from '#cluster-core/queries/workloads'
import { getKeys, listPodReferences } from '#manifests/placeholders'
import { listProjections } from '#node/kubelet/pod/references'
import type { ManifestObject } from '#protocol/kubectl'
import type { ConfigMap, core, Pod, Service } from '#protocol/objects'
import { type ClusterView, getId, getPodSpec, selectsPod } from './objects.ts'

/** A key of a ConfigMap or Secret that a container sees as a file. */
export interface MountedFile {
  readonly source: ConfigMap
  readonly key: string
  readonly container: string
  readonly path: string
  readonly usesSubPath: boolean
}

/** The ConfigMap that Kubernetes adds to every namespace. */
const ROOT_CA_CONFIG_MAP = 'kube-root-ca.crt'

export const readValue = ({ kind, data }: ConfigMap, key: string): string =>
  kind === 'Secret' ? new TextDecoder().decode(decodeBase64(data?.[key] ?? '').bytes) : (data?.[key] ?? '')

const findConfigMapOrSecret = (
  { reader }: ClusterView,
  resource: string,
  name: string,
  { object }: Pick<Workload, 'object'>,
) => reader.find(resource, name, object.metadata.namespace) as ConfigMap | undefined

export function listMountedFiles(cluster: ClusterView, workload: Pick<Workload, 'object'>): MountedFile[] {
  const { containers, volumes = [] } = getPodSpec(workload)
  const listItems = (volume: core.Volume) =>
    listProjections(volume).flatMap(({ kind, name, items }) => {
      const source = findConfigMapOrSecret(cluster, `${kind}s`, name, workload)
      if (source === undefined || name === ROOT_CA_CONFIG_MAP) return []
      const keys = Object.keys(source.data ?? {})
      return (items.length > 0 ? items : keys.map((key) => ({ key, path: key })))
        .filter(({ key }) => keys.includes(key))
        .map(({ key, path }) => ({ source, key, path }))
    })
  return containers.flatMap(({ name: container, volumeMounts = [] }) =>
    volumeMounts.flatMap(({ name, mountPath, subPath = '' }) => {
      return listItems(volumes.find((volume) => volume.name === name) ?? { name })
        .filter(({ path }) => subPath === '' || `${path}/`.startsWith(`${subPath}/`))
        .map((item) => ({
          ...item,
          container,
          usesSubPath: subPath !== '',
          path: `${mountPath}${subPath ? item.path.slice(subPath.length) : `/${item.path}`}`,
        }))
    }),
  )
}

/**
 * Lists the ConfigMaps and Secrets that the pod requires and that do not exist, such as `Secret db`, and the missing
 * keys of those that do, such as `key password of Secret db`.
 *
 * @param pending Objects that count as if they had been applied.
 */
export function listMissingConfiguration(
  pod: Pod,
  { reader }: ClusterView,
  pending: readonly ManifestObject[] = [],
): { readonly detail: string; readonly nearest: string | undefined }[] {
  const { namespace } = pod.metadata
  return listPodReferences(pod).flatMap(({ kind, name, keys, areSubPaths }) => {
    if (kind !== 'ConfigMap' && kind !== 'Secret') return []
    const source =
      pending.find(({ object }) => getId(object) === `${kind}/${namespace}/${name}`)?.object ??
      reader.find(`${kind.toLowerCase()}s`, name, namespace)
    if (source === undefined) {
      const names = reader.list(`${kind.toLowerCase()}s`, namespace).map(({ metadata }) => metadata.name)
      return {
        detail: `${kind} ${name}`,
        nearest: findNearestName(
          name,
          names.filter((each) => each !== ROOT_CA_CONFIG_MAP),
        ),
      }
    }
    const lacking = areSubPaths ? [] : keys.filter((key) => !getKeys(source).includes(key))
    return lacking.map((key) => ({
      detail: `key ${key} of ${kind} ${name}`,
      nearest: findNearestName(key, getKeys(source)),
    }))
  })
}

interface ConfigurationText {
  /** Describes where the text is, such as `env API_URL`. */
  readonly origin: string
  readonly text: string
  readonly variable?: string
}
const fromVariable = (variable: string, text: string): ConfigurationText => ({
  origin: `env ${variable}`,
  text,
  variable,
})

export function listConfiguration(cluster: ClusterView, workload: Workload): ConfigurationText[] {
  const read = (resource: string, reference: { name?: string; key?: string } | undefined, variable?: string) => {
    const source = findConfigMapOrSecret(cluster, resource, reference?.name ?? '', workload)
    const keys = reference?.key === undefined ? Object.keys(source?.data ?? {}) : [reference.key]
    return source === undefined ? [] : keys.map((key) => fromVariable(variable ?? key, readValue(source, key)))
  }
  return [
    ...getPodSpec(workload).containers.flatMap(({ env = [], envFrom = [], command = [], args = [] }) => [
      ...env.flatMap(({ name, value = '', valueFrom }) => [
        fromVariable(name, value),
        ...read('configmaps', valueFrom?.configMapKeyRef, name),
        ...read('secrets', valueFrom?.secretKeyRef, name),
      ]),
      ...envFrom.flatMap(({ configMapRef, secretRef }) => [
        ...read('configmaps', configMapRef),
        ...read('secrets', secretRef),
      ]),
      { origin: 'its command', text: [...command, ...args].join(' ') },
    ]),
    ...listMountedFiles(cluster, workload).map(({ source, key, path }) => ({
      origin: path,
      text: readValue(source, key).replace(/^\s*#.*/gm, ''),
    })),
  ]
}

/** Matches a standalone number that could be a port. The first group matches if a host name precedes it. */
const PORT_PATTERN = /([a-z]\d*:)?(?<![\w.])([1-9]\d{0,4})\b/g

/** Lists the numbers that may be ports. One that follows a host name, as in `db:5432`, is usually that of a peer. */
export const listPortMentions = (text: string) =>
  [...text.matchAll(PORT_PATTERN)].map(([, host, port]) => ({ port: Number(port), hasHost: host !== undefined }))

/** Whether the text has the port without a host name, as in `--port=80` or `0.0.0.0:80`. */
export const mentionsPort = (text: string, port: number): boolean =>
  listPortMentions(text).some((each) => each.port === port && !each.hasHost)

/** An optional scheme with credentials, a host name, and an optional port. */
const ADDRESS_PATTERN =
  /(?:\b([a-z+]{2,20}):\/\/(?:[^\s/@]*@)?|(?<![\w./$})*@:-]))([a-z][a-z0-9.-]{0,250})(?::(\d{2,5}))?(?![\w.:@$({-])/g
const SCHEME_PORTS: Readonly<Record<string, number>> = { http: 80, https: 443 }
const ADDRESS_VARIABLE_SUFFIXES = ['HOST', 'PGHOST', 'ADDR', 'ADDRESS', 'URL', 'URI', 'ENDPOINT', 'SERVER', 'SERVERS']
const splitWords = (variable: string): string[] => variable.split(/[_.-]|(?<=[a-z])(?=[A-Z])/)
/** Whether the last word of a name such as `DB_HOST` or `apiUrl` suggests that the value is an address. */
const isAddressVariable = (name = ''): boolean =>
  ADDRESS_VARIABLE_SUFFIXES.includes(splitWords(name).at(-1)?.toUpperCase() ?? '')

/** The name of a setting in a file or command, as in `host: `, `"url": "` or `--db-host=`. */
const TRAILING_KEY = /([\w.-]+)["']?[ \t]*[:=][ \t]*["']?$/
const MAX_KEY_LENGTH = 40
const findKeyBefore = (text: string, index: number): string | undefined =>
  TRAILING_KEY.exec(text.slice(Math.max(0, index - MAX_KEY_LENGTH), index))?.[1]

export interface Dependency {
  readonly address: string
  readonly origin: string
  readonly variable: string | undefined
  readonly service: Service | undefined
}

/** A word in a workload's configuration that has the syntax of a host name. Most such words are not addresses. */
interface HostMention extends ConfigurationText {
  readonly scheme: string | undefined
  readonly host: string
  readonly port: string | undefined
  /** The position in `text`. */
  readonly index: number
}

const listHostMentions = (configuration: ConfigurationText): HostMention[] =>
  [...configuration.text.matchAll(ADDRESS_PATTERN)].map((match) => {
    const [, scheme, host = '', port] = match
    return { ...configuration, scheme, host, port, index: match.index }
  })

const hasServiceSuffix = (host: string): boolean => /\.svc(\.cluster\.local)?\.?$/.test(host)

/** Returns the name of the Service that a host name would refer to, followed by its namespace if the host has one. */
function splitServiceHost(host: string): string[] {
  const labels = host.split('.')
  return hasServiceSuffix(host) ? labels.slice(0, labels.indexOf('svc', 1)).slice(-2) : labels
}

/** Whether a scheme, a port or the name of the setting shows that the word is used as an address. */
function isAddress(mention: HostMention, isServiceName: boolean, namesOtherWorkload: boolean): boolean {
  const { scheme, host, port, variable, text, index } = mention
  if (scheme !== undefined || port !== undefined) return true
  // A server's own name in a setting such as `host:` says where the server listens, so it is not a dependency.
  if (variable === undefined) return namesOtherWorkload && isAddressVariable(findKeyBefore(text, index))
  return isAddressVariable(variable) && text === host && (hasServiceSuffix(host) || isServiceName)
}

function isInCluster({ scheme, host, variable }: HostMention, service: Service | undefined): boolean {
  if (hasServiceSuffix(host) || (service !== undefined && host.split('.').length <= 2)) return true
  return !host.includes('.') && variable !== undefined && (isAddressVariable(variable) || scheme === 'http')
}

/** Infers the port of an address without one: from its scheme, its Service, or a separate setting. */
function inferPort({ scheme, variable }: HostMention, service: Service | undefined, all: ConfigurationText[]): number {
  const servicePorts = service?.spec.ports?.map(({ port }) => port) ?? []
  const defaultPort = SCHEME_PORTS[scheme ?? ''] ?? servicePorts[0] ?? 80
  if (servicePorts.includes(defaultPort)) return defaultPort
  // `API_PORT` belongs to `API_URL`, but `PORT` does not.
  const related = all.filter(
    (each) => !each.variable || !variable || splitWords(each.variable)[0] === splitWords(variable)[0],
  )
  return servicePorts.find((port) => related.some(({ text }) => mentionsPort(text, port))) ?? defaultPort
}

/** Finds the in-cluster TCP addresses in a workload's variables, arguments and mounted files. */
export function findDependencies(
  cluster: ClusterView,
  workload: Workload,
  services: readonly Service[] = cluster.get('services'),
): Dependency[] {
  const found = new Map<string, Dependency>()
  const configuration = listConfiguration(cluster, workload)
  for (const mention of configuration.flatMap(listHostMentions)) {
    const { host, origin, variable } = mention
    const [name, namespace = workload.object.metadata.namespace] = splitServiceHost(host)
    if (host === 'localhost' || name === 'kubernetes') continue
    const withName = services.filter(({ metadata }) => metadata.name === name)
    const service = withName.find(({ metadata }) => metadata.namespace === namespace)
    const namesOtherWorkload = service !== undefined && !workload.pods.some((pod) => selectsPod(service, pod))
    if (!isAddress(mention, withName.length > 0, namesOtherWorkload) || !isInCluster(mention, service)) continue
    const port = Number(mention.port ?? inferPort(mention, service, configuration))
    if (port > 65_535 || service?.spec.ports?.some((each) => each.port === port && each.protocol !== 'TCP')) continue
    const address = `${host}:${port}`
    if (!found.has(address)) found.set(address, { address, origin, variable, service })
  }
  return [...found.values()]
}

/** Finds a headless Service without `publishNotReadyAddresses` that `texts` use to address the pod's peers. */
export function findUnpublishedPeerService(
  cluster: ClusterView,
  pod: Pod,
  texts: readonly string[],
): Service | undefined {
  return cluster.get('services', pod.metadata.namespace).find((service) => {
    const { name, namespace } = service.metadata
    const { clusterIP, publishNotReadyAddresses } = service.spec
    if (clusterIP !== 'None' || publishNotReadyAddresses || !selectsPod(service, pod)) return false
    // `db-0.db` and `db-$i.db` name a peer, and `db.default.svc` names all. `$(POD).db` is the pod's own address.
    const onePeer = String.raw`-(?:\d+|\$[({]?\w+[)}]?)\.${name}(?![\w-])`
    // Ordinary clients also use `db:5432`, so that form indicates peer discovery only in pods with a subdomain.
    const withPort = pod.spec.subdomain === undefined ? '' : String.raw`|:\d`
    const allPeers = String.raw`(?<![\w.-])${name}(?:\.${namespace}\b|\.\$${withPort})`
    const isOnlyService = name !== pod.metadata.name && !Object.values(pod.metadata.labels ?? {}).includes(name)
    return texts.some((text) => new RegExp(`${onePeer}|${allPeers}`).test(text) || (isOnlyService && text === name))
  })
}
