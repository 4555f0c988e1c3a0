/** `node` and `npm start` in an image that has the user's own program. */
import {
  createLiteralCommandStackFrame,
  forkProcess,
  isLastCommand,
  type ProcessBlockReason,
  pushShellStackFrames,
  recordShellSimulationGap,
} from '../process.ts'
import { isShellOutputCaptured, precedesMainCommand, stripBinDirectory } from '../unknown.ts'
import type { ShellCommandInvocation } from './command.ts'

const START_SCRIPT = /^(?:npm|pnpm|yarn)(?: run)? start(?::\S+)?(?: |$)/
const OPTION_WITH_VALUE = /^(?:-r|--require|--import|--loader|--experimental-loader|--env-file|-C|--conditions)$/
const OPTION_WITHOUT_SCRIPT = /^(?:-[epvhc]|-pe|--(?:eval|print|version|help|check|test))(?:=|$)/
/** A package manager passes signals on to a child, so the program is not PID 1. */
const CHILD_PID_OFFSET = 17

/** Returns the script and its arguments. The script of `npm start` is unknown. */
function parseNodeCommand([name = '', ...words]: readonly string[]): { script?: string; args: string[] } | undefined {
  const tool = stripBinDirectory(name)
  if (START_SCRIPT.test([tool, ...words].join(' ')))
    return { args: words.includes('--') ? words.slice(words.indexOf('--') + 1) : [] }
  if (tool !== 'node' && tool !== 'nodejs') return undefined
  for (let word = words.shift(); word !== undefined && !OPTION_WITHOUT_SCRIPT.test(word); word = words.shift()) {
    if (!word.startsWith('-')) return { script: word, args: words }
    if (OPTION_WITH_VALUE.test(word)) words.shift()
  }
  return undefined
}

/** A build changes the directory and the extension of a file, but rarely its name. */
const getStem = (path: string): string => path.replace(/^.*\//, '').replace(/\.[cm]?[jt]sx?$/, '')

/** Returns undefined if the command is not the image's program. The command of an exec never is. */
export function startNodeProgram({ run, process, argv }: ShellCommandInvocation): ProcessBlockReason | undefined {
  const command = parseNodeCommand(argv)
  if (run.nodeProgram === undefined || command === undefined || process.isExec) return undefined
  const { script, args } = command
  const { name } = run.nodeProgram
  if (script !== undefined && getStem(script) !== getStem(name)) {
    if (precedesMainCommand(run, process)) return undefined
    recordShellSimulationGap(run, 'program-entry', `${script} is ${name}`)
  }
  if (process.deadline !== undefined) recordShellSimulationGap(run, 'unsupported-call', `timeout with ${name}`)
  if (isShellOutputCaptured(run, process))
    recordShellSimulationGap(run, 'shell-limit', `a pipe gets the output of ${name} only when that exits`)
  const title = argv.join(' ')
  // Like ash, a shell without traps is replaced by its last command.
  if (process.isShell && (!isLastCommand(process) || Object.keys(process.traps).length > 0)) {
    const child = forkProcess(run, process, { title, isShell: false, options: [] })
    pushShellStackFrames(child, createLiteralCommandStackFrame(argv))
    return { on: 'child', pid: child.pid }
  }
  Object.assign(process, { title, isShell: false })
  const { variables: env, directory: cwd, stdin } = process
  const pid = script === undefined ? process.pid + CHILD_PID_OFFSET : process.pid
  return { on: 'node', id: ++run.requestCount, command: { args, env, cwd, pid, stdin }, signals: [], writeCount: 0 }
}
