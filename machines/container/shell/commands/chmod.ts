/** Simulates `chmod` for the nine permission bits. */
import { getFileEntry, getFileMode, listDirectory } from '../../files.ts'
import { setContainerFile } from '../process.ts'
import { assumeFileExists } from '../unknown-files.ts'
import { findWriteDenial, PERMISSION_DENIED } from '../write-access.ts'
import { failShellCommand, resolveCommandPath, type ShellCommandInvocation } from './command.ts'
import { booleanOption, defineTool, failArgument, refuse } from './tool.ts'

const OCTAL_MODE = /^0*[0-7]{1,4}$/
const SYMBOLIC_CLAUSE = /^[ugoa]*(?:[-+=][rwxXst]*)+$/
const UMASK = 0o022
const LETTER_BITS: Readonly<Record<string, number>> = {
  u: 0o700,
  g: 0o070,
  o: 0o007,
  a: 0o777,
  r: 0o444,
  w: 0o222,
  x: 0o111,
}

export const chmodTool = defineTool({
  options: { recursive: booleanOption('-R') },
  minOperands: 2,
  syntax: 'Modes can be octal or symbolic.',
  // A mode such as `-x` looks like an option. A leading `+` that adds nothing makes it an operand.
  normalizeArguments: (words) => words.map((word) => word.replace(/^-[rwxXst]/, '+$&')),
  run(invocation) {
    const isRecursive = invocation.options.recursive === true
    const [mode = '', ...names] = invocation.operands
    checkMode(invocation, mode)
    return Math.max(...names.map((name) => changeMode(invocation, name, mode, isRecursive)))
  },
})

/** Fails for an invalid mode, and refuses one that is not simulated, such as `g=u`. */
export function checkMode(invocation: ShellCommandInvocation, mode: string): void {
  const clauses = mode.split(',')
  if (OCTAL_MODE.test(mode) || clauses.every((clause) => SYMBOLIC_CLAUSE.test(clause))) return
  if (clauses.every((clause) => /^(?:[ugoa]*[-+=][-+=rwxXstugo0-7]*)?$/.test(clause))) refuse(invocation, mode)
  failArgument(invocation, `invalid mode '${mode}'`)
}

function changeMode(invocation: ShellCommandInvocation, name: string, mode: string, isRecursive: boolean): number {
  const { run } = invocation
  const path = resolveCommandPath(invocation, name)
  const file = getFileEntry(run.files, path)
  if (file === undefined && !assumeFileExists(run, path))
    return failShellCommand(invocation, `${name}: No such file or directory`)
  const denial = findWriteDenial(run, path, 'entry')
  if (denial !== undefined)
    return failShellCommand(invocation, `${name}: ${denial === PERMISSION_DENIED ? 'Operation not permitted' : denial}`)
  if (file === undefined) return 0
  // An entry for the root directory would be listed as its own child.
  if (path !== '/')
    setContainerFile(run, path, { ...file, mode: applyMode(mode, getFileMode(file), file.kind === 'directory') })
  const children = isRecursive ? listDirectory(run.files, path) : []
  return Math.max(0, ...children.map((child) => changeMode(invocation, `${name}/${child}`, mode, true)))
}

const toBits = (letters: string): number =>
  letters.split('').reduce((bits, letter) => bits | (LETTER_BITS[letter] ?? 0), 0)

function applyMode(text: string, previous: number, isDirectory: boolean): number {
  if (OCTAL_MODE.test(text)) return Number.parseInt(text, 8)
  let mode = previous
  for (const clause of text.split(',')) {
    const users = toBits(clause.slice(0, clause.search(/[-+=]/)))
    for (const [action] of clause.matchAll(/[-+=]\w*/g)) {
      if (action.startsWith('=')) mode &= ~(users || toBits('a'))
      const isSearchable = isDirectory || (mode & toBits('x')) !== 0
      const bits = toBits(isSearchable ? action.toLowerCase() : action) & (users || ~UMASK)
      if (action.startsWith('-')) mode &= ~bits
      else mode |= bits
    }
  }
  return mode
}
