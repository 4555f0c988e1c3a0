/**
 * Compares the settings of each container, such as its variables, arguments and files, between the base and the input
 * of the manifest check, which are the versions before and after a change. `listLostSettings` finds a variable that the
 * change removes, for example, and `listEmptiedMounts` finds a path that no longer leads to its data.
 */

import { distance } from 'fastest-levenshtein'
import { type FieldChange, listFieldChanges } from '#base/collections/field-changes'
import type { core, PersistentVolumeClaim, StatefulSet } from '#protocol/objects'
import { MAX_TYPO_EDITS } from '#runtime/cluster-state/queries/misspelt-hosts'
import { getId, getTemplatePod } from '#runtime/cluster-state/queries/pod-templates'
import {
  type ContainerSettings,
  describeSetting,
  listContainerSettings,
  type Setting,
} from '#runtime/cluster-state/queries/settings'
import { getRedactor, learnCluster } from '#runtime/inspection/redaction/cluster-redactor'
import type { DeployedApplication } from '../deployed-application.ts'
import type { ClusterView } from '../queries/objects.ts'

interface ContainerPair {
  readonly before: ContainerSettings
  readonly after: ContainerSettings
}
interface SettingChange {
  readonly before?: Setting | undefined
  readonly after?: Setting | undefined
}

/** Values shorter than this, such as `false`, can appear in unrelated settings by chance. */
const MIN_DISTINCTIVE_LENGTH = 6
const getImageRepository = ({ container }: ContainerSettings) => container.image?.replace(/(:[^/]*|@.*)$/, '')
const isFirstContainer = ({ workload, container }: ContainerSettings) =>
  container === getTemplatePod(workload).spec.containers[0]

/** Pairs each container with its counterpart in the base, even if the container or its workload was renamed. */
export function pairContainers(deployed: DeployedApplication<ClusterView>): ContainerPair[] {
  if (deployed.change?.base === undefined) return []
  const old = new Set(listContainerSettings(deployed.change.base))
  const current = new Set(listContainerSettings(deployed))
  const getNamespacedName = ({ workload: { metadata } }: ContainerSettings) => `${metadata.namespace}/${metadata.name}`
  // These are tried in order, so a looser match only pairs the containers that the stricter ones have left over.
  const identities: ((each: ContainerSettings) => string)[] = [
    (each) => `${getId(each.workload)} ${each.container.name}`,
    (each) => `${getNamespacedName(each)} ${each.container.name}`,
    (each) => `${getNamespacedName(each)} ${getImageRepository(each)}`,
    (each) => `${getNamespacedName(each)} ${isFirstContainer(each) || each.container.name}`,
    (each) => `${each.workload.metadata.namespace} ${each.container.name} ${getImageRepository(each)}`,
    (each) => `${each.workload.metadata.name} ${each.container.name} ${getImageRepository(each)}`,
    (each) => `${each.workload.kind} ${each.workload.metadata.namespace} ${getImageRepository(each)}`,
  ]
  return identities.flatMap((identify) =>
    [...current].flatMap((after) => {
      const before = [...old].find((each) => identify(each) === identify(after))
      return before && old.delete(before) && current.delete(after) ? { before, after } : []
    }),
  )
}

function listSettingChanges({ before, after }: ContainerPair): SettingChange[] {
  if (before.settings === undefined || after.settings === undefined) return []
  const index = (settings: readonly Setting[]) => new Map(settings.map((each) => [describeSetting(each), each]))
  const [old, current] = [index(before.settings), index(after.settings)]
  return [...new Set([...old.keys(), ...current.keys()])]
    .map((key) => ({ before: old.get(key), after: current.get(key) }))
    .filter((each) => each.before?.value !== each.after?.value)
}

/** Whether an added or changed setting may now supply the value of the removed one. */
function isReplacedBy(lost: Setting, { before, after }: SettingChange): boolean {
  if (after === undefined || after.kind === 'image') return false
  if (before === undefined && after.kind === 'source') return lost.kind === 'variable'
  if (before === undefined && (after.value === lost.value || after.name === `${lost.name}_FILE`)) return true
  const isDistinct = lost.value.length >= MIN_DISTINCTIVE_LENGTH
  return isDistinct && after.value.includes(lost.value) && !before?.value.includes(lost.value)
}

