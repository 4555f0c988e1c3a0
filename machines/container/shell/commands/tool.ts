/** A tool of the shell is one record that declares its options. One parser reads them, and refuses any other. */

import { PLACEHOLDER_VALUE } from '#manifests/placeholders'
import { isBusyBoxImage } from '../dialect.ts'
import { InvalidArgumentError } from '../errors.ts'
import { checkShellLimit, UnsupportedScriptError } from '../limits.ts'
import { hasWriter, peekPipe } from '../pipes.ts'
import { failShellCommand, type ShellCommandInvocation, type ShellCommandOutcome } from './command.ts'
import { type StreamingMode, streamInput } from './streaming.ts'

/** The last of a repeated `string` option counts. A `list` keeps every value, and a `command` takes all further words. */
interface OptionTypes {
  readonly boolean: true
  readonly string: string
  readonly list: readonly string[]
  readonly command: readonly string[]
}

export interface ToolOption {
  readonly type: keyof OptionTypes
  /** Each way to write the option, such as `-n` and `--lines`. */
  readonly spellings: readonly string[]
}

type ToolOptions = Readonly<Record<string, ToolOption>>

export const booleanOption = (...spellings: string[]) => ({ type: 'boolean', spellings }) as const
export const stringOption = (...spellings: string[]) => ({ type: 'string', spellings }) as const
export const listOption = (...spellings: string[]) => ({ type: 'list', spellings }) as const

export interface ToolInvocation<Options extends ToolOptions = ToolOptions> extends ShellCommandInvocation {
  readonly options: { readonly [Name in keyof Options]?: OptionTypes[Options[Name]['type']] }
  readonly operands: readonly string[]
}

export interface Tool<Options extends ToolOptions = ToolOptions> {
  readonly options: Options
  /**
   * Where options may stand. A tool that starts a command, such as `env`, takes them `first`. One with a grammar of its
   * own, such as `test`, takes them `nowhere`, and must itself refuse what it lacks. Default `anywhere`.
   */
  readonly optionPosition?: 'anywhere' | 'first' | 'nowhere'
  /** Whether a word with one dash is a single option, as in `nslookup -type=a`. */
  readonly hasOnlyLongOptions?: boolean
  /** Pairs of options that are not simulated together, because implementations disagree on the result. */
  readonly conflicts?: readonly (readonly [string, string])[]
  /** Fewer operands are an error of the script. Default 0. */
  readonly minOperands?: number
  /** More operands are an error of the script. */
  readonly maxOperands?: number
  /** More operands are not simulated. */
  readonly maxSimulatedOperands?: number
  /** The exit code for a missing or invalid argument. Default 1. */
  readonly failureStatus?: number
  /** The operands and formats that the tool understands, as Markdown for the reference. */
  readonly syntax?: string
  /** Rewrites a traditional form, such as `head -3`, as ordinary options. */
  normalizeArguments?(words: readonly string[]): readonly string[]
  /** How the tool reads a pipe whose writer is still running. By default it waits for the end, and that is reported. */
  streams?(invocation: ToolInvocation<Options>): StreamingMode | undefined
  /** Whether the real tool may exit before the end of stdin. What it leaves for the next command is then unknown. */
  stopsEarly?(invocation: ToolInvocation<Options>): boolean
  run(invocation: ToolInvocation<Options>): ShellCommandOutcome
}

export type Tools = Readonly<Record<string, Tool>>

export const defineTool = <const Options extends ToolOptions>(tool: Tool<Options>): Tool => tool as Tool

/**
 * A script must not fail for a value that only the simulator lacks: that of a placeholder for a missing ConfigMap or
 * Secret, or of a variable that such an object or the image may set.
 */
export function requireKnownArguments(invocation: ShellCommandInvocation): void {
  const { run, process, argv } = invocation
  if (argv.some((word) => word.includes(PLACEHOLDER_VALUE))) refuse(invocation, 'with the value of a placeholder')
  const mayLackVariables = run.hasOtherPrograms || run.isClusterPartial
  if (mayLackVariables && process.unsetVariable !== undefined)
    refuse(invocation, `while the value of $${process.unsetVariable} is unknown`)
}

/** Fails the tool with its `failureStatus`, for an argument that no implementation accepts. */
export function failArgument(invocation: ShellCommandInvocation, message: string): never {
  requireKnownArguments(invocation)
  throw new InvalidArgumentError(message)
}

/** Fails for an argument that BusyBox rejects. Other implementations may accept it, so elsewhere it is not simulated. */
export function failInBusyBox(invocation: ShellCommandInvocation, message: string): never {
  if (isBusyBoxImage(invocation.run.image)) failArgument(invocation, message)
  refuse(invocation, `with what BusyBox rejects (${message})`)
}

