/** `node`, and the commands that lead to it, in an image that has the user's own program. */
import { getFileEntry } from '../../files.ts'
import { getProgramImage, type ImageWithEntry, isInFolder, locatePackage } from '../../start/image.ts'
import { BIN_FOLDER, findInstalledCommand } from '../../start/installed-commands.ts'
import {
  NODE_COMMAND,
  type NodeArguments,
  parseNodeArguments,
  TYPESCRIPT_RUNNER,
  toNodeWords,
} from '../../start/node-arguments.ts'
import { parseRunScript } from '../../start/package-scripts.ts'
import { resolveScript, toSourcePath } from '../../start/resolve-script.ts'
import { describeCommand } from '../describe-command.ts'
import { assumeExports, isUnknownShell } from '../dialect.ts'
import { UnsupportedScriptError } from '../limits.ts'
import { needsChild, type ProcessBlockReason, recordShellSimulationGap } from '../process.ts'
import { endsStartScript, INIT_PROGRAM, isBaseImageTool, mayAssumeEntry, precedesMainCommand } from '../unknown.ts'
import {
  readStdin,
  resolveCommandPath,
  type ShellCommandInvocation,
  type ShellCommandOutcome,
  startChildCommand,
} from './command.ts'
import { runPackageScripts } from './npm.ts'

interface NodeInvocation extends ShellCommandInvocation {
  readonly image: ImageWithEntry
  readonly packageFolder: string
}

/** Returns undefined if the command is not simulated. */
export function startNodeProgram(shellInvocation: ShellCommandInvocation): ShellCommandOutcome {
  const { run, process, argv } = shellInvocation
  if (run.nodeProgram === undefined) return undefined
  const image = getProgramImage(run.nodeProgram)
  const packageFolder = locatePackage(image, run.files, process.directory, run.packageFolder)
  const invocation = { ...shellInvocation, image, packageFolder }
  const [name = '', ...words] = argv
  if (NODE_COMMAND.test(name)) {
    if (BIN_FOLDER.test(words[0] ?? '')) return startNodeProgram({ ...shellInvocation, argv: words })
    return startNode(invocation, toNodeWords(argv))
  }
  if (INIT_PROGRAM.test(name)) return runInOwnProcess(invocation, () => startInit(invocation))
  const command = parseRunScript(argv, image)
  if (command !== undefined)
    return runInOwnProcess(invocation, () => runPackageScripts(invocation, command, image, packageFolder))
  if (isExecutableModule(invocation, name)) return startNode(invocation, argv)
  const installedFile = findInstalledCommand(image, argv)
  if (installedFile !== undefined) return startInstalledCommand(invocation, installedFile)
  if (isBaseImageTool(name)) return undefined
  if (endsStartScript(run, process)) return assumeEntry(invocation, [])
  const isMainCommand = !process.isExec && !precedesMainCommand(run, process)
  if (isMainCommand && isNamedAfterEntry(name, image.entry)) return assumeEntry(invocation, words)
  return undefined
}

function assumeEntry(invocation: NodeInvocation, args: readonly string[]): ShellCommandOutcome {
  const { run, argv, image, packageFolder } = invocation
  recordShellSimulationGap(run, 'program-entry', `${image.entry} was run in place of ${describeCommand(argv)}`)
  return startNode(invocation, [`${packageFolder}/${image.entry}`, ...args], describeCommand(argv))
}

