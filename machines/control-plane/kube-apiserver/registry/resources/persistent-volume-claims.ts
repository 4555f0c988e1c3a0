/** Keeps a claim's `dataSource` and `dataSourceRef` in sync (pkg/api/persistentvolumeclaim/util.go). */

import type { PersistentVolumeClaim } from '#api/validation/storage/persistent-volumes'
import type { RegistryStrategy } from './registry-strategy.ts'

export const withNormalizedDataSources = (base: RegistryStrategy): Partial<RegistryStrategy> => ({
  prepareForCreate: (claim) => normalizeDataSources(base.prepareForCreate(claim)),
  prepareForUpdate: (next, previous) => normalizeDataSources(base.prepareForUpdate(next, previous), previous),
})

const LEGACY_SOURCES = ['/PersistentVolumeClaim', 'snapshot.storage.k8s.io/VolumeSnapshot']

/** `EnforceDataSourceBackwardsCompatibility`, which drops an unsupported `dataSource`, then `NormalizeDataSources`. */
function normalizeDataSources(claim: PersistentVolumeClaim, previous?: PersistentVolumeClaim): PersistentVolumeClaim {
  const { dataSource, dataSourceRef, ...spec } = claim.spec ?? {}
  const source = dataSourceRef ?? dataSource
  if (source === undefined) return claim
  const { apiGroup, kind, name } = source
  if (!dataSourceRef && !previous?.spec?.dataSource && !LEGACY_SOURCES.includes(`${apiGroup ?? ''}/${kind}`))
    return { ...claim, spec }
  const local = { ...(apiGroup === undefined ? {} : { apiGroup }), kind, name }
  return { ...claim, spec: { ...spec, dataSource: dataSource ?? local, dataSourceRef: source } }
}
