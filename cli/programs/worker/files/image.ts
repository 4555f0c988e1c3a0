/**
 * The files that stand for the image of a container that runs the user's Node.js program. Nothing is copied:
 * `findImageEntry` maps a path in the container to a file on the host, which is the machine that runs the test.
 *
 *     /app/src/server.js          ~/shop/src/server.js
 *     /app/node_modules/express   wherever Node finds express from ~/shop, such as in pnpm's store
 *     /app-linked-1               ~/shared, a package of the same workspace
 *     /app/.env                   withheld: the program does not see it
 *
 * There are three kinds of package. To place one is to give its folder a path in the container, on first use.
 * - The main package has the program's entry file. It is `source.root` on the host, and is placed at `packageFolder`,
 *   by default `/app`.
 * - A dependency is installed in some `node_modules`. It is placed in the main package's `node_modules`, or in that of
 *   its first dependent if the main package resolves the name differently.
 * - A linked package is other code of the user, as in a workspace. It is placed at `/app-linked-1` and so on.
 *
 * Every other way to a package is a link. So modules resolve as on the host, and no path names a host's folder.
 */
import { basename, dirname, join, posix, relative, sep } from 'node:path'
import { BUILD_OUTPUT, SECRET } from '../../hidden-files.ts'
import { listSourceCandidates } from '../../messages.ts'
import { packageFolder, source, start } from '../kernel.ts'
import { listOnHost, resolveOnHost, statOnHost } from './host-disk.ts'

/** A file, directory or link of the image. */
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
/** Inside the main package, its `package.json` and its dependencies would apply to the linked packages too. */
const LINKED_PACKAGE_PREFIX = '/app-linked-'
const EMPTY_DIRECTORY: ImageEntry = { kind: 'directory', size: 0 }

/** By path in the container. The host's files are taken not to change while a program runs. */
const entries = new Map<string, ImageEntry | undefined>()
/** The container's path of each package that has been placed, by its real path on the host. */
const placements = new Map<string, string>()
/** The host's files that the user has named, and their folders. They are readable even if hidden, unless they are secrets. */
const namedPaths = new Set<string>()
/** The container's paths of what the host has, but the program may not see. */
export const withheldPaths = new Set<string>()
const searchFoldersCache = new Map<string, readonly string[]>()
const hostNamesCache = new Map<string, ReadonlySet<string>>()
let linkedPackageCount = 0

// A start splits thousands of normalized paths, for which `node:path` is several times slower.
export const getParent = (path: string): string => path.slice(0, path.lastIndexOf('/')) || '/'
export const getName = (path: string): string => path.slice(path.lastIndexOf('/') + 1)

/** Whether a path in the container is inside the main package or a linked one. */
export const isInPackage = (path: string): boolean =>
  path.startsWith(posix.join(packageFolder, '/')) || path.startsWith(LINKED_PACKAGE_PREFIX)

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

function readEntry(hostPath: string) {
  const status = statOnHost(hostPath)
  return status && { ...status, hostPath }
}

/** Whether the last name of a path is spelt as on the disk. macOS finds a file in any case, but a container does not. */
function hasExactName(hostPath: string): boolean {
  const folder = dirname(hostPath)
  // Some of macOS's file systems store accents as separate characters.
  const names = hostNamesCache.get(folder) ?? new Set(listOnHost(folder).map((name) => name.normalize()))
  hostNamesCache.set(folder, names)
  return names.has(basename(hostPath).normalize())
}

const createLink = (target: string): ImageEntry => ({ kind: 'link', size: target.length, target })

const resolveFolders = (folders: readonly string[]): string[] =>
  folders.flatMap((folder) => resolveOnHost(folder) ?? [])

function mergeFolders(searchFolders: readonly string[]): ImageEntry | undefined {
  return searchFolders.length === 0 ? undefined : { ...EMPTY_DIRECTORY, searchFolders }
}

/** Returns the `node_modules` in which Node searches from a folder on the host, nearest first. */
function listSearchFolders(hostFolder: string): readonly string[] {
  const known = searchFoldersCache.get(hostFolder)
  if (known !== undefined) return known
  const parent = dirname(hostFolder)
  const folders = resolveFolders([join(hostFolder, MODULES)])
  if (parent !== hostFolder) folders.push(...listSearchFolders(parent))
  searchFoldersCache.set(hostFolder, folders)
  return folders
}

/**
 * Returns the `node_modules` inside a folder. For a package, it also has what Node would find further up on the host,
 * because the package has other parents in the container.
 */
function findModulesFolder(hostFolder: string): ImageEntry | undefined {
  const own = resolveFolders([hostFolder + sep + MODULES])
  const placement = placements.get(hostFolder)
  if (placement === undefined) return mergeFolders(own)
  const inherited = listSearchFolders(dirname(hostFolder))
  // A hoisted dependency lies in the main package's `node_modules`, and on the host it inherits the same folders as the
  // main package. Node then finds the others by going up in the container, which is cheaper than through links.
  const isHoisted = placement === toTopPath(placement) && inherited.join() === listSearchFolders(source.root).join()
  return mergeFolders(isHoisted ? own : [...own, ...inherited])
}

/** Returns the path that the dependency at `path` would have in the main package's `node_modules`. */
const toTopPath = (path: string): string => posix.join(packageFolder, MODULES, path.split(`/${MODULES}/`).at(-1) ?? '')

/** Whether a path is inside a `node_modules`. One that holds the main package itself does not count. */
function isInstalled(hostPath: string): boolean {
  const path = hostPath.startsWith(source.root + sep) ? hostPath.slice(source.root.length) : hostPath
  return path.split(sep).includes(MODULES)
}

