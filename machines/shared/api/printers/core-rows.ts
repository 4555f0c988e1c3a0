/** Table rows for Namespaces, ConfigMaps, Secrets, ServiceAccounts and Leases. */
import type { ConfigMap, Lease, Namespace, Secret, ServiceAccount } from '#protocol/objects'
import { formatAge } from './age.ts'
import type { TableCell, TableColumnDefinition } from './table.ts'

const countKeys = (map: object | undefined): number => (map === undefined ? 0 : Object.keys(map).length)

export const printNamespace = ({ metadata, status }: Namespace, now: number): readonly TableCell[] => [
  metadata.name,
  status?.phase ?? '',
  formatAge(metadata.creationTimestamp, now),
]
export const printConfigMap = ({ metadata, data, binaryData }: ConfigMap, now: number): readonly TableCell[] => [
  metadata.name,
  countKeys(data) + countKeys(binaryData),
  formatAge(metadata.creationTimestamp, now),
]
export const printSecret = ({ metadata, type, data }: Secret, now: number): readonly TableCell[] => [
  metadata.name,
  type ?? '',
  countKeys(data),
  formatAge(metadata.creationTimestamp, now),
]
export const printServiceAccount = (
  { metadata, secrets }: ServiceAccount,
  now: number,
  columns: readonly TableColumnDefinition[],
): readonly TableCell[] => [
  metadata.name,
  ...(columns.some(({ name }) => name === 'Secrets') ? [secrets?.length ?? 0] : []),
  formatAge(metadata.creationTimestamp, now),
]
export const printLease = ({ metadata, spec }: Lease, now: number): readonly TableCell[] => [
  metadata.name,
  spec?.holderIdentity ?? '',
  formatAge(metadata.creationTimestamp, now),
]
