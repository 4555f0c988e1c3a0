/** Tools that create, copy and remove files. */

import {
  createTextFile,
  DIRECTORY_ENTRY,
  type FileEntry,
  findMountForPath,
  getFileMode,
  listDirectory,
} from '../../files.ts'
import { forgetDatabases } from '../../stored-passwords.ts'
import { checkShellLimit } from '../limits.ts'
import { applyVolumeMarks, lacksSpace, NO_SPACE, recordShellSimulationGap, setContainerFile } from '../process.ts'
import { assumeFileExists, isLikelyDirectory, recordUnknownWrites } from '../unknown-files.ts'
import { findCreationError, findWriteDenial, PERMISSION_DENIED } from '../write-access.ts'
import { checkMode } from './chmod.ts'
import { assumeBusyBox, failShellCommand, resolveCommandPath, type ShellCommandInvocation } from './command.ts'
import { booleanOption, defineTool, refuse, stringOption, type ToolInvocation, type Tools } from './tool.ts'
import {
  findFile,
  findFileToRead,
  findWriteError,
  isEndlessDevice,
  joinPath,
  openOutput,
  printLines,
} from './tool-io.ts'

/** Does the work for every name, and returns the highest exit code. */
const forEachName = (names: readonly string[], work: (name: string) => number): number =>
  names.reduce((status, name) => Math.max(status, work(name)), 0)

const endsWithDots = (name: string): boolean => /(?:^|\/)\.\.?\/?$/.test(name)

const touch = defineTool({
  options: { noCreate: booleanOption('-c') },
  minOperands: 1,
  run: (invocation) =>
    forEachName(invocation.operands, (name) => {
      if (findFile(invocation, name) !== undefined) {
        const denial = findWriteDenial(invocation.run, resolveCommandPath(invocation, name))
        return denial === undefined ? 0 : failShellCommand(invocation, `${name}: ${denial}`)
      }
      if (invocation.options.noCreate) return 0
      const sink = openOutput(invocation, name)
      return typeof sink === 'string' ? failShellCommand(invocation, `${name}: ${sink}`) : 0
    }),
})

const mkdir = defineTool({
  options: { parents: booleanOption('-p', '--parents'), mode: stringOption('-m') },
  minOperands: 1,
  syntax: 'The mode of `-m` must be octal.',
  run(invocation) {
    const { run, options } = invocation
    const { mode, parents } = options
    if (mode !== undefined) checkMode(invocation, mode)
    if (mode !== undefined && !/^0?[0-7]{3}$/.test(mode)) refuse(invocation, `-m ${mode}`)
    function create(name: string, entry: FileEntry): string | undefined {
      const path = resolveCommandPath(invocation, name)
      checkShellLimit('characters in a path', path.length)
      const existing = findFile(invocation, name.replace(/(.)\/$/, '$1'))
      if (existing !== undefined) return parents && existing.kind === 'directory' ? undefined : 'File exists'
      const denial = parents ? findWriteDenial(run, path) : undefined
      if (denial !== undefined) return isLikelyDirectory(run, path) && assumeFileExists(run, path) ? undefined : denial
      const parent = resolveCommandPath(invocation, `${path}/..`)
      if (parents && findFile(invocation, parent) === undefined) {
        const parentError = create(parent, DIRECTORY_ENTRY)
        if (parentError !== undefined) return parentError
      }
      const error = findWriteError(invocation, name) ?? findCreationError(run, path)
      if (error === undefined) setContainerFile(run, path, entry)
      return error
    }
    return forEachName(invocation.operands, (name) => {
      const error = create(
        name,
        mode === undefined ? DIRECTORY_ENTRY : { ...DIRECTORY_ENTRY, mode: Number.parseInt(mode, 8) },
      )
      return error === undefined ? 0 : failShellCommand(invocation, `can't create directory '${name}': ${error}`)
    })
  },
})

function removeTree(invocation: ShellCommandInvocation, name: string): number {
  const { run } = invocation
  const path = resolveCommandPath(invocation, name)
  const status = forEachName(listDirectory(run.files, path), (child) => removeTree(invocation, joinPath(name, child)))
  if (status > 0) return status
  if (findMountForPath(run.files, path)?.path === path)
    return failShellCommand(invocation, `can't remove '${name}': Device or resource busy`)
  const denial = findWriteDenial(run, path, 'entry')
  if (denial !== undefined) return failShellCommand(invocation, `can't remove '${name}': ${denial}`)
  setContainerFile(run, path, undefined)
  return 0
}

const mayExist = (invocation: ShellCommandInvocation, name: string): boolean =>
  findFile(invocation, name) !== undefined || assumeFileExists(invocation.run, resolveCommandPath(invocation, name))

