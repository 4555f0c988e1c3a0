/** Records what a new kube-apiserver serves: discovery, OpenAPI, table columns, initial objects and feature gates. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { TableColumnDefinition } from '#api/printers/table'
import type { GeneratedResource } from '#api/schema/profile'
import { formatApiVersion, formatGroupResource } from '#api/schema/schema'
import type { BootstrapManifest } from '#api/versions/bootstrap'
import type { GroupVersionKind, OpenApiDefinitions, ServerRecording } from '#cli/dev/generate/api-data/recording'
import type { EtcdResponse, RangeReply } from '#protocol/etcd'
import type { ApiObject } from '#protocol/objects'
import { type RealApiServer, startRealApiServer } from '#test/support/real-kubernetes'

export async function recordServer(version: string): Promise<ServerRecording> {
  const server = await startRealApiServer(version, { flags: ['--authorization-mode=Node,RBAC'] })
  try {
    // Some post-start hooks create their objects after the server has become ready.
    await sleep(3_000)
    const resources = await recordResources(server)
    return {
      version,
      definitions: await recordDefinitions(server),
      resources,
      bootstrap: await recordBootstrapObjects(server, resources),
      gates: await recordGates(server),
    }
  } finally {
    server.stop()
  }
}

async function getText(server: RealApiServer, path: string, accept = '*/*'): Promise<string> {
  const { code, body } = await server.send({ method: 'GET', path, headers: { accept } })
  if (code !== 200) throw new Error(`GET ${path} returned ${code}: ${body}`)
  return body.toString()
}
const getJson = async <T>(server: RealApiServer, path: string, accept = 'application/json'): Promise<T> =>
  JSON.parse(await getText(server, path, accept)) as T

const getGroupPath = (group: string, version: string): string =>
  `/${group === '' ? 'api' : 'apis'}/${formatApiVersion(group, version)}`

interface DiscoveredResource {
  readonly resource: string
  readonly responseKind: GroupVersionKind
  readonly scope: string
  readonly singularResource: string
  readonly shortNames?: readonly string[]
  readonly categories?: readonly string[]
  readonly verbs: readonly string[]
  readonly subresources?: readonly { subresource: string; responseKind: GroupVersionKind; verbs: string[] }[]
}
interface DiscoveredGroup {
  readonly metadata: { readonly name?: string }
  readonly versions: readonly { readonly version: string; readonly resources: readonly DiscoveredResource[] }[]
}
const AGGREGATED_DISCOVERY = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList'

async function recordResources(server: RealApiServer): Promise<GeneratedResource[]> {
  const recorded: GeneratedResource[] = []
  for (const root of ['/api', '/apis']) {
    const { items } = await getJson<{ items: DiscoveredGroup[] }>(server, root, AGGREGATED_DISCOVERY)
    for (const { metadata, versions } of items)
      for (const { version, resources } of versions)
        for (const resource of resources)
          recorded.push(await recordResource(server, metadata.name ?? '', version, resource))
  }
  return recorded
}

async function recordResource(
  server: RealApiServer,
  group: string,
  version: string,
  discovered: DiscoveredResource,
): Promise<GeneratedResource> {
  const { resource: plural, verbs } = discovered
  const path = getGroupPath(group, version)
  const legacy = await getJson<{ resources: { name: string; storageVersionHash?: string }[] }>(server, path)
  const storageVersionHash = legacy.resources.find(({ name }) => name === plural)?.storageVersionHash
  const subresources = discovered.subresources?.map(({ subresource, responseKind, verbs }) => ({
    name: subresource,
    kind: responseKind.kind,
    ...(responseKind.group ? { kindGroupVersion: `${responseKind.group}/${responseKind.version}` } : {}),
    verbs,
  }))
  return {
    group,
    version,
    kind: discovered.responseKind.kind,
    plural,
    singular: discovered.singularResource,
    namespaced: discovered.scope === 'Namespaced',
    shortNames: discovered.shortNames ?? [],
    categories: discovered.categories ?? [],
    verbs,
    ...(storageVersionHash === undefined ? {} : { storageVersionHash }),
    ...(subresources === undefined ? {} : { subresources }),
    ...(verbs.includes('watch') ? { columns: await recordColumns(server, `${path}/${plural}`) } : {}),
  }
}

async function recordColumns(server: RealApiServer, path: string): Promise<TableColumnDefinition[]> {
  const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io'
  const table = await getJson<{ columnDefinitions: TableColumnDefinition[] }>(server, path, accept)
  return table.columnDefinitions.map(({ format, name, priority, type }) => ({ format, name, priority, type }))
}

