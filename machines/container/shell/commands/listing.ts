/** `ls` and `stat`. Files have no owners, times or links, so output that shows them raises an assumption. */
import { type FileEntry, findMountForPath, getFileMode, listDirectory } from '../../files.ts'
import { CHARACTERS_PER_SHELL_INTERPRETER_STEP, consumeShellStepBudgetForText } from '../limits.ts'
import { recordShellSimulationGap } from '../process.ts'
import { isUnknownFile } from '../unknown-files.ts'
import { handleMissingFile, resolveCommandPath, type ShellCommandInvocation } from './command.ts'
import { formatCurrentTime } from './date.ts'
import { booleanOption, defineTool, refuse, stringOption, type ToolInvocation, type Tools } from './tool.ts'
import { findFile, findFileToRead, getByteSize, joinPath, printLines, recordAssumedOutput } from './tool-io.ts'

const BLOCK_SIZE = 4_096
/** The directories that have entries even in a base image. */
const SYSTEM_DIRECTORY = /^\/(?:bin|sbin|dev|etc|lib|usr|usr\/bin|var)?$/

const getSize = (file: FileEntry): number => (file.kind === 'file' ? getByteSize(file) : BLOCK_SIZE)

function formatMode(file: FileEntry): string {
  const bits = Array.from('rwxrwxrwx', (letter, i) => (getFileMode(file) & (0o400 >> i) ? letter : '-'))
  // The setuid, setgid and sticky bits take the places of the execute bits.
  for (const [i, letter] of ['s', 's', 't'].entries()) {
    const place = 3 * i + 2
    if (getFileMode(file) & (0o4000 >> i)) bits[place] = bits[place] === 'x' ? letter : letter.toUpperCase()
  }
  return (file.kind === 'file' ? '-' : 'd') + bits.join('')
}

/** Lists a directory, and raises an assumption if the real one may have further entries. */
export function readDirectory(invocation: ShellCommandInvocation, name: string): readonly string[] {
  const { run } = invocation
  const path = resolveCommandPath(invocation, name)
  const isFromImage = SYSTEM_DIRECTORY.test(path) && findMountForPath(run.files, path) === undefined
  if (isFromImage || isUnknownFile(run, joinPath(path, '*')))
    recordShellSimulationGap(run, 'image-file', joinPath(path, '*'))
  const names = listDirectory(run.files, path)
  consumeShellStepBudgetForText(run, names.length * CHARACTERS_PER_SHELL_INTERPRETER_STEP)
  return names
}

const LS_OPTIONS = {
  oneColumn: booleanOption('-1'),
  all: booleanOption('-a'),
  almostAll: booleanOption('-A'),
  directory: booleanOption('-d'),
  long: booleanOption('-l'),
  humanReadable: booleanOption('-h'),
  dereference: booleanOption('-L'),
  reverse: booleanOption('-r'),
  recursive: booleanOption('-R'),
}
type LsInvocation = ToolInvocation<typeof LS_OPTIONS>
interface NamedFile {
  readonly name: string
  readonly file: FileEntry
}

function runLs(invocation: LsInvocation): number {
  const { options, operands } = invocation
  const names = operands.length === 0 ? ['.'] : operands
  let status = 0
  for (const name of names)
    if (findFileToRead(invocation, name) === undefined) status = handleMissingFile(invocation, name, name) || status
  const findSorted = (entries: readonly string[], toPath = (name: string) => name): NamedFile[] =>
    (options.reverse ? entries.toSorted().reverse() : entries.toSorted()).flatMap((name) => {
      const file = findFile(invocation, toPath(name))
      return file === undefined ? [] : [{ name, file }]
    })
  const isOpened = ({ file }: NamedFile) => file.kind === 'directory' && !options.directory
  const lines = findSorted(names)
    .filter((entry) => !isOpened(entry))
    .map((entry) => formatEntry(invocation, entry))
  function addDirectory(directory: string): void {
    if (lines.length > 0) lines.push('')
    if (names.length > 1 || options.recursive) lines.push(`${directory}:`)
    const children = readDirectory(invocation, directory).filter(
      (name) => options.all || options.almostAll || !name.startsWith('.'),
    )
    const entries = findSorted(options.all ? ['.', '..', ...children] : children, (name) => joinPath(directory, name))
    const usedBytes = entries.reduce((sum, { file }) => sum + Math.ceil(getSize(file) / BLOCK_SIZE) * BLOCK_SIZE, 0)
    if (options.long)
      lines.push(`total ${options.humanReadable ? formatHumanSize(usedBytes, 0).padEnd(7) : usedBytes / 1_024}`)
    for (const entry of entries) lines.push(formatEntry(invocation, entry))
    if (!options.recursive) return
    for (const { name } of entries.filter(isOpened))
      if (name !== '.' && name !== '..') addDirectory(joinPath(directory, name))
  }
  for (const { name } of findSorted(names).filter(isOpened)) addDirectory(name)
  printLines(invocation, lines)
  return status
}

