/** Table rows for PersistentVolumes, PersistentVolumeClaims and the storage.k8s.io kinds. */
import type { core, meta, storage, storagemigration } from '#protocol/objects'
import { formatAge } from './age.ts'
import type { TableCell } from './table.ts'

const ACCESS_MODE_ABBREVIATIONS = [
  ['ReadWriteOnce', 'RWO'],
  ['ReadOnlyMany', 'ROX'],
  ['ReadWriteMany', 'RWX'],
  ['ReadWriteOncePod', 'RWOP'],
] as const
export const formatAccessModes = (modes: readonly string[] = []): string =>
  ACCESS_MODE_ABBREVIATIONS.flatMap(([mode, short]) => (modes.includes(mode) ? [short] : [])).join(',')

/** The legacy beta annotation takes precedence over `spec.storageClassName`. */
export const getStorageClassName = (
  metadata: meta.ObjectMeta | undefined,
  spec: { readonly storageClassName?: string } | undefined,
) => metadata?.annotations?.['volume.beta.kubernetes.io/storage-class'] ?? spec?.storageClassName ?? ''
const formatPhase = (metadata: meta.ObjectMeta | undefined, phase = ''): string =>
  metadata?.deletionTimestamp === undefined ? phase : 'Terminating'

export function printPersistentVolumeClaim(
  { metadata, spec, status }: core.PersistentVolumeClaim,
  now: number,
): readonly TableCell[] {
  const volume = spec?.volumeName ?? ''
  return [
    metadata?.name ?? '',
    formatPhase(metadata, status?.phase),
    volume,
    volume === '' ? '' : (status?.capacity?.['storage'] ?? '0'),
    volume === '' ? '' : formatAccessModes(status?.accessModes),
    getStorageClassName(metadata, spec),
    spec?.volumeAttributesClassName ?? '<unset>',
    formatAge(metadata?.creationTimestamp, now),
    spec?.volumeMode ?? '<unset>',
  ]
}

export function printPersistentVolume(
  { metadata, spec, status }: core.PersistentVolume,
  now: number,
): readonly TableCell[] {
  const { claimRef } = spec ?? {}
  return [
    metadata?.name ?? '',
    spec?.capacity?.['storage'] ?? '0',
    formatAccessModes(spec?.accessModes),
    spec?.persistentVolumeReclaimPolicy ?? '',
    formatPhase(metadata, status?.phase),
    claimRef === undefined ? '' : `${claimRef.namespace ?? ''}/${claimRef.name ?? ''}`,
    getStorageClassName(metadata, spec),
    spec?.volumeAttributesClassName ?? '<unset>',
    status?.reason ?? '',
    formatAge(metadata?.creationTimestamp, now),
    spec?.volumeMode ?? '<unset>',
  ]
}

const DEFAULT_CLASS_ANNOTATIONS = [
  'storageclass.kubernetes.io/is-default-class',
  'storageclass.beta.kubernetes.io/is-default-class',
]
export function printStorageClass({ metadata, ...rest }: storage.StorageClass, now: number): readonly TableCell[] {
  const isDefault = DEFAULT_CLASS_ANNOTATIONS.some((name) => metadata?.annotations?.[name] === 'true')
  return [
    `${metadata?.name ?? ''}${isDefault ? ' (default)' : ''}`,
    rest.provisioner,
    rest.reclaimPolicy ?? 'Delete',
    rest.volumeBindingMode ?? 'Immediate',
    rest.allowVolumeExpansion ?? false,
    formatAge(metadata?.creationTimestamp, now),
  ]
}

export const printVolumeAttachment = (
  { metadata, spec, status }: storage.VolumeAttachment,
  now: number,
): readonly TableCell[] => [
  metadata?.name ?? '',
  spec.attacher,
  spec.source.persistentVolumeName ?? '',
  spec.nodeName,
  status?.attached ?? false,
  formatAge(metadata?.creationTimestamp, now),
]

export const printCsiNode = ({ metadata, spec }: storage.CSINode, now: number): readonly TableCell[] => [
  metadata?.name ?? '',
  spec.drivers?.length ?? 0,
  formatAge(metadata?.creationTimestamp, now),
]

export function printCsiDriver({ metadata, spec }: storage.CSIDriver, now: number): readonly TableCell[] {
  return [
    metadata?.name ?? '',
    spec.attachRequired ?? true,
    spec.podInfoOnMount ?? false,
    spec.storageCapacity ?? false,
    spec.tokenRequests?.map(({ audience }) => audience).join(',') ?? '<unset>',
    spec.requiresRepublish ?? false,
    spec.volumeLifecycleModes?.join(',') || '<none>',
    formatAge(metadata?.creationTimestamp, now),
  ]
}

export const printVolumeAttributesClass = (
  { metadata, driverName }: storage.VolumeAttributesClass,
  now: number,
): readonly TableCell[] => [metadata?.name ?? '', driverName, formatAge(metadata?.creationTimestamp, now)]

export function printStorageVersionMigration(
  migration: storagemigration.StorageVersionMigration,
): readonly TableCell[] {
  const { resource = '', group } = migration.spec?.resource ?? {}
  return [migration.metadata?.name ?? '', group ? `${resource}.${group}` : resource]
}
