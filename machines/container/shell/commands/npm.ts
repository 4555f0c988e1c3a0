/** `npm run` and `npx`, after `@npmcli/run-script`. Yarn and pnpm are assumed to differ only where this file says so. */

import { joinShellWords } from '#base/encoding/shell-words'
import type { ImageWithEntry } from '../../start/image.ts'
import {
  EXEC_SCRIPT,
  isStartScript,
  listScriptsToRun,
  type PackageScriptsFrame,
  type RunScriptCommand,
} from '../../start/package-scripts.ts'
import { describeCommand } from '../describe-command.ts'
import { isBusyBoxImage } from '../dialect.ts'
import {
  type Mutable,
  pushShellStackFrames,
  recordShellSimulationGap,
  type ShellProcess,
  type ShellRunContext,
  writeToShellOutputSink,
} from '../process.ts'
import { SIGNAL_NUMBERS, type SignalForwarding } from '../signal-types.ts'
import { mayAssumeEntry, precedesMainCommand } from '../unknown.ts'
import { DEFAULT_PATH } from '../variables.ts'
import { type ShellCommandInvocation, type ShellCommandOutcome, startChildCommand } from './command.ts'

const FORWARDED_SIGNALS = ['INT', 'TERM'] as const
const NPM_FORWARDING: SignalForwarding = { to: 'child', only: FORWARDED_SIGNALS }
/** Yarn 1, which the Node.js images have, gives a script no time to shut down. */
const YARN_FORWARDING: SignalForwarding = { to: 'child', only: ['TERM'], exitCode: 1 }
/** If a signal ends a script, npm sends the same signal to itself, and fails if it is still alive after this time. */
const SIGNAL_TIMEOUT_MS = 500

export function runPackageScripts(
  { run, process, argv }: ShellCommandInvocation,
  command: RunScriptCommand,
  { manifest, modules, entry }: ImageWithEntry,
  packageFolder: string,
): ShellCommandOutcome {
  const { tool, name, options } = command
  const scripts = { ...manifest.scripts }
  if (modules.includes('server.js')) scripts['start'] ??= 'node server.js'
  const isFromManifest = command.text === undefined
  // Options and arguments may hold the values of Secrets.
  const launcher = argv.includes('run') ? `${tool} run` : tool
  const description = isFromManifest ? `${launcher} ${name}` : describeCommand(argv)
  if (isFromManifest && !Object.hasOwn(scripts, name)) {
    if (options.includes('--if-present')) return 0
    if (!isStartScript(name) || process.isExec) {
      writeToShellOutputSink(run, process.err, `${tool} error Missing script: "${name}"\n`)
      return 1
    }
    if (!mayAssumeEntry(run, process)) return undefined
    scripts[name] = joinShellWords(['node', entry])
    recordShellSimulationGap(run, 'program-entry', `${entry} was run in place of the missing script of ${description}`)
  }
  const shell = isBusyBoxImage(run.image) ? 'ash' : 'dash'
  const isSignalCertain = tool === 'npm' && /\bexec\s/.test(command.text ?? scripts[name] ?? '')
  const onSignal = tool === 'yarn' ? 'exits at once on SIGTERM, as Yarn 1 does' : `passes signals to ${shell}`
  if (!process.isExec && !isSignalCertain && !precedesMainCommand(run, process))
    recordShellSimulationGap(run, 'program-shell', `${description} ${onSignal}`)
  const isSilent = options.some((option) => /^-s$|silent$/.test(option))
  process.variables = {
    ...process.variables,
    ...(manifest.name && { npm_package_name: manifest.name }),
    ...(manifest.version && { npm_package_version: manifest.version }),
    ...(isSilent && { npm_config_loglevel: 'silent' }),
    npm_package_json: `${packageFolder}/package.json`,
    INIT_CWD: process.directory,
    PATH: `${packageFolder}/node_modules/.bin:${process.variables['PATH'] ?? DEFAULT_PATH}`,
  }
  if (isFromManifest) process.directory = packageFolder
  const remaining = listScriptsToRun(command, scripts)
  pushShellStackFrames(process, { is: 'package-scripts', tool, shell, running: '', remaining })
  return 0
}

/** Starts the next script, unless the previous one has failed. */
export function stepPackageScripts(
  run: ShellRunContext,
  process: Mutable<ShellProcess>,
  frame: PackageScriptsFrame,
): void {
  const signal = FORWARDED_SIGNALS.find((name) => process.status === 128 + SIGNAL_NUMBERS[name])
  if (signal !== undefined && process.pid === 1) {
    writeToShellOutputSink(run, process.err, `${frame.tool} error signal SIG${signal}\n`)
    process.blocked = { on: 'time', until: run.now + SIGNAL_TIMEOUT_MS, status: 1 }
  }
  const [script, ...remaining] = frame.remaining
  if (script === undefined || process.status !== 0) return
  const { npm_package_name: name, npm_package_version: version, npm_config_loglevel: logLevel } = process.variables
  if (frame.tool === 'npm' && logLevel !== 'silent' && script.name !== EXEC_SCRIPT) {
    const title = name && version ? `${name}@${version} ${script.name}` : script.name
    writeToShellOutputSink(run, process.out, `\n> ${title}\n> ${script.text}\n\n`)
  }
  process.variables = { ...process.variables, npm_lifecycle_event: script.name }
  pushShellStackFrames(process, { ...frame, running: script.name, remaining })
  const child = startChildCommand(run, process, [frame.shell, '-c', script.text])
  process.blocked = { ...child, forwards: frame.tool === 'yarn' ? YARN_FORWARDING : NPM_FORWARDING }
}
