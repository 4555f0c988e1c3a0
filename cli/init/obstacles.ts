/** Explains why the simulated cluster cannot run some manifests that the team's own cluster may well run. */

import type { ApiObject, core, PersistentVolume, PersistentVolumeClaim, StatefulSet } from '#protocol/objects'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { HOSTNAME_LABEL } from './node-labels.ts'
import { describeObject, filterByKind, listWorkloads } from './workloads.ts'

const DEFAULT_CLASS_ANNOTATION = 'storageclass.kubernetes.io/is-default-class'
const SIMULATED_NODE = /^node-\d+$/

/** Returns a paragraph for each obstacle that no line of the config file can remove. */
export const describeObstacles = (objects: readonly ApiObject[], { storageClasses }: ClusterOptions = {}): string[] => [
  ...describeNodeNames(objects),
  ...describeClasslessClaims(objects, storageClasses),
]

const describeNodeNames = (objects: readonly ApiObject[]): string[] =>
  listWorkloads(objects).flatMap(({ object, pod: { spec } }) => {
    if (!spec.nodeName || SIMULATED_NODE.test(spec.nodeName)) return []
    return [
      `The pods of ${describeObject(object)} cannot start: they have nodeName ${spec.nodeName}, but the simulated nodes are called node-1, node-2 and so on.`,
      `Replace that field with nodeSelector: { ${HOSTNAME_LABEL}: ${spec.nodeName} }, and run init again to get such a node.`,
    ]
  })

function listClaimSpecs(object: ApiObject): (core.PersistentVolumeClaimSpec | undefined)[] {
  if (object.kind === 'PersistentVolumeClaim') return [(object as PersistentVolumeClaim).spec]
  const templates = object.kind === 'StatefulSet' ? (object as StatefulSet).spec?.volumeClaimTemplates : undefined
  return (templates ?? []).map(({ spec }) => spec)
}

function describeClasslessClaims(objects: readonly ApiObject[], listed: ClusterOptions['storageClasses']): string[] {
  const classes = filterByKind(objects, 'StorageClass', 'storage.k8s.io')
  if (classes.some(({ metadata }) => metadata.annotations?.[DEFAULT_CLASS_ANNOTATION] === 'true')) return []
  if (listed?.some((each) => each.default)) return []
  const needsDefault = ({ storageClassName, volumeName }: core.PersistentVolumeClaimSpec = {}) =>
    storageClassName === undefined && !volumeName
  if (listed !== undefined) {
    const mayBindByHand = filterByKind<PersistentVolume>(objects, 'PersistentVolume').some(
      ({ spec }) => !spec?.storageClassName,
    )
    return objects
      .filter((object) => !mayBindByHand && listClaimSpecs(object).some(needsDefault))
      .map(
        (object) =>
          `${describeObject(object)} gets no volume: it names no StorageClass, and your cluster has no default one.`,
      )
  }
  const needsSharedDefault = (spec?: core.PersistentVolumeClaimSpec) =>
    spec?.accessModes?.includes('ReadWriteMany') && needsDefault(spec)
  return objects
    .filter((object) => listClaimSpecs(object).some(needsSharedDefault))
    .flatMap((object) => [
      `${describeObject(object)} gets no volume: it asks the default StorageClass for ReadWriteMany, which the simulator's default class lacks, as most do.`,
      "If your cluster's default class has that mode, write its name in storageClassName, and run init again to declare it.",
    ])
}
