/** Parses the arguments of kubectl as cobra and pflag do, against the table of verbs. */

import { findSimilarName, UsageError } from '#actor-model/contract'
import { parseInt64 } from '#api/selectors/requirement'
import { getOwnProperty } from '#base/collections/own-property'
import { parseDuration } from '#base/time/duration'
import { FLAGS, type Flag, type FlagName, type Flags, formatFlagName, GLOBAL_FLAGS } from './flags.ts'
import type { Invocation } from './session.ts'
import type { Verb } from './verb.ts'
import { VERBS } from './verbs/index.ts'

/** Thrown for a command line that is malformed, or that only the real kubectl has. Nothing has been sent. */
export class CommandLineError extends UsageError {
  override name = 'CommandLineError'
  readonly exitCode = 1
  readonly stderr = `error: ${this.message}\n`
}

/** Thrown for a value that is missing or of the wrong type, which the real kubectl refuses too. */
export class FlagValueError extends CommandLineError {
  override name = 'FlagValueError'
}

const USE_REAL_KUBECTL = 'run the real kubectl against "orrery serve"'
/** The commands and flags that only the real kubectl has, so that they are not taken for misspellings. */
const REAL_COMMANDS =
  `api-resources, api-versions, attach, certificate, cluster-info, completion, config, cp, debug, diff,
  edit, explain, kustomize, plugin, port-forward, proxy, version, apply edit-last-applied,
  apply set-last-applied, apply view-last-applied, auth reconcile, auth whoami, set serviceaccount, set subject`.split(
    /,\s+/,
  )
const REAL_FLAGS =
  `-R -v -w --allow-missing-template-keys --append-hash --applyset --chunk-size --cluster --context --edit
  --field-manager --help --insecure-skip-tls-verify --interactive --kubeconfig --local --overrides
  --password --prune-allowlist --raw --record --recursive --request-timeout --save-config --server --show-managed-fields
  --token --user --username --validate --watch --watch-only`.split(/\s+/)
const REAL_VERB_FLAGS = [
  'logs --ignore-errors',
  'logs --limit-bytes',
  'get --subresource',
  'set env --list',
  'auth can-i --list',
]
/** What a script writes in place of a command that needs an editor, a local port or a kubeconfig file. */
const ALTERNATIVES: Readonly<Record<string, string>> = {
  edit: `write the change as a patch, as in kubectl patch deployment/web -p '{"spec":{"replicas":3}}'`,
  'set serviceaccount': `patch the workload, as in kubectl patch deployment/web -p '{"spec":{"template":{"spec":{"serviceAccountName":"web"}}}}'`,
  'port-forward': "send the request from your test, as in cluster.request('http://web.default:80/')",
  config: 'set the namespace with kubectl config set-context --current --namespace=NAME, and the user with --as',
  kustomize: 'print the objects with kubectl create -k DIRECTORY --dry-run=client -o yaml',
}

export interface ParsedCommandLine extends Invocation {
  readonly verb: Verb
}

/**
 * @param argv The arguments, without the program's name.
 * @throws {CommandLineError} When a verb or flag is unknown, or a flag's value is invalid.
 */
export function parseCommandLine(argv: readonly string[]): ParsedCommandLine {
  const dash = argv.includes('--') ? argv.indexOf('--') : argv.length
  const { name, verb, rest } = findVerb(argv.slice(0, dash))
  const command = argv.slice(dash + 1)
  const accepted: FlagName[] = [...GLOBAL_FLAGS, ...verb.flags]
  if (accepted.includes('filename')) accepted.push('kustomize')
  if (accepted.includes('output')) accepted.push('template')
  const { operands, flags } = parseFlags(name, accepted, rest)
  if (verb.takesCommand) return { name, verb, operands, flags, command }
  return { name, verb, operands: [...operands, ...command], flags, command: [] }
}

/** Returns the paths whose content the command reads. */
export function listPaths({ flags }: Invocation): string[] {
  const given = Object.entries(flags).filter(([name]) => getFlag(name).isPath)
  const paths = given.flatMap(([name, values]) =>
    [values].flat().map((value) => (name === 'fromFile' ? String(value).replace(/^[^=]*=/, '') : String(value))),
  )
  return [...new Set(paths)].filter((path) => path !== '-')
}

