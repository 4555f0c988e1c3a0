/** Writes `orrery.config.yaml` for an application, or the lines that an existing config file lacks. */

import { Document, type Node, Scalar, YAMLMap, YAMLSeq } from 'yaml'
import { matchesLabelSet } from '#api/selectors/selector'
import type { ApplicationSettings } from '#runtime/cluster/config/config'
import { escapeUnprintable } from '../common/literals.ts'
import type { ConfigFile } from '../input/config.ts'
import { type ClusterSettings, type Explained, isList, type Setting } from './cluster-settings.ts'
import type { Guess } from './guesses.ts'
import type { ProvidedEntry } from './provided-entries.ts'

export interface ConfigContent {
  readonly application: Omit<ApplicationSettings, 'provided'>
  readonly isReleaseGuessed?: boolean
  /** The setting `check.baseRef`. */
  readonly baseRef?: string | undefined
  readonly cluster: ClusterSettings
  /** The options that the real cluster decides, with `--from`. Those that `cluster` lacks must be left unset. */
  readonly realOptions?: readonly (keyof ClusterSettings)[] | undefined
  readonly guesses: readonly Guess[]
  readonly provided: readonly ProvidedEntry[]
}

const HEADER = [
  'yaml-language-server: $schema=node_modules/kube-orrery/docs/reference/orrery.config.schema.json',
  'The orrery command and loadConfig read this file. Its paths are relative to its folder.',
]
const GUESSED_RELEASE = "assumed from the chart's name. The names of objects, here and in the tests, may depend on it."
const CLUSTER_HEADING = ['Your cluster, as far as the manifests show it. Correct what differs.']
const REAL_CLUSTER_HEADING = [
  'Your cluster, as init --from has found it. Each list of classes or API groups is taken to be complete.',
]
const BASE_REF_REASON = 'the deployed branch, from which the test upgrade starts'
const PROVIDED_HEADING = [
  'The objects that your cluster has and your manifests lack, with their keys. Check each line: whatever is listed is',
  'believed, and a reference to anything else fails the tests.',
]
const GUESSES_HEADING =
  'The simulator guesses the rest, and a guess can decide a verdict. To correct one, enable and edit its option.'
const DOUBTFUL_HEADING =
  'These are probably mistakes. Correct the manifests, or enable a line if your cluster has that object.'

/** An entry for a list that would otherwise be `{}`, below which no commented line could be enabled. */
const DEFAULT_NAMESPACE: ProvidedEntry = {
  name: 'namespace/default',
  keys: [],
  reason: 'every cluster has it',
  isDoubtful: false,
}

/** Config files are read by the rules of YAML 1.1, as manifests are, so a string such as `on` needs quotes. */
const createDocument = (): Document => new Document(undefined, { compat: 'yaml-1.1' })

const toComment = (lines: readonly string[]): string => lines.map((line) => ` ${escapeUnprintable(line)}`).join('\n')

function toFlowNode(value: unknown, reason?: string): Node {
  const node = createDocument().createNode(value, { flow: true, aliasDuplicateObjects: false })
  if (reason !== undefined) node.comment = toComment([reason])
  return node
}

function toText(contents: Node, header?: readonly string[]): string {
  const document = createDocument()
  document.contents = contents
  if (header !== undefined) document.commentBefore = toComment(header)
  return document.toString({ lineWidth: 0, flowCollectionPadding: false })
}

function toProvidedMap(entries: readonly ProvidedEntry[]): YAMLMap {
  const map = new YAMLMap()
  for (const { name, keys, hasValues, reason } of entries) {
    const node = hasValues
      ? toFlowNode(Object.fromEntries(keys.map((key) => [key, null])), `${reason}. Add this to your entry.`)
      : toFlowNode(keys, reason)
    map.set(new Scalar(name), node)
  }
  return map
}

/** Returns one line of YAML for each entry. */
export const formatProvidedLines = (entries: readonly ProvidedEntry[]): string[] =>
  entries.map((entry) => toText(toProvidedMap([entry])).trimEnd())

function formatPair(key: string, value: unknown, reason?: string): string {
  const map = new YAMLMap()
  map.set(key, toFlowNode(value, reason))
  return toText(map).trimEnd()
}

function formatEntry({ value, reason }: Explained<unknown>): string {
  const list = new YAMLSeq()
  list.add(toFlowNode(value, reason))
  return toText(list).trimEnd()
}

/** Returns the lines of a setting. Those of its doubtful entries become valid once the user has removed their `#`. */
function formatSetting(key: string, setting: Setting): string[] {
  if (!isList(setting)) return [formatPair(key, setting.value, setting.reason)]
  if (setting.length === 0) return [`${key}: []`]
  const certain = setting.filter(({ isDoubtful }) => !isDoubtful).map(formatEntry)
  const doubtful = setting.filter(({ isDoubtful }) => isDoubtful).map(formatEntry)
  const toCommentLine = (line: string) => `#${toComment([line])}`
  if (certain.length === 0)
    return [DOUBTFUL_HEADING, `${key}:`, ...doubtful.map((line) => `  ${line}`)].map(toCommentLine)
  const comments = doubtful.length > 0 ? [DOUBTFUL_HEADING, ...doubtful].map(toCommentLine) : []
  return [`${key}:`, ...[...certain, ...comments].map((line) => `  ${line}`)]
}