/** Whether the setting reappears under an almost identical name, which suggests a typo rather than a rename. */
const isMisspeltAs = (lost: Setting, { before, after }: SettingChange): boolean =>
  before === undefined &&
  after?.kind === lost.kind &&
  after.value === lost.value &&
  lost.name.length >= MIN_DISTINCTIVE_LENGTH &&
  distance(lost.name, after.name) <= MAX_TYPO_EDITS

/** Lists the variables, arguments and files that the change removes, empties or apparently misspells. */
export const listLostSettings = (deployed: DeployedApplication<ClusterView>) =>
  pairContainers(deployed).flatMap((pair) => {
    const changes = listSettingChanges(pair)
    return changes.flatMap(({ before, after }) => {
      if (!before?.value || after?.value || !['variable', 'argument', 'file'].includes(before.kind)) return []
      const typo = changes.find((change) => isMisspeltAs(before, change))
      if (changes.some((change) => change !== typo && isReplacedBy(before, change))) return []
      return { ...pair.after, setting: before, isEmptied: after !== undefined, similarName: typo?.after?.name }
    })
  })

interface StorageLocation {
  /** The ID of the PersistentVolumeClaim. For a volumeClaimTemplate, this is the claim of the first replica. */
  readonly claim?: string
  readonly directory: string
  readonly template?: Pick<core.PersistentVolumeClaim, 'spec'> | undefined
  readonly volume?: core.Volume | undefined
}

/** Finds where a container stores the files under a path. Without a mount, that is its own file system. */
function findStorageLocation({ workload, container }: ContainerSettings, path: string): StorageLocation {
  const split = (text = '') => text.split('/').filter(Boolean)
  const mount = (container.volumeMounts ?? [])
    .filter(({ mountPath }) => split(mountPath).every((part, i) => part === split(path)[i]))
    .sort((a, b) => b.mountPath.length - a.mountPath.length)[0]
  if (mount === undefined) return { directory: path }
  const below = split(path).slice(split(mount.mountPath).length)
  const directory = `/${[...split(mount.subPath || mount.subPathExpr), ...below].join('/')}`
  const template = (workload as StatefulSet).spec.volumeClaimTemplates?.find(
    (each) => each.metadata?.name === mount.name,
  )
  const volume = getTemplatePod(workload).spec.volumes?.find(({ name }) => name === mount.name)
  const name = template ? `${mount.name}-${workload.metadata.name}-0` : volume?.persistentVolumeClaim?.claimName
  const claim = name && `PersistentVolumeClaim/${workload.metadata.namespace}/${name}`
  return { ...(claim && { claim }), directory, template, volume }
}

const describeLocation = ({ claim, directory, volume }: StorageLocation): string => {
  if (claim !== undefined) return directory === '/' ? claim : `${directory} of ${claim}`
  return volume === undefined
    ? "the container's own file system"
    : `the ${volume.emptyDir ? 'emptyDir' : 'volume'} ${volume.name}`
}

/** Lists the mount paths that a PersistentVolumeClaim backed in the base, and that now have other storage. */
const listMovedMounts = ({ before, after }: ContainerPair) =>
  (before.container.volumeMounts ?? [])
    .map(({ mountPath: path }) => ({
      path,
      from: findStorageLocation(before, path),
      to: findStorageLocation(after, path),
    }))
    .filter(({ from, to }) => from.claim !== undefined && describeLocation(from) !== describeLocation(to))

/**
 * Whether the new location is known to be empty. A claim may have data if it existed before, is not in the input, or
 * names a volume or a source to copy.
 */
function startsEmpty(
  { objects, change }: DeployedApplication<ClusterView>,
  from: StorageLocation,
  { claim, template, volume }: StorageLocation,
): boolean {
  if (claim === undefined) return Object.keys(volume ?? {}).every((key) => /^(name|emptyDir|ephemeral)$/.test(key))
  if (claim === from.claim) return true
  const declared = (objects.find((each) => getId(each) === claim) as PersistentVolumeClaim | undefined) ?? template
  const { volumeName, selector, dataSource, dataSourceRef } = declared?.spec ?? {}
  const existed = change?.base?.cluster.get('persistentvolumeclaims').some((each) => getId(each) === claim)
  return declared !== undefined && !existed && ![volumeName, selector, dataSource, dataSourceRef].some(Boolean)
}

