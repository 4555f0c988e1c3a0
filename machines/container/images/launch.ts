/** Questions about a starting container that the rows of several images ask. */
import { PLACEHOLDER_VALUE } from '#manifests/placeholders'
import { isWithinPath } from '../files.ts'
import type { ImageLaunch, ServerStart } from './types.ts'

/** Stands for the value of a variable that only the real cluster has. */
export const UNKNOWN_VALUE = PLACEHOLDER_VALUE

/** The annotations by which a pod asks a webhook for secrets. A service mesh injects none into the application. */
const INJECTOR_ANNOTATION =
  /^(?!.*(?:istio|linkerd)).*(?:inject|vault|akeyless|berglas|conjur|doppler|infisical|1password)/i

/** Returns a variable of the container, or `UNKNOWN_VALUE` if a placeholder or an injector may supply it. */
export function readVariable({ config: { envs, origin, annotations } }: ImageLaunch, name: string): string | undefined {
  const value = envs.findLast(({ key }) => key === name)?.value
  if (value !== undefined) return value
  const isInjected = Object.keys(annotations).some((key) => INJECTOR_ANNOTATION.test(key))
  return origin?.hasUnknownVariables || origin?.lacksOptionalVariables || isInjected ? UNKNOWN_VALUE : undefined
}

/** Whether the pod mounts something at, in or above one of the paths. */
export const mountsAny = ({ files }: ImageLaunch, paths: readonly string[]): boolean =>
  files.mounts.some((mount) => paths.some((path) => isWithinPath(mount.path, path) || isWithinPath(path, mount.path)))

/**
 * Returns the value of an option's last occurrence. The arguments are joined, so that a script's text counts too.
 *
 * @param option Matches the option and what separates it from its value.
 */
export function findLastOption({ argv }: ImageLaunch, option: RegExp): string | undefined {
  const pattern = new RegExp(String.raw`(?:^|\s)(?:${option.source})["']?([^\s"';]+)`, 'g')
  return [...argv.join(' ').matchAll(pattern)].at(-1)?.[1]
}

/**
 * Describes a server with one port. A setting that is no port number, such as `$PORT`, leaves the usual port open.
 *
 * @param mayBeConfigured Whether something that the simulator does not read may move the port, or open another.
 */
export function listenOn(setting: string | undefined, usualPort: number, mayBeConfigured: boolean): ServerStart {
  if (!setting) return { ports: [usualPort], mayHaveOtherPorts: mayBeConfigured }
  if (!/^[1-9]\d{0,4}$/.test(setting)) return { ports: [usualPort], mayHaveOtherPorts: true }
  return { ports: [Number(setting)], mayHaveOtherPorts: mayBeConfigured }
}
