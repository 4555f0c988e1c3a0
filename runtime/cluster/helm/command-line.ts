/** Parses the arguments of Helm. A flag is implemented here, passed on to the real Helm, or refused by name. */

import { findSimilarName } from '#actor-model/contract'
import { getOwnProperty } from '#base/collections/own-property'
import { parseDuration } from '#base/time/duration'
import { ShellSyntaxError } from '#machines/container/shell/errors'
import { CommandLineError } from '#machines/kubectl/command-line'
import type { CommandLine } from '../commands/kubectl-line.ts'
import { splitWords } from '../commands/split-words.ts'

export const ACTING_VERBS = ['install', 'upgrade', 'rollback', 'test', 'uninstall'] as const
const READING_VERBS = ['list', 'status', 'history', 'get', 'template', 'version', 'show']
/** Helm's other commands and their aliases, which are no misspellings. */
const REFUSED_VERBS =
  'completion create dep dependencies dependency env fetch help lint package plugin pull push registry repo search verify'.split(
    ' ',
  )
const VERB_ALIASES: Readonly<Record<string, string>> = {
  del: 'uninstall',
  delete: 'uninstall',
  un: 'uninstall',
  ls: 'list',
  hist: 'history',
  inspect: 'show',
}
type ActingVerb = (typeof ACTING_VERBS)[number]

/** `legacy` has Helm 3's rules for readiness, and `watcher` those of kstatus. */
export type WaitStrategy = 'legacy' | 'watcher'

/** A command that changes a release. */
export interface HelmCommand {
  readonly verb: ActingVerb
  readonly release: string
  /** The chart of `install` and `upgrade`, or the revision of `rollback`. */
  readonly operand: string
  readonly namespace: string
  /** The flags for values and rendering, which only the real Helm reads. */
  readonly renderingFlags: readonly string[]
  /** The flags that choose between the values of the last release and those of the chart. */
  readonly reuseFlags: readonly string[]
  readonly wait: WaitStrategy | undefined
  /** Undefined for the default, which generated faults extend. */
  readonly timeoutMs: number | undefined
  readonly install: boolean
  readonly createNamespace: boolean
  readonly waitForJobs: boolean
  readonly rollbackOnFailure: boolean
  readonly noHooks: boolean
  readonly keepHistory: boolean
  readonly forceConflicts: boolean
  readonly cleanupOnFail: boolean
  readonly logs: boolean
  /** The number of revisions to keep, or 0 for all. Undefined for the default. */
  readonly historyMax: number | undefined
  /** Replaces Helm's description of a revision after a success, unless it is empty. */
  readonly description: string
}

interface Flag {
  readonly verbs: readonly ActingVerb[]
  readonly takesValue?: true
  readonly passedAs?: 'renderingFlags' | 'reuseFlags'
  readonly needsHelm4?: true
}

const PLANNING = ['install', 'upgrade'] as const
const DEPLOYING = [...PLANNING, 'rollback'] as const
const VALUE_FLAG: Flag = { verbs: PLANNING, takesValue: true, passedAs: 'renderingFlags' }
const RENDERING_SWITCH: Flag = { verbs: PLANNING, passedAs: 'renderingFlags' }
const REUSE_SWITCH: Flag = { verbs: ['upgrade'], passedAs: 'reuseFlags' }

const FLAGS: Readonly<Record<string, Flag>> = {
  '--atomic': { verbs: PLANNING },
  '--cleanup-on-fail': { verbs: ['upgrade', 'rollback'] },
  '--create-namespace': { verbs: PLANNING },
  '--debug': { verbs: ACTING_VERBS },
  '--description': { verbs: [...PLANNING, 'uninstall'], takesValue: true },
  '--disable-openapi-validation': RENDERING_SWITCH,
  '--force-conflicts': { verbs: DEPLOYING, needsHelm4: true },
  '--history-max': { verbs: ['upgrade', 'rollback'], takesValue: true },
  '--install': { verbs: ['upgrade'] },
  '--keep-history': { verbs: ['uninstall'] },
  '--logs': { verbs: ['test'] },
  '--namespace': { verbs: ACTING_VERBS, takesValue: true },
  '--no-hooks': { verbs: [...DEPLOYING, 'uninstall'] },
  '--render-subchart-notes': RENDERING_SWITCH,
  '--reset-then-reuse-values': REUSE_SWITCH,
  '--reset-values': REUSE_SWITCH,
  '--reuse-values': REUSE_SWITCH,
  '--rollback-on-failure': { verbs: PLANNING, needsHelm4: true },
  '--set': VALUE_FLAG,
  '--set-file': VALUE_FLAG,
  '--set-json': VALUE_FLAG,
  '--set-literal': VALUE_FLAG,
  '--set-string': VALUE_FLAG,
  '--skip-schema-validation': RENDERING_SWITCH,
  '--timeout': { verbs: ACTING_VERBS, takesValue: true },
  '--values': VALUE_FLAG,
  '--wait': { verbs: [...DEPLOYING, 'uninstall'] },
  '--wait-for-jobs': { verbs: DEPLOYING },
}
const SHORT_FLAGS: Readonly<Record<string, string>> = { '-f': '--values', '-i': '--install', '-n': '--namespace' }
const USE_REAL_HELM = 'run the real Helm against "orrery serve"'

