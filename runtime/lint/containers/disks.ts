/**
 * Finds the containers that cannot use a new disk of a cloud. Its driver formats it, by default with ext4, so its root
 * belongs to root, has the mode 0755, and contains lost+found. The simulator has no such file system, so this is a guess.
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import { hasOwnVolume } from '#api/storage/binding'
import { findDefaultStorageClass } from '#api/storage/default-class'
import { isCloudDiskDriver, toCsiDriverName } from '#api/storage/drivers'
import { cleanPath } from '#base/clean-path'
import { findDatabaseImage, findDataLocation } from '#machines/container/images/databases'
import { findImageFacts } from '#machines/container/images/lookup'
import { getPlaceholderReason } from '#manifests/placeholders'
import type { ApiObject, core, PersistentVolumeClaim, Pod, StatefulSet, StorageClass } from '#protocol/objects'
import { getArguments, getId, getTemplatePod, listContainers } from '#runtime/cluster-state/queries/pod-templates'
import { listWorkloadSettings } from '#runtime/cluster-state/queries/settings'
import { getUserProfile } from '#runtime/cluster-state/queries/user-profile'
import { flattenManifestLists } from '#runtime/cluster-state/topology/dump'
import { defineLintRule, type Problem } from '../rule.ts'
import { listStoredWorkloads, type ManifestView } from '../view.ts'

interface NewDisk {
  readonly workload: ApiObject
  readonly pod: Pod
  /** The name of the volume in the pod. */
  readonly volume: string
  /** Undefined for an ephemeral volume. */
  readonly claimName: string | undefined
  readonly storageClass: StorageClass
}

/** Returns the class that makes an empty cloud disk for the claim, if any does. */
function findDiskClass(
  view: ManifestView,
  spec: core.PersistentVolumeClaimSpec,
  claim: PersistentVolumeClaim | undefined,
): StorageClass | undefined {
  const { storageClassName, volumeName, selector, dataSource, dataSourceRef } = spec
  if (selector ?? dataSource ?? dataSourceRef) return undefined
  if (volumeName) {
    const isProvisioned = claim !== undefined && hasOwnVolume(claim)
    // The claims in a dump of a real cluster keep their UIDs.
    const given = flattenManifestLists(view.options.objects ?? [])
    if (!isProvisioned || given.some((each) => getId(each) === `PersistentVolume/${volumeName}`)) return undefined
  }
  const all = view.reader.list('storageclasses.storage.k8s.io') as StorageClass[]
  const classes = SortedMap.of(all.map((each) => [each.metadata.name, each] as const))
  const found = storageClassName === undefined ? findDefaultStorageClass(classes) : classes.get(storageClassName)
  return found && isCloudDiskDriver(toCsiDriverName(found.provisioner)) ? found : undefined
}

/** A StatefulSet is judged by the claims of its first replica. */
function listNewDisks(view: ManifestView, workload: ApiObject): NewDisk[] {
  const pod = getTemplatePod(workload)
  const { volumeClaimTemplates = [], ordinals } = (workload as StatefulSet).spec
  const ofTemplates = volumeClaimTemplates.map(({ metadata, spec }) => {
    const volume = metadata?.name ?? ''
    return { volume, claimName: `${volume}-${workload.metadata.name}-${ordinals?.start ?? 0}`, spec }
  })
  const ofVolumes = (pod.spec.volumes ?? [])
    .filter(
      ({ name, persistentVolumeClaim }) =>
        !persistentVolumeClaim?.readOnly && !ofTemplates.some(({ volume }) => volume === name),
    )
    .map(({ name, persistentVolumeClaim, ephemeral }) => ({
      volume: name,
      claimName: persistentVolumeClaim?.claimName,
      spec: ephemeral?.volumeClaimTemplate?.spec,
    }))
  return [...ofTemplates, ...ofVolumes].flatMap(({ volume, claimName, spec: planned }) => {
    const claim = claimName ? view.reader.find('persistentvolumeclaims', claimName, pod.metadata.namespace) : undefined
    // A placeholder stands for a claim of the real cluster, whose disk is not new.
    if (getPlaceholderReason(claim) !== undefined) return []
    const stored = claim as PersistentVolumeClaim | undefined
    const spec = stored?.spec ?? planned
    const storageClass = spec && findDiskClass(view, spec, stored)
    return storageClass ? { workload, pod, volume, claimName, storageClass } : []
  })
}

const listWriters = (containers: readonly core.Container[], volume: string): core.Container[] =>
  containers.filter(({ volumeMounts }) => volumeMounts?.some(({ name, readOnly }) => name === volume && !readOnly))

/** An image whose user is not known may run as root. */
function mayBeRoot(view: ManifestView, pod: Pod, container: core.Container): boolean {
  const { runAsUser, runAsNonRoot } = { ...pod.spec.securityContext, ...container.securityContext }
  const user =
    runAsUser ?? getUserProfile(view, pod, container).user ?? findImageFacts(container.image ?? '').profile?.user
  return user === undefined ? !runAsNonRoot : user === 0
}