/**
 * Reports a use of a tool as not simulated. The script is then assumed to work, so this is wrong for an invalid
 * argument. `usage` follows the tool's name in the message.
 */
export function refuse({ argv }: Pick<ShellCommandInvocation, 'argv'>, usage: string): never {
  throw new UnsupportedScriptError(`${argv[0]} ${usage}`)
}

/** @throws {UnsupportedScriptError} For an option or operand that the tool does not declare. */
export function runTool(tool: Tool, invocation: ShellCommandInvocation): ShellCommandOutcome {
  const { options, operands, incomplete } = parseToolArguments(tool, invocation.argv)
  const { minOperands = 0, maxOperands = Infinity, maxSimulatedOperands = Infinity, failureStatus } = tool
  if (incomplete !== undefined)
    return failShellCommand(invocation, `option requires an argument: ${incomplete}`, failureStatus)
  if (operands.length < minOperands) return failShellCommand(invocation, 'missing operand', failureStatus)
  if (operands.length > maxOperands)
    return failShellCommand(invocation, `extra operand '${operands[maxOperands]}'`, failureStatus)
  if (operands.length > maxSimulatedOperands) refuse(invocation, `with the operand ${operands[maxSimulatedOperands]}`)
  const conflict = tool.conflicts?.find((names) => names.every((name) => name in options))
  if (conflict !== undefined)
    refuse(invocation, conflict.map((name) => tool.options[name]?.spellings[0]).join(' with '))
  const parsed = { ...invocation, options, operands }
  const { run } = invocation
  const { input } = invocation.process
  const hadInput = peekPipe(run, input) !== ''
  const outcome = runOnInput(tool, parsed)
  const hasEmptiedInput = hadInput && peekPipe(run, input) === '' && !hasWriter(run, input)
  if (hasEmptiedInput && tool.stopsEarly?.(parsed)) run.partlyReadPipes = [...(run.partlyReadPipes ?? []), input.pipe]
  return outcome
}

function runOnInput(tool: Tool, invocation: ToolInvocation): ShellCommandOutcome {
  const mode = tool.streams?.(invocation)
  try {
    if (mode === undefined) return tool.run(invocation)
    return streamInput(invocation, mode, tool.failureStatus ?? 1, (chunk) => tool.run({ ...invocation, chunk }))
  } catch (error) {
    if (error instanceof InvalidArgumentError) return failShellCommand(invocation, error.message, tool.failureStatus)
    throw error
  }
}

/** Reads the arguments as `getopt_long` does. `incomplete` is a last option that lacks its value. */
export function parseToolArguments(tool: Omit<Tool, 'run'>, argv: readonly string[]) {
  const words = [...(tool.normalizeArguments?.(argv.slice(1)) ?? argv.slice(1))]
  const options: Record<string, OptionTypes[keyof OptionTypes]> = {}
  const operands: string[] = []
  let optionCount = 0
  while (tool.optionPosition !== 'nowhere' && words.length > 0) {
    const word = words.shift() as string
    if (word === '--') break
    if (word === '-' || !word.startsWith('-')) {
      operands.push(word)
      if (tool.optionPosition === 'first') break
      continue
    }
    checkShellLimit('arguments', ++optionCount)
    const { spelling, attached } = splitOption(word, tool.hasOnlyLongOptions ?? word.startsWith('--'))
    const declared = Object.entries(tool.options).find(([, { spellings }]) => spellings.includes(spelling))
    const [name, { type }] = declared ?? refuse({ argv }, spelling)
    if (type === 'boolean') {
      options[name] = true
      if (attached === undefined) continue
      if (word.startsWith('--') || attached.startsWith('-')) refuse({ argv }, `${spelling} with a value`)
      // The rest of a word such as `-rn` holds further options.
      words.unshift(`-${attached}`)
      continue
    }
    const value = attached ?? words.shift()
    if (value === undefined) return { options, operands, incomplete: spelling }
    if (type === 'string') options[name] = value
    else if (type === 'command') options[name] = [value, ...words.splice(0)]
    else options[name] = [...((options[name] ?? []) as readonly string[]), value]
  }
  return { options, operands: [...operands, ...words] }
}

/** Splits `--lines=3` or `-n3` into the option and what follows it. */
function splitOption(
  word: string,
  isLong: boolean,
): { readonly spelling: string; readonly attached?: string | undefined } {
  if (!isLong) return { spelling: word.slice(0, 2), attached: word.slice(2) || undefined }
  const equalsAt = word.indexOf('=')
  if (equalsAt < 0) return { spelling: word }
  return { spelling: word.slice(0, equalsAt), attached: word.slice(equalsAt + 1) }
}