const getFlag = (name: string): Flag => FLAGS[name as FlagName]

/** Flags may stand before and between the words of a verb. As in cobra, one without `=` is taken to have a value. */
function findVerb(args: readonly string[]): { name: string; verb: Verb; rest: readonly string[] } {
  const positions = [...args.keys()].filter((i) => !args[i]?.startsWith('-') && !takesNextArgument(args[i - 1] ?? ''))
  const words = positions.map((i) => args[i] as string)
  for (let count = Math.min(words.length, 3); count > 0; count--) {
    const name = resolveAliases(words.slice(0, count))
    if (REAL_COMMANDS.includes(name)) {
      const advice = [ALTERNATIVES[name] ?? [], USE_REAL_KUBECTL].flat().join(', or ')
      throw new CommandLineError(`"kubectl ${name}" is not simulated; ${advice}`)
    }
    const verb = getOwnProperty(VERBS, name)
    // `create -f` has no operands, so a word after `create` is a misspelt subcommand.
    const isMisspelt = count < words.length && listSubcommands(name).length > 0
    if (verb !== undefined && !isMisspelt)
      return { name, verb, rest: args.filter((_, i) => !positions.slice(0, count).includes(i)) }
  }
  throw new CommandLineError(describeUnknownVerb(words))
}

export function takesNextArgument(arg: string): boolean {
  if (!arg.startsWith('-')) return false
  const flags = Object.entries<Flag>(FLAGS).filter(([name, { short }]) =>
    [formatFlagName(name), `-${short}`].includes(arg),
  )
  if (flags.length === 0) return /^--[^=]+$/.test(arg) || REAL_FLAGS.includes(arg)
  return flags.some(([, flag]) => getImpliedValue(flag) === undefined)
}

const VERB_ALIASES: Readonly<Record<string, string>> = {
  'create cj': 'create cronjob',
  'create cm': 'create configmap',
  'create deploy': 'create deployment',
  'create ing': 'create ingress',
  'create pc': 'create priorityclass',
  'create resourcequota': 'create quota',
  'create ns': 'create namespace',
  'create pdb': 'create poddisruptionbudget',
  'create sa': 'create serviceaccount',
  'create svc': 'create service',
  'top no': 'top node',
  'top nodes': 'top node',
  'top po': 'top pod',
  'top pods': 'top pod',
}

function resolveAliases(words: readonly string[]): string {
  const start = words.slice(0, 2).join(' ')
  return [getOwnProperty(VERB_ALIASES, start) ?? start, ...words.slice(2)].join(' ')
}

/** Returns the words that can follow `parent`, or for `''` the first words. */
function listSubcommands(parent: string): string[] {
  const prefix = parent === '' ? '' : `${parent} `
  const names = Object.keys(VERBS).filter((name) => name.startsWith(prefix))
  return [...new Set(names.map((name) => name.slice(prefix.length).split(' ')[0] as string))]
}

function describeUnknownVerb(words: readonly string[]): string {
  let known = 0
  while (known < words.length && listSubcommands(words.slice(0, known + 1).join(' ')).length > 0) known++
  const parent = ['kubectl', ...words.slice(0, known)].join(' ')
  const choices = listSubcommands(words.slice(0, known).join(' '))
  const word = words[known]
  if (word === undefined) return `"${parent}" needs one of these commands: ${choices.join(', ')}`
  const similar = findSimilarName(word, choices)
  const hint = similar ? `did you mean "${similar}"?` : `use ${choices.join(', ')}, or for a plugin ${USE_REAL_KUBECTL}`
  return `unknown command "${shortenArgument(word)}" for "${parent}"; ${hint}`
}

