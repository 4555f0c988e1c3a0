/** New resources according to the Kubernetes documentation, for releases whose kube-apiserver was not recorded. */
import { createHash } from 'node:crypto'
import { guessPlural } from '#api/meta/plural'
import type { GeneratedResource } from '#api/schema/profile'
import type { KubernetesVersion } from '#api/versions/releases'
import { compareStrings } from '#base/collections/compare'
import type { ServerRecording } from './recording.ts'

interface DocumentedResource {
  readonly group: string
  readonly kind: string
  /** The table columns after the name. */
  readonly columns: readonly string[]
  readonly namespaced?: true
  readonly hasStatus?: true
  readonly categories?: readonly string[]
  /** The version in etcd, which remains the last beta for one release after a resource is stable. Default `v1beta1`. */
  readonly storageVersion?: string
}

const ADMISSION = { group: 'admissionregistration.k8s.io', categories: ['api-extensions'] }
const INTEGER_COLUMNS = ['Mutations']

const DOCUMENTED_RESOURCES: Readonly<Partial<Record<KubernetesVersion, readonly DocumentedResource[]>>> = {
  '1.36': [
    { ...ADMISSION, kind: 'MutatingAdmissionPolicy', columns: ['Mutations', 'ParamKind', 'Age'] },
    { ...ADMISSION, kind: 'MutatingAdmissionPolicyBinding', columns: ['PolicyName', 'ParamRef', 'Age'] },
  ],
  '1.37': [
    { group: 'certificates.k8s.io', kind: 'ClusterTrustBundle', columns: ['SignerName'] },
    {
      group: 'certificates.k8s.io',
      kind: 'PodCertificateRequest',
      columns: ['PodName', 'ServiceAccountName', 'NodeName', 'SignerName', 'State'],
      namespaced: true,
      hasStatus: true,
    },
    {
      group: 'resource.k8s.io',
      kind: 'DeviceTaintRule',
      columns: ['Key', 'Value', 'Effect', 'TimeAdded', 'Age'],
      hasStatus: true,
      storageVersion: 'v1beta2',
    },
    { group: 'storagemigration.k8s.io', kind: 'StorageVersionMigration', columns: ['Resource'], hasStatus: true },
  ],
}

/** The APIService specs of the API groups that a release adds. */
const DOCUMENTED_GROUPS = [
  { since: '1.37', group: 'storagemigration.k8s.io', version: 'v1', groupPriorityMinimum: 15_800, versionPriority: 15 },
]

function buildResource(resource: DocumentedResource): GeneratedResource {
  const { group, kind, storageVersion = 'v1beta1' } = resource
  const storageKind = createHash('sha256').update(`${group}/${storageVersion}/${kind}`).digest()
  return {
    group,
    version: 'v1',
    kind,
    plural: guessPlural(kind),
    singular: kind.toLowerCase(),
    namespaced: resource.namespaced ?? false,
    shortNames: [],
    categories: resource.categories ?? [],
    verbs: ['create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'update', 'watch'],
    storageVersionHash: storageKind.subarray(0, 8).toString('base64'),
    ...(resource.hasStatus && { subresources: [{ name: 'status', kind, verbs: ['get', 'patch', 'update'] }] }),
    columns: ['Name', ...resource.columns].map((name) => ({
      format: name === 'Name' ? 'name' : '',
      name,
      priority: 0,
      type: INTEGER_COLUMNS.includes(name) ? 'integer' : 'string',
    })),
  }
}

/** Adds the APIServices of a release's new API groups to the initial objects of the previous release. */
export function addDocumentedGroups(
  previous: ServerRecording['bootstrap'],
  release: KubernetesVersion,
): ServerRecording['bootstrap'] {
  const resource = 'apiservices.apiregistration.k8s.io'
  const added = DOCUMENTED_GROUPS.flatMap(({ since, ...spec }) =>
    since === release ? { metadata: { name: `${spec.version}.${spec.group}` }, spec } : [],
  )
  return { ...previous, [resource]: [...(previous[resource] ?? []), ...added] }
}

/** Adds a release's new resources to those of the previous release. Discovery sorts each group version by name. */
export function addDocumentedResources(
  previous: readonly GeneratedResource[],
  release: KubernetesVersion,
): readonly GeneratedResource[] {
  const resources = [...previous, ...(DOCUMENTED_RESOURCES[release] ?? []).map(buildResource)]
  const findGroupVersion = ({ group, version }: GeneratedResource): number =>
    resources.findIndex((other) => other.group === group && other.version === version)
  return [...resources].sort((a, b) => findGroupVersion(a) - findGroupVersion(b) || compareStrings(a.plural, b.plural))
}