/** A stand-in replaces the server of its name, as `postgres.mjs` does `postgres`, and `redis.mjs` `redis-server`. */
function isNamedAfterEntry(command: string, entry: string): boolean {
  const name = entry.replace(/^.*\/|\.\w+$/g, '')
  return [name, `${name}-server`].includes(command.replace(/^.*\//, ''))
}

/** In `fastify start dist/app.js`, the entry replaces its build output, as it does after `node`. */
function startInstalledCommand(invocation: NodeInvocation, file: string): ShellCommandOutcome {
  const { argv, image, packageFolder } = invocation
  const args = argv.slice(1).map((word) => {
    if (!/\.[cm]?[jt]s$/.test(word)) return word
    const script = resolveScript(image, packageFolder, resolveCommandPath(invocation, word))
    return script?.file === image.entry ? `${packageFolder}/${image.entry}` : word
  })
  return startNode(invocation, [`${packageFolder}/${file}`, ...args])
}

/** A module of the package that is used as a command, such as `./bin/www`, names `node` in its `#!` line. */
function isExecutableModule(invocation: NodeInvocation, name: string): boolean {
  if (!name.includes('/')) return false
  const script = resolveScript(invocation.image, invocation.packageFolder, resolveCommandPath(invocation, name))
  return script?.isAssumed === false && !isInFolder(script.file, 'node_modules')
}

/** Calls `start` in a process that is no longer a shell. A shell that stays runs the command again in a child. */
function runInOwnProcess(
  { run, process, argv }: NodeInvocation,
  start: () => ShellCommandOutcome,
): ShellCommandOutcome {
  if (needsChild(process)) return startChildCommand(run, process, argv)
  const replacesShell = process.isShell && process.pid === process.shellPid
  if (replacesShell && isUnknownShell(run, process.dialect) && !process.isExec)
    recordShellSimulationGap(
      run,
      'program-shell',
      `sh is assumed to be ash, so ${argv[0]} replaces the shell and receives signals`,
    )
  Object.assign(process, { title: argv.join(' '), isShell: false })
  return start()
}

function startInit({ run, process, argv: [name = '', ...words] }: NodeInvocation): ProcessBlockReason {
  const { TINI_KILL_PROCESS_GROUP, DUMB_INIT_SETSID } = process.variables
  let signalsGroup = name.endsWith('dumb-init') ? DUMB_INIT_SETSID !== '0' : TINI_KILL_PROCESS_GROUP !== undefined
  while (words[0]?.startsWith('-')) {
    const option = words.shift() as string
    if (/^-[svw]*g[svw]*$/.test(option)) signalsGroup = true
    else if (option === '-c' || option === '--single-child') signalsGroup = false
    // This names the signal for the death of the parent, which is outside the container.
    else if (option === '-p') words.shift()
    else if (!/^(?:-[svw]+|--|--verbose)$/.test(option)) throw new UnsupportedScriptError(`${name} ${option}`)
  }
  if (name.endsWith('cross-env')) words.unshift('env')
  return { ...startChildCommand(run, process, words), forwards: { to: signalsGroup ? 'group' : 'child' } }
}

/** Returns the absolute path of the file that stands for `name`, unless the container lacks it. */
function findScript(invocation: NodeInvocation, name: string): string | undefined {
  const { run, image, packageFolder } = invocation
  const path = resolveCommandPath(invocation, name)
  if ([path, `${path}.js`].some((each) => getFileEntry(run.files, each)?.kind === 'file')) return path
  const isRunner = TYPESCRIPT_RUNNER.test(invocation.argv[0] ?? '')
  const script = resolveScript(image, packageFolder, isRunner ? toSourcePath(image, packageFolder, path) : path)
  if (script?.isAssumed) recordShellSimulationGap(run, 'program-entry', `${script.file} was run in place of ${name}`)
  return script && `${packageFolder}/${script.file}`
}

/** A file that only the real image has must not look like the program's failure to start. */
function findPreloads(invocation: NodeInvocation, { preloads }: NodeArguments): NodeArguments['preloads'] {
  return preloads.flatMap((preload) => {
    if (!/^[./]/.test(preload.specifier)) return preload
    const specifier = findScript(invocation, preload.specifier)
    if (specifier !== undefined) return { ...preload, specifier }
    const detail = `node --${preload.kind} ${preload.specifier}, which the package lacks`
    recordShellSimulationGap(invocation.run, 'unsupported-call', detail)
    return []
  })
}

function startNode(invocation: NodeInvocation, words: readonly string[], unknownCommand?: string): ShellCommandOutcome {
  const { run, process, image, packageFolder } = invocation
  const parsed = parseNodeArguments(words, process.variables['NODE_OPTIONS'])
  if (parsed === undefined) return undefined
  const script = findScript(invocation, parsed.script)
  if (script === undefined) {
    if (!mayAssumeEntry(run, process)) return undefined
    recordShellSimulationGap(run, 'program-entry', `${image.entry} was run in place of ${parsed.script}`)
  }
  for (const option of parsed.unsupportedOptions) recordShellSimulationGap(run, 'unsupported-call', `node ${option}`)
  const isEntry = script === undefined || script === `${packageFolder}/${image.entry}`
  const [name = ''] = invocation.argv
  const isRunner = TYPESCRIPT_RUNNER.test(name)
  return runInOwnProcess(invocation, () => {
    assumeExports(run, process, Object.keys(process.variables))
    const command = {
      ...(NODE_COMMAND.test(name) && !isRunner && { argv0: name }),
      ...(isRunner && { loadsTypeScript: true }),
      execArgv: parsed.execArgv,
      ...(!isEntry && { script }),
      ...(parsed.exposesGc && { exposesGc: true }),
      preloads: findPreloads(invocation, parsed),
      packageFolder,
      args: parsed.args,
      env: process.variables,
      cwd: process.directory,
      pid: process.pid,
      stdin: process.isStdinOpen ? '' : readStdin(invocation),
    }
    const replacedCommand = script === undefined ? `node ${parsed.script}` : unknownCommand
    return { on: 'node', id: ++run.requestCount, command, replacedCommand, signals: [] }
  })
}
