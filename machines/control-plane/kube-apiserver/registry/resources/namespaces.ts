/**
 * The Namespace strategy. Both `metadata.finalizers` and `spec.finalizers` block a namespace's deletion
 * (pkg/registry/core/namespace).
 */
import { formatRfc3339 } from '#base/time/time'
import type { ApiObject, Namespace } from '#protocol/objects'
import { withoutResourceVersion } from '../../storage/versioner.ts'
import {
  type PreAdmissionObject,
  type RegistryWriteAttempt,
  type RegistryWriteOutcome,
  rejectWrite,
  type WriteRejection,
} from '../attempt.ts'
import { newInvalidStatus } from '../validation.ts'
import type { RegistryStrategy } from './registry-strategy.ts'

const KUBERNETES_FINALIZER = 'kubernetes'
const NAME_LABEL = 'kubernetes.io/metadata.name'

export const namespaceStrategy: Partial<RegistryStrategy> = {
  prepareForCreate(object) {
    const { spec } = object as Namespace
    const finalizers = spec?.finalizers ?? []
    return withNameLabel({
      ...object,
      spec: {
        ...spec,
        finalizers: finalizers.includes(KUBERNETES_FINALIZER) ? finalizers : [...finalizers, KUBERNETES_FINALIZER],
      },
      status: { phase: 'Active' },
    } as ApiObject)
  },
  prepareForUpdate(next, previous) {
    const { spec, status } = previous as Namespace
    return withNameLabel({ ...next, spec, status } as ApiObject)
  },
}

/** Sets the `kubernetes.io/metadata.name` label, restoring it if a client changed or removed it. */
function withNameLabel(object: ApiObject): ApiObject {
  const { labels, name } = object.metadata
  if (labels?.[NAME_LABEL] === name || name === undefined || name === '') return object
  return { ...object, metadata: { ...object.metadata, labels: { ...labels, [NAME_LABEL]: name } } }
}

/** The finalize subresource is the only one that can change `spec.finalizers`. It keeps the status. */
export function prepareNamespaceFinalize(
  { resourceInfo }: RegistryWriteAttempt,
  next: ApiObject,
  current: ApiObject,
): PreAdmissionObject | WriteRejection {
  const { spec } = next as Namespace
  const finalizers = spec?.finalizers ?? []
  const invalidIndex = finalizers.findIndex((name) => name !== KUBERNETES_FINALIZER && !name.includes('/'))
  if (invalidIndex >= 0)
    return rejectWrite(
      newInvalidStatus(resourceInfo.kind, resourceInfo.group, current.metadata.name, [
        buildInvalidFinalizerCause(invalidIndex, finalizers),
      ]),
    )
  return { actionType: 'draft', object: { ...next, status: (current as Namespace).status } as ApiObject }
}
const buildInvalidFinalizerCause = (index: number, finalizers: readonly string[]) => ({
  reason: 'FieldValueInvalid',
  message: `Invalid value: "${finalizers[index]}": name is neither a standard finalizer name nor is it fully qualified`,
  field: `spec.finalizers[${index}]`,
})

/**
 * The first delete marks the namespace Terminating and sets its finalizers. The namespace controller deletes its
 * contents.
 */
export function markNamespaceTerminating(
  { at }: RegistryWriteAttempt,
  current: ApiObject,
  finalizers: readonly string[],
): RegistryWriteOutcome {
  const { finalizers: _, ...metadata } = current.metadata
  const marked = {
    ...current,
    metadata: {
      ...metadata,
      ...(finalizers.length === 0 ? {} : { finalizers: [...finalizers] }),
      deletionTimestamp: formatRfc3339(at) as never,
    },
    status: { ...(current as Namespace).status, phase: 'Terminating' },
  }
  return { actionType: 'store', value: withoutResourceVersion(marked as ApiObject), next: 'respond' }
}
/** A namespace cannot be removed until `spec.finalizers` is empty. */
export const hasNamespaceSpecFinalizers = (current: ApiObject): boolean =>
  ((current as Namespace).spec?.finalizers ?? []).length > 0
