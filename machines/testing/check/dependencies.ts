/** Finds the Services and the mounted configuration that a workload's pod spec refers to. */
import { decodeBase64 } from '#base/encoding/base64'
import type { Cluster } from '#cluster/cluster'
import type { Workload } from '#cluster/queries/workloads'
import type { ConfigMap, core, Service } from '#protocol/objects'
import { getPodSpec } from './objects.ts'

/** A key of a ConfigMap or Secret that a container sees as a file. */
export interface MountedFile {
  readonly source: ConfigMap
  readonly key: string
  readonly container: string
  readonly path: string
  readonly usesSubPath: boolean
}

export const readValue = ({ kind, data }: ConfigMap, key: string): string =>
  kind === 'Secret' ? new TextDecoder().decode(decodeBase64(data?.[key] ?? '').bytes) : (data?.[key] ?? '')

export function listMountedFiles(cluster: Cluster, workload: Workload): MountedFile[] {
  const { containers, volumes = [] } = getPodSpec(workload)
  const listItems = (resource: string, { name = '', items }: core.ConfigMapProjection = {}) => {
    const source = cluster.object<ConfigMap>(resource, name, workload.object.metadata.namespace)
    if (source === undefined || name === 'kube-root-ca.crt') return []
    const keys = Object.keys(source.data ?? {})
    return (items ?? keys.map((key) => ({ key, path: key })))
      .filter(({ key }) => keys.includes(key))
      .map(({ key, path }) => ({ source, key, path }))
  }
  return containers.flatMap(({ name: container, volumeMounts = [] }) =>
    volumeMounts.flatMap(({ name, mountPath, subPath = '' }) => {
      const { configMap, secret, projected } = volumes.find((volume) => volume.name === name) ?? {}
      return (projected?.sources ?? [{ configMap, secret: { ...secret, name: secret?.secretName ?? '' } }])
        .flatMap((each) => [...listItems('configmaps', each.configMap), ...listItems('secrets', each.secret)])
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

/** Returns each piece of configuration with a description of its origin. */
export function listConfiguration(cluster: Cluster, workload: Workload): (readonly [origin: string, text: string])[] {
  const read = (resource: string, reference: { name?: string; key?: string } | undefined, variable?: string) => {
    const source = cluster.object<ConfigMap>(resource, reference?.name ?? '', workload.object.metadata.namespace)
    const keys = reference?.key === undefined ? Object.keys(source?.data ?? {}) : [reference.key]
    return source === undefined ? [] : keys.map((key) => [`env ${variable ?? key}`, readValue(source, key)] as const)
  }
  return [
    ...getPodSpec(workload).containers.flatMap(({ env = [], envFrom = [], command = [], args = [] }) => [
      ...env.flatMap(({ name, value = '', valueFrom }) => [
        [`env ${name}`, value] as const,
        ...read('configmaps', valueFrom?.configMapKeyRef, name),
        ...read('secrets', valueFrom?.secretKeyRef, name),
      ]),
      ...envFrom.flatMap(({ configMapRef, secretRef }) => [
        ...read('configmaps', configMapRef),
        ...read('secrets', secretRef),
      ]),
      ['its command', [...command, ...args].join(' ')] as const,
    ]),
    ...listMountedFiles(cluster, workload).map(
      ({ source, key, path }) => [path, readValue(source, key).replace(/^\s*#.*/gm, '')] as const,
    ),
  ]
}

/** An optional scheme with credentials, a host name, and an optional port. */
const ADDRESS =
  /(?:\b([a-z+]{2,20}):\/\/(?:[^\s/@]*@)?|(?<![\w./$})*@:-]))([a-z][a-z0-9.-]{0,250})(?::(\d{2,5}))?(?![\w.:@$({-])/g
const SCHEME_PORTS: Readonly<Record<string, number>> = { http: 80, https: 443 }
const ADDRESS_VARIABLE = /^env .*(HOST|ADDR|ADDRESS|URL|URI|ENDPOINT|SERVERS?)$/i

interface Dependency {
  readonly address: string
  readonly origin: string
  readonly service: Service | undefined
}

/** Finds addresses that name a Service, and addresses in variables that could only name a Service. */
export function findDependencies(cluster: Cluster, workload: Workload): Dependency[] {
  const services = cluster.get('services')
  const found = new Map<string, Dependency>()
  for (const [origin, text] of listConfiguration(cluster, workload))
    for (const [, scheme, host = '', port] of text.matchAll(ADDRESS)) {
      const isQualified = /\.svc(\.cluster\.local)?\.?$/.test(host)
      const [name, namespace] = isQualified
        ? host
            .replace(/\.svc(\..*)?$/, '')
            .split('.')
            .slice(-2)
        : host.split('.')
      const service = services.find(
        ({ metadata }) =>
          metadata.name === name && metadata.namespace === (namespace ?? workload.object.metadata.namespace),
      )
      const isVariable = ADDRESS_VARIABLE.test(origin)
      const isAddress =
        scheme !== undefined ||
        port !== undefined ||
        (isVariable && text === host && (isQualified || services.some(({ metadata }) => metadata.name === name)))
      const isInternal =
        isQualified ||
        (service !== undefined && host.split('.').length <= 2) ||
        (!host.includes('.') && origin.startsWith('env') && (isVariable || scheme === 'http'))
      if (!isAddress || !isInternal || host === 'localhost' || name === 'kubernetes') continue
      const number = Number(port ?? SCHEME_PORTS[scheme ?? ''] ?? service?.spec.ports?.[0]?.port ?? 80)
      if (number > 65_535 || service?.spec.ports?.some((each) => each.port === number && each.protocol !== 'TCP'))
        continue
      if (!found.has(`${host}:${number}`))
        found.set(`${host}:${number}`, { address: `${host}:${number}`, origin, service })
    }
  return [...found.values()]
}
