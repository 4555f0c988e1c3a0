/** `head` and `tail`. A `tail` that follows prints new text at once, whereas BusyBox looks every second. */

import { SortedMap } from '#actor-model/base/sorted-map'
import { type FileRemovals, getFileEntry } from '../../files.ts'
import { isBusyBoxImage } from '../dialect.ts'
import { checkShellLimit, rejectBinaryFile } from '../limits.ts'
import type { FollowedFile, Mutable, ShellProcess, ShellRunContext } from '../process.ts'
import { isUnknownFile } from '../unknown-files.ts'
import { assumeBusyBox, failShellCommand, resolveCommandPath, type ShellCommandInvocation } from './command.ts'
import { booleanOption, defineTool, refuse, stringOption, type ToolInvocation, type Tools } from './tool.ts'
import {
  describeOpenFailure,
  findFile,
  forEachInput,
  getText,
  isEndlessDevice,
  parseCount,
  printText,
  sliceBytes,
  sliceFile,
  writeFileToSink,
} from './tool-io.ts'

const RANGE_OPTIONS = {
  lines: stringOption('-n'),
  bytes: stringOption('-c'),
  quiet: booleanOption('-q'),
  verbose: booleanOption('-v'),
}
const RANGE_CONFLICTS = [
  ['lines', 'bytes'],
  ['quiet', 'verbose'],
] as const
type RangeInvocation = ToolInvocation<typeof RANGE_OPTIONS>

const hasHeaders = ({ options, operands }: RangeInvocation, fileCount = operands.length): boolean =>
  options.verbose ?? (fileCount > 1 && !options.quiet)
/** BusyBox takes `10m`, but not `10M`. */
const hasGnuSuffix = ({ run }: RangeInvocation, amount: string): boolean =>
  isBusyBoxImage(run.image) && /[A-Z]$/.test(amount)
const formatHeader = (name: string): string => `==> ${name === '-' ? 'standard input' : name} <==\n`

/** Selects lines or bytes as `Array.slice` does. */
function sliceText(invocation: RangeInvocation, text: string, start: number, end?: number): string {
  if (invocation.options.bytes !== undefined) return sliceBytes(invocation, text, start, end)
  return text
    .split(/(?<=\n)/)
    .slice(start, end)
    .join('')
}

const head = defineTool({
  options: RANGE_OPTIONS,
  conflicts: RANGE_CONFLICTS,
  syntax: '`-5` is short for `-n 5`.',
  normalizeArguments: (words) => words.map((word, i) => (i === 0 ? word.replace(/^-(?=\d)/, '-n') : word)),
  stopsEarly: () => true,
  streams({ options: { lines = '10', bytes }, operands }) {
    if (operands.length > 0 || bytes !== undefined || !/^\d+$/.test(lines)) return undefined
    return { lineCount: Number(lines) }
  },
  run(invocation) {
    const { options, operands } = invocation
    const amount = options.bytes ?? options.lines ?? '10'
    if (hasGnuSuffix(invocation, amount)) return failShellCommand(invocation, `invalid number '${amount}'`)
    const count = parseCount(invocation, amount.replace(/^-/, ''))
    const omitsEnd = amount.startsWith('-')
    if (options.bytes !== undefined && !omitsEnd && isEndlessDevice(operands.join(' '))) {
      writeFileToSink(invocation, { kind: 'file', content: '', size: count })
      return 0
    }
    const end = omitsEnd ? -count || Infinity : count
    let isFirst = true
    return forEachInput(invocation, operands, (file, name) => {
      isFirst &&= name === (operands[0] ?? '-')
      if (hasHeaders(invocation)) printText(invocation, (isFirst ? '' : '\n') + formatHeader(name))
      isFirst = false
      if (options.bytes !== undefined) writeFileToSink(invocation, sliceFile(invocation, file, 0, end))
      else printText(invocation, sliceText(invocation, getText(invocation, file), 0, end))
    })
  },
})

/** In recordings, `tail /dev/zero` reaches a memory limit of a few MiB within half a second. */
const OOM_DELAY_MS = 300