function formatEntry(invocation: LsInvocation, { name, file }: NamedFile): string {
  const { long, humanReadable } = invocation.options
  if (!long) return name
  recordAssumedOutput(invocation, 'ls -l finds the owner root, the current time and no links')
  const size = humanReadable ? formatHumanSize(getSize(file), 1).padStart(7) : String(getSize(file)).padStart(9)
  const links = file.kind === 'file' ? 1 : 2
  return `${formatMode(file)}    ${links} root     root     ${size} ${formatCurrentTime(invocation, '%b %e %R')} ${name}`
}

function formatHumanSize(bytes: number, decimals: number): string {
  let text = String(bytes)
  let amount = bytes
  for (const unit of 'KMGT') {
    if (amount < 1_024) break
    amount /= 1_024
    text = amount.toFixed(decimals) + unit
  }
  return text
}

function formatStat(invocation: ShellCommandInvocation, format: string, { name, file }: NamedFile): string {
  const fileType = file.size === 0 ? 'regular empty file' : 'regular file'
  const fields: Readonly<Record<string, string>> = {
    '%n': name,
    '%s': String(getSize(file)),
    '%a': getFileMode(file).toString(8),
    '%A': formatMode(file),
    '%F': file.kind === 'file' ? fileType : 'directory',
  }
  return format.replace(/%.?/g, (conversion) => fields[conversion] ?? refuse(invocation, `-c ${conversion}`))
}

/** The root of a volume that is older than the simulation has an unknown mode, as has a file after `fsGroup`. */
function isModeAssumed(invocation: ShellCommandInvocation, name: string): boolean {
  const path = resolveCommandPath(invocation, name)
  const mount = findMountForPath(invocation.run.files, path)
  if (mount?.path !== path) return mount?.hasFsGroupModes === true
  return mount.mayHaveEarlierFiles === true && !mount.files.has(mount.subPath)
}

const stat = defineTool({
  options: { format: stringOption('-c'), dereference: booleanOption('-L') },
  minOperands: 1,
  syntax: 'The format of `-c` supports `%n %s %a %A %F`.',
  run(invocation) {
    const { options, operands, run } = invocation
    let status = 0
    for (const name of operands) {
      const file = findFileToRead(invocation, name)
      if (file === undefined) {
        status = handleMissingFile(invocation, name, `can't stat '${name}'`) || status
        continue
      }
      // The files of a ConfigMap or Secret are symbolic links.
      const mayBeLink =
        findMountForPath(run.files, resolveCommandPath(invocation, name))?.readOnly && !options.dereference
      if (options.format === undefined) recordAssumedOutput(invocation, 'stat finds only the name and the size')
      else if (mayBeLink) recordAssumedOutput(invocation, 'stat finds no links')
      if (/%a/i.test(options.format ?? '') && isModeAssumed(invocation, name))
        recordAssumedOutput(invocation, `stat finds the mode of ${name} unchanged by the node`)
      printLines(invocation, [formatStat(invocation, options.format ?? '  File: %n\n  Size: %s', { name, file })])
    }
    return status
  },
})

export const listingTools: Tools = { ls: defineTool({ options: LS_OPTIONS, run: runLs }), stat }
