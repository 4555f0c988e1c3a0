/**
 * The part of a script that the shell does not run may write to volumes. Those are marked, so that a test which reads
 * them later learns that the real files may differ.
 */
import { getOwnProperty } from '#base/collections/own-property'
import { DIRECTORY_ENTRY, getFileEntry, isWithinPath, listDirectory, resolveAbsolutePath } from '../files.ts'
import { forgetDatabases } from '../stored-passwords.ts'
import { findSkippedWrite, listVolumeMarks, locateInPodVolume, setVolumeMark } from '../volume-marks.ts'
import { matchesGlob } from './glob.ts'
import { peekPipe } from './pipes.ts'
import {
  applyVolumeMarks,
  getWallClockTime,
  recordShellSimulationGap,
  type ShellProcess,
  type ShellRunContext,
  type ShellStackFrame,
} from './process.ts'
import type { ShellCommand, ShellRedirect, ShellScript, ShellWord } from './syntax.ts'

/** Commands that change no file, whatever paths they are given. */
const READER =
  /^(?:\[|test|echo|printf|cat|ls|stat|grep|head|tail|wc|cut|tr|cmp|diff|du|df|basename|dirname|readlink|realpath|\w+sum|cd|export|local|readonly|set|read|chown|chgrp|chmod)$/
/** Tools that change the files which their operands name. */
const WRITER = /^(?:rm|rmdir|mv|cp|mkdir|touch|tee|ln|install|truncate|unlink|shred|rsync)$/
/** Commands whose arguments do not show what they write. */
const OPAQUE = /^(?:(?:ba|da|a)?sh|eval|source|\.|xargs|tar|unzip|dd|busybox)$/
/** Programs that run the command which follows their own arguments. */
const LAUNCHER = /^(?:exec|command|env|nohup|nice|time|timeout|flock|sudo|gosu|su-exec)$/

/** Stands for a part of a word that is known only when its command runs. */
const UNKNOWN = '\0'
const EVERYWHERE = '/'

/** Collects the paths at or below which commands may write. It errs towards too many. */
class WriteFinder {
  readonly paths = new Set<string>()
  /** The variables that the skipped commands set, so that their present values say nothing. */
  private readonly assigned = new Set<string>()
  private readonly visitedFunctions = new Set<string>()
  private readonly run: ShellRunContext
  private readonly process: ShellProcess
  private readonly runningProgram: string | undefined

  constructor(run: ShellRunContext, process: ShellProcess, runningProgram: string | undefined) {
    this.run = run
    this.process = process
    this.runningProgram = runningProgram
  }

  visitFrame(frame: ShellStackFrame): void {
    if (frame.is === 'script') this.visitScript(frame.script.slice(frame.next))
    else if (frame.is === 'invoking') this.visitArguments(frame.argv)
    else if (frame.is === 'andOr')
      for (const { pipeline } of frame.rest.slice(frame.next)) this.visitCommands(pipeline.commands)
    else if (frame.is === 'if') this.visitScript([...frame.of.then, ...frame.of.otherwise])
    else if ('of' in frame) this.visitCommand(frame.of)
  }

  private visitScript(script: ShellScript): void {
    for (const { first, rest } of script)
      for (const { commands } of [first, ...rest.map(({ pipeline }) => pipeline)]) this.visitCommands(commands)
  }

  private visitCommands(commands: readonly ShellCommand[]): void {
    for (const command of commands) this.visitCommand(command)
  }

  private visitCommand(command: ShellCommand): void {
    switch (command.is) {
      case 'simple':
        this.visitArguments(command.words.map((word) => this.visitWord(word)))
        this.visitRedirects(command.redirects)
        for (const { name, word } of command.assignments) {
          this.visitWord(word)
          this.assigned.add(name)
        }
        return
      case 'redirected':
        this.visitRedirects(command.redirects)
        return this.visitCommand(command.command)
      case 'if':
        return this.visitScript([...command.condition, ...command.then, ...command.otherwise])
      case 'loop':
        return this.visitScript([...command.condition, ...command.body])
      case 'for':
        this.assigned.add(command.name)
        return this.visitScript(command.body)
      case 'case':
        return this.visitScript(command.arms.flatMap(({ body }) => body))
      case 'group':
      case 'function':
        return this.visitScript(command.body)
      case 'unsupported':
        this.paths.add(EVERYWHERE)
        return
      case 'test':
      case 'conditional':
    }
  }

  /** Returns the word's text as far as it is known. */
  private visitWord(word: ShellWord): string {
    const { variables, unexported } = this.process
    const parts = word.map((part) => {
      if (part.is === 'text') return part.text
      if (part.is === 'value') return this.visitWord(part.word)
      if (part.is === 'output') this.visitScript(part.of)
      if (part.is !== 'variable' || part.operation || part.isIndirect || this.assigned.has(part.name)) return UNKNOWN
      return getOwnProperty(unexported, part.name) ?? getOwnProperty(variables, part.name) ?? UNKNOWN
    })
    return parts.join('')
  }

  private visitRedirects(redirects: readonly ShellRedirect[]): void {
    for (const { mode, word } of redirects) {
      const target = this.visitWord(word)
      if (mode === 'write' || mode === 'overwrite' || mode === 'append') this.addTarget(target)
    }
  }

  private visitArguments([command = '', ...args]: readonly string[], isMainProgram = false): void {
    const name = command.slice(command.lastIndexOf('/') + 1)
    const body = getOwnProperty(this.process.functions, command)
    const isKnownScript =
      getFileEntry(this.run.files, resolveAbsolutePath(command, this.process.directory))?.kind === 'file'
    const operands = args.filter((arg) => !arg.startsWith('-'))
    if (name === 'xargs' && READER.test(operands[0] ?? 'echo')) return
    if (body !== undefined) this.visitFunction(command, body)
    else if (LAUNCHER.test(name)) this.visitLauncher(name, args)
    else if (OPAQUE.test(name) || isKnownScript) this.paths.add(EVERYWHERE)
    else if (WRITER.test(name)) for (const operand of listWrittenOperands(name, args)) this.addTarget(operand)
    else if (name === 'sed') {
      if (args.some((arg) => /^-\w*i|^--in-place/.test(arg))) this.addTarget(operands.at(-1) ?? '')
    } else if (name === 'find') {
      if (hasWritingAction(args)) for (const root of listSearchRoots(args)) this.addTarget(root)
    } else if (!READER.test(name) && !isMainProgram && command !== this.runningProgram) {
      // Any other program is taken to write only where it is told to, as in `migrate --dir=/data`.
      for (const path of args.map((arg) => arg.replace(/^-[\w-]+=/, ''))) if (path.startsWith('/')) this.addTarget(path)
    }
  }

  private visitFunction(name: string, body: ShellScript): void {
    if (this.visitedFunctions.has(name)) return
    this.visitedFunctions.add(name)
    this.visitScript(body)
  }

  /** The server that `exec` starts is assumed to keep its data, as it is in a script that runs to its end. */
  private visitLauncher(name: string, args: readonly string[]): void {
    const toolAt = args.findIndex((arg) => [WRITER, OPAQUE].some((tools) => tools.test(arg.replace(/^.*\/bin\//, ''))))
    const commandAt = toolAt >= 0 ? toolAt : args.findIndex((arg) => !LAUNCHER.test(arg.replace(/^.*\//, '')))
    if (commandAt >= 0) this.visitArguments(args.slice(commandAt), name === 'exec')
  }

  /** A relative path may be anywhere, because a skipped `cd` may precede it. */
  private addTarget(text: string): void {
    const unknownAt = text.search(/[\0*?[{]/)
    const known = unknownAt < 0 ? text : text.slice(0, text.lastIndexOf('/', unknownAt) + 1)
    this.paths.add(known.startsWith('/') ? resolveAbsolutePath(known, '/') : EVERYWHERE)
  }
}

/** Returns the operands that a `WRITER` changes. A tool that copies or links only reads the others. */
function listWrittenOperands(tool: string, args: readonly string[]): readonly string[] {
  const operands = args.filter((arg, i) => !arg.startsWith('-') && !(tool === 'truncate' && args[i - 1] === '-s'))
  // Like `chown`, this only prepares directories.
  if (tool === 'install' && args.includes('-d')) return []
  const keepsSources =
    /^(?:cp|ln|install|rsync)$/.test(tool) && !args.some((arg) => /^(?:-t|--target|--remove-s)/.test(arg))
  return keepsSources ? operands.slice(-1) : operands
}

/** Returns the directories that a `find` command searches. */
function listSearchRoots(args: readonly string[]): readonly string[] {
  const expressionAt = args.findIndex((arg) => /^[-!(]/.test(arg))
  const roots = expressionAt < 0 ? args : args.slice(0, expressionAt)
  return roots.length === 0 ? ['.'] : roots
}

/** Whether the expression of a `find` command deletes files, or gives them to a command that may write. */
const hasWritingAction = (args: readonly string[]): boolean =>
  args.some((arg, i) => arg === '-delete' || (arg.startsWith('-exec') && !READER.test(args[i + 1] ?? '')))

/** Whether a `find` command removes all files, apart from exceptions such as `! -name lost+found`. */
function removesAllFiles(args: readonly string[]): boolean {
  const expression = args.join(' ')
  const hasFilter = /(?<!-not|!) -(?:i?name|i?path|regex|[acm]time|[acm]min|newer|size|empty)\b/.test(expression)
  return !hasFilter && / -delete\b| -exec(?:dir)? rm /.test(expression)
}

/** Returns the pattern of `-name`, if the expression of a `find` command acts only on files that match it. */
function findRequiredName(args: readonly string[]): string | undefined {
  if (!args.includes('-name') || args.some((arg) => /^(?:!|-not|-or?)$/.test(arg))) return undefined
  return args[args.indexOf('-name') + 1]
}

/** Lists the paths at or below `path` whose last part matches a pattern. */
function listMatches(run: ShellRunContext, path: string, glob: string): string[] {
  if (matchesGlob(run, glob, path.slice(path.lastIndexOf('/') + 1))) return [path]
  return listDirectory(run.files, path).flatMap((name) => listMatches(run, resolveAbsolutePath(name, path), glob))
}

/** @param renews Whether a mark that exists gets the present time. A loop that renews a mark is never idle. */
function markPaths(run: ShellRunContext, targets: Iterable<string>, event: string, { renews = false } = {}): void {
  const content = `${run.settings.workload ?? run.hostname} ${event}`
  const entry = { ...DIRECTORY_ENTRY, content, modifiedMs: getWallClockTime(run) }
  for (const target of targets) {
    const mountsBelow = run.files.mounts.map(({ path }) => path).filter((path) => isWithinPath(path, target))
    for (const path of new Set([target, ...mountsBelow])) {
      const location = locateInPodVolume(run.files, path)
      if (location === undefined || location.mount.readOnly) continue
      const isMarked = listVolumeMarks(location.mount, 'skipped-script').some((mark) => mark.path === location.path)
      if (!isMarked || renews) applyVolumeMarks(run, [setVolumeMark(location, 'skipped-script', entry)])
    }
  }
}

/**
 * Marks the volumes that the remaining commands of some processes may write.
 *
 * @param reason What the shell has stopped at.
 * @param runningProgram The unknown program that is assumed to run forever, if that is the reason.
 */
export function markSkippedWrites(
  run: ShellRunContext,
  processes: readonly ShellProcess[],
  reason: string,
  runningProgram?: string,
): void {
  if (run.files.mounts.every(({ readOnly }) => readOnly)) return
  for (const process of processes) {
    const finder = new WriteFinder(run, process, runningProgram)
    // The innermost frame runs first.
    for (const frame of process.frames.toReversed()) finder.visitFrame(frame)
    markPaths(run, finder.paths, `stopped at ${reason}`, { renews: true })
  }
}

/**
 * Marks what a command may have changed, if the shell passes over it: the paths in volumes that its arguments or its input
 * name.
 *
 * @param isServer Whether the command is taken for the container's server, which is assumed to keep its data.
 */
export function markSkippedCommand(
  run: ShellRunContext,
  process: ShellProcess,
  [command = '', ...args]: readonly string[],
  isServer: boolean,
): void {
  if (process.isProbe || run.files.mounts.every(({ readOnly }) => readOnly)) return
  const tool = command.slice(command.lastIndexOf('/') + 1)
  if (tool === 'find') return markSkippedFind(run, process, args)
  const runsReader = (tool === 'xargs' || LAUNCHER.test(tool)) && args.some((arg) => READER.test(arg))
  let paths: readonly string[] = []
  if (WRITER.test(tool))
    paths = listWrittenOperands(tool, args).map((name) => resolveAbsolutePath(name, process.directory))
  else if (!isServer && !runsReader) paths = listNamedPaths(run, process, args)
  markPaths(run, paths, `skipped ${tool}`)
}

/** Lists the paths in volumes among the words of a command and its input. A relative one counts only if it exists. */
function listNamedPaths(run: ShellRunContext, process: ShellProcess, args: readonly string[]): string[] {
  const words = [...args, peekPipe(run, process.input)].flatMap((text) => text.split(/[\s\0]+/))
  return [...new Set(words)].flatMap((word) => {
    // `/data/{}` and `/data/*` stand for any file in that directory.
    const name = word.replace(/^-[\w-]+=/, '').replace(/(?<=\/)(?:\{\}|\*)$/, '')
    const path = resolveAbsolutePath(name, process.directory)
    if (name === '' || locateInPodVolume(run.files, path) === undefined) return []
    return name.startsWith('/') || getFileEntry(run.files, path) !== undefined ? [path] : []
  })
}

function markSkippedFind(run: ShellRunContext, process: ShellProcess, args: readonly string[]): void {
  if (!hasWritingAction(args)) return
  const paths = listSearchRoots(args).map((name) => resolveAbsolutePath(name, process.directory))
  // Scripts often clean up with `find /data -name '*.pid' -delete`, which leaves the other files alone.
  const glob = findRequiredName(args)
  markPaths(run, glob === undefined ? paths : paths.flatMap((path) => listMatches(run, path, glob)), 'skipped find')
  if (!removesAllFiles(args)) return
  for (const path of paths) applyVolumeMarks(run, forgetDatabases(run.files, path))
}

/**
 * Reports that the test reads a path which a skipped command may have written. A test reads with `kubectl exec`, or with
 * a Job or a pod that runs once and looks at the files of another workload.
 */
export function reportStaleRead(run: ShellRunContext, process: ShellProcess, path: string): void {
  const { workload = '', runsToCompletion } = run.settings
  const isTask = runsToCompletion === true && !process.isExec && /^(?:Job|Pod)\//.test(workload)
  if (!process.isUserCommand && !isTask) return
  const detail = findSkippedWrite(run.files, path, isTask ? workload : undefined)
  if (detail !== undefined) recordShellSimulationGap(run, 'skipped-write', detail)
}
