/** Warnings for deprecated volume plugins (pkg/api/pod/warnings.go, pkg/api/persistentvolume/util.go). */
import type { core } from '#protocol/objects'
import { type Features, isEnabled } from '../versions/features.ts'
import { getFractionalByteWarnings } from './fractional-bytes.ts'
import { getOverlappingVolumePathWarnings } from './overlapping-paths.ts'

/** Deprecation messages by volume source field. All apply to Pods, but only some to PersistentVolumes. */
const DEPRECATED_PLUGINS: Readonly<Record<string, string>> = {
  photonPersistentDisk: 'deprecated in v1.11, non-functional in v1.16+',
  gitRepo: 'deprecated in v1.11',
  scaleIO: 'deprecated in v1.16, non-functional in v1.22+',
  flocker: 'deprecated in v1.22, non-functional in v1.25+',
  storageos: 'deprecated in v1.22, non-functional in v1.25+',
  quobyte: 'deprecated in v1.22, non-functional in v1.25+',
  glusterfs: 'deprecated in v1.25, non-functional in v1.26+',
  cephfs: 'deprecated in v1.28, non-functional in v1.31+',
  rbd: 'deprecated in v1.28, non-functional in v1.31+',
}
/** Volume sources whose spelling in upstream's warning differs from the JSON field name. */
const REPORTED_FIELD_NAMES: Readonly<Record<string, string>> = { storageos: 'storageOS' }
const PERSISTENT_VOLUME_PLUGINS: readonly string[] = [
  'cephfs',
  'photonPersistentDisk',
  'scaleIO',
  'storageos',
  'glusterfs',
  'rbd',
]

const DEPRECATED_PLUGINS_WITH_GATED_GIT_REPO = {
  ...DEPRECATED_PLUGINS,
  gitRepo: 'deprecated in v1.11, and disabled by default in v1.33+',
}

const getPluginWarnings = (
  field: string,
  names: readonly string[],
  source: object,
  messages = DEPRECATED_PLUGINS,
): readonly string[] =>
  names
    .filter((name) => name in source)
    .map((name) => `${field}.${REPORTED_FIELD_NAMES[name] ?? name}: ${messages[name]}`)

export const getPersistentVolumeSourceWarnings = (spec: object): readonly string[] =>
  getPluginWarnings('spec', PERSISTENT_VOLUME_PLUGINS, spec)

export const getPodVolumeWarnings = (
  field: string,
  volumes: readonly core.Volume[],
  features: Features,
): readonly string[] => [
  ...volumes.flatMap((volume, i) => {
    const childPath = `${field}[${i}]`
    const { ephemeral } = volume as {
      readonly ephemeral?: { readonly volumeClaimTemplate?: { readonly spec?: PvcSpecResources } }
    }
    const messages = isEnabled(features, 'GateGitRepoVolumes')
      ? DEPRECATED_PLUGINS_WITH_GATED_GIT_REPO
      : DEPRECATED_PLUGINS
    return [
      ...getPluginWarnings(childPath, Object.keys(messages), volume, messages),
      ...getPvcSpecWarnings(`${childPath}.ephemeral.volumeClaimTemplate.spec`, ephemeral?.volumeClaimTemplate?.spec),
    ]
  }),
  ...volumes.flatMap(getOverlappingVolumePathWarnings),
]

type ResourceList = Readonly<Record<string, string>>
export interface PvcSpecResources {
  readonly resources?: { readonly requests?: ResourceList; readonly limits?: ResourceList }
}
/** Ports upstream's `GetWarningsForPersistentVolumeClaimSpec`. */
export const getPvcSpecWarnings = (field: string, claim: PvcSpecResources | undefined): readonly string[] =>
  (['requests', 'limits'] as const).flatMap((part) =>
    getFractionalByteWarnings(`${field}.resources.${part}`, 'storage', claim?.resources?.[part]),
  )
