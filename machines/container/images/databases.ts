/** Tells where the server of a database image keeps its data, from its row and from the container's settings. */
import { cleanPath } from '#base/clean-path'
import type { ContainerConfig } from '#protocol/cri'
import type { core } from '#protocol/objects'
import { isWithinPath } from '../files.ts'
import { findImageFacts, startsBuiltInServer } from './lookup.ts'
import type { DatabaseImage } from './types.ts'

/** @param listMountPaths Lists where the container mounts the volumes of its pod. */
export function findDatabaseImage(image: string, listMountPaths: () => readonly string[]): DatabaseImage | undefined {
  const { database, version } = findImageFacts(image)
  return typeof database === 'function' ? database(version, listMountPaths()) : database
}

/** Returns the password variable that the entry point of a database image needs and the container does not set. */
export function findMissingPasswordVariable({
  image,
  command = [],
  args = [],
  envs,
}: ContainerConfig): string | undefined {
  if (command.length > 0 || !startsBuiltInServer(args)) return undefined
  const variables = findDatabaseImage(image, () => [])?.initVariables ?? []
  return envs.some(({ key, value }) => variables.includes(key) && value !== '') ? undefined : variables[0]
}

/** Whether the port is that of a database's own protocol, where an HTTP request gets no HTTP response. */
export const isNonHttpPort = (image: string, port: number): boolean =>
  findDatabaseImage(image, () => [])?.nonHttpPort === port

/** Lists the image's volumes that the runtime mounts. A mount of the pod replaces one only if it has the same path. */
export const listImageVolumes = ({ volumes }: DatabaseImage, mountPaths: readonly string[]): string[] =>
  volumes.filter((volume) => !mountPaths.some((path) => cleanPath(path) === volume))

const DIRECTORY_FLAG = /(?:^| )(?:--dbpath|--datadir|--dir|-D)[ =](\S+)/

/** Returns the data directory of a server, unless a configuration file moves it. */
export function resolveDataDirectory(
  { directory: usual, directoryVariables = [], serverCommand, requiredVariable }: DatabaseImage,
  argv: readonly string[],
  getVariable: (name: string) => string | undefined,
): string | undefined {
  const fromArguments = (serverCommand ?? DIRECTORY_FLAG).exec(argv.join(' '))?.[1]
  if (serverCommand !== undefined && fromArguments === undefined) return undefined
  if (requiredVariable !== undefined && !getVariable(requiredVariable)) return undefined
  const directory = fromArguments ?? directoryVariables.map(getVariable).find(Boolean) ?? usual
  return /^\/[\w./-]+$/.test(directory) ? cleanPath(directory) : undefined
}

/** Stands for the value of a variable that is not known. It is no path. */
const UNKNOWN_VALUE = '?'

/**
 * Returns where the server of a well-known database image keeps its data, and the volumes of the image that the runtime
 * mounts. Returns undefined unless the container's manifest decides that.
 *
 * @param getVariable Returns a variable of the container, including those of `envFrom`.
 */
export function findDataLocation(container: core.Container, getVariable: (name: string) => string | undefined) {
  const { image = '', command = [], args = [], volumeMounts = [] } = container
  const mountPaths = volumeMounts.map(({ mountPath }) => mountPath)
  const database = findDatabaseImage(image, () => mountPaths)
  const argv = [...command, ...args]
  if (database === undefined || !(database.serverCommand ?? startsBuiltInServer(argv))) return undefined
  const { link } = database
  if (link !== undefined && mountPaths.some((path) => isWithinPath(cleanPath(path), link))) return undefined
  const unset = database.isVersionAssumed ? UNKNOWN_VALUE : undefined
  const directory = resolveDataDirectory(database, argv, (name) => getVariable(name) ?? unset)
  if (directory === undefined) return undefined
  return { directory, imageVolumes: listImageVolumes(database, mountPaths), mayBeCache: database.mayBeCache }
}