/** Lists the pods that mount the disk's claim, each with its name for the volume. */
const listUsers = (pods: readonly Pod[], { claimName, pod: { metadata } }: NewDisk) =>
  pods
    .filter((pod) => claimName !== undefined && pod.metadata.namespace === metadata.namespace)
    .flatMap((pod) =>
      (pod.spec.volumes ?? []).flatMap(({ name, persistentVolumeClaim }) =>
        persistentVolumeClaim?.claimName === claimName ? { pod, volume: name } : [],
      ),
    )

/** The kubelet creates a `subPath` with the mode of the root, so a `subPath` does not help. */
function checkOwner(view: ManifestView, disk: NewDisk): Problem[] {
  const [writer] = listWriters(listContainers(disk.pod.spec), disk.volume)
  // The owner stays changed, so any pod that has mounted the claim may have prepared it.
  const mayChangeOwner = ({ pod, volume }: Pick<NewDisk, 'pod' | 'volume'>): boolean =>
    pod.spec.securityContext?.fsGroup !== undefined ||
    listWriters(listContainers(pod.spec), volume).some((container) => mayBeRoot(view, pod, container))
  if (writer === undefined || mayChangeOwner(disk)) return []
  const pods = [...view.workloads.map(getTemplatePod), ...(view.history.list('pods') as Pod[])]
  if (listUsers(pods, disk).some(mayChangeOwner)) return []
  return [
    {
      object: getId(disk.workload),
      detail: `${disk.volume} fsGroup`,
      message: `container ${writer.name} does not run as root and the pod has no fsGroup, so it cannot write to the volume ${disk.volume}`,
      evidence: [`A new disk of the StorageClass ${disk.storageClass.metadata.name} belongs to root`],
      assumption: 'The disk is new, the container writes to it, and nothing adds an fsGroup to the pod.',
      fix: "Set securityContext.fsGroup in the pod spec, for example to the group of the container's user.",
    },
  ]
}

/** Whether the container runs nothing but `chown` and `chmod`, which leave every file in place. */
function onlyChangesAccess(container: core.Container): boolean {
  const script = getArguments(container)
    .join(' ')
    .replace(/^\S*sh -\w*c /, '')
    .trim()
  return script.split(/[;&|\n]+/).every((command) => /^\s*(?:\/bin\/)?ch(?:own|mod) [^`(>]*$/.test(command))
}

function checkLostAndFound(view: ManifestView, disk: NewDisk): Problem[] {
  const { workload, pod, volume, storageClass } = disk
  const [, fsType = 'ext4'] = Object.entries(storageClass.parameters ?? {}).find(([key]) => /fstype$/i.test(key)) ?? []
  const jobs = view.workloads.filter((each) => each.kind === 'Job' && getId(each) !== getId(workload))
  // An init container or a Job may remove the directory, or restore a database.
  const mayBePrepared =
    listWriters(pod.spec.initContainers ?? [], volume).some((container) => !onlyChangesAccess(container)) ||
    listUsers(jobs.map(getTemplatePod), disk).length > 0
  if (!fsType.toLowerCase().startsWith('ext') || mayBePrepared) return []
  return listWorkloadSettings(view, workload).flatMap(({ container, settings }): Problem | [] => {
    const database = findDatabaseImage(container.image ?? '', () => [])
    // A source has variables that are not known, and one of them may move the data.
    if (!database?.refusesLostAndFound || settings === undefined || settings.some(({ kind }) => kind === 'source'))
      return []
    const getVariable = (name: string) => settings.find((each) => each.kind === 'variable' && each.name === name)?.value
    const directory = findDataLocation(container, getVariable)?.directory
    const mount = container.volumeMounts?.find(
      (each) => each.name === volume && cleanPath(each.mountPath) === directory,
    )
    if (mount === undefined || mount.readOnly || mount.subPath || mount.subPathExpr) return []
    return {
      object: getId(workload),
      detail: `${volume} lost+found`,
      message: `container ${container.name} does not initialize its database, because ${directory} is the root of the volume ${volume} and so is not empty`,
      evidence: [`A new disk of the StorageClass ${storageClass.metadata.name} has the directory lost+found`],
      assumption: `The disk is new, and has the file system ${fsType}.`,
      fix: `Set ${database.directoryVariables?.[0]} to a directory below ${directory}. If the disk already has a database, move its files there first.`,
    }
  })
}

export const unwritableDisk = defineLintRule({
  id: 'unwritable-disk',
  summary:
    "A container cannot use a new disk of your cloud. Either it does not run as root and its pod has no `fsGroup`, or it is a PostgreSQL whose data directory is the disk's root, which `initdb` refuses because of `lost+found`.",
  severity: 'warning',
  warning: 'unwritable-disk',
  detect: (view) =>
    listStoredWorkloads(view)
      .flatMap((workload) => listNewDisks(view, workload))
      .flatMap((disk) => [...checkOwner(view, disk), ...checkLostAndFound(view, disk)]),
  fix: 'Set `fsGroup` in the pod, or keep the data in a directory below the mount.',
})
