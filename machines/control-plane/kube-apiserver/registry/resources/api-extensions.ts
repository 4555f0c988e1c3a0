/** Registry strategies for CRDs (apiextensions-apiserver) and APIServices (kube-aggregator). */
import { CRD_CLEANUP_FINALIZER, type CustomResourceDefinition, withCrdCondition } from '#api/crd/crd'
import { formatRfc3339 } from '#base/time/time'
import type { ApiObject } from '#protocol/objects'
import { withoutResourceVersion } from '../../storage/versioner.ts'
import type { RegistryWriteAttempt, RegistryWriteOutcome } from '../attempt.ts'
import type { RegistryStrategy } from './registry-strategy.ts'

type PartialCrd = Partial<CustomResourceDefinition>

/** A new CRD has an empty status; controllers accept its names and mark it Established. */
export const crdStrategy: Partial<RegistryStrategy> = {
  prepareForCreate: (object) =>
    withStoredVersions(object, { conditions: null, acceptedNames: { plural: '', kind: '' } }),
  prepareForUpdate: (next, previous) => withStoredVersions(next, (previous as PartialCrd).status ?? {}),
}

/** Adds the storage version to `status.storedVersions`. */
function withStoredVersions(object: ApiObject, status: object): ApiObject {
  const storage = ((object as PartialCrd).spec?.versions ?? []).find((version) => version.storage === true)
  const storedVersions = (status as NonNullable<PartialCrd['status']>).storedVersions ?? []
  const isNew = storage !== undefined && !storedVersions.includes(storage.name)
  return {
    ...object,
    status: { ...status, storedVersions: isNew ? [...storedVersions, storage.name] : storedVersions },
  } as ApiObject
}

/**
 * The first delete marks the CRD as terminating and adds a finalizer that holds it until its instances are deleted
 * (`REST.Delete`).
 */
export function markCrdForDeletion({ at }: RegistryWriteAttempt, current: ApiObject): RegistryWriteOutcome {
  const { finalizers = [] } = current.metadata
  const newFinalizers = finalizers.includes(CRD_CLEANUP_FINALIZER) ? finalizers : [...finalizers, CRD_CLEANUP_FINALIZER]
  const metadata = { ...current.metadata, deletionTimestamp: formatRfc3339(at), finalizers: newFinalizers }
  const marked = withCrdCondition({ ...current, metadata } as CustomResourceDefinition, DELETION_PENDING_CONDITION, at)
  return { actionType: 'store', value: withoutResourceVersion(marked), next: 'respond' }
}
const DELETION_PENDING_CONDITION = {
  type: 'Terminating',
  status: 'True',
  reason: 'InstanceDeletionPending',
  message: 'CustomResourceDefinition marked for deletion; CustomResource deletion will begin soon',
} as const

/** A local APIService is Available as soon as it is created. */
export const apiServiceStrategy: Partial<RegistryStrategy> = {
  prepareForCreate(object) {
    const { service } = (object as ApiObject & { readonly spec?: { readonly service?: object } }).spec ?? {}
    const available = {
      type: 'Available',
      status: 'True',
      lastTransitionTime: object.metadata.creationTimestamp,
      reason: 'Local',
      message: 'Local APIServices are always available',
    }
    return { ...object, status: service === undefined ? { conditions: [available] } : {} } as ApiObject
  },
}
