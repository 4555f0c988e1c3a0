/** Combines the image of the user's program with a container's spec, as a container runtime does. */

import type { ContainerConfig } from '#protocol/cri'
import { DEFAULT_PACKAGE_FOLDER, type ProgramReference } from '#protocol/program'
import type { ProgramImage } from '#protocol/program-image'
import { requireProgram } from '#protocol/program-registry'
import { type ContainerFileSystem, createTextFile, findMountForPath, resolveAbsolutePath } from '../files.ts'
import { mayStartNodeProgram } from '../shell/unknown.ts'

export interface ImageWithEntry extends ProgramImage {
  /** The loaded entry, relative to the package. */
  readonly entry: string
}

const UNKNOWN_IMAGE: ProgramImage = {
  modules: [],
  shellScripts: {},
  dependencyCommands: {},
  buildFolders: [],
  manifest: {},
}

export function getProgramImage(reference: ProgramReference): ImageWithEntry {
  const { image = UNKNOWN_IMAGE, source } = requireProgram(reference)
  return { ...image, entry: source.entry }
}

export const isInFolder = (path: string, folder: string): boolean => `${path}/`.startsWith(`${folder}/`)

/**
 * Returns where the package is for a process that starts in `directory`. Without a Dockerfile, that directory is the
 * only hint.
 */
export function locatePackage(
  { config }: ProgramImage,
  files: ContainerFileSystem,
  directory = '/',
  defaultFolder = DEFAULT_PACKAGE_FOLDER,
): string {
  if (config !== undefined && config.workingDir !== '/') return config.workingDir
  const folder = resolveAbsolutePath(directory, '/')
  const hasOtherUse = folder === '/' || isInFolder(folder, '/tmp') || findMountForPath(files, folder) !== undefined
  return hasOtherUse || isInFolder(folder, defaultFolder) ? defaultFolder : folder
}

/** Adds the package's shell scripts. All are executable, because a Dockerfile often sets their mode in a `RUN`. */
export function addShellScripts(fileSystem: ContainerFileSystem, image: ProgramImage, packageFolder: string) {
  let { files } = fileSystem
  for (const [path, text] of Object.entries(image.shellScripts))
    files = files.set(resolveAbsolutePath(path, packageFolder), { ...createTextFile(text), mode: 0o755 })
  return { ...fileSystem, files }
}

/** A container's `command` replaces both ENTRYPOINT and CMD, and its `args` replace CMD. */
export function resolveImageCommand(
  { config, entry }: ImageWithEntry,
  { command, args }: Pick<ContainerConfig, 'command' | 'args'>,
  packageFolder: string,
): readonly string[] {
  if (command !== undefined) return [...command, ...(args ?? [])]
  const words = args ?? config?.cmd ?? []
  const [first = ''] = words
  if (config !== undefined && config.entrypoint.length > 0) return [...config.entrypoint, ...words]
  if (config !== undefined && words.length > 0) {
    // The entry point of the Node.js images passes to `node` whatever is not a command.
    const isForNode = /^-|^\.$|\.[cm]?[jt]s$/.test(first)
    return isForNode ? ['node', ...words] : words
  }
  const isCommand = mayStartNodeProgram(first) || /(?:^|[/.])(?:ba)?sh$/.test(first)
  return isCommand ? words : ['node', `${packageFolder}/${entry}`, ...words]
}