/** The files of a database are not simulated, so removing its directory or all that is in it stands for removing them. */
function forgetRemovedDatabases(invocation: ToolInvocation, name: string): void {
  const { run, operands } = invocation
  const path = resolveCommandPath(invocation, name)
  const parent = resolveCommandPath(invocation, `${path}/..`)
  const removed = new Set(operands.map((operand) => resolveCommandPath(invocation, operand)))
  const entries = listDirectory(run.files, parent).filter((entry) => !entry.startsWith('.'))
  // A pattern that matches nothing stays as it is.
  const removesAll =
    path.endsWith('/*') || (entries.length > 0 && entries.every((entry) => removed.has(joinPath(parent, entry))))
  applyVolumeMarks(run, forgetDatabases(run.files, removesAll ? parent : path))
}

const rm = defineTool({
  options: { force: booleanOption('-f'), recursive: booleanOption('-r', '-R') },
  run(invocation) {
    const { options, operands } = invocation
    if (operands.length === 0 && !options.force) return failShellCommand(invocation, 'missing operand')
    return forEachName(operands, (name) => {
      if (endsWithDots(name)) return failShellCommand(invocation, "can't remove '.' or '..'")
      if (options.recursive) forgetRemovedDatabases(invocation, name)
      if (!mayExist(invocation, name))
        return options.force ? 0 : failShellCommand(invocation, `can't remove '${name}': No such file or directory`)
      if (findFile(invocation, name)?.kind === 'directory' && !options.recursive)
        return failShellCommand(invocation, `'${name}' is a directory`)
      // `rm -f` succeeds if a file that it may not remove is missing, which an unknown one may be.
      const path = resolveCommandPath(invocation, name)
      const mayBeMissing = options.force && findFile(invocation, name) === undefined
      return mayBeMissing && findWriteDenial(invocation.run, path) !== undefined ? 0 : removeTree(invocation, name)
    })
  },
})

const hasEntries = (invocation: ShellCommandInvocation, name: string): boolean =>
  listDirectory(invocation.run.files, resolveCommandPath(invocation, name)).length > 0

const rmdir = defineTool({
  options: {},
  minOperands: 1,
  run: (invocation) =>
    forEachName(invocation.operands, (name) => {
      if (!mayExist(invocation, name)) return failShellCommand(invocation, `'${name}': No such file or directory`)
      if (findFile(invocation, name)?.kind === 'file') return failShellCommand(invocation, `'${name}': Not a directory`)
      if (endsWithDots(name)) return failShellCommand(invocation, `'${name}': Invalid argument`)
      if (hasEntries(invocation, name)) return failShellCommand(invocation, `'${name}': Directory not empty`)
      return removeTree(invocation, name)
    }),
})

/** Pairs each source of `cp` or `mv` with its new name. */
function forEachSource(invocation: ToolInvocation, work: (from: string, to: string) => number): number {
  const sources = invocation.operands.slice(0, -1)
  const to = invocation.operands.at(-1) as string
  return forEachName(sources, (from) => {
    // `cp -R directory new/` creates `new` as the copy.
    const mayCreateTarget =
      findFile(invocation, from)?.kind !== 'file' && (findFile(invocation, from) || invocation.options['recursive'])
    const isDirectory =
      sources.length > 1 || findFile(invocation, to)?.kind === 'directory' || (to.endsWith('/') && !mayCreateTarget)
    return work(from, isDirectory ? joinPath(to, from.split('/').findLast(Boolean) ?? '') : to)
  })
}

interface CopyOptions {
  readonly noClobber?: boolean
  readonly verbose?: boolean
  readonly preserve?: boolean | undefined
  /** Whether the copy stands for a rename, which needs no space. */
  readonly isRename?: boolean
}

