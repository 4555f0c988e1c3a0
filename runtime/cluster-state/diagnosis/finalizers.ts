/** The finalizers that Kubernetes removes by itself, and what each of them waits for. */

import { CRD_CLEANUP_FINALIZER } from '#api/crd/crd'
import { getPodClaims, PVC_PROTECTION_FINALIZER } from '#api/storage/pod-claims'
import { type ApiObject, isTerminating } from '#protocol/objects'
import { type Blocker, type DiagnosisReader, describeEvent, formatName, toDetails } from './blocker.ts'

interface AwaitedObjects {
  /** How the terminating object relates to one of them, such as `it is in use by`. */
  readonly relation: string
  list(reader: DiagnosisReader, object: ApiObject): readonly ApiObject[]
}

interface BuiltInFinalizer {
  /** The program that removes the finalizer. */
  readonly program: string
  /** Absent if the finalizer waits only for its program. */
  readonly awaits?: AwaitedObjects
}

const CONTROLLER_MANAGER = 'kube-controller-manager'

const DEPENDENTS: AwaitedObjects = {
  relation: 'it waits for its dependent',
  list: (reader, { metadata: { namespace, uid } }) =>
    reader
      .listAll(namespace)
      .filter(({ metadata }) =>
        metadata.ownerReferences?.some((owner) => owner.uid === uid && owner.blockOwnerDeletion),
      ),
}
const CONSUMERS: AwaitedObjects = {
  relation: 'it is in use by',
  list: (reader, { metadata: { namespace, name } }) =>
    reader
      .list('pods', namespace)
      .filter((pod) => pod.spec.nodeName && getPodClaims(pod).some((claim) => claim.name === name)),
}
const CLAIMS: AwaitedObjects = {
  relation: 'it is bound to',
  list: (reader, { metadata }) =>
    reader.list('persistentvolumeclaims').filter(({ spec }) => spec?.volumeName === metadata.name),
}
const INSTANCES: AwaitedObjects = {
  relation: 'it waits for its instance',
  // The name of a CustomResourceDefinition is the full name of its resource.
  list: (reader, { metadata }) => reader.list(metadata.name ?? ''),
}
/** The finalizer of a Namespace is in its spec. */
const CONTENTS: AwaitedObjects = {
  relation: 'it contains',
  list: (reader, { metadata }) => reader.listAll(metadata.name),
}

export const BUILT_IN_FINALIZERS: ReadonlyMap<string, BuiltInFinalizer> = new Map([
  ['orphan', { program: CONTROLLER_MANAGER }],
  ['foregroundDeletion', { program: CONTROLLER_MANAGER, awaits: DEPENDENTS }],
  ['batch.kubernetes.io/job-tracking', { program: CONTROLLER_MANAGER }],
  [PVC_PROTECTION_FINALIZER, { program: CONTROLLER_MANAGER, awaits: CONSUMERS }],
  ['kubernetes.io/pv-protection', { program: CONTROLLER_MANAGER, awaits: CLAIMS }],
  [CRD_CLEANUP_FINALIZER, { program: 'kube-apiserver', awaits: INSTANCES }],
])

/** Says what a terminating object waits for. The caller may go on to the `awaited` object of the first blocker. */
export function diagnoseFinalizers(reader: DiagnosisReader, object: ApiObject): Blocker[] {
  const { finalizers = [] } = object.metadata
  const prefix = `${formatName(object)} is still Terminating`
  const waits = finalizers.flatMap((finalizer) => BUILT_IN_FINALIZERS.get(finalizer)?.awaits ?? [])
  for (const { relation, list } of object.kind === 'Namespace' ? [CONTENTS, ...waits] : waits) {
    const objects = list(reader, object)
    const awaited = objects.find(isTerminating) ?? objects[0]
    if (awaited !== undefined)
      return [{ reason: 'Terminating', object, awaited, message: `${prefix}: ${relation} ${formatName(awaited)}` }]
  }
  const message = finalizers.length === 0 ? prefix : `${prefix}: it waits for the finalizer ${finalizers.join(', ')}`
  return [{ reason: 'Terminating', object, message }, ...toDetails(object, describeEvent(reader, [object]))]
}
