import { CRD_RESOURCE } from '#api/crd/crd'
import { findResourceByKind } from '#api/schema/schema'
import type { ApiObject } from '#protocol/objects'
import type { ObjectHistory } from '#runtime/cluster-state/queries/object-history'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import type { defineReferenceRule, ReferenceOptions } from '#runtime/lint/references/reference'
import { profile } from '#test/support/profile'

export const GATEWAY_API = 'gateway.networking.k8s.io/v1'
export const NETWORKING_API = 'networking.k8s.io/v1'
export const OPTIONS: ReferenceOptions = { externalHosts: [], images: [], ingress: false }

/** @param key `name` for the namespace `default`, `namespace/name`, or `/name` for a cluster-scoped object. */
export function object(apiVersion: string, kind: string, key: string, fields = {}, metadata = {}): ApiObject {
  const [name = '', namespace = 'default'] = key.split('/').reverse()
  return { apiVersion, kind, metadata: { name, ...(namespace && { namespace }), ...metadata }, ...fields }
}

export const service = (key: string, spec = {}) => object('v1', 'Service', key, { spec })
export const gateway = (key: string, listener = {}, metadata = {}) =>
  object(
    GATEWAY_API,
    'Gateway',
    key,
    { spec: { gatewayClassName: 'istio', listeners: [{ name: 'http', protocol: 'HTTP', port: 80, ...listener }] } },
    metadata,
  )
export const database = (key: string) => object('postgresql.cnpg.io/v1', 'Cluster', key)

export function workload(
  key: string,
  { kind = 'Deployment', labels = {}, container = {}, pod = {}, replicas = 1, annotations = {} } = {},
) {
  const template = { metadata: { labels }, spec: { containers: [{ name: 'main', image: key, ...container }], ...pod } }
  return object(kind === 'Job' ? 'batch/v1' : 'apps/v1', kind, key, { spec: { replicas, template } }, { annotations })
}

export const referenceGrant = (key: string, from: string, to: string) =>
  object(GATEWAY_API, 'ReferenceGrant', key, {
    spec: { from: [{ group: 'gateway.networking.k8s.io', kind: from, namespace: 'default' }], to: [{ kind: to }] },
  })

/** Returns a role and its binding to the default ServiceAccount. */
export function permit(verb: string, resource: string, { key = 'role', subject = {} } = {}): ApiObject[] {
  const api = 'rbac.authorization.k8s.io/v1'
  const kind = key.startsWith('/') ? 'ClusterRole' : 'Role'
  const subjects = [{ kind: 'ServiceAccount', name: 'default', ...subject }]
  return [
    object(api, kind, key, { rules: [{ apiGroups: [''], verbs: [verb], resources: [resource] }] }),
    object(api, `${kind}Binding`, key, { roleRef: { kind, name: 'role' }, subjects }),
  ]
}

const findBuiltIn = ({ apiVersion, kind }: ApiObject) => findResourceByKind(profile, apiVersion, kind)?.name
const getResource = (each: ApiObject) =>
  findBuiltIn(each) ?? `${each.kind.toLowerCase()}s.${each.apiVersion.split('/')[0]}`

/** @param versions From the oldest to the latest. */
export function toHistory(versions: readonly ApiObject[]): ObjectHistory {
  const crds = versions.filter((each) => !findBuiltIn(each)).map((each) => object('', '', `/${getResource(each)}`))
  const all = [object('v1', 'Namespace', '/default'), ...versions]
  const listVersions = (resource: string) =>
    resource === CRD_RESOURCE ? crds : all.filter((each) => getResource(each) === resource)
  const list = (resource: string) => [...new Map(listVersions(resource).map((each) => [getId(each), each])).values()]
  return {
    list,
    listVersions,
    find: (resource, name, namespace) =>
      list(resource).find(({ metadata }) => metadata.name === name && metadata.namespace === namespace),
    haveCoexisted: () => true,
  }
}

/** Describes the broken references, one on each line. */
export const describeBroken = (
  rule: ReturnType<typeof defineReferenceRule>,
  versions: readonly ApiObject[],
  options: Partial<ReferenceOptions> = {},
): string =>
  rule
    .resolve(toHistory(versions), { ...OPTIONS, ...options })
    .flatMap(({ claim, problem }) => (problem === undefined ? [] : `${claim}, but ${problem}`))
    .join('\n')

export type Case = [name: string, isBroken: boolean, objects: readonly ApiObject[]]
