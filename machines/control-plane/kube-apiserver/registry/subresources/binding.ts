/** The binding subresource, which assigns a pod to a node (`assignPod` in pkg/registry/core/pod/storage). */
import { omitNestedFields } from '#api/schema/omit-fields'
import { type Features, isEnabled } from '#api/versions/features'
import { formatRfc3339 } from '#base/time/time'
import type { core, ObjectMeta, Pod } from '#protocol/objects'
import { NAMESPACE_MISMATCH_MESSAGE, newBadRequest, newConflict, newInternalError } from '../../statuses.ts'
import { toEtcdKey } from '../../storage/etcd-keys.ts'
import { getRequestObjectKey } from '../../watch-cache/reads.ts'
import {
  type PreAdmissionObject,
  type RegistryWriteAttempt,
  rejectWrite,
  toPreAdmissionObject,
  type WriteRejection,
} from '../attempt.ts'
import { BINDING_GVK, checkBodyKind } from '../kinds.ts'
import { formatPreconditionError } from '../update.ts'

interface Binding {
  readonly metadata?: Partial<ObjectMeta>
  readonly target?: { readonly kind?: string; readonly name?: string }
}

export function preparePodBinding(attempt: RegistryWriteAttempt, pod: Pod): PreAdmissionObject | WriteRejection {
  const { request, resourceInfo, profile, at } = attempt
  const { metadata, target } = request.body as Binding
  const name = pod.metadata.name
  const reason =
    checkBodyKind(request.body, BINDING_GVK, profile) ?? (metadata?.name === name ? undefined : NAME_MISMATCH_MESSAGE)
  if (reason !== undefined) return rejectWrite(newBadRequest(reason))
  if (metadata?.namespace && metadata.namespace !== request.namespace)
    return rejectWrite(newBadRequest(NAMESPACE_MISMATCH_MESSAGE))
  const kind = target?.kind ?? ''
  if (kind !== '' && kind !== 'Node') {
    return rejectWrite(
      newInternalError(`target.kind: Unsupported value: "${kind}": supported values: "Node", "<empty>"`),
    )
  }
  const node = target?.name ?? ''
  if (node === '') return rejectWrite(newInternalError('target.name: Required value'))
  for (const [field, goName] of PRECONDITIONS) {
    const expected = metadata?.[field]
    if (!expected || expected === pod.metadata[field]) continue
    const key = toEtcdKey(resourceInfo, getRequestObjectKey(request))
    const message = formatPreconditionError(key, goName, expected, pod.metadata[field])
    return rejectWrite(newConflict(resourceInfo.name, name, message))
  }
  const bindError = checkBindable(pod)
  return bindError === undefined
    ? toPreAdmissionObject(assignPod(clearNomination(pod, profile.features), node, metadata, at))
    : rejectWrite(newConflict('pods/binding', name, bindError))
}
const PRECONDITIONS = [
  ['uid', 'UID'],
  ['resourceVersion', 'ResourceVersion'],
] as const
const NAME_MISMATCH_MESSAGE = 'name in URL does not match name in Binding object'

function checkBindable({ metadata, spec }: Pod): string | undefined {
  if (metadata.deletionTimestamp !== undefined)
    return `pod ${metadata.name} is being deleted, cannot be assigned to a host`
  if (spec.nodeName !== undefined && spec.nodeName !== '') {
    return `pod ${metadata.name} is already assigned to node "${spec.nodeName}"`
  }
  return (spec.schedulingGates ?? []).length > 0
    ? `pod ${metadata.name} has non-empty .spec.schedulingGates`
    : undefined
}

const clearNomination = (pod: Pod, features: Features): Pod =>
  pod.status?.nominatedNodeName && isEnabled(features, 'ClearingNominatedNodeNameAfterBinding')
    ? omitNestedFields(pod, 'status', 'nominatedNodeName')
    : pod

function assignPod(pod: Pod, nodeName: string, bindingMetadata: Partial<ObjectMeta> = {}, at: number): Pod {
  return {
    ...pod,
    metadata: mergeBindingMetadata(pod.metadata, bindingMetadata),
    spec: { ...pod.spec, nodeName },
    status: { ...pod.status, conditions: withPodScheduled(pod.status?.conditions ?? [], at) },
  }
}

function mergeBindingMetadata(metadata: ObjectMeta, { annotations, labels }: Partial<ObjectMeta>): ObjectMeta {
  if (annotations === undefined && labels === undefined) return metadata
  return {
    ...metadata,
    ...(annotations === undefined ? {} : { annotations: { ...metadata.annotations, ...annotations } }),
    ...(labels === undefined ? {} : { labels: { ...metadata.labels, ...labels } }),
  }
}

/** Sets PodScheduled to True (`podutil.UpdatePodCondition`). */
function withPodScheduled(conditions: readonly core.PodCondition[], at: number): core.PodCondition[] {
  const podScheduled = {
    type: 'PodScheduled',
    status: 'True',
    lastProbeTime: null,
    lastTransitionTime: formatRfc3339(at),
  } as unknown as core.PodCondition
  return conditions.some(({ type }) => type === 'PodScheduled')
    ? conditions.map((condition) => (condition.type === 'PodScheduled' ? podScheduled : condition))
    : [...conditions, podScheduled]
}
