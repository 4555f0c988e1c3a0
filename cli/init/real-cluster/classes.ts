/** Lists a real cluster's classes and API groups for the config file. A kind without objects gets no list. */

import { SortedMap } from '#actor-model/base/sorted-map'
import { findDefaultClass } from '#api/meta/default-class'
import { findDefaultStorageClass } from '#api/storage/default-class'
import { listInstalledManifests } from '#manifests/hooks'
import type { LocatedManifest } from '#manifests/problems'
import type { ApiObject } from '#protocol/objects'
import { listUnlistedNeeds } from '#runtime/cluster/install/unlisted'
import type { ClusterSettings, Explained } from '../cluster-settings.ts'
import { describeObject } from '../workloads.ts'
import type { RealObjects } from './read.ts'

/** The options whose lists are complete, by the kind that `provided` could also declare. */
export const CLASS_OPTIONS = new Map<string, keyof ClusterSettings>([
  ['StorageClass', 'storageClasses'],
  ['IngressClass', 'ingressClasses'],
  ['PriorityClass', 'priorityClasses'],
])

interface Named {
  readonly metadata: { readonly name: string }
}

/** A file may hold the output of several commands, and so have an object twice. */
const indexByName = <T extends Named>(classes: readonly T[]): SortedMap<T & ApiObject> =>
  classes.reduce((map, each) => map.set(each.metadata.name, each as T & ApiObject), SortedMap.of<T & ApiObject>())

const toEntries = <T>(values: readonly T[]): Explained<T>[] => values.map((value) => ({ value }))

export function deriveClassSettings(real: RealObjects, manifests: readonly LocatedManifest[]): ClusterSettings {
  const objects = listInstalledManifests(manifests).map(({ object }) => object)
  // If the application is deployed, the cluster has its classes too. A copy without their parameters would refuse them.
  const listOthers = <T extends ApiObject>(classes: SortedMap<T>, kind: string): T[] =>
    classes
      .values()
      .filter(({ metadata }) => !objects.some((each) => each.kind === kind && each.metadata.name === metadata.name))

  const storage = indexByName(real.storageclasses)
  const storageClasses = listOthers(storage, 'StorageClass').map((each) => {
    const { metadata, provisioner, allowVolumeExpansion, volumeBindingMode, reclaimPolicy } = each
    return {
      name: metadata.name,
      provisioner,
      ...(each === findDefaultStorageClass(storage) && { default: true }),
      ...(volumeBindingMode && { volumeBindingMode }),
      ...(reclaimPolicy && { reclaimPolicy }),
      ...(allowVolumeExpansion && { allowVolumeExpansion }),
    }
  })
  const ingress = indexByName(real.ingressclasses)
  const ingressClasses = listOthers(ingress, 'IngressClass').map((each) => ({
    name: each.metadata.name,
    controller: each.spec.controller,
    ...(each === findDefaultClass(ingress, ['ingressclass.kubernetes.io/is-default-class']) && { default: true }),
  }))
  const priorityClasses = listOthers(indexByName(real.priorityclasses), 'PriorityClass')
    .filter(({ metadata }) => !metadata.name.startsWith('system-'))
    .map(({ metadata, value, globalDefault, preemptionPolicy }) => ({
      name: metadata.name,
      value,
      ...(globalDefault && { default: true }),
      ...(preemptionPolicy === 'Never' && { preemptionPolicy }),
    }))
  return {
    ...(real.storageclasses.length > 0 && { storageClasses: toEntries(storageClasses) }),
    ...(real.ingressclasses.length > 0 && { ingressClasses: toEntries(ingressClasses) }),
    ...(real.priorityclasses.length > 0 && { priorityClasses: toEntries(priorityClasses) }),
    ...deriveNameLists(real, manifests),
  }
}

/** Returns the lists for which `provided` has no entries. They get what the manifests need as doubtful lines. */
function deriveNameLists(real: RealObjects, manifests: readonly LocatedManifest[]): ClusterSettings {
  const gatewayClasses = indexByName(real.gatewayclasses)
    .values()
    .map(({ metadata, spec }) => ({ name: metadata.name, controller: spec.controllerName }))
  const apiGroups = [...new Set(real.crds.map(({ spec }) => spec.group))].sort()
  const lists = { ...(gatewayClasses.length > 0 && { gatewayClasses }), ...(apiGroups.length > 0 && { apiGroups }) }
  const needs = listUnlistedNeeds(lists, manifests)
  const listDoubtful = <T>(option: keyof typeof lists, toValue: (name: string) => T): Explained<T>[] =>
    needs
      .filter((need) => need === needs.find((each) => each.option === option && each.name === need.name))
      .map(({ name, neededBy }) => ({ value: toValue(name), reason: describeLack(neededBy.object), isDoubtful: true }))
  return {
    ...(lists.gatewayClasses && {
      gatewayClasses: [...toEntries(gatewayClasses), ...listDoubtful('gatewayClasses', (name) => ({ name }))],
    }),
    ...(lists.apiGroups && { apiGroups: [...toEntries(apiGroups), ...listDoubtful('apiGroups', String)] }),
  }
}

export const describeLack = (user: ApiObject): string => `for ${describeObject(user)}, but your cluster lacks it`
