/**
 * Builds the PersistentVolume for a directory on a node (`provisionFor` in provisioner.go of rancher.io/local-path).
 */
import { getClaimSelectedNode, getStorageClassName, PROVISIONED_BY_ANNOTATION } from '#api/storage/binding'
import {
  type PersistentVolume,
  type PersistentVolumeClaim,
  type StorageClass,
  toObjectReference,
} from '#protocol/objects'

export const LOCAL_PATH_PROVISIONER_NAME = 'rancher.io/local-path'
/** The path that kind uses. Rancher's own manifest uses one under /opt. */
const BASE_DIRECTORY = '/var/local-path-provisioner'

/** The name is derived from the claim's UID, so that retries cannot create a second volume. */
export const getProvisionedVolumeName = ({ metadata }: PersistentVolumeClaim): string => `pvc-${metadata.uid}`

export interface LocalPathConfig {
  /** The labels that the cluster's options add, by node. Upstream reads the hostname label from the Node. */
  readonly nodeLabels?: Readonly<Record<string, Readonly<Record<string, string>> | undefined>>
}

export function buildLocalPathVolume(
  claim: PersistentVolumeClaim,
  { reclaimPolicy = 'Delete' }: StorageClass,
  { nodeLabels }: LocalPathConfig = {},
): PersistentVolume {
  const [name, node] = [getProvisionedVolumeName(claim), getClaimSelectedNode(claim) as string]
  const { namespace, name: claimName } = claim.metadata
  const { accessModes = [], resources } = claim.spec
  const hostname = nodeLabels?.[node]?.['kubernetes.io/hostname'] ?? node
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: {
      name,
      annotations: {
        'local.path.provisioner/selected-node': node,
        [PROVISIONED_BY_ANNOTATION]: LOCAL_PATH_PROVISIONER_NAME,
      },
    },
    spec: {
      accessModes,
      capacity: { storage: resources?.requests?.['storage'] ?? '0' },
      claimRef: toObjectReference(claim),
      hostPath: { path: `${BASE_DIRECTORY}/${name}_${namespace}_${claimName}`, type: 'DirectoryOrCreate' },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [matchHostname(hostname)] }] } },
      persistentVolumeReclaimPolicy: reclaimPolicy,
      storageClassName: getStorageClassName(claim),
      volumeMode: 'Filesystem',
    },
  } as PersistentVolume
}
const matchHostname = (name: string) => ({ key: 'kubernetes.io/hostname', operator: 'In', values: [name] })

/** Returns the provisioner's error message for an unsupported claim, or `undefined` if it can be provisioned. */
export function validateLocalPathClaim(claim: PersistentVolumeClaim): string | undefined {
  const { accessModes = [], selector, volumeMode } = claim.spec
  if (volumeMode === 'Block') return `${LOCAL_PATH_PROVISIONER_NAME} does not support block volume provisioning`
  if (selector !== undefined) return formatProvisioningError(claim, 'claim.Spec.Selector is not supported')
  if (accessModes.some((mode) => mode !== 'ReadWriteOnce' && mode !== 'ReadWriteOncePod'))
    return formatProvisioningError(
      claim,
      'NodePath only supports ReadWriteOnce and ReadWriteOncePod (1.22+) access modes',
    )
  return getClaimSelectedNode(claim) === undefined
    ? formatProvisioningError(claim, 'configuration error, no node was specified')
    : undefined
}
const formatProvisioningError = (claim: PersistentVolumeClaim, reason: string): string =>
  `failed to provision volume with StorageClass "${getStorageClassName(claim)}": ${reason}`