/** Returns the arguments of a line, without a leading `helm`. */
export function splitHelmLine(line: CommandLine): readonly string[] {
  let words = line
  try {
    if (typeof line === 'string') words = splitWords(line.trim())
  } catch (error) {
    if (!(error instanceof ShellSyntaxError)) throw error
    throw new CommandLineError(`helm: ${error.message}. No shell runs the line, so pass one command`)
  }
  if (!Array.isArray(words) || words.some((word) => typeof word !== 'string'))
    throw new CommandLineError(
      'helm takes a command line or an array of strings; check that every argument is a string',
    )
  return words[0] === 'helm' ? words.slice(1) : words
}

/** Returns the arguments for the real Helm of a command that only reads: its verb first, and with a namespace. */
export function toReadArguments(argv: readonly string[], defaultNamespace: string): string[] {
  const { word, args } = findVerb(argv.filter((arg) => !/^--debug(?:=|$)/.test(arg)))
  const hasNamespace = args.some((arg) => /^(?:-n|--namespace\b)/.test(arg))
  return hasNamespace ? [word, ...args] : [word, ...args, '--namespace', defaultNamespace]
}

/** Flags may stand before the verb. */
function findVerb(argv: readonly string[]): { readonly word: string; readonly args: readonly string[] } {
  const position = argv.findIndex((arg, i) => !arg.startsWith('-') && !findFlag(argv[i - 1] ?? '')?.takesValue)
  return { word: argv[position] ?? '', args: argv.filter((_, i) => i !== position) }
}

/**
 * @param defaultNamespace The namespace without `--namespace`.
 * @returns Undefined for a verb that only reads, whose arguments are left to the real Helm.
 * @throws {CommandLineError} When a verb or flag is not simulated, or an argument is missing or invalid.
 */
export function parseHelmCommand(
  argv: readonly string[],
  major: 3 | 4,
  defaultNamespace: string,
): HelmCommand | undefined {
  const { word, args } = findVerb(argv)
  const name = getOwnProperty(VERB_ALIASES, word) ?? word
  if (READING_VERBS.includes(name)) return undefined
  const verb = ACTING_VERBS.find((each) => each === name)
  if (verb === undefined) throw new CommandLineError(describeUnknownVerb(name))
  const { operands, values, ...passed } = parseFlags(verb, args, major)
  requireOperands(verb, operands)
  const isSet = (flag: string): boolean => parseSwitch(flag, values.get(flag) ?? 'false')
  const rollbackOnFailure = isSet('--atomic') || isSet('--rollback-on-failure')
  const defaultStrategy = major === 3 ? 'legacy' : 'watcher'
  const wait = parseWaitStrategy(values.get('--wait') ?? 'false', major)
  return {
    verb,
    release: operands[0] ?? '',
    operand: operands[1] ?? '',
    namespace: values.get('--namespace') || defaultNamespace,
    ...passed,
    wait: wait ?? (rollbackOnFailure ? defaultStrategy : undefined),
    timeoutMs: parseTimeout(values.get('--timeout')),
    install: isSet('--install'),
    createNamespace: isSet('--create-namespace'),
    waitForJobs: isSet('--wait-for-jobs'),
    rollbackOnFailure,
    noHooks: isSet('--no-hooks'),
    keepHistory: isSet('--keep-history'),
    forceConflicts: isSet('--force-conflicts'),
    cleanupOnFail: isSet('--cleanup-on-fail'),
    logs: isSet('--logs'),
    historyMax: parseHistoryMax(values.get('--history-max')),
    description: values.get('--description') ?? '',
  }
}

