/** Lists the classes that a cluster gets when it boots: those of its options, or else the simulator's StorageClasses. */

import { listCloudStorageObjects } from '#machines/addons/csi/drivers'
import { STANDARD_STORAGE_CLASS } from '#machines/addons/local-path-provisioner/default-class'
import type { ApiObject } from '#protocol/objects'
import { getCloudProvider } from '../options/cloud-options.ts'
import type { ResolvedClusterOptions } from '../options/options.ts'

const toMetadata = (name: string, prefix: string, isDefault = false) => ({
  name,
  ...(isDefault && { annotations: { [`${prefix}.kubernetes.io/is-default-class`]: 'true' } }),
})

function listStorageObjects(options: ResolvedClusterOptions): readonly ApiObject[] {
  const { csi, localVolumes, storageClasses } = options
  const disks = csi ? getCloudProvider(options)?.disks : undefined
  const local = localVolumes ? [STANDARD_STORAGE_CLASS] : []
  const builtIn = disks ? listCloudStorageObjects(disks) : local
  if (storageClasses === undefined) return builtIn
  const listed = storageClasses.map(({ name, default: isDefault, ...fields }) => ({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: toMetadata(name, 'storageclass', isDefault),
    ...fields,
  }))
  return [...builtIn.filter(({ kind }) => kind === 'CSIDriver'), ...listed]
}

/** A GatewayClass is not among them, because the cluster serves that kind only once manifests need it. */
export function listInitialClasses(options: ResolvedClusterOptions): readonly ApiObject[] {
  const { ingressClasses = [], priorityClasses = [] } = options
  return [
    ...listStorageObjects(options),
    ...ingressClasses.map(({ name, controller, default: isDefault }) => ({
      apiVersion: 'networking.k8s.io/v1',
      kind: 'IngressClass',
      metadata: toMetadata(name, 'ingressclass', isDefault),
      spec: { controller },
    })),
    ...priorityClasses.map(({ name, default: globalDefault = false, ...fields }) => ({
      apiVersion: 'scheduling.k8s.io/v1',
      kind: 'PriorityClass',
      metadata: { name },
      globalDefault,
      ...fields,
    })),
  ]
}