/** A rejected argument may be a misplaced `KEY=VALUE`, a patch or a whole line, so an error quotes only its start. */
const shortenArgument = (arg: string): string => arg.replace(/(?<=[\s=:{]).+/s, '…')

const getImpliedValue = ({ type, implied }: Flag): string | undefined => (type === 'boolean' ? 'true' : implied)

function parseFlags(verbName: string, accepted: readonly FlagName[], args: readonly string[]) {
  const rest = [...args]
  const operands: string[] = []
  const flags: Record<string, unknown> = {}
  for (let arg = rest.shift(); arg !== undefined; arg = rest.shift()) {
    const [, written, equals, attached = ''] = /^(--[^=]+|-[^-])(=?)(.*)$/s.exec(arg) ?? []
    if (written === undefined) {
      operands.push(arg)
      continue
    }
    const name = accepted.find((each) => [formatFlagName(each), `-${getFlag(each).short}`].includes(written))
    if (name === undefined) throw new CommandLineError(describeUnknownFlag(verbName, accepted, written))
    const implied = equals ? undefined : getImpliedValue(getFlag(name))
    // In `-it`, the letters after a flag without a value are further flags.
    if (implied !== undefined && attached !== '') rest.unshift(`-${attached}`)
    const text = implied ?? (equals || attached ? attached : rest.shift())
    if (text === undefined) throw new FlagValueError(`flag needs an argument: ${written}`)
    const value = parseFlagValue(name, text)
    flags[name] = getFlag(name).type === 'list' ? [flags[name] ?? [], value].flat() : value
  }
  // An empty selector, as from an unset variable, counts as none. It must not select every object.
  for (const name of ['selector', 'fieldSelector']) if (flags[name] === '') delete flags[name]
  if (flags['kustomize'] !== undefined) {
    if (flags['filename'] !== undefined) throw new FlagValueError('only one of -f or -k can be specified')
    // The caller builds the kustomization, so to a verb it is one file of manifests.
    flags['filename'] = [flags['kustomize']]
  }
  const { template, output = 'go-template' } = flags as Flags
  if (template && ['go-template', 'jsonpath'].includes(output)) flags['output'] = `${output}=${template}`
  return { operands, flags: flags as Flags }
}

function describeUnknownFlag(verbName: string, accepted: readonly FlagName[], written: string): string {
  const isReal = REAL_FLAGS.includes(written) || REAL_VERB_FLAGS.includes(`${verbName} ${written}`)
  if (isReal) return `the flag ${written} is not simulated; leave it out, or ${USE_REAL_KUBECTL}`
  const names = accepted.map(formatFlagName)
  const similar =
    written.startsWith('--') &&
    findSimilarName(
      written.slice(2),
      names.map((name) => name.slice(2)),
    )
  const hint = similar ? `did you mean --${similar}?` : `use ${names.join(', ')}, or ${USE_REAL_KUBECTL}`
  return `unknown flag ${shortenArgument(written)} for "kubectl ${verbName}"; ${hint}`
}

const VALUE_PARSERS: Readonly<Record<Flag['type'], readonly [expected: string, parse: (text: string) => unknown]>> = {
  boolean: [
    'true or false',
    (text) => (/^(?:true|t|1)$/i.test(text) ? true : /^(?:false|f|0)$/i.test(text) ? false : undefined),
  ],
  integer: ['a whole number', (text) => (/^[+-]?\d+$/.test(text) ? Number(text) : undefined)],
  int64: ['a whole number', parseInt64],
  duration: ['a duration such as 90s or 5m', parseDuration],
  string: ['text', String],
  list: ['text', String],
}

function parseFlagValue(name: FlagName, text: string): unknown {
  const { type, values } = getFlag(name)
  const problem = `invalid argument "${shortenArgument(text)}" for ${formatFlagName(name)}`
  const isKnown = values?.some((value) => (value.endsWith('=') ? `${text}=`.startsWith(value) : text === value))
  if (values !== undefined && !isKnown) {
    const otherwise = name === 'output' ? `, or for another format ${USE_REAL_KUBECTL}` : ''
    throw new CommandLineError(`${problem}; use ${values.join(', ')}${otherwise}`)
  }
  const [expected, parse] = VALUE_PARSERS[type]
  const value = parse(text)
  if (value === undefined) throw new FlagValueError(`${problem}; expected ${expected}`)
  return value
}

/** A container or an actor has no kustomize or kubeconfig, and gets a command's output only when it has ended. */
export function needsWorkstation({ name, flags }: ParsedCommandLine): boolean {
  const follows = flags.follow || (name === 'get' && (flags.watch || flags.watchOnly))
  return follows || flags.kustomize !== undefined || name === 'config set-context'
}