const toLongName = (written: string): string => getOwnProperty(SHORT_FLAGS, written) ?? written
const findFlag = (written: string): Flag | undefined => getOwnProperty(FLAGS, toLongName(written))

function describeUnknownVerb(word: string): string {
  const verbs = [...ACTING_VERBS, ...READING_VERBS]
  if (!/^[a-z]+$/.test(word)) return `helm needs one of these commands: ${verbs.join(', ')}`
  const similar = REFUSED_VERBS.includes(word) ? undefined : findSimilarName(word, verbs)
  const hint = similar ? `did you mean "${similar}"?` : `use ${verbs.join(', ')}`
  return `"helm ${word}" is not simulated; ${hint}`
}

function parseFlags(verb: ActingVerb, args: readonly string[], major: 3 | 4) {
  const rest = [...args]
  const operands: string[] = []
  const values = new Map<string, string>()
  const passed = { renderingFlags: [] as string[], reuseFlags: [] as string[] }
  for (let arg = rest.shift(); arg !== undefined; arg = rest.shift()) {
    const [, written, equals, attached = ''] = /^(--[^=\s]*|-[^-])(=?)(.*)$/s.exec(arg) ?? []
    if (written === undefined) {
      operands.push(arg)
      continue
    }
    const flag = findFlag(written)
    if (!flag?.verbs.includes(verb)) throw new CommandLineError(describeRefusedFlag(verb, written))
    if (flag.needsHelm4 && major === 3)
      throw new CommandLineError(`the flag ${written} needs Helm 4, but the installed Helm has version 3`)
    let value: string | undefined = attached
    if (!equals && !flag.takesValue) {
      // In `-if`, the letters after a flag without a value are further flags.
      if (attached !== '') rest.unshift(`-${attached}`)
      value = 'true'
    } else if (!equals && attached === '') value = rest.shift()
    if (value === undefined) throw new CommandLineError(`flag needs an argument: ${written}`)
    const name = toLongName(written)
    if (flag.passedAs === undefined) values.set(name, value)
    else if (flag.takesValue) passed[flag.passedAs].push(name, value)
    else if (parseSwitch(name, value)) passed[flag.passedAs].push(name)
  }
  return { operands, values, ...passed }
}

function describeRefusedFlag(verb: ActingVerb, written: string): string {
  const accepted = Object.keys(FLAGS).filter((name) => findFlag(name)?.verbs.includes(verb))
  return `the flag ${written} of "helm ${verb}" is not simulated; use ${accepted.join(', ')}, or ${USE_REAL_HELM}`
}

function requireOperands(verb: ActingVerb, operands: readonly string[]): void {
  if (verb === 'install' || verb === 'upgrade') {
    if (operands.length === 2) return
    throw new CommandLineError(`helm ${verb} needs a release and a chart, as in "${verb} shop ./chart"`)
  }
  if (operands.length === 1) return
  if (verb !== 'rollback') throw new CommandLineError(`helm ${verb} needs one release, as in "${verb} shop"`)
  if (operands.length === 2 && /^\d+$/.test(operands[1] ?? '')) return
  throw new CommandLineError('helm rollback needs a release and optionally a revision, as in "rollback shop 2"')
}

function parseSwitch(flag: string, text: string): boolean {
  if (/^(?:true|t|1)$/i.test(text)) return true
  if (/^(?:false|f|0)$/i.test(text)) return false
  throw new CommandLineError(`invalid argument for ${flag}; expected true or false`)
}

function parseWaitStrategy(text: string, major: 3 | 4): WaitStrategy | undefined {
  if (major === 3) return parseSwitch('--wait', text) ? 'legacy' : undefined
  if (text === 'false' || text === 'hookOnly') return undefined
  if (text === 'true') return 'watcher'
  if (text === 'watcher' || text === 'legacy') return text
  throw new CommandLineError('invalid argument for --wait; expected watcher, hookOnly or legacy')
}

function parseHistoryMax(text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  // Helm would read a number with a leading zero as octal.
  if (/^-?(?:0|[1-9]\d*)$/.test(text)) return Math.max(0, Number(text))
  throw new CommandLineError('invalid argument for --history-max; expected a number of revisions, or 0 for no limit')
}

function parseTimeout(text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  const timeoutMs = parseDuration(text)
  if (timeoutMs !== undefined && timeoutMs >= 1) return timeoutMs
  throw new CommandLineError('invalid argument for --timeout; expected a positive duration such as 90s or 5m')
}
