/** Exchanges a container's writes with the other holders of its volumes. */

import type { Address, Effect } from '#actor-model/contract'
import { getOwnProperty } from '#base/collections/own-property'
import { listVolumeChanges, sendVolumeChange, toFullList } from '#protocol/volume-changes'
import type { ContainerInput, VolumeChanged } from '#protocol/workload'
import { type ContainerFileSystem, getMountKey, type MountedVolume, withVolumeFile } from './files.ts'
import type { ShellRunOutput } from './shell/shell.ts'

export interface VolumeHolders {
  /** The other containers and the remote file systems that hold a copy of a volume, by its key. */
  readonly volumeHolders?: Readonly<Record<string, readonly Address[]>>
}
type Container = Pick<ContainerInput, 'runtime'> &
  VolumeHolders & { readonly shell: { readonly files: ContainerFileSystem } }

export function reportVolumeChanges(
  { runtime, volumeHolders, shell }: Container,
  changes: ShellRunOutput['changes'],
): readonly Effect[] {
  const byKey = new Map<string, VolumeChanged['files'][number][]>()
  for (const { volume, path, file } of changes) {
    const mount = shell.files.mounts.find((each) => each.volume === volume) as MountedVolume
    if (mount.isImageVolume) continue
    const key = getMountKey(mount)
    if (!byKey.has(key)) byKey.set(key, [])
    byKey.get(key)?.push({ path, file })
  }
  return [...byKey].flatMap(([key, files]) =>
    sendVolumeChange([runtime, ...(getOwnProperty(volumeHolders, key) ?? [])], { key, files }),
  )
}

/** A restarted runtime has missed the writes since it stopped. Every holder has them all, so any copy will do. */
export const reportVolumeContents = ({ runtime, shell }: Container): readonly Effect[] =>
  shell.files.mounts.flatMap((mount) =>
    mount.readOnly || mount.isImageVolume
      ? []
      : sendVolumeChange([runtime], toFullList(getMountKey(mount), mount.files)),
  )

/** Returns the same file system if the event changes nothing. */
export function withVolumeChange(fileSystem: ContainerFileSystem, event: VolumeChanged): ContainerFileSystem {
  const mount = fileSystem.mounts.find((each) => getMountKey(each) === event.key)
  if (mount === undefined) return fileSystem
  return listVolumeChanges(mount.files, event).reduce(
    (current, change) => withVolumeFile(current, { volume: mount.volume, ...change }),
    fileSystem,
  )
}
