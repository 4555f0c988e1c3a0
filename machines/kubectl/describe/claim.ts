/** Describes a PersistentVolumeClaim (`printPersistentVolumeClaim` in kubectl/pkg/describe). */
import { formatAge } from '#api/printers/age'
import { formatAccessModes, getStorageClassName } from '#api/printers/storage-rows'
import { formatGoValue } from '#base/encoding/go-format'
import type { PersistentVolumeClaim, Pod } from '#protocol/objects'
import type { Session, Steps } from '../session.ts'
import {
  describeMetadata,
  describeName,
  field,
  fields,
  formatTime,
  type Lines,
  listField,
  optionalField,
  optionalSection,
  table,
} from './layout.ts'
import { listRelated } from './related.ts'

export function* describeClaim(claim: PersistentVolumeClaim, session: Session): Steps<Lines> {
  const { metadata, spec, status } = claim
  const { deletionTimestamp } = metadata
  const { dataSource } = spec
  const pods = yield* listRelated<Pod>(session, 'pods', metadata.namespace)
  const users = pods.filter((pod) => usesClaim(pod, claim)).map((pod) => pod.metadata.name)
  const conditions = status?.conditions?.map((condition) => {
    const times = [condition.lastProbeTime, condition.lastTransitionTime].map(formatTime)
    return [[condition.type, condition.status, ...times, condition.reason, condition.message].join(' \t')]
  })
  return [
    describeName(claim),
    fields({
      StorageClass: getStorageClassName(metadata, spec),
      Status: deletionTimestamp ? `Terminating (lasts ${formatAge(deletionTimestamp, session.now)})` : status?.phase,
      Volume: spec.volumeName,
    }),
    describeMetadata(claim),
    fields({
      Finalizers: formatGoValue(metadata.finalizers ?? []),
      Capacity: spec.volumeName && (status?.capacity?.['storage'] ?? 0),
      'Access Modes': formatAccessModes(status?.accessModes),
      VolumeMode: spec.volumeMode,
    }),
    optionalSection(
      'DataSource',
      dataSource && [
        optionalField('APIGroup', dataSource.apiGroup),
        field('Kind', dataSource.kind),
        field('Name', dataSource.name),
      ],
    ),
    listField('Used By', users),
    optionalSection(
      'Conditions',
      table(
        'Type\tStatus\tLastProbeTime\tLastTransitionTime\tReason\tMessage',
        conditions,
        '----\t------\t-----------------\t------------------\t------\t-------',
      ),
    ),
  ]
}

/** The claim of an ephemeral volume is not named by its pod, but owned by it. */
function usesClaim(pod: Pod, { metadata }: PersistentVolumeClaim): boolean {
  if (metadata.ownerReferences?.some(({ uid }) => uid === pod.metadata.uid)) return true
  return (pod.spec.volumes ?? []).some((volume) => volume.persistentVolumeClaim?.claimName === metadata.name)
}