export const formatSettings = (settings: ClusterSettings): string[] =>
  Object.entries(settings).flatMap(([key, setting]) => formatSetting(key, setting))

/** Returns a line for each doubtful entry of a list, after the name of the list. */
export const formatDoubtfulSettings = (settings: ClusterSettings): string[] =>
  Object.entries<Setting>({ ...settings }).flatMap(([key, setting]) =>
    [setting].flat().flatMap(({ value, reason, isDoubtful }) => (isDoubtful ? formatPair(key, [value], reason) : [])),
  )

const formatBaseRef = (baseRef: string): string[] => ['check:', `  ${formatPair('baseRef', baseRef, BASE_REF_REASON)}`]

const toApplicationNodes = (application: ConfigContent['application'], isReleaseGuessed = false): [string, Node][] =>
  Object.entries(application)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => [
      key,
      toFlowNode(value, key === 'release' && isReleaseGuessed ? GUESSED_RELEASE : undefined),
    ])

/** Returns comments, which become valid YAML once the user has removed the `#` before an option. */
export function formatGuesses(guesses: readonly Guess[]): string {
  if (guesses.length === 0) return ''
  const paragraphs = guesses.map(({ sentences, options }) => {
    return ['', ...sentences, ...Object.entries(options).map(([key, value]) => formatPair(key, value))]
  })
  return [GUESSES_HEADING, ...paragraphs.flat()].map((line) => `${`# ${escapeUnprintable(line)}`.trimEnd()}\n`).join('')
}

function formatSection(nodes: readonly (readonly [string, Node])[], header?: readonly string[]): string {
  const map = new YAMLMap()
  for (const [key, node] of nodes) map.set(key, node)
  return nodes.length === 0 ? '' : toText(map, header)
}

const toLines = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('')
const formatHeading = (lines: readonly string[]): string => toLines(lines.map((line) => `# ${line}`))

export function formatConfigFile(content: ConfigContent): string {
  const { application, isReleaseGuessed, baseRef, cluster, realOptions, guesses, provided } = content
  const doubtful = provided.filter(({ isDoubtful }) => isDoubtful)
  const certain = provided.filter(({ isDoubtful }) => !isDoubtful)
  const entries = toProvidedMap(certain.length === 0 && doubtful.length > 0 ? [DEFAULT_NAMESPACE] : certain)
  if (doubtful.length > 0) entries.comment = toComment([DOUBTFUL_HEADING, ...formatProvidedLines(doubtful)])

  const settings = toLines(formatSettings(cluster))
  const sections = [
    formatSection(toApplicationNodes(application, isReleaseGuessed), HEADER),
    baseRef && toLines(formatBaseRef(baseRef)),
    settings && formatHeading(realOptions ? REAL_CLUSTER_HEADING : CLUSTER_HEADING) + settings,
    formatHeading(PROVIDED_HEADING) + formatSection([['provided', entries]]),
    formatGuesses(guesses),
  ]
  return sections.filter(Boolean).join('\n')
}

/**
 * Returns the YAML that an existing file lacks, apart from doubtful entries and the options that the real cluster
 * decides. It is empty if the file lacks nothing.
 */
export function formatLackingLines(
  { application, isReleaseGuessed, baseRef, cluster, realOptions = [], provided }: ConfigContent,
  existing: Pick<ConfigFile, 'application' | 'values'>,
): string {
  const isWritten = ([key, value]: [string, unknown]) =>
    JSON.stringify(value) === JSON.stringify(Reflect.get(existing.application, key))
  const changed = Object.fromEntries(Object.entries(application).filter((entry) => !isWritten(entry)))
  const lacksBaseRef = baseRef !== undefined && existing.values.check?.baseRef === undefined

  // A value that the user has corrected stays as it is.
  const guessed: ClusterSettings = Object.fromEntries(
    Object.entries(cluster).filter(([key]) => !realOptions.some((each) => each === key)),
  )
  const { nodePools = [], externalHosts = [], ...others } = guessed
  const { nodePools: existingPools = [] } = existing.values
  const isDecided = (key: string) => key in existing.values || (key === 'nodes' && existingPools.length > 0)
  const pools = nodePools
    .filter(({ value }) => !existingPools.some(({ labels }) => matchesLabelSet(value.labels ?? {}, labels)))
    .map((pool, i) => ({ ...pool, value: { ...pool.value, name: `pool-${existingPools.length + i + 1}` } }))
  const hosts = externalHosts.filter(({ isDoubtful }) => !isDoubtful)
  const lacking = {
    ...Object.fromEntries(Object.entries(others).filter(([key]) => !isDecided(key))),
    ...(pools.length > 0 && { nodePools: pools }),
    ...(hosts.length > 0 && { externalHosts: hosts }),
  }

  const certain = provided.filter(({ isDoubtful }) => !isDoubtful)
  const lacksProvided = certain.length > 0 || existing.application.provided === undefined
  return [
    formatSection(toApplicationNodes(changed, isReleaseGuessed)),
    toLines([...(lacksBaseRef ? formatBaseRef(baseRef) : []), ...formatSettings(lacking)]),
    formatSection(lacksProvided ? [['provided', toProvidedMap(certain)]] : []),
  ].join('')
}