const tail = defineTool({
  options: { ...RANGE_OPTIONS, follow: booleanOption('-f'), followName: booleanOption('-F') },
  conflicts: RANGE_CONFLICTS,
  syntax: '`-5` is short for `-n 5`, and `-n +5` starts at the fifth line.',
  normalizeArguments: (words) => words.map((word, i) => (i === 0 && /^[-+]\d/.test(word) ? `-n${word}` : word)),
  run(invocation) {
    const { options, operands, run } = invocation
    // GNU's tail accepts the obsolete form only with at most one file and no other option.
    const [, first = '', ...rest] = invocation.argv
    if (/^[-+]\d/.test(first) && rest.length > Math.min(operands.length, 1))
      assumeBusyBox(invocation, `${first} with several files or another option`)
    // Only the search for the last lines keeps all of an endless line in memory.
    const keepsLastLines = options.bytes === undefined && !options.lines?.startsWith('+')
    if (keepsLastLines && operands.includes('/dev/zero')) return { on: 'memory', until: run.now + OOM_DELAY_MS }
    const amount = options.bytes ?? options.lines ?? '10'
    if (hasGnuSuffix(invocation, amount)) return failShellCommand(invocation, `invalid number '${amount}'`)
    const count = parseCount(invocation, amount.replace(/^[-+]/, ''))
    const start = amount.startsWith('+') ? Math.max(0, count - 1) : -count || Infinity
    const opened: { name: string; text: string }[] = []
    const status = forEachInput(
      invocation,
      operands,
      (file, name) => opened.push({ name, text: getText(invocation, file) }),
      describeOpenFailure,
    )
    const byName = options.followName === true
    if (opened.length === 0 && status > 0 && !byName) return failShellCommand(invocation, 'no files')
    const printsHeaders = hasHeaders(invocation, byName ? operands.length : opened.length)
    for (const [i, { name, text }] of opened.entries()) {
      if (printsHeaders) printText(invocation, (i === 0 ? '' : '\n') + formatHeader(name))
      printText(invocation, sliceText(invocation, text, start))
    }
    if (!options.follow && !byName) return status
    if (operands.length === 0 && opened[0]?.text !== '') refuse(invocation, '-f of standard input')
    const mayExist = (name: string) =>
      findFile(invocation, name) !== undefined || isUnknownFile(run, resolveCommandPath(invocation, name))
    const files = operands
      .filter((name) => name !== '/dev/null' && (byName || mayExist(name)))
      .map((name) => startFollowing(invocation, name))
    if (files.length === 0) return { on: 'forever' }
    return { on: 'files', files, byName, printsHeaders, lastPrinted: opened.at(-1)?.name }
  },
})

export const headAndTailTools: Tools = { head, tail }

function startFollowing(invocation: ShellCommandInvocation, name: string): FollowedFile {
  const { run } = invocation
  const path = resolveCommandPath(invocation, name)
  const { removals = SortedMap.of<FileRemovals>() } = run.files
  if (!removals.has(path)) run.files = { ...run.files, removals: removals.set(path, { count: 0, lastContent: '' }) }
  checkShellLimit('followed files', removals.size)
  return observeFile(run, name, path)
}

const observeFile = ({ files }: ShellRunContext, name: string, path: string): FollowedFile => ({
  name,
  path,
  length: getFileEntry(files, path)?.content.length,
  removalCount: files.removals?.get(path)?.count ?? 0,
})

/** Whether the process is a `tail` whose files have changed since it last looked. */
export const hasFollowedFileChanged = (run: ShellRunContext, { blocked }: ShellProcess): boolean =>
  blocked?.on === 'files' &&
  blocked.files.some(({ name, path, length, removalCount }) => {
    const current = observeFile(run, name, path)
    return current.length !== length || current.removalCount !== removalCount
  })

/** Prints what has been appended to the files that the process follows. */
export function printFollowedFiles(run: ShellRunContext, process: Mutable<ShellProcess>): void {
  const { blocked } = process
  if (blocked?.on !== 'files') return
  const invocation = { run, process, argv: ['tail'] }
  const files: FollowedFile[] = []
  let { lastPrinted } = blocked
  let output = ''
  for (const { name, path, length, removalCount } of blocked.files) {
    const current = observeFile(run, name, path)
    const file = getFileEntry(run.files, path)
    rejectBinaryFile(file, path)
    const content = file?.content ?? ''
    const wasRemoved = current.removalCount !== removalCount
    const openContent = wasRemoved ? (run.files.removals?.get(path)?.lastContent ?? '') : content
    // A file that has become shorter is read from its start.
    const isTruncated = openContent.length < (length ?? 0)
    if (isTruncated) assumeBusyBox(invocation, 'does not announce that a file was truncated')
    let text = isTruncated ? openContent : openContent.slice(length)
    // `-f` stays with the removed file, and does not see a new one of the same name.
    if (blocked.byName || !wasRemoved) files.push(current)
    if (blocked.byName && wasRemoved) text += content
    if (blocked.byName && (wasRemoved || length === undefined) && current.length !== undefined)
      failShellCommand(
        invocation,
        `${name} has ${length === undefined ? 'appeared' : 'been replaced'}; following end of new file`,
      )
    if (text === '') continue
    if (blocked.printsHeaders && name !== lastPrinted) output += `\n${formatHeader(name)}`
    output += text
    lastPrinted = name
  }
  process.blocked = { ...blocked, files, lastPrinted }
  printText(invocation, output)
}
