/** Reads the command line of npm, Yarn and pnpm. See https://docs.npmjs.com/cli/commands/npm-run. */
import { getOwnProperty } from '#base/collections/own-property'
import { joinShellWords } from '#base/encoding/shell-words'

export interface RunScriptCommand {
  readonly tool: string
  readonly name: string
  readonly args: readonly string[]
  readonly options: readonly string[]
}

export interface PackageScript {
  readonly name: string
  readonly text: string
}

/** A package manager that runs scripts of `package.json`, one after the other. */
export interface PackageScriptsFrame {
  readonly is: 'package-scripts'
  readonly tool: string
  readonly shell: 'ash' | 'dash'
  /** The name of the script that has started last. */
  readonly running: string
  readonly remaining: readonly PackageScript[]
}

type Scripts = Readonly<Record<string, string>>

const SIMULATED_OPTION = /^(?:-[sq]|--(?:silent|quiet|if-present|ignore-scripts|no-update-notifier|loglevel=\w+))$/

export const isStartScript = (name: string): boolean => /^start(?::|$)/.test(name)

/** Returns undefined for a command that runs no script, and for options that are not simulated, such as `--workspace`. */
export function parseRunScript(
  [path = '', ...words]: readonly string[],
  scripts: Scripts = {},
): RunScriptCommand | undefined {
  const tool = /(?:^|\/)(npm|pnpm|yarn)$/.exec(path)?.[1]
  if (tool === undefined) return undefined
  const options: string[] = []
  const operands: string[] = []
  let hasRunVerb = false
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    if (word === '--' && tool !== 'pnpm') break
    // Only npm takes options after the script's name for its own.
    if (word.startsWith('-') && (tool === 'npm' || operands.length === 0)) options.push(word)
    else if (!hasRunVerb && operands.length === 0 && /^run(?:-script)?$/.test(word)) hasRunVerb = true
    else operands.push(word)
  }
  const [name, ...args] = [...operands, ...words]
  if (name === undefined || !options.every((option) => SIMULATED_OPTION.test(option))) return undefined
  // Yarn and pnpm take any other name for a program of a dependency.
  const isScript =
    tool === 'npm'
      ? hasRunVerb || /^(?:start|stop|test)$/.test(name)
      : Object.hasOwn(scripts, name) || isStartScript(name)
  return isScript ? { tool, name, args, options } : undefined
}

/** Lists those of `preNAME`, `NAME` and `postNAME` that exist. Only `NAME` gets the arguments. */
export function listScriptsToRun(command: RunScriptCommand, scripts: Scripts = {}): PackageScript[] {
  const { name: main, args, options } = command
  const names = options.includes('--ignore-scripts') ? [main] : [`pre${main}`, main, `post${main}`]
  return names.flatMap((name) => {
    const text = getOwnProperty(scripts, name)
    if (!text) return []
    return { name, text: name === main && args.length > 0 ? `${text} ${joinShellWords(args)}` : text }
  })
}
