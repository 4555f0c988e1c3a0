/** Turns manifests into static pods, and edits the manifest directories of running nodes. */

import * as v from 'valibot'
import { formatObjectId, recordSimulatorAssumption, type SimulationGapOccurrence } from '#api/assumptions/assumption'
import { detectGatedFields } from '#api/assumptions/gated-fields'
import { applyDefaults } from '#api/defaults/defaults'
import { computePodQosClass } from '#api/scheduling/quality-of-service'
import { type ApiProfile, findResourceByName, type ResourceInfo } from '#api/schema/schema'
import { formatInvalidObjectMessage, validateObjectCreate } from '#api/validation/validation'
import { type Features, isEnabled } from '#api/versions/features'
import { getApiProfile } from '#api/versions/profile'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { md5 } from '#base/encoding/md5'
import { readManifests } from '#manifests/manifests'
import { formatManifestProblem } from '#manifests/problems'
import { toApiObject } from '#manifests/typed-objects'
import type { KubeletContext } from '#node/kubelet/kubelet'
import {
  getImagePullSecretKeys,
  getVolumeSourceKeys,
  listEnvConfigMapAndSecretKeys,
} from '#node/kubelet/pod/references'
import { listTokenProjections } from '#node/kubelet/pod/tokens'
import { kubeletActor } from '#protocol/kubelet'
import { type ApiObject, objectKey, type Pod } from '#protocol/objects'
import { getMirroredUid, POD_SOURCE_ANNOTATION, type StaticPodManifestChanged } from '#protocol/static-pods'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { checkArguments, rejectExtraArguments } from '#runtime/base/options/arguments'
import { refuseUnknownMembers } from '#runtime/base/options/members'
import { expecting, openObject } from '#runtime/base/options/schema'
import { UsageError } from '#runtime/base/options/usage-error'
import { parseNodeName } from '../names/node-name.ts'
import { type NamespaceOptions, type ObjectReference, parseObjectName } from '../names/object-name.ts'
import { parseNameOptions } from '../names/query-arguments.ts'
import { type AwaitPrecondition, PreconditionError } from '../precondition.ts'
import { readContext } from '../queries/actor-context.ts'
import type { Manifest, UntypedManifest } from '../queries/resource-types.ts'
import { flattenManifestLists } from './dump.ts'

const manifestSchema = v.union([v.string(), openObject()], expecting('YAML text or an object'))

const getPodResource = (features: Features) => findResourceByName(getApiProfile(features), 'pods') as ResourceInfo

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

/**
 * The directory /etc/kubernetes/manifests of each node. Changes take effect as virtual time advances, and survive reboots.
 *
 * @example
 * cluster.staticPods.write('node-1', podYaml) // a Pod named `web` appears as `web-node-1`
 * cluster.staticPods.remove('node-1', 'web')
 */
export class StaticPodManifests {
  static {
    const internal = ['awaitPrecondition', 'getKubelet', 'notify', 'profile', 'system']
    refuseUnknownMembers(StaticPodManifests.prototype, 'staticPods', { internal })
  }

  private readonly system: ActorSystem
  private readonly profile: ApiProfile
  private readonly awaitPrecondition: AwaitPrecondition

  /** @internal */
  constructor(system: ActorSystem, profile: ApiProfile, awaitPrecondition: AwaitPrecondition) {
    this.system = system
    this.profile = profile
    this.awaitPrecondition = awaitPrecondition
  }

  /**
   * Adds a manifest, or replaces the one with the same namespace and name.
   *
   * @throws {UsageError} When the manifest is not one valid Pod, or the node's kubelet is not running.
   */
  write<V extends string = never>(host: ObjectReference, manifest: string | Manifest | UntypedManifest<V>): void {
    checkArguments('staticPods.write(node, manifest)', arguments, [v.unknown(), manifestSchema])
    const node = parseNodeName(host, { call: 'staticPods.write', profile: this.profile })
    this.awaitPrecondition(() => this.getKubelet(node))
    const { pod, gatedFields } = parseStaticPod(manifest, node, this.profile.features)
    this.notify(node, {
      type: 'manifest.changed',
      key: objectKey(pod),
      pod,
      notes: gatedFields.map(recordSimulatorAssumption),
    })
  }

  /**
   * @param pod The name in the manifest, such as `'web'`, or the pod itself, such as `'web-node-1'`.
   * @param options.namespace Default `'default'`, as for the kubelet. The cluster option `namespace` does not apply.
   * @throws {UsageError} When the kubelet is not running or has not read such a manifest.
   */
  remove(host: ObjectReference, pod: ObjectReference, options?: NamespaceOptions): void {
    rejectExtraArguments('staticPods.remove(node, name, options)', arguments)
    const context = { call: 'staticPods.remove', profile: this.profile }
    const node = parseNodeName(host, context)
    const pods = getPodResource(this.profile.features)
    const { name, namespace = 'default' } = parseObjectName(pod, {
      ...context,
      namespace: parseNameOptions(context.call, options),
      defaultResource: pods,
      allowedResources: [pods],
    })
    const { staticPods } = this.awaitPrecondition(() => this.getKubelet(node))
    const keyByManifest = `${namespace}/${name}-${node}`
    const keyByMirrorPod = `${namespace}/${name}`
    const key = [keyByManifest, keyByMirrorPod].find((each) => staticPods.has(each)) ?? keyByManifest
    if (!staticPods.has(key))
      throw new UsageError(`${node} has no static pod ${key}; it has: ${staticPods.keys().join(', ') || 'none'}`)
    this.notify(node, { type: 'manifest.changed', key })
  }

  private notify(node: string, event: StaticPodManifestChanged): void {
    this.system.send(kubeletActor.at(node), event)
  }

  private getKubelet(node: string): KubeletContext {
    const context = readContext(this.system, kubeletActor.at(node))
    if (context === undefined)
      throw new PreconditionError(
        `staticPods: no kubelet is running on "${node}"; check the name, or start the kubelet first`,
      )
    return context
  }
}
