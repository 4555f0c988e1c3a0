/** Lists the values of a Helm chart, and ranks them by how likely each one is to control a given manifest field. */
import { posix } from 'node:path'
import { isRecord } from '#base/collections/records'
import { parseYamlDocument } from '#base/encoding/go-yaml'

export interface ChartValue {
  readonly path: readonly string[]
  /** The settings of this value in the chart's defaults and in the user's values files. */
  readonly values: unknown[]
  /** The template lines that refer to this value, each with its neighbouring lines. */
  readonly uses: { readonly line: string; readonly context: string }[]
}

const VALUE_REFERENCE = /\.Values((?:\.\w+)+)/g
/** Helm values that are nested more deeply are not searched. */
const MAX_VALUES_DEPTH = 8

/** Returns undefined for invalid YAML. */
export function parseLeniently(text: string): unknown {
  const document = parseYamlDocument(text)
  return document.errors.length > 0 ? undefined : document.toJS()
}

interface ChartMetadata {
  readonly name?: string
  readonly dependencies?: readonly { readonly name?: string; readonly alias?: string }[]
}

/** Returns the paths under which the chart in `folder` gets its values. A subchart may have several aliases. */
function listValuePrefixes(files: ReadonlyMap<string, string>, folder: string): string[][] {
  if (folder === '.') return [[]]
  const readMetadata = (path: string) =>
    (parseLeniently(files.get(posix.join(path, 'Chart.yaml')) ?? '') ?? {}) as ChartMetadata
  const parent = posix.dirname(posix.dirname(folder))
  const { name = '' } = readMetadata(folder)
  const aliases = (readMetadata(parent).dependencies ?? [])
    .filter((each) => each.name === name)
    .map(({ alias }) => alias ?? name)
  return listValuePrefixes(files, parent).flatMap((prefix) =>
    (aliases.length > 0 ? aliases : [name]).map((key) => [...prefix, key]),
  )
}

/** @param userValues The texts of the files of `--values`. */
export function listChartValues(files: ReadonlyMap<string, string>, userValues: readonly string[]): ChartValue[] {
  const found = new Map<string, ChartValue>()
  const get = (path: readonly string[]): ChartValue =>
    found.getOrInsert(JSON.stringify(path), { path, values: [], uses: [] })
  const addTree = (path: readonly string[], value: unknown): void => {
    if (path.length > 0) get(path).values.push(value)
    if (isRecord(value) && path.length < MAX_VALUES_DEPTH)
      for (const [key, child] of Object.entries(value)) addTree([...path, key], child)
  }
  const addTemplate = (prefix: readonly string[], lines: readonly string[]): void => {
    for (const [i, line] of lines.entries())
      for (const [, reference = ''] of line.matchAll(VALUE_REFERENCE)) {
        const context = lines.slice(Math.max(0, i - 1), i + 2).join('\n')
        get([...prefix, ...reference.slice(1).split('.')]).uses.push({ line, context })
      }
  }
  for (const [path, text] of files) {
    const [, folder = '.', rest = ''] = /^((?:charts\/[^/]+\/)*charts\/[^/]+)?\/?(.*)$/s.exec(path) ?? []
    if (rest === 'values.yaml')
      for (const prefix of listValuePrefixes(files, folder)) addTree(prefix, parseLeniently(text))
    if (rest.startsWith('templates/') && text.includes('.Values'))
      for (const prefix of listValuePrefixes(files, folder)) addTemplate(prefix, text.split('\n'))
  }
  for (const text of userValues) addTree([], parseLeniently(text))
  return [...found.values()]
}

export interface Field {
  readonly key: string
  /** The keys of the enclosing fields. */
  readonly parents: readonly string[]
  readonly current: unknown
  /** The names of the object that has the field, and of that object's containers. */
  readonly names: readonly string[]
}

/** Scores how likely the Helm value is to control the manifest field. 0 means that nothing connects them. */
export function scoreValue({ path, values, uses }: ChartValue, { key, parents, current, names }: Field): number {
  const words = path.map((segment) => segment.toLowerCase())
  const name = words.at(-1) ?? ''
  const stem = key.toLowerCase().replace(/s(econds)?$/, '') || key
  const hasKey = (text: string) => text.includes(`${key}:`)
  const signs: [boolean, number][] = [
    [uses.some(({ line }) => hasKey(line)), 4],
    [uses.some(({ context }) => hasKey(context)), 3],
    [name.includes(stem), 3],
    [name === key.toLowerCase(), 1],
    [typeof current !== 'object' && current !== undefined && values.includes(current), 2],
  ]
  const score = signs.reduce((sum, [isPresent, weight]) => sum + (isPresent ? weight : 0), 0)
  const namesObject = words.some((word) => names.some((each) => each.split('-').includes(word) || each.endsWith(word)))
  const namesParent = parents.some((parent) => words.some((word) => word.includes(parent.toLowerCase())))
  return score === 0 ? 0 : score + (namesObject ? 4 : 0) + (namesParent ? 1 : 0) - path.length / 10
}
