/**
 * The subset of `tar` that `kubectl cp` uses. Only text files are supported.
 */

import {
  createTextFile,
  DIRECTORY_ENTRY,
  getFileEntry,
  getFileMode,
  listDirectory,
  resolveAbsolutePath,
  STANDARD_DIRECTORIES,
} from '../../files.ts'
import { checkShellLimit, consumeShellStepBudgetForText, rejectBinaryFile } from '../limits.ts'
import {
  lacksSpace,
  NO_SPACE,
  replaceContainerFile,
  type ShellRunContext,
  setContainerFile,
  writeToShellOutputSink,
} from '../process.ts'
import { assumeFileExists } from '../unknown-files.ts'
import { findWriteDenial } from '../write-access.ts'
import {
  failShellCommand,
  handleMissingFile,
  resolveCommandPath,
  type ShellCommandInvocation,
  writeOutput,
} from './command.ts'
import { booleanOption, defineTool, refuse, stringOption } from './tool.ts'
import { describeOpenFailure, findFile, findFileToRead, forEachInput, getText, openOutput } from './tool-io.ts'

export const tarTool = defineTool({
  options: {
    create: booleanOption('-c'),
    extract: booleanOption('-x'),
    archive: stringOption('-f'),
    directory: stringOption('-C'),
    // Files have no times or owners to restore.
    noTimes: booleanOption('-m'),
    noOwners: booleanOption('--no-same-owner'),
    noModes: booleanOption('--no-same-permissions'),
  },
  syntax: 'Uncompressed archives of text files',
  normalizeArguments: (words) =>
    words.map((word, i) => (i === 0 && !word.startsWith('-') ? `-${word.replace(/f(.+)/, '$1f')}` : word)),
  run(invocation) {
    const { process, options, operands: names } = invocation
    const { archive = '-' } = options
    if (options.create === options.extract) return failShellCommand(invocation, 'use one of -c and -x')
    const directory = resolveCommandPath(invocation, options.directory ?? '.')
    if (findFile(invocation, directory) === undefined && !assumeFileExists(invocation.run, directory))
      return failShellCommand(invocation, `can't change directory to '${options.directory}': No such file or directory`)
    if (options.extract) {
      if (names.length > 0) refuse(invocation, '-x with names')
      const texts: string[] = []
      const status = forEachInput(
        invocation,
        [archive],
        (file) => texts.push(getText(invocation, file)),
        describeOpenFailure,
      )
      return status || extractArchive(invocation, texts.join(''), directory, options.noModes ? 0o022 : 0)
    }
    if (names.length === 0) return failShellCommand(invocation, 'empty archive')
    let status = 0
    let hasWarnedOfSlash = false
    for (const name of names) {
      const path = resolveAbsolutePath(name, directory)
      if (findFileToRead(invocation, path) === undefined) status = handleMissingFile(invocation, path, name) || status
      else if (name.startsWith('/') && !hasWarnedOfSlash) {
        writeToShellOutputSink(invocation.run, process.err, "tar: removing leading '/' from member names\n")
        hasWarnedOfSlash = true
      }
    }
    const members = names.flatMap((name) =>
      archivePath(invocation.run, resolveAbsolutePath(name, directory), name.replace(/^\/+/, '')),
    )
    const sink = openOutput(invocation, archive === '-' ? '/dev/stdout' : archive)
    if (typeof sink === 'string') return failShellCommand(invocation, `can't open '${archive}': ${sink}`)
    writeOutput(invocation, sink, `${members.join('')}${'\0'.repeat(2 * BLOCK_SIZE)}`)
    if (status !== 0) return failShellCommand(invocation, 'error exit delayed from previous errors')
    return 0
  },
})

/** A tar entry is one header block followed by its content, padded to whole blocks. */
const BLOCK_SIZE = 512
const roundUpToBlock = (bytes: number): number => Math.ceil(bytes / BLOCK_SIZE) * BLOCK_SIZE

