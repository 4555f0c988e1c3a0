/** The resources added by releases that have no recorded server, according to the Kubernetes documentation. */
import { createHash } from 'node:crypto'
import type { GeneratedResource } from '#api/schema/profile'
import type { KubernetesVersion } from '#api/versions/releases'

function describeAdmissionResource(kind: string, plural: string, columns: Record<string, string>): GeneratedResource {
  const group = 'admissionregistration.k8s.io'
  const storageKind = createHash('sha256').update(`${group}/v1beta1/${kind}`).digest()
  return {
    group,
    version: 'v1',
    kind,
    plural,
    singular: kind.toLowerCase(),
    namespaced: false,
    shortNames: [],
    categories: ['api-extensions'],
    verbs: ['create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'update', 'watch'],
    storageVersionHash: storageKind.subarray(0, 8).toString('base64'),
    columns: Object.entries({ Name: 'string', ...columns, Age: 'string' }).map(([name, type]) => ({
      format: name === 'Name' ? 'name' : '',
      name,
      priority: 0,
      type,
    })),
  }
}

const DOCUMENTED_RESOURCES: Readonly<Partial<Record<KubernetesVersion, readonly GeneratedResource[]>>> = {
  '1.36': [
    describeAdmissionResource('MutatingAdmissionPolicy', 'mutatingadmissionpolicies', {
      Mutations: 'integer',
      ParamKind: 'string',
    }),
    describeAdmissionResource('MutatingAdmissionPolicyBinding', 'mutatingadmissionpolicybindings', {
      PolicyName: 'string',
      ParamRef: 'string',
    }),
  ],
}

/** Adds a release's new resources to those of the previous release. Discovery sorts each group version by name. */
export function addDocumentedResources(
  previous: readonly GeneratedResource[],
  release: KubernetesVersion,
): readonly GeneratedResource[] {
  const resources = [...previous, ...(DOCUMENTED_RESOURCES[release] ?? [])]
  const findGroupVersion = ({ group, version }: GeneratedResource): number =>
    resources.findIndex((other) => other.group === group && other.version === version)
  return [...resources].sort((a, b) => findGroupVersion(a) - findGroupVersion(b) || (a.plural < b.plural ? -1 : 1))
}
