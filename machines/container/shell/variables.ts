/** Shell variables, and positional and special parameters such as `$1` and `$?`. */
import { getOwnProperty } from '#base/collections/own-property'
import { FatalShellError } from './errors.ts'
import { UnsupportedScriptError } from './limits.ts'
import type { Mutable, SavedVariable, ShellProcess, ShellRunContext } from './process.ts'

export const DEFAULT_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'
export const DEFAULT_IFS = ' \t\n'
export const isVariableName = (name: string): boolean => /^[A-Za-z_]\w*$/.test(name)

export const getVariable = (process: ShellProcess, name: string): string | undefined =>
  getOwnProperty(process.unexported, name) ?? getOwnProperty(process.variables, name)

/** Variables that a real shell computes. */
const COMPUTED = /^(?:RANDOM|LINENO|EPOCH(?:SECONDS|REALTIME)|-|_)$/
const COMPUTED_BY_BASH = /^(?:SECONDS|SRANDOM|PIPESTATUS)$/
/** Variables that Bash sets unless the environment has them. */
const SET_BY_BASH = /^(?:E?UID|GROUPS|SHELL|SHELLOPTS|(?:OS|HOST|MACH)TYPE)$|^BASH/

/**
 * Returns the value of `$name`, or undefined if it is unset.
 *
 * @throws {UnsupportedScriptError} When only a real shell has the value.
 */
export function readParameter(process: Mutable<ShellProcess>, name: string): string | undefined {
  if (/^\d/.test(name)) return process.parameters[Number(name)]
  if (name.startsWith('BASH_REMATCH[')) return process.lastMatch[Number(name.replace(/\D/g, ''))]
  switch (name) {
    case '?':
      return String(process.status)
    case '$':
      return String(process.shellPid)
    case '!':
      process.jobs = process.jobs.map((job) => (job.pid === process.lastJobPid ? { ...job, isKnown: true } : job))
      return process.lastJobPid?.toString()
    case '#':
      return String(process.parameters.length - 1)
    case '@':
      return process.parameters.slice(1).join(' ')
    case '*':
      return process.parameters.slice(1).join((getVariable(process, 'IFS') ?? DEFAULT_IFS).slice(0, 1))
    case 'FUNCNAME':
      return process.functionName
  }
  const value = getVariable(process, name)
  const isUnknownInBash = COMPUTED_BY_BASH.test(name) || (value === undefined && SET_BY_BASH.test(name))
  if (COMPUTED.test(name) || (process.dialect === 'bash' && isUnknownInBash))
    throw new UnsupportedScriptError(`the value of $${name} is unknown`)
  return value
}

export const saveVariable = (process: ShellProcess, name: string): SavedVariable => ({
  name,
  value: getVariable(process, name),
  isExported: Object.hasOwn(process.variables, name) || process.unsetExports.includes(name),
  isReadonly: process.readonlyNames.includes(name),
})

/** Gives a variable exactly this state, even if it is read-only. */
export function storeVariable(
  process: Mutable<ShellProcess>,
  { name, value, isExported, isReadonly }: SavedVariable,
): void {
  process.variables = withEntry(process.variables, name, isExported ? value : undefined)
  process.unexported = withEntry(process.unexported, name, isExported ? undefined : value)
  const others = process.unsetExports.filter((each) => each !== name)
  process.unsetExports = isExported && value === undefined ? [...others, name] : others
  if (!isReadonly) process.readonlyNames = process.readonlyNames.filter((each) => each !== name)
  if (name === 'OPTIND') process.optionOffset = 0
}

/** An undefined `value` removes the entry. */
export function withEntry<T>(
  record: Readonly<Record<string, T>>,
  key: string | number,
  value: T | undefined,
): Readonly<Record<string, T>> {
  if (value !== undefined) return { ...record, [key]: value }
  if (!Object.hasOwn(record, key)) return record
  const { [key]: _, ...rest } = record
  return rest
}

/** Assigns a variable, or unsets it if `value` is undefined. */
export function setVariable(process: Mutable<ShellProcess>, name: string, value: string | undefined): void {
  if (process.readonlyNames.includes(name)) failSpecialBuiltin(process, `${name}: is read only`)
  if (!isVariableName(name)) failSpecialBuiltin(process, `${name}: bad variable name`)
  const isExported = saveVariable(process, name).isExported || process.options.includes('allexport')
  storeVariable(process, { name, value, isExported: isExported && value !== undefined })
}

export const exportVariable = (process: Mutable<ShellProcess>, name: string, isExported = true): void =>
  storeVariable(process, { ...saveVariable(process, name), isExported })

/** The builtins whose assignments last and whose errors end a POSIX shell. */
export const SPECIAL_BUILTINS: ReadonlySet<string> = new Set(
  ': . source break continue eval exec exit export local readonly return set shift trap unset'.split(' '),
)

/** POSIX shells exit after an error in an assignment or a special builtin. How far Bash skips depends on the error. */
export function failSpecialBuiltin({ dialect }: ShellProcess, message: string): never {
  throw dialect === 'bash' ? new UnsupportedScriptError(`${message} in bash`) : new FatalShellError(message)
}

/** Notes the use of a variable without a value, and enforces `set -u`. */
export function checkUnsetVariable(run: ShellRunContext, process: Mutable<ShellProcess>, name: string): void {
  if (isVariableName(name)) process.unsetVariable = name
  if (!process.options.includes('nounset')) return
  rejectImageVariable(run, name)
  throw new FatalShellError(`${name}: parameter not set`)
}

/** A script must not fail for lack of a variable that an application's image may set. */
export function rejectImageVariable(run: ShellRunContext, name: string): void {
  if (run.hasOtherPrograms && isVariableName(name)) throw new UnsupportedScriptError(`the value of $${name} is unknown`)
}