function copyTree(invocation: ShellCommandInvocation, from: string, to: string, options: CopyOptions): number {
  const { run } = invocation
  const source = resolveCommandPath(invocation, from)
  const target = resolveCommandPath(invocation, to)
  if (/^\/dev\/(?:null|std\w+|zero|u?random)$/.test(target) || isEndlessDevice(source))
    refuse(invocation, 'with a device')
  const file = source === '/dev/null' ? createTextFile('') : findFileToRead(invocation, from)
  if (file === undefined && !assumeFileExists(run, source))
    return failShellCommand(invocation, `can't stat '${from}': No such file or directory`)
  if (source === target) return failShellCommand(invocation, `'${from}' and '${to}' are the same file`)
  if (target.startsWith(joinPath(source, ''))) return failShellCommand(invocation, `can't copy '${from}' into itself`)
  const existing = findFile(invocation, target)
  if (existing?.kind === 'file' && options.noClobber) return 0
  if (file && existing && file.kind !== existing.kind)
    return failShellCommand(invocation, `target '${to}' is ${existing.kind === 'file' ? 'not ' : ''}a directory`)
  const isReadOnly = findWriteDenial(run, target) === 'Read-only file system'
  if (existing?.kind !== 'directory' || (options.preserve && target !== '/') || isReadOnly) {
    const error = findWriteError(invocation, to)
    if (error !== undefined) return failShellCommand(invocation, `can't create '${to}': ${error}`)
    if (!options.isRename && lacksSpace(run, target)) {
      if (existing === undefined) {
        const noun = file?.kind === 'directory' ? 'directory ' : ''
        return failShellCommand(invocation, `can't create ${noun}'${to}': ${NO_SPACE}`)
      }
      if (existing.kind === 'file' && file?.size !== 0) {
        // The target is truncated before the first write fails.
        setContainerFile(run, target, createTextFile(''))
        return failShellCommand(invocation, `write error: ${NO_SPACE}`)
      }
    }
    if (file !== undefined) {
      const plainMode = existing === undefined ? getFileMode(file) & ~0o022 : getFileMode(existing)
      setContainerFile(run, target, { ...file, mode: options.preserve ? getFileMode(file) : plainMode })
    }
  }
  if (file === undefined || (file.kind === 'directory' && assumeFileExists(run, `${source}/*`)))
    recordUnknownWrites(run, target)
  const status = forEachName(listDirectory(run.files, source), (name) =>
    copyTree(invocation, joinPath(from, name), joinPath(to, name), options),
  )
  if (options.verbose && file?.kind === 'directory') assumeBusyBox(invocation, '-v lists a directory last')
  if (options.verbose) printLines(invocation, [`'${from}' -> '${to}'`])
  return status
}

/** The entries of a ConfigMap or Secret volume are links into `..data`, which dangle when they are copied as links. */
function reportCopiedLink(invocation: ShellCommandInvocation, name: string): void {
  const path = resolveCommandPath(invocation, name)
  const mount = findMountForPath(invocation.run.files, path)
  if (mount?.ownerGroup === undefined || mount.subPath !== '' || mount.path === path) return
  recordShellSimulationGap(
    invocation.run,
    'tool-variant',
    `cp -r without -L copies the files in ${mount.path}, not their links`,
  )
}

const cp = defineTool({
  options: {
    recursive: booleanOption('-r', '-R'),
    archive: booleanOption('-a'),
    preserve: booleanOption('-p'),
    force: booleanOption('-f'),
    dereference: booleanOption('-L'),
    noClobber: booleanOption('-n'),
    verbose: booleanOption('-v'),
  },
  minOperands: 2,
  run(invocation) {
    const options = invocation.options.archive
      ? ({ ...invocation.options, recursive: true, preserve: true } as const)
      : invocation.options
    return forEachSource({ ...invocation, options }, (from, to) => {
      if (findFile(invocation, from)?.kind === 'directory' && !options.recursive)
        return failShellCommand(invocation, `omitting directory '${from}'`)
      if (options.recursive && !options.dereference) reportCopiedLink(invocation, from)
      return copyTree(invocation, from, to, options)
    })
  },
})

const mv = defineTool({
  options: { force: booleanOption('-f'), noClobber: booleanOption('-n') },
  minOperands: 2,
  run: (invocation) =>
    forEachSource(invocation, (from, to) => {
      const { run, options } = invocation
      if (!mayExist(invocation, from))
        return failShellCommand(invocation, `can't rename '${from}': No such file or directory`)
      if (endsWithDots(from)) refuse(invocation, from)
      const target = resolveCommandPath(invocation, to)
      const existing = findFile(invocation, to)
      const isSameFile = resolveCommandPath(invocation, from) === target
      if (isSameFile) assumeBusyBox(invocation, 'of a file to itself succeeds')
      if (isSameFile || (existing && options.noClobber)) return 0
      if (hasEntries(invocation, to)) return failShellCommand(invocation, `can't rename '${from}': Directory not empty`)
      if (findMountForPath(run.files, target)?.path === target)
        return failShellCommand(invocation, `can't rename '${from}': Device or resource busy`)
      const source = resolveCommandPath(invocation, from)
      const isRename = findMountForPath(run.files, source) === findMountForPath(run.files, target)
      const denial = findWriteDenial(run, target, 'entry')
      if (isRename && [denial, findWriteDenial(run, source, 'entry')].includes(PERMISSION_DENIED))
        return failShellCommand(invocation, `can't rename '${from}': ${PERMISSION_DENIED}`)
      // The target becomes another file, which matters to a `tail` that follows it.
      if (existing?.kind === 'file' && findFile(invocation, from)?.kind === 'file' && denial === undefined)
        setContainerFile(run, target, undefined)
      applyVolumeMarks(run, forgetDatabases(run.files, source))
      return copyTree(invocation, from, to, { preserve: true, isRename }) || removeTree(invocation, from)
    }),
})

export const fileTools: Tools = { cp, mkdir, mv, rm, rmdir, touch }
