/** `node`, `npm start` and init programs in an image that has the user's own program. */
import {
  createLiteralCommandStackFrame,
  forkProcess,
  needsChild,
  type ProcessBlockReason,
  pushShellStackFrames,
  recordShellSimulationGap,
} from '../process.ts'
import { INIT_PROGRAM, precedesMainCommand, stripBinDirectory } from '../unknown.ts'
import { readStdin, type ShellCommandInvocation } from './command.ts'

const START_SCRIPT = /^(?:npm|pnpm|yarn)(?: run)? start(?::\S+)?(?: |$)/
const OPTION_WITH_VALUE = /^(?:-r|--require|--import|--loader|--experimental-loader|--env-file|-C|--conditions)$/
const OPTION_WITHOUT_SCRIPT = /^(?:-[epvhc]|-pe|--(?:eval|print|version|help|check|test))(?:=|$)/
const INIT_OPTION_WITH_VALUE = /^(?:-[per]|--rewrite)$/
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

function startChild({ run, process }: ShellCommandInvocation, argv: readonly string[]) {
  const child = forkProcess(run, process, { title: argv.join(' '), isShell: false, options: [] })
  pushShellStackFrames(child, createLiteralCommandStackFrame(argv))
  return { on: 'child', pid: child.pid } as const
}

function startInit(invocation: ShellCommandInvocation): ProcessBlockReason {
  if (needsChild(invocation.process)) return startChild(invocation, invocation.argv)
  const words = invocation.argv.slice(1)
  while (words[0]?.startsWith('-')) words.splice(0, INIT_OPTION_WITH_VALUE.test(words[0]) ? 2 : 1)
  return { ...startChild(invocation, words), isInit: true }
}

/**
 * Returns undefined if the command is not the image's program. The command of an exec never is, nor is that of
 * `timeout`, which could not end it.
 */
export function startNodeProgram(invocation: ShellCommandInvocation): ProcessBlockReason | undefined {
  const { run, process, argv } = invocation
  if (run.nodeProgram === undefined || process.isExec || process.deadline !== undefined) return undefined
  if (INIT_PROGRAM.test(argv[0] ?? '')) return startInit(invocation)
  const command = parseNodeCommand(argv)
  if (command === undefined) return undefined
  const { script, args } = command
  const { name } = run.nodeProgram
  if (script !== undefined && getStem(script) !== getStem(name)) {
    if (precedesMainCommand(run, process)) return undefined
    recordShellSimulationGap(run, 'program-entry', `${script} is ${name}`)
  }
  if (needsChild(process)) return startChild(invocation, argv)
  Object.assign(process, { title: argv.join(' '), isShell: false })
  const { variables: env, directory: cwd } = process
  const stdin = process.isStdinOpen ? '' : readStdin(invocation)
  const pid = script === undefined ? process.pid + CHILD_PID_OFFSET : process.pid
  return { on: 'node', id: ++run.requestCount, command: { args, env, cwd, pid, stdin }, signals: [], writeCount: 0 }
}
