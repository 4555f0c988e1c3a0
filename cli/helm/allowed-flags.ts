/**
 * Decides what may reach the real Helm. The arguments are written anew from the parsed ones, so Helm cannot read them
 * differently. No flag that is listed here selects a server, credentials, a repository or a program to run.
 */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { UsageError } from '#actor-model/options/usage-error'
import { getOwnProperty } from '#base/collections/own-property'
import { isFile, toRelativePath } from '../common/confine.ts'
import { isChart } from './render.ts'

export interface AllowedCommand {
  readonly verb: string
  /** Each is `--name` or `--name=value`. */
  readonly flags: readonly string[]
  /** The operands before the chart. */
  readonly operands: readonly string[]
  /** The path of the chart, if the verb takes one. */
  readonly chart: string | undefined
  /** Whether the verb executes templates, whose output may be random. */
  readonly isRendering: boolean
  /** The files that `--values` and `--set-file` name. They need not exist. */
  readonly files: readonly string[]
}

interface VerbSyntax {
  readonly switches: readonly string[]
  readonly valueFlags: readonly string[]
  readonly shorthands: Readonly<Record<string, string>>
}

const RENDERING: VerbSyntax = {
  switches: [
    'dry-run',
    'install',
    'replace',
    'create-namespace',
    'no-hooks',
    'take-ownership',
    'force-conflicts',
    'devel',
    'reuse-values',
    'reset-values',
    'reset-then-reuse-values',
    'include-crds',
    'skip-crds',
    'skip-tests',
    'is-upgrade',
    'validate',
    'skip-schema-validation',
    'disable-openapi-validation',
    'render-subchart-notes',
    'hide-notes',
  ],
  valueFlags: [
    'namespace',
    'output',
    'values',
    'set',
    'set-string',
    'set-json',
    'set-literal',
    'set-file',
    'description',
    'labels',
    'version',
    'kube-version',
    'api-versions',
    'show-only',
  ],
  shorthands: {
    n: 'namespace',
    o: 'output',
    f: 'values',
    i: 'install',
    l: 'labels',
    a: 'api-versions',
    s: 'show-only',
  },
}
const LISTING: VerbSyntax = {
  switches: [
    'all',
    'all-namespaces',
    'date',
    'reverse',
    'short',
    'no-headers',
    'deployed',
    'failed',
    'pending',
    'superseded',
    'uninstalled',
    'uninstalling',
  ],
  valueFlags: ['namespace', 'output', 'filter', 'selector', 'max', 'offset', 'time-format'],
  shorthands: {
    n: 'namespace',
    o: 'output',
    a: 'all',
    A: 'all-namespaces',
    d: 'date',
    r: 'reverse',
    q: 'short',
    f: 'filter',
    l: 'selector',
    m: 'max',
  },
}
const READING: VerbSyntax = {
  switches: ['all', 'show-desc', 'show-resources'],
  valueFlags: ['namespace', 'output', 'revision', 'max', 'template'],
  shorthands: { n: 'namespace', o: 'output', a: 'all' },
}
const SHOWING: VerbSyntax = { switches: [], valueFlags: ['namespace', 'jsonpath'], shorthands: { n: 'namespace' } }
const VERSION: VerbSyntax = {
  switches: ['short'],
  valueFlags: ['namespace', 'template'],
  shorthands: { n: 'namespace' },
}
const VERBS: Readonly<Record<string, VerbSyntax>> = {
  install: RENDERING,
  upgrade: RENDERING,
  template: RENDERING,
  list: LISTING,
  ls: LISTING,
  status: READING,
  history: READING,
  hist: READING,
  get: READING,
  show: SHOWING,
  inspect: SHOWING,
  version: VERSION,
}

/** On a real cluster, Helm also changes releases. */
const ACTING: VerbSyntax = {
  switches: [
    ...RENDERING.switches,
    'wait',
    'wait-for-jobs',
    'atomic',
    'rollback-on-failure',
    'keep-history',
    'cleanup-on-fail',
    'logs',
  ],
  valueFlags: [...RENDERING.valueFlags, 'timeout', 'history-max'],
  shorthands: RENDERING.shorthands,
}
const ACTING_VERBS = ['install', 'upgrade', 'rollback', 'test', 'uninstall']

