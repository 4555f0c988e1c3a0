/**
 * The file system that the user's program sees in its simulated container. It has two layers, as with overlayfs:
 * - The image is read from the machine that runs the test, and never changes. See image.ts.
 * - Stored entries are the volumes and what has been written in the container. The simulation holds them, so reading or
 *   changing one takes a round trip to its thread.
 *
 * For example, appending to `/app/data.json` first copies that file from the image to the stored layer. Start with
 * `locate`, which resolves a path.
 */
import { posix } from 'node:path'
import type { ProgramFileChange, ProgramFileStatus } from '#protocol/program'
import { assume, emit, files, getInputCount, getWallClockMs, throwUnsupported } from '../kernel.ts'
import { DEVICES } from './devices.ts'
import { readOnHost } from './host-disk.ts'
import {
  findImageEntry,
  getName,
  getParent,
  type ImageEntry,
  isInPackage,
  listImageNames,
  withheldPaths,
} from './image.ts'
import { fail, type PathArgument, toText } from './requests.ts'

export interface Entry extends Omit<ProgramFileStatus, 'kind'>, Omit<ImageEntry, 'kind'> {
  readonly kind: ImageEntry['kind'] | 'device'
  /** Whether the simulation holds the entry, rather than the image. */
  readonly isStored?: true
}

/** Where a path leads. */
export interface Location {
  /** Absolute, and without links. */
  readonly path: string
  readonly entry?: Entry | undefined
  readonly parent?: Location
  /** Set if nothing can be created here, because of a name before the last. */
  readonly error?: 'ENOENT' | 'ENOTDIR'
}

export type Existing = Location & { readonly entry: Entry }

/** The host's modes depend on its umask, so they are not used. */
const IMAGE_MODES = { file: 0o644, directory: 0o755, link: 0o777 }
/** The simulation keeps all files in memory. */
const MAX_FILE_MIB = 256
/** A path that is relative, or has a name that is empty, `.` or `..`. */
const NEEDS_RESOLVING = /^[^/]|\/\.{0,2}(?:\/|$)/

/** What this process has removed, which hides the image's entry. */
const removedPaths = new Set<string>()
/**
 * Other processes change files only between inputs, which are the messages with which the simulation wakes the program.
 * So lookups are cached for one input.
 */
const locations = new Map<string, Location>()
let cachedInput = 0

function findEntry(path: string, parent: Entry | undefined): Entry | undefined {
  if (DEVICES.has(path)) return { kind: 'device', size: 0, mode: 0o666 }
  // A stored file implies its directories. So loading modules rarely has to ask the simulation's thread.
  const stored = parent === undefined || parent.isStored ? files.stat(path) : undefined
  if (stored !== undefined) return { ...stored, isStored: true }
  if (parent?.mount !== undefined || removedPaths.has(path)) return undefined
  const entry = findImageEntry(path)
  return entry && { ...entry, mode: IMAGE_MODES[entry.kind] }
}

function followLink(location: Location): Location {
  const target = location.entry?.target
  return target === undefined ? location : followLink(walk(target))
}

function lookUp(absolutePath: string): Location {
  if (absolutePath === '/') return { path: '/', entry: findEntry('/', undefined) }
  const parent = followLink(walk(getParent(absolutePath)))
  const path = `${parent.path === '/' ? '' : parent.path}/${getName(absolutePath)}`
  if (parent.entry === undefined) return { path, parent, error: parent.error ?? 'ENOENT' }
  if (parent.entry.kind !== 'directory') return { path, parent, error: 'ENOTDIR' }
  return { path, parent, entry: findEntry(path, parent.entry) }
}

function walk(absolutePath: string): Location {
  const location = locations.get(absolutePath) ?? lookUp(absolutePath)
  // Outside the package, a new file drops only its own entry, so the error of a path below it must not be kept.
  if (location.error === undefined || isInPackage(location.path)) locations.set(absolutePath, location)
  return location
}

/** Like `locate`, but does not follow a link at the end of the path. */
export function locateLink(argument: PathArgument): Location {
  if (cachedInput !== getInputCount()) locations.clear()
  cachedInput = getInputCount()
  const path = toText(argument)
  if (path === '') return { path, error: 'ENOENT' }
  const location = locations.get(path) ?? walk(NEEDS_RESOLVING.test(path) ? posix.resolve(path) : path)
  if (path.endsWith('/') && location.entry?.kind === 'file') return { path: location.path, error: 'ENOTDIR' }
  return location
}

export const locate = (path: PathArgument): Location => followLink(locateLink(path))

/** Tells the user if the program has looked for something that is withheld. */
export function reportWithheld({ path, parent, entry }: Location): void {
  if (entry !== undefined) return
  if (parent !== undefined) reportWithheld(parent)
  if (!withheldPaths.has(path) || parent?.entry?.mount !== undefined) return
  const text = `The program looked for ${path} and did not find it: the simulator does not give a program hidden files, or links that lead out of its package. If the image has it, mount it from a ConfigMap or a Secret.`
  emit({ type: 'warning', text })
  files.reportMissing(path)
}

