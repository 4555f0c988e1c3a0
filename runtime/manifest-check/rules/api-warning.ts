/** Reports the warnings about fields and API versions that kubectl prints when it creates the input's objects. */

import { findResourceByKind } from '#api/schema/schema'
import { getWarningsForObject } from '#api/warnings/index'
import { findController } from '#machines/addons/ingress/controllers/index'
import { CLASS_ANNOTATION } from '#machines/addons/ingress/ingresses/ingress-route'
import { listSourceWarnings } from '#manifests/repeated-keys'
import type { ApiObject } from '#protocol/objects'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import type { ClusterView } from '../queries/objects.ts'
import { defineRule } from './rule.ts'

/** GKE reads the class only from the deprecated annotation, so following the API server's advice would break the route. */
function omitRequiredAnnotation(object: ApiObject): ApiObject {
  const { [CLASS_ANNOTATION]: className, ...annotations } = object.metadata.annotations ?? {}
  return findController([className])?.ingressRules.needsClassAnnotation
    ? { ...object, metadata: { ...object.metadata, annotations } }
    : object
}

function listWarnings({ reader }: ClusterView, { apiVersion, kind, metadata }: ApiObject): string[] {
  const { profile } = reader
  const resource = findResourceByKind(profile, apiVersion, kind)
  // The only warnings for a Secret concern its data, which is often encrypted or a placeholder in the input.
  if (resource === undefined || resource.name === 'secrets') return []
  const stored = reader.find(resource.name, metadata.name, metadata.namespace)
  const fieldWarnings = stored
    ? getWarningsForObject(resource.name, omitRequiredAnnotation(stored), undefined, profile.features)
    : []
  return [resource.deprecationWarning ?? [], fieldWarnings].flat()
}

export const apiWarning = defineRule({
  id: 'api-warning',
  summary:
    'The API server accepts an object, but warns of a deprecated API version or a deprecated or suspicious field. Or a manifest repeats a key, of which kubectl takes only the last value.',
  severity: 'warning',
  onlyInitialDeployment: true,
  detect: ({ before: { cluster, objects, manifests } }) => [
    ...objects.flatMap((object) =>
      listWarnings(cluster, object).map((warning) => ({
        property: 'config-follows' as const,
        object: getId(object),
        // Without list indexes, a finding of the base stays the same finding when its item moves.
        detail: warning.replaceAll(/\[\d+\]/g, '[]'),
        message: `the API server warns: ${warning}`,
        evidence: [`Kubernetes ${cluster.reader.profile.features.release} accepts the object with this warning`],
      })),
    ),
    ...listSourceWarnings(manifests).map(({ object, warning }) => ({
      property: 'config-follows' as const,
      object,
      // The message has line numbers, which differ between the base and the change.
      detail: 'repeated key',
      message: warning,
      evidence: ['kubectl accepts the manifest without a warning'],
    })),
  ],
  fix: 'Replace or remove what the warning names.',
})
