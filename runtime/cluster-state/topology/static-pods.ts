/** Turns manifests into static pods. */

import { UsageError } from '#actor-model/options/usage-error'
import { formatObjectId, type SimulationGapOccurrence } from '#api/assumptions/assumption'
import { detectGatedFields } from '#api/assumptions/gated-fields'
import { applyDefaults } from '#api/defaults/defaults'
import { computePodQosClass } from '#api/scheduling/quality-of-service'
import { findResourceByName, type ResourceInfo } from '#api/schema/schema'
import { formatInvalidObjectMessage, validateObjectCreate } from '#api/validation/validation'
import { type Features, isEnabled } from '#api/versions/features'
import { getApiProfile } from '#api/versions/profile'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { md5 } from '#base/encoding/md5'
import {
  getImagePullSecretKeys,
  getVolumeSourceKeys,
  listEnvConfigMapAndSecretKeys,
} from '#machines/node/kubelet/pod/references'
import { listTokenProjections } from '#machines/node/kubelet/pod/tokens'
import { readManifests } from '#manifests/manifests'
import { formatManifestProblem } from '#manifests/problems'
import { toApiObject } from '#manifests/typed-objects'
import { type ApiObject, type Pod } from '#protocol/objects'
import { getMirroredUid, POD_SOURCE_ANNOTATION } from '#protocol/static-pods'
import type { Manifest } from '../queries/resource-types.ts'
import { flattenManifestLists } from './dump.ts'

export const getPodResource = (features: Features) =>
  findResourceByName(getApiProfile(features), 'pods') as ResourceInfo

/** Names and defaults a manifest as the kubelet does (`applyDefaults` in pkg/kubelet/config/common.go). */
export function toStaticPod(manifest: Pod, node: string, features: Features): Pod {
  const { metadata, spec } = manifest
  const uid = md5(JSON.stringify([node, metadata, spec]))
  const annotations = { ...metadata.annotations, 'kubernetes.io/config.hash': uid, [POD_SOURCE_ANNOTATION]: 'file' }
  const tolerations = [...(spec?.tolerations ?? []), { operator: 'Exists', effect: 'NoExecute' }]
  return withDefaults(
    {
      ...manifest,
      metadata: { namespace: 'default', ...metadata, name: `${metadata.name}-${node}`, uid, annotations },
      spec: { ...spec, containers: spec?.containers ?? [], nodeName: node, tolerations },
    },
    features,
  )
}

function withDefaults(manifest: Pod, features: Features): Pod {
  const pod = applyDefaults(getPodResource(features), manifest) as Pod
  return { ...pod, status: { phase: 'Pending', qosClass: computePodQosClass(pod) } }
}

/**
 * Returns the static pod, and the fields of its manifest that the release drops or only stores.
 *
 * @throws {UsageError} When the manifest is not exactly one valid Pod.
 */
export function parseStaticPod(
  manifest: string | Manifest,
  node: string,
  features: Features,
): { readonly pod: Pod; readonly gatedFields: readonly SimulationGapOccurrence[] } {
  const where = `static pod on ${node}`
  const { objects, problems } = readManifests(
    typeof manifest === 'string' ? manifest : JSON.stringify(toApiObject(manifest)),
    where,
    getApiProfile(features),
  )
  if (problems.length > 0) throw new UsageError(problems.map(formatManifestProblem).join('\n'))
  const object = objects[0]?.object as Pod | undefined
  if (objects.length !== 1 || object?.kind !== 'Pod' || !object.metadata.name)
    throw new UsageError(`${where}: the manifest must be exactly one Pod with a name`)
  const pod = toStaticPod(object, node, features)
  const causes = validateObjectCreate(getPodResource(features), pod)
  if (causes.length > 0)
    throw new UsageError(`${where}: ${formatInvalidObjectMessage('Pod', '', pod.metadata.name, causes)}`)
  const gatedFields = detectGatedFields(getPodResource(features), { ...object, metadata: pod.metadata })
  return { pod, gatedFields: [...gatedFields, ...detectApiReferences(pod, features)] }
}

/** A real kubelet refuses a static pod that refers to API objects, but the simulated one runs it. */
function detectApiReferences(pod: Pod, features: Features): readonly SimulationGapOccurrence[] {
  if (!isEnabled(features, 'PreventStaticPodAPIReferences')) return []
  const { containers, initContainers = [], volumes = [], resourceClaims = [], serviceAccountName } = pod.spec
  const references = [
    ...[...initContainers, ...containers].flatMap(listEnvConfigMapAndSecretKeys),
    ...getVolumeSourceKeys(volumes),
    ...getImagePullSecretKeys(pod),
    ...volumes.flatMap(listTokenProjections),
    ...volumes.filter((volume) => volume.persistentVolumeClaim ?? volume.ephemeral ?? volume.csi),
    ...resourceClaims,
  ]
  if (references.length === 0 && !serviceAccountName) return []
  const object = formatObjectId('Pod', pod.metadata)
  return [{ feature: 'stored-feature', object, field: 'spec', detail: 'PreventStaticPodAPIReferences' }]
}

/** Recovers the static pods behind the mirror pods of a cluster dump, which the kubelet would otherwise delete. */
export const listDumpedStaticPods = memoizeByIdentity((features: Features) =>
  memoizeByIdentity((objects: readonly ApiObject[]): readonly Pod[] =>
    flattenManifestLists(objects).flatMap((object) => {
      const uid = getMirroredUid(object)
      if (object.kind !== 'Pod' || uid === undefined) return []
      const { name, namespace = 'default', labels = {} } = object.metadata
      const annotations = { ...object.metadata.annotations, [POD_SOURCE_ANNOTATION]: 'file' }
      return [withDefaults({ ...(object as Pod), metadata: { name, namespace, labels, annotations, uid } }, features)]
    }),
  ),
)