/** Whether the same files are now mounted at another path, and a changed variable, flag or file points there. */
const isRemountedAtConfiguredPath = (pair: ContainerPair, from: StorageLocation): boolean =>
  (pair.after.container.volumeMounts ?? []).some(
    ({ mountPath }) =>
      describeLocation(findStorageLocation(pair.after, mountPath)) === describeLocation(from) &&
      listSettingChanges(pair).some(({ after }) => after?.kind !== 'image' && after?.value.includes(mountPath)),
  )

/** Lists the paths that were on a claim, and now lead to a disk without that data. */
export const listEmptiedMounts = (deployed: DeployedApplication<ClusterView>) =>
  pairContainers(deployed).flatMap((pair) =>
    listMovedMounts(pair)
      .filter(({ from, to }) => startsEmpty(deployed, from, to) && !isRemountedAtConfiguredPath(pair, from))
      .map(({ path, from, to }) => ({ ...pair, path, from: describeLocation(from), to: describeLocation(to) })),
  )

/** Returns a function that formats a setting for a report. It redacts Secret values, even inside literals. */
export function createValueFormatter({
  cluster,
  change,
}: DeployedApplication<ClusterView>): (setting: Setting) => string | undefined {
  const redactor = getRedactor(cluster)
  if (change?.base !== undefined) learnCluster(redactor, change.base.cluster)
  return ({ value, isHidden }) =>
    isHidden ? undefined : redactor.redactText(value).replace(/(?<=@sha256:\w{12})\w+/, '') || '""'
}

/** Returns the container fields whose effect is not simulated in full: probes, limits, privileges and host files. */
function getProgramFields({ workload, container }: ContainerSettings): object {
  const { startupProbe, readinessProbe, livenessProbe, workingDir, resources, volumeMounts = [] } = container
  const { runAsUser, runAsGroup, ...securityContext } = container.securityContext ?? {}
  const mounted = getTemplatePod(workload).spec.volumes?.filter(({ name }) =>
    volumeMounts.some((each) => each.name === name),
  )
  const volumes = mounted?.flatMap(({ name, hostPath, nfs }) => (hostPath || nfs ? { name, hostPath, nfs } : [])) ?? []
  const limits = { ...resources?.limits }
  return { startupProbe, readinessProbe, livenessProbe, workingDir, limits, securityContext, volumes }
}

function describeFieldChange({ path, before, after }: FieldChange): string {
  if (before === undefined || after === undefined) return `${path} is ${after === undefined ? 'removed' : 'added'}`
  // The command or the headers of a probe may hold a password.
  const isShown = typeof after !== 'object' && !path.includes('httpHeaders')
  return `${path} changes${isShown ? ` from ${before} to ${after}` : ''}`
}

/** Describes each difference in words, with the workload that it concerns. */
export function listDifferences(
  deployed: DeployedApplication<ClusterView>,
): { readonly workload: string; readonly text: string }[] {
  const format = createValueFormatter(deployed)
  const describe = ({ before, after }: SettingChange): string => {
    if (before === undefined || after === undefined)
      return `${describeSetting((before ?? after) as Setting)} is ${after ? 'added' : 'removed'}`
    const values = [format(before), format(after)]
    // The unchanged registry and path of an image would fill the line before its new tag is shown.
    const name = after.kind === 'image' ? (/^[^@]*\//.exec(after.value)?.[0] ?? '') : ''
    const [from, to] = before.value.startsWith(name) ? values.map((each) => each?.replace(name, '')) : values
    return `${describeSetting(after)} changes${from && to ? ` from ${from} to ${to}` : ''}`
  }
  return pairContainers(deployed).flatMap((pair) => {
    const { workload, container } = pair.after
    const suffix = isFirstContainer(pair.after) ? '' : ` in container ${container.name}`
    const mounts = listMovedMounts(pair).map(({ path, to }) => `${path} moves to ${describeLocation(to)}`)
    const fields = listFieldChanges(getProgramFields(pair.before), getProgramFields(pair.after))
    const texts = [...mounts, ...listSettingChanges(pair).map(describe), ...fields.map(describeFieldChange)]
    return texts.map((text) => ({ workload: getId(workload), text: text + suffix }))
  })
}