function extractArchive(invocation: ShellCommandInvocation, text: string, directory: string, umask: number): number {
  const { run } = invocation
  const archive = new TextEncoder().encode(text)
  if (!text.startsWith('\0') && !text.slice(0, BLOCK_SIZE).includes('ustar'))
    refuse(invocation, 'of anything but a plain archive')
  for (let at = 0; at + BLOCK_SIZE <= archive.length && archive[at] !== 0;) {
    const field = (from: number, length: number): string =>
      (new TextDecoder().decode(archive.subarray(at + from, at + from + length)).split('\0', 1)[0] as string).trim()
    const [prefix, name, kind] = [field(345, 155), field(0, 100), field(156, 1)]
    const size = Math.max(0, Number.parseInt(field(124, 12), 8) || 0)
    const path = resolveAbsolutePath(prefix === '' ? name : `${prefix}/${name}`, directory)
    checkShellLimit('characters in a path', path.length)
    const reason = createParentDirectories(run, path) ?? findExtractionError(run, path)
    const mode = Number.parseInt(field(100, 8), 8) & ~umask
    if (kind === '5' && reason === undefined) setContainerFile(run, path, { ...DIRECTORY_ENTRY, mode })
    else if (reason !== undefined && getFileEntry(run.files, path)?.kind !== 'directory')
      return failShellCommand(invocation, `can't open '${name}': ${reason}`)
    else if (kind === '' || kind === '0')
      replaceContainerFile(run, path, {
        ...createTextFile(new TextDecoder().decode(archive.subarray(at + BLOCK_SIZE, at + BLOCK_SIZE + size))),
        mode,
      })
    at += BLOCK_SIZE + roundUpToBlock(size)
  }
  return 0
}

const findExtractionError = (run: ShellRunContext, path: string): string | undefined =>
  lacksSpace(run, path) ? NO_SPACE : findWriteDenial(run, path)

/** An archive does not have to list the parent directories of its files. Returns strerror(3) for a failure. */
function createParentDirectories(run: ShellRunContext, path: string): string | undefined {
  const parent = path.slice(0, path.lastIndexOf('/'))
  if (parent === '' || STANDARD_DIRECTORIES.has(parent)) return undefined
  const existing = getFileEntry(run.files, parent)
  if (existing !== undefined) return existing.kind === 'file' ? 'Not a directory' : undefined
  const error = createParentDirectories(run, parent) ?? findExtractionError(run, parent)
  if (error === undefined) setContainerFile(run, parent, DIRECTORY_ENTRY)
  return error
}

/** Returns the tar entries for a file, or for a directory and its contents. */
function archivePath(run: ShellRunContext, path: string, name: string): readonly string[] {
  const file = getFileEntry(run.files, path)
  consumeShellStepBudgetForText(run, BLOCK_SIZE + name.length + (file?.content.length ?? 0))
  if (file === undefined) return []
  rejectBinaryFile(file, path)
  if (file.kind === 'file') return [encodeEntry(name, '0', file.content, getFileMode(file))]
  const children = listDirectory(run.files, path).flatMap((child) =>
    archivePath(run, `${path}/${child}`, `${name}/${child}`),
  )
  return [encodeEntry(`${name}/`, '5', '', getFileMode(file)), ...children]
}

function encodeEntry(name: string, kind: '0' | '5', content: string, permissions: number): string {
  const size = new TextEncoder().encode(content).length
  const octal = (value: number, digits: number): string => `${value.toString(8).padStart(digits, '0')}\0`
  const mode = octal(permissions, 7)
  const owner = octal(0, 7).repeat(2)
  const before = `${name.padEnd(100, '\0')}${mode}${owner}${octal(size, 11)}${octal(0, 11)}`
  const after = `${kind}${'\0'.repeat(100)}ustar\x0000`.padEnd(BLOCK_SIZE - 156, '\0')
  const sum = new TextEncoder().encode(`${before}        ${after}`).reduce((total, byte) => total + byte, 0)
  return `${before}${octal(sum, 6)} ${after}${content}${'\0'.repeat(roundUpToBlock(size) - size)}`
}