/** One letter is a drive on Windows. */
const URL_SCHEME = /^\s*[a-z][a-z\d+.-]+:/i
/** One `key=path` of `--set-file`. Helm's escapes and lists are left out of the path, which they would disguise. */
const FILE_ASSIGNMENT = /(?:\\.|[^\\=,])+=([^\\,{]+)(?:,|$)/gsy

/**
 * @param options.mayAct Allows the verbs and flags that change a release. Default false.
 * @throws {UsageError} When an argument could make Helm use the network, another cluster or another store.
 */
export function requireAllowedCommand(argv: readonly string[], { mayAct = false } = {}): AllowedCommand {
  // Of the flags that may precede the verb, only the namespace is allowed.
  const position = argv.findIndex((arg, i) => !arg.startsWith('-') && !/^(-n|--namespace)$/.test(argv[i - 1] ?? ''))
  const verb = argv[position] ?? ''
  const isActing = mayAct && ACTING_VERBS.includes(verb)
  const syntax = isActing ? ACTING : getOwnProperty(VERBS, verb)
  if (syntax === undefined)
    throw new UsageError(
      `helm ${verb} is refused: the simulator runs the real Helm only to plan a release and to read, and never to change anything`,
    )
  const args = argv.filter((_, i) => i !== position)
  if (args.some((arg) => arg.includes('\0')))
    throw new UsageError(`helm ${verb}: an argument contains a null character`)
  const { flags, operands } = parseArguments(verb, syntax, args)
  const isRendering = getOwnProperty(VERBS, verb) === RENDERING
  if (isRendering && !isActing && verb !== 'template' && !flags.includes('--dry-run=server'))
    throw new UsageError(
      `helm ${verb} is refused without --dry-run=server: the simulator runs the real Helm only to plan a release and to read`,
    )
  let chart: string | undefined
  if (isRendering || syntax === SHOWING) chart = requireLocalChart(operands.pop() ?? '')
  return { verb, flags, operands, chart, isRendering, files: flags.flatMap(listLocalFiles) }
}

function parseArguments(verb: string, syntax: VerbSyntax, args: readonly string[]) {
  const flags: string[] = []
  const operands: string[] = []
  const rest = [...args]
  for (let arg = rest.shift(); arg !== undefined; arg = rest.shift()) {
    if (arg === '--') continue
    if (!arg.startsWith('-')) {
      operands.push(arg)
      continue
    }
    const spelling = /^--[^=]+|^-./.exec(arg)?.[0] ?? arg
    const suffix = arg.slice(spelling.length)
    const name = getOwnProperty(syntax.shorthands, spelling.slice(1)) ?? spelling.slice(2)
    const takesValue = syntax.valueFlags.includes(name)
    if (!takesValue && !syntax.switches.includes(name))
      throw new UsageError(
        `helm ${verb} ${spelling} is refused: Helm may use only local files and the test's cluster. Remove the flag.`,
      )
    let value: string | undefined
    if (suffix.startsWith('=')) value = suffix.slice(1)
    else if (takesValue) value = suffix || rest.shift()
    // In `-aq`, the letters after a switch are further flags.
    else if (suffix !== '') rest.unshift(`-${suffix}`)
    if (takesValue && value === undefined) throw new UsageError(`helm ${verb} ${spelling} needs a value`)
    flags.push(value === undefined ? `--${name}` : `--${name}=${value}`)
  }
  return { flags, operands }
}

/** A URL is not quoted, because it may hold credentials. */
function requireLocalChart(chart: string): string {
  const advice = 'Charts must be local: download one with "helm pull", and pass its path.'
  if (URL_SCHEME.test(chart)) throw new UsageError(`helm: the chart is a URL. ${advice}`)
  if (!existsSync(chart) || !isChart(chart))
    throw new UsageError(`helm: "${chart}" is neither a folder with a Chart.yaml nor a .tgz file. ${advice}`)
  // The path is part of a plan's key, which must be the same in another checkout.
  return toRelativePath(resolve(chart))
}

/** Lists the files that a flag makes Helm read. */
function listLocalFiles(flag: string): string[] {
  const [, name, value = ''] = /^--(values|set-file)=(.*)$/s.exec(flag) ?? []
  if (name === undefined) return []
  const refuse = (problem: string) => new UsageError(`helm: --${name} ${problem}. Pass the path of a local file.`)
  let paths = value.split(',')
  if (name === 'set-file') {
    const assignments = [...value.matchAll(FILE_ASSIGNMENT)]
    if (assignments.map(([text]) => text).join('') !== value)
      throw refuse('needs KEY=PATH, without "\\" or "{" in PATH')
    paths = assignments.map(([, path = '']) => path)
  }
  for (const path of paths) {
    if (URL_SCHEME.test(path)) throw refuse('names a URL')
    // Helm reads `--values` as CSV.
    if (/["\r\n]/.test(path)) throw refuse('has a quote or a line break')
    if (path.trim() === '-' || (existsSync(path) && !isFile(path))) throw refuse(`names "${path}", which is not a file`)
  }
  return paths
}
