/** A tool of the shell is one record that declares its options. One parser reads them, and refuses any other. */
import { UnsupportedScriptError } from '../limits.ts'
import { failShellCommand, type ShellCommandInvocation, type ShellCommandOutcome } from './command.ts'

/** The last of a repeated `string` option counts. A `list` keeps every value. */
interface OptionTypes {
  readonly boolean: true
  readonly string: string
  readonly list: readonly string[]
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
  run(invocation: ToolInvocation<Options>): ShellCommandOutcome
}

export type Tools = Readonly<Record<string, Tool>>

export const defineTool = <const Options extends ToolOptions>(tool: Tool<Options>): Tool => tool as Tool

/**
 * Reads the arguments as `getopt_long` does, and runs the tool.
 *
 * @throws {UnsupportedScriptError} For an option that the tool does not declare.
 */
export function runTool(tool: Tool, invocation: ShellCommandInvocation): ShellCommandOutcome {
  const [program, ...words] = invocation.argv
  const options: Record<string, OptionTypes[keyof OptionTypes]> = {}
  const operands: string[] = []
  while (tool.optionPosition !== 'nowhere' && words.length > 0) {
    const word = words.shift() as string
    if (word === '--') break
    if (word === '-' || !word.startsWith('-')) {
      operands.push(word)
      if (tool.optionPosition === 'first') break
      continue
    }
    const { spelling, attached } = splitOption(word)
    const declared = Object.entries(tool.options).find(([, { spellings }]) => spellings.includes(spelling))
    if (declared === undefined) throw new UnsupportedScriptError(`${program} ${spelling}`)
    const [name, { type }] = declared
    if (type === 'boolean') {
      options[name] = true
      if (attached === undefined) continue
      if (word.startsWith('--') || attached.startsWith('-'))
        throw new UnsupportedScriptError(`${program} ${spelling} with a value`)
      // The rest of a word such as `-rn` holds further options.
      words.unshift(`-${attached}`)
      continue
    }
    const value = attached ?? words.shift()
    if (value === undefined) return failShellCommand(invocation, `option requires an argument: ${spelling}`)
    if (type === 'string') options[name] = value
    else options[name] = [...((options[name] ?? []) as readonly string[]), value]
  }
  return tool.run({ ...invocation, options, operands: [...operands, ...words] })
}

/** Splits `--lines=3` or `-n3` into the option and what follows it. */
function splitOption(word: string): { readonly spelling: string; readonly attached?: string | undefined } {
  if (!word.startsWith('--')) return { spelling: word.slice(0, 2), attached: word.slice(2) || undefined }
  const equalsAt = word.indexOf('=')
  if (equalsAt < 0) return { spelling: word }
  return { spelling: word.slice(0, equalsAt), attached: word.slice(equalsAt + 1) }
}