/** Looks up a name in a `node_modules`, and places the package if it has no path in the container yet. */
function findDependency(path: string, searchFolders: readonly string[]): ImageEntry | undefined {
  const name = getName(path)
  const candidates = searchFolders.map((folder) => folder + sep + name).filter(hasExactName)
  if (name.startsWith('@')) return mergeFolders(resolveFolders(candidates))
  const nearest = candidates.map(readEntry).find((entry) => entry !== undefined)
  const hostPath = nearest?.kind === 'link' ? resolveOnHost(nearest.hostPath) : nearest?.hostPath
  if (hostPath === undefined) return undefined
  if (SECRET.test(name) || isSecret(hostPath)) return withhold(path)
  // A workspace's package is the user's own code, which Node and this runtime recognize by its path.
  const isWorkspaceLink = nearest?.kind === 'link' && !isInstalled(hostPath)
  if (isWorkspaceLink) return createLink(findContainerPath(hostPath) ?? placeLinkedPackage(hostPath))
  // If the main package resolves the same dependency, this lookup places it at the top, whoever has asked for it first.
  const topPath = toTopPath(path)
  if (topPath !== path) findImageEntry(topPath)
  const knownPath = findContainerPath(hostPath)
  if (knownPath === undefined) placements.set(hostPath, path)
  else if (knownPath !== path) return createLink(knownPath)
  return readEntry(hostPath)
}

/**
 * Whether a path has a name such as `.env` or `.ssh`. The second test leaves out the folders above the program's entry
 * file, so that a project inside `~/.docker` is not withheld as a whole.
 */
function isSecret(hostPath: string): boolean {
  return SECRET.test(hostPath) && SECRET.test(relative(join(source.root, source.entry), hostPath))
}

/**
 * Whether the program may not see a file. Any hidden file may hold a secret, unless a build or an installation has made
 * it. The folder `orrery-results` is withheld too, because its reports change from one test run to the next.
 */
function isWithheld(hostPath: string): boolean {
  if (isSecret(hostPath)) return true
  const name = basename(hostPath)
  if (!name.startsWith('.') && name !== 'orrery-results') return false
  if (isInstalled(hostPath) || namedPaths.has(hostPath)) return false
  const hostPackage = listAncestors(hostPath).find((folder) => placements.has(folder)) ?? source.root
  return !BUILD_OUTPUT.test(relative(hostPackage, hostPath))
}

function withhold(path: string): undefined {
  withheldPaths.add(path)
  return undefined
}

function findChild(path: string, hostFolder: string): ImageEntry | undefined {
  const name = getName(path)
  if (name === MODULES) return findModulesFolder(hostFolder)
  const hostPath = hostFolder + sep + name
  const entry = readEntry(hostPath)
  if (entry === undefined || !hasExactName(hostPath)) return undefined
  if (!isWithheld(hostPath)) {
    if (entry.kind !== 'link') return entry
    const hostTarget = resolveOnHost(hostPath)
    const target = hostTarget && findContainerPath(hostTarget)
    if (target !== undefined) return createLink(target)
  }
  return withhold(path)
}

/**
 * Returns what the image has at a path in the container, or undefined if that is missing or withheld.
 *
 * @param path An absolute path, with no link before its last name.
 */
export function findImageEntry(path: string): ImageEntry | undefined {
  if (entries.has(path)) return entries.get(path)
  const parent = findImageEntry(getParent(path))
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
  const children = [...entries.keys()].filter((each) => each !== '/' && getParent(each) === path)
  return children.map(getName)
}

function addDirectory(path: string): void {
  if (findImageEntry(path) !== undefined) return
  addDirectory(getParent(path))
  entries.set(path, EMPTY_DIRECTORY)
}

function placePackage(hostFolder: string, path: string): void {
  addDirectory(getParent(path))
  placements.set(hostFolder, path)
  const isSecretFolder = isSecret(resolveOnHost(hostFolder) ?? hostFolder)
  entries.set(path, isSecretFolder ? withhold(path) : readEntry(hostFolder))
}

function placeLinkedPackage(hostFolder: string): string {
  const path = LINKED_PACKAGE_PREFIX + ++linkedPackageCount
  placePackage(hostFolder, path)
  return path
}

/** Returns the container's path for an import such as `../shared/a.js`, if that leaves the package of the user's file. */
export function findOutsideImport(specifier: string, importer: string): string | undefined {
  if (!specifier.includes('../') || !specifier.startsWith('.') || !importer.startsWith('/')) return undefined
  const hostImporter = findImageEntry(importer)?.hostPath
  if (hostImporter === undefined || isInstalled(hostImporter)) return undefined
  const hostPath = join(hostImporter, '..', specifier)
  const staysInside = findContainerPath(hostPath) === posix.join(importer, '..', specifier)
  if (staysInside) return undefined
  // Exposing a file makes its whole package readable, so that is done only if the host has such a module. Otherwise the
  // import stays as it is, because the file may be on a volume.
  const candidates = [...listSourceCandidates(hostPath), join(hostPath, 'package.json')]
  const isSpeltExactly = (path: string) =>
    listAncestors(path).every((each) => hostImporter.startsWith(join(each, sep)) || hasExactName(each))
  const isModule = candidates
    .filter(isSpeltExactly)
    .some((path) => statOnHost(resolveOnHost(path) ?? path)?.kind === 'file')
  return isModule ? exposeHostFile(hostPath) : undefined
}

/** Returns the container's path of a file that the user has named, and adds its package to the image if necessary. */
export function exposeHostFile(hostPath: string): string {
  for (const path of listAncestors(hostPath)) namedPaths.add(path)
  if (findContainerPath(hostPath) === undefined) {
    const root = listAncestors(hostPath).find((folder) => statOnHost(join(folder, 'package.json')) !== undefined)
    placeLinkedPackage(root ?? dirname(hostPath))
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