/** Outside the package, the real image may have what is missing here, unless the program says otherwise. */
function reportMissing(path: string): void {
  if (process.env['ORRERY_IMAGE_FILES'] === 'none') return
  if (path !== '' && !isInPackage(path) && !removedPaths.has(path)) files.reportMissing(path)
}

/** Answers a question of the program, and reports an answer that may differ in the real image. */
export function exists(location: Location): location is Existing {
  if (location.entry !== undefined) return true
  reportWithheld(location)
  if (!removedPaths.has(location.path)) reportMissing(summarizePath(location))
  return false
}

/** A database looks for thousands of files in directories that it has made. They count as one assumption. */
function summarizePath(location: Location): string {
  let { path } = location
  for (let { parent } = location; parent !== undefined; parent = parent.parent) {
    if (parent.entry === undefined) continue
    const isMadeByProgram = parent.entry.kind === 'directory' && parent.entry.modifiedMs !== undefined
    if (!isMadeByProgram || parent.entry.mount !== undefined) break
    path = posix.join(parent.path, '*')
  }
  return path
}

export const requireEntry = (location: Location): Existing =>
  exists(location) ? location : fail(location.error ?? 'ENOENT')

/** Returns the entries of a directory, sorted by name. */
export function listChildren(location: Location): Existing[] {
  const { path, entry } = requireEntry(location)
  if (entry.kind !== 'directory') fail('ENOTDIR')
  const isMadeByProgram = entry.modifiedMs !== undefined
  if (!isMadeByProgram) reportMissing(posix.join(path, '*'))
  const names = new Set([...(entry.isStored ? files.list(path) : []), ...listImageNames(path)])
  const children = [...names].sort().map((name) => locateLink(posix.join(path, name)))
  return children.filter((child): child is Existing => child.entry !== undefined)
}

export const throwUnknownContent = (path: string): never =>
  throwUnsupported(`using ${path} after another process removed it or a script wrote binary data to it`)

export function readBytes({ path, entry }: Existing, position = 0, length = entry.size): Uint8Array {
  if (entry.kind === 'directory') fail('EISDIR', 'read')
  if (entry.hostPath === undefined) return files.read(path, position, length) ?? throwUnknownContent(path)
  const bytes = readOnHost(entry.hostPath, position, Math.min(length, entry.size - position))
  return bytes ?? throwUnsupported(`reading ${path}, which is not readable on this machine`)
}

/** Changes the simulation's entry at a path without links. */
export function changeStored(path: string, change: ProgramFileChange): void {
  if (change.type === 'write' && change.position + change.bytes.length > MAX_FILE_MIB * 2 ** 20)
    throwUnsupported(`a file of more than ${MAX_FILE_MIB} MiB`)
  const error = files.change(path, change, getWallClockMs())
  if (error === 'unknown-content') throwUnknownContent(path)
  if (error === 'ENOSPC' && change.type === 'write') fail(error, 'write')
  if (error !== undefined) fail(error)
  if (change.type === 'remove') removedPaths.add(path)
  // The directories above a stored file stay as they are, and asking for them again would cost a round trip each.
  const keepsDirectories = change.type !== 'remove' && walk(getParent(path)).entry?.isStored
  const cachedEntry = locations.get(path)?.entry
  const createsFile = change.type === 'create' && change.kind === 'file'
  const isFileChange = createsFile || change.type === 'write' || cachedEntry?.kind === 'file'
  const mayHaveLinks = isInPackage(path)
  if (keepsDirectories && isFileChange && !mayHaveLinks) locations.delete(path)
  else locations.clear()
}

export function changeEntry(location: Location, change: ProgramFileChange): void {
  if (location.error !== undefined) requireEntry(location)
  changeStored(location.path, change)
  if ((location.entry ?? location.parent?.entry)?.mount !== undefined) assume('writes to a volume')
}

/** Copies one entry, without the children of a directory. */
export function copyEntry(from: Existing, to: Location, { isRename = false } = {}): void {
  const { kind, mode, isStored } = from.entry
  if (kind === 'link' || kind === 'device') return throwUnsupported(`copying or changing the ${kind} ${from.path}`)
  if (isStored) return changeEntry(to, { type: 'copy', from: from.path, isRename })
  changeEntry(to, { type: 'create', kind, mode })
  if (kind === 'file') changeStored(to.path, { type: 'write', position: 0, bytes: readBytes(from) })
}

/** Copies an entry of the image to the container's own layer, where it can be changed. */
export function makeWritable(location: Existing): void {
  if (location.entry.isStored) changeEntry(location, { type: 'check' })
  else copyEntry(location, location)
}
