/** Names, in a failure, a database whose data is not on the pod's volume, because a volume of its image lies between. */

import type { ContainerContext } from '#machines/container/container-context'
import { findMountForPath } from '#machines/container/files'
import { findDatabaseImage, resolveDataDirectory } from '#machines/container/images/databases'
import type { Cluster } from '#runtime/cluster/cluster'
import { readContext } from '#runtime/cluster-state/queries/actor-context'

/** Returns a line for each such database. The line states a fact, which need not be the cause of the failure. */
export function describeHiddenVolumes({ system }: Cluster): string[] {
  const lines = new Set<string>()
  for (const address of system.addresses) {
    if (system.machineId(address) !== 'container') continue
    const container = readContext<'container'>(system, address)
    const line = container && describeHiddenVolume(container)
    if (line !== undefined) lines.add(line)
  }
  return [...lines]
}

function describeHiddenVolume({ config, shell: { files } }: ContainerContext): string | undefined {
  const { image, origin, envs, command = [], args = [] } = config
  const podMounts = files.mounts.filter(({ isImageVolume }) => !isImageVolume)
  const database = findDatabaseImage(image, () => podMounts.map(({ path }) => path))
  if (database === undefined || origin === undefined) return undefined
  const getVariable = (name: string) => envs.findLast(({ key }) => key === name)?.value
  const directory = resolveDataDirectory(database, [...command, ...args], getVariable)
  if (directory === undefined) return undefined
  const visible = findMountForPath(files, directory)
  const hidden = findMountForPath({ ...files, mounts: podMounts }, directory)
  if (!visible?.isImageVolume || hidden === undefined) return undefined
  return (
    `${origin.object} loses the files in ${directory} whenever its container is replaced. ` +
    `The image ${image} declares the volume ${visible.path}, so the runtime mounts an empty directory over that part of the pod's volume. ` +
    `Mount the volume ${hidden.volume} at ${visible.path}.`
  )
}