async function recordDefinitions(server: RealApiServer): Promise<OpenApiDefinitions> {
  const { paths } = await getJson<{ paths: object }>(server, '/openapi/v3')
  const definitions = {}
  for (const path of Object.keys(paths)) {
    const document = JSON.parse(await getText(server, `/openapi/v3/${path}`, 'application/json'), simplifySchema)
    Object.assign(definitions, document.components?.schemas)
  }
  return definitions
}

/** A JSON reviver that drops descriptions and turns `allOf: [{ $ref }]` into a `$ref` with a short name. */
function simplifySchema(key: string, value: unknown): unknown {
  if (typeof value === 'string') return key === 'description' ? undefined : value.replace('#/components/schemas/', '')
  const { allOf, ...rest } = (value ?? {}) as { readonly allOf?: unknown }
  return Array.isArray(allOf) && allOf.length === 1 ? { ...allOf[0], ...rest } : value
}

/** The etcd key prefix of each resource with initial objects, in the order of the post-start hooks. */
const BOOTSTRAP_PREFIXES: Readonly<Record<string, string>> = {
  namespaces: 'namespaces',
  'priorityclasses.scheduling.k8s.io': 'priorityclasses',
  'apiservices.apiregistration.k8s.io': 'apiregistration.k8s.io/apiservices',
  'prioritylevelconfigurations.flowcontrol.apiserver.k8s.io': 'prioritylevelconfigurations',
  'flowschemas.flowcontrol.apiserver.k8s.io': 'flowschemas',
  'clusterroles.rbac.authorization.k8s.io': 'clusterroles',
  'clusterrolebindings.rbac.authorization.k8s.io': 'clusterrolebindings',
  'roles.rbac.authorization.k8s.io': 'roles',
  'rolebindings.rbac.authorization.k8s.io': 'rolebindings',
}

async function recordBootstrapObjects(server: RealApiServer, resources: readonly GeneratedResource[]) {
  const range = { type: 'etcd.Range', key: '/registry/', rangeEnd: '/registry0', keysOnly: true } as const
  const { reply } = (await server.etcd.store.requestOrThrow(range)) as EtcdResponse
  const { kvs } = reply as RangeReply
  const revisions = new Map(kvs.map(({ key, createRevision }) => [key, createRevision]))
  const bootstrap: Record<string, BootstrapManifest[]> = {}
  for (const [name, prefix] of Object.entries(BOOTSTRAP_PREFIXES)) {
    const resource = resources.find(({ plural, group }) => formatGroupResource(plural, group) === name)
    const { group, version, plural } = resource as GeneratedResource
    const { items } = await getJson<{ items: ApiObject[] }>(server, `${getGroupPath(group, version)}/${plural}`)
    const getCreateRevision = ({ metadata }: ApiObject): number =>
      revisions.get(['/registry', prefix, metadata.namespace, metadata.name].filter(Boolean).join('/')) ?? 0
    bootstrap[name] = items.sort((a, b) => getCreateRevision(a) - getCreateRevision(b)).map(stripServerFields)
  }
  return bootstrap
}

const SERVER_SET_LABELS =
  /^(kubernetes\.io\/(bootstrapping|metadata\.name)|kube-aggregator\.kubernetes\.io\/automanaged)$/

/** Removes what the simulated API server adds itself: see machines/control-plane/kube-apiserver/bootstrap. */
function stripServerFields({ metadata, ...object }: ApiObject): BootstrapManifest {
  const { name, namespace } = metadata
  const { status: _, ...fields } = object as { readonly status?: unknown }
  const labels = Object.entries(metadata.labels ?? {}).filter(([key]) => !SERVER_SET_LABELS.test(key))
  const labelFields = labels.length === 0 ? {} : { labels: Object.fromEntries(labels) }
  return { metadata: { name, ...(namespace === undefined ? {} : { namespace }), ...labelFields }, ...fields }
}

async function recordGates(server: RealApiServer): Promise<ServerRecording['gates']> {
  const metrics = await getText(server, '/metrics')
  const samples = metrics.matchAll(/^kubernetes_feature_enabled\{name="(\w+)",stage="(\w*)"\} (\d)$/gm)
  return Object.fromEntries([...samples].map(([, name, stage, value]) => [name, { stage, enabled: value === '1' }]))
}
