/** The user of a container's processes, as the runtime derives it from the pod spec and the image. */
import type { ContainerConfig } from '#protocol/cri'
import type { ImageProfile } from '#protocol/workload'
import type { ProcessSettings } from './process.ts'

export function toProcessSettings(config: ContainerConfig, image: ImageProfile): ProcessSettings {
  const { runAsUser: user = image.user, runAsGroup, supplementalGroups, sharesProcesses, cpuCount, origin } = config
  return {
    user,
    needsNonRootImage: origin?.needsNonRootImage,
    runAsGroup,
    supplementalGroups,
    sharesProcesses,
    cpuCount,
    terminationMessagePath: config.terminationMessagePath,
    workload: origin?.object,
    ...(origin?.runsToCompletion && { runsToCompletion: true }),
  }
}

const ASSUMED_NON_ROOT_UID = 1_000

/** `name` is undefined for a user that the image is not known to list. `isAssumed` refers to the UID. */
export function resolveUser(settings: ProcessSettings) {
  const user = String(settings.user ?? '').replace(/^root$/, '0')
  const isAssumed = !/^\d+$/.test(user)
  const assumedUid = user !== '' || settings.needsNonRootImage ? ASSUMED_NON_ROOT_UID : 0
  const uid = isAssumed ? assumedUid : Number(user)
  return { uid, name: isAssumed && user !== '' ? user : getStandardName(uid), isAssumed }
}

/** The users and groups that nearly every image has. */
const STANDARD_NAMES: Readonly<Record<number, string>> = { 0: 'root', 65_534: 'nobody' }
export const getStandardName = (id: number): string | undefined => STANDARD_NAMES[id]
