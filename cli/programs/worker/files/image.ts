/**
 * The files that stand for the container's image: the program's package on the host, and what Node resolves from it.
 *
 * A dependency may be anywhere on the host: in a parent's `node_modules`, in pnpm's store or behind a workspace link.
 * It is placed in the package's `node_modules`, or in that of its first dependent if the package resolves the name
 * differently. Every other way to it is a link. So modules resolve as on the host, and no path names a host's folder.
 */
import { basename, dirname, join, posix, sep } from 'node:path'
import { packageFolder, source, start } from '../kernel.ts'
import { listOnHost, resolveOnHost, statOnHost } from './host-disk.ts'

export interface ImageEntry {
  readonly kind: 'file' | 'directory' | 'link'
  readonly size: number
  readonly hostPath?: string
  /** Where a link leads in the container. */
  readonly target?: string
  /** For `node_modules` and a scope in it: the host's folders that it merges, nearest first. */
  readonly searchFolders?: readonly string[]
}

const MODULES = 'node_modules'
const EMPTY_DIRECTORY: ImageEntry = { kind: 'directory', size: 0 }

/** By path in the container. The host's files are taken not to change while a program runs. */
const entries = new Map<string, ImageEntry | undefined>()
/** The container's path of each package that has been placed, by its real path on the host. */
const placements = new Map<string, string>()
/** The host's files that the user has named, and their folders. They are readable even if hidden, as `.output` is. */
const namedPaths = new Set<string>()
/** The container's paths of what the host has, but the program may not see. */
export const withheldPaths = new Set<string>()

/** Returns a path on the host, and then each folder above it. */
function listAncestors(path: string): string[] {
  const parent = dirname(path)
  return parent === path ? [path] : [path, ...listAncestors(parent)]
}

function findContainerPath(hostPath: string): string | undefined {
  for (const folder of listAncestors(hostPath)) {
    const placement = placements.get(folder)
    if (placement !== undefined) return posix.join(placement, hostPath.slice(folder.length).replaceAll(sep, '/'))
  }
  return undefined
}

function readEntry(hostPath: string): ImageEntry | undefined {
  const status = statOnHost(hostPath)
  return status && { ...status, hostPath }
}

const createLink = (target: string): ImageEntry => ({ kind: 'link', size: target.length, target })

function mergeFolders(folders: readonly string[]): ImageEntry | undefined {
  const searchFolders = folders.filter((folder) => statOnHost(folder) !== undefined)
  return searchFolders.length === 0 ? undefined : { ...EMPTY_DIRECTORY, searchFolders }
}

function findDependency(path: string, searchFolders: readonly string[]): ImageEntry | undefined {
  const name = posix.basename(path)
  const candidates = searchFolders.map((folder) => join(folder, name))
  if (name.startsWith('@')) return mergeFolders(candidates)
  const nearest = candidates.find((candidate) => statOnHost(candidate) !== undefined)
  const hostPath = nearest && resolveOnHost(nearest)
  if (hostPath === undefined) return undefined
  // This lookup places the dependency at the top, if the package resolves the same one.
  const topPath = posix.join(packageFolder, path.slice(path.lastIndexOf(`/${MODULES}/`)))
  if (topPath !== path) findImageEntry(topPath)
  const knownPath = findContainerPath(hostPath)
  if (knownPath === undefined) placements.set(hostPath, path)
  else if (knownPath !== path) return createLink(knownPath)
  return readEntry(hostPath)
}

/** Hidden files hold secrets, and results differ between runs. An installed dependency has neither. */
function isWithheld(hostPath: string): boolean {
  const name = basename(hostPath)
  if (!name.startsWith('.') && name !== 'orrery-results') return false
  const isInstalled = hostPath
    .replace(source.root + sep, '')
    .split(sep)
    .includes(MODULES)
  return !isInstalled && !namedPaths.has(hostPath)
}

function findChild(path: string, hostFolder: string): ImageEntry | undefined {
  const name = posix.basename(path)
  if (name === MODULES) {
    const owners = placements.has(hostFolder) ? listAncestors(hostFolder) : [hostFolder]
    return mergeFolders(owners.map((folder) => join(folder, MODULES)))
  }
  const hostPath = join(hostFolder, name)
  const entry = readEntry(hostPath)
  if (entry === undefined) return undefined
  if (!isWithheld(hostPath)) {
    if (entry.kind !== 'link') return entry
    const hostTarget = resolveOnHost(hostPath)
    const target = hostTarget && findContainerPath(hostTarget)
    if (target !== undefined) return createLink(target)
  }
  withheldPaths.add(path)
  return undefined
}

/** @param path An absolute path, with no link before its last name. */
export function findImageEntry(path: string): ImageEntry | undefined {
  if (entries.has(path)) return entries.get(path)
  const parent = findImageEntry(posix.dirname(path))
  let entry: ImageEntry | undefined
  if (parent?.searchFolders !== undefined) entry = findDependency(path, parent.searchFolders)
  else if (parent?.hostPath !== undefined) entry = findChild(path, parent.hostPath)
  entries.set(path, entry)
  return entry
}

/** Returns the names that a directory may have. `findImageEntry` tells which of them are visible. */
export function listImageNames(path: string): string[] {
  const entry = findImageEntry(path)
  if (entry === undefined) return []
  const hostFolder = entry.hostPath ?? entry.searchFolders?.[0]
  if (hostFolder !== undefined) return listOnHost(hostFolder)
  const children = [...entries.keys()].filter((each) => each !== '/' && posix.dirname(each) === path)
  return children.map((each) => posix.basename(each))
}

function addDirectory(path: string): void {
  if (findImageEntry(path) !== undefined) return
  addDirectory(posix.dirname(path))
  entries.set(path, EMPTY_DIRECTORY)
}

function placePackage(hostFolder: string, path: string): void {
  addDirectory(posix.dirname(path))
  placements.set(hostFolder, path)
  entries.set(path, readEntry(hostFolder))
}

/** Returns the container's path of a file that the user has named, and adds its package to the image if necessary. */
export function exposeHostFile(hostPath: string): string {
  for (const path of listAncestors(hostPath)) namedPaths.add(path)
  if (findContainerPath(hostPath) === undefined) {
    const root = listAncestors(hostPath).find((folder) => statOnHost(join(folder, 'package.json')) !== undefined)
    placePackage(root ?? dirname(hostPath), posix.join(packageFolder, `.linked-${placements.size}`))
  }
  return findContainerPath(hostPath) as string
}

export function createImage(): void {
  entries.set('/', EMPTY_DIRECTORY)
  placePackage(source.root, packageFolder)
  exposeHostFile(join(source.root, source.entry))
  // The container runtime creates the working directory.
  addDirectory(start.cwd)
}
