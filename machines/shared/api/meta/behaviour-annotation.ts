/** The `orrery.dev/behaviour` annotation. `docs/reference/container-behaviour.md` describes its keys. */
import * as v from 'valibot'
import { isDuration } from '#actor-model/contract'
import { hasCredentials } from '#base/credentials'
import type { ContainerServedPort, ImageProfile } from '#protocol/workload'
import { type ImageBehaviour, imageBehaviourSchema } from './image-behaviour.ts'
import { type Dependency, toImageProfile } from './image-profile.ts'
import { parseQuantity } from './quantity.ts'

/** `orrery.dev/behaviour.<container>` takes precedence over `orrery.dev/behaviour`. */
export const getBehaviourAnnotation = (
  annotations: Readonly<Record<string, string>> | undefined,
  container: string,
): string => annotations?.[`orrery.dev/behaviour.${container}`] ?? annotations?.['orrery.dev/behaviour'] ?? ''

/** How the value of a key is written as text. `decode` gives the value as in the option `images`, or else undefined. */
type ValueFormat<Value = unknown> = readonly [example: string, decode: (text: string) => Value | undefined]

const formatOf = <Value>(
  example: string,
  isValid: (text: string) => boolean,
  decode: (text: string) => Value,
): ValueFormat<Value> => [example, (text) => (isValid(text) ? decode(text) : undefined)]

const SERVED_PORT = /^(\d+)(?:(\/[^=]*)?=(\d+))?$/
const CREATED_OBJECT = /^(?:secret|configmap)\/[a-z0-9.-]+(?:\/[\w.-]+)?$/
const isListOf = (item: RegExp) => (text: string) => text.split(/\s+/).every((each) => item.test(each))
const isQuantity = (text: string): boolean => parseQuantity(text) !== undefined
const DURATION = formatOf('5s', isDuration, String)
const EXIT_CODE = formatOf('1', (text) => /^\d{1,3}$/.test(text), Number)
const BOOLEAN = formatOf(
  'true',
  (text) => text === 'true' || text === 'false',
  (text) => text === 'true',
)
const DEPENDENCIES_EXAMPLE = 'http://api/orders db:5432 paths=/orders*|/ready atStart=true timeout=2s'

/** The keys that concern an image and not one pod, or whose values are code or lists of objects. */
type OptionOnlyKey =
  | 'image'
  | 'command'
  | 'program'
  | 'standIn'
  | 'size'
  | 'pullTime'
  | 'pull'
  | 'preloaded'
  | 'entrypoint'
  | 'toolsOnly'
  | 'assumesPartialCluster'
  | 'health'
  | 'logs'

const FORMATS: ReadonlyMap<string, ValueFormat> = new Map(
  Object.entries({
    startAfter: DURATION,
    readyAfter: DURATION,
    exitAfter: formatOf('5s or never', (text) => text === 'never' || isDuration(text), String),
    exitCode: EXIT_CODE,
    oomAfter: DURATION,
    termAfter: DURATION,
    termCode: EXIT_CODE,
    ignoresTerm: BOOLEAN,
    closesOnTerm: BOOLEAN,
    failsAfter: DURATION,
    hangsAfter: DURATION,
    refusesAfter: DURATION,
    recoversAfter: DURATION,
    serves: formatOf('8080 9090/healthz=503', isListOf(SERVED_PORT), (text) => text.split(/\s+/).map(parseServedPort)),
    requestTime: DURATION,
    cpuPerRequest: DURATION,
    cpu: formatOf('200m', isQuantity, String),
    memory: formatOf('64Mi', isQuantity, String),
    disk: formatOf('2Gi', isQuantity, String),
    user: formatOf('1000', (text) => /^[\w.-]+$/.test(text), String),
    creates: formatOf('secret/NAME or configmap/NAME/KEY', isListOf(CREATED_OBJECT), parseCreatedObjects),
    labels: formatOf('role=leader', isListOf(/^[\w./-]+=[\w.-]*$/), parseLabels),
    dependsOn: [DEPENDENCIES_EXAMPLE, parseDependencies],
    log: ['listening', String],
  } satisfies { readonly [Key in Exclude<keyof ImageBehaviour, OptionOnlyKey>]: ValueFormat<ImageBehaviour[Key]> }),
)

/** Plain URLs may also be written as in the option, whose commas must not end the entry. */
const URL_LIST = /(dependsOn"?:\s*)\[([^\]{]+)\](?!:)/g

const splitEntries = (annotation: string): (readonly [key: string, value: string])[] =>
  annotation
    .replace(URL_LIST, (_, key: string, urls: string) => key + urls.replaceAll(/[\s,"']+/g, ' ').trim())
    .split(/[\n;,]/)
    .filter((entry) => /\w/.test(entry))
    .map((entry) => {
      const [, key = entry.trim(), value = ''] = /^[\s{"]*(\w+)["\s]*:\s*"?(.*[^"\s}]|)/.exec(entry) ?? []
      return [key, value]
    })

/** An entry must have the format of its key, and a value that the option `images` would take. */
function findEntryError([key, text]: readonly [string, string]): string | undefined {
  const [example, decode] = FORMATS.get(key) ?? []
  if (decode === undefined) return describeUnknownKey(key)
  const value = decode(text)
  if (value === undefined) return `${key}: "${text}" is not valid; use for example ${example}`
  const { issues } = v.safeParse(imageBehaviourSchema, { image: '*', [key]: value })
  return issues && `${key}: ${issues[0].message}`
}

function describeUnknownKey(key: string): string {
  if (Object.hasOwn(imageBehaviourSchema.entries, key)) return `the key "${key}" works only in the option images`
  return `unknown key "${key}"`
}

/** Describes the entries that `parseBehaviourAnnotation` ignores. */
export function listBehaviourAnnotationErrors(annotation: string): readonly string[] {
  const errors = splitEntries(annotation).flatMap((entry) => findEntryError(entry) ?? [])
  // The key may be misspelt, so any URL counts.
  if (errors.length === 0 || !/dependsOn|:\/\/|@/i.test(annotation)) return errors
  // A comma or a semicolon in a URL splits it, so any entry may be a part of a password.
  const shown = hasCredentials(annotation) ? ['an entry that may hold a password'] : errors
  return shown.map((error) => `${error} (the URLs of dependsOn are separated by spaces)`)
}

/** The value of an entry that is really a URL: `cache:6379`, `cache:$(PORT)`, `redis://cache`, or `$(URL)`, which has none. */
const REST_OF_URL = /^(\d+\b|\$|$)|\/\//

/** Whether an ignored entry is a `dependsOn`, a misspelling of it, or a URL that a comma has separated from it. */
export function mayDropDependency(annotation: string): boolean {
  let previousKey = ''
  for (const entry of splitEntries(annotation)) {
    const [key, value] = entry
    const continuesList = previousKey === 'dependsOn' && !FORMATS.has(key) && REST_OF_URL.test(value)
    if (continuesList || (/^depend/i.test(key) && findEntryError(entry) !== undefined)) return true
    previousKey = key
  }
  return false
}

/** Parses an `orrery.dev/behaviour` annotation, ignoring invalid entries. */
export function parseBehaviourAnnotation(annotation: string): Partial<ImageProfile> {
  if (annotation === '') return {}
  const entries = splitEntries(annotation).filter((entry) => findEntryError(entry) === undefined)
  const values = entries.map(([key, text]) => [key, FORMATS.get(key)?.[1](text)])
  const behaviour: Partial<ImageBehaviour> = Object.fromEntries(values)
  if (behaviour.dependsOn === undefined) return toImageProfile(behaviour)
  // Each dependency may have a line of its own.
  const lists = entries.filter(([key]) => key === 'dependsOn')
  return toImageProfile({ ...behaviour, dependsOn: lists.flatMap(([, text]) => parseDependencies(text) ?? []) })
}

/** Parses a port entry such as `8080` or `9090/healthz=503`. */
function parseServedPort(text: string): ContainerServedPort {
  const [, port, path, status] = SERVED_PORT.exec(text) ?? []
  if (status === undefined) return { port: Number(port) }
  return path === undefined
    ? { port: Number(port), status: Number(status) }
    : { port: Number(port), paths: { [path]: Number(status) } }
}

type DependencyWithOptions = Exclude<Dependency, string>

/** Parses URLs, each followed by its options, as in `DEPENDENCIES_EXAMPLE`. Returns undefined for an invalid option. */
function parseDependencies(text: string): DependencyWithOptions[] | undefined {
  if (text === '[]') return []
  const dependencies: DependencyWithOptions[] = []
  for (const word of text.split(/\s+/)) {
    const [, name, value = ''] = /^(\w+)=(.*)/.exec(word) ?? []
    if (name === undefined) {
      dependencies.push({ url: word })
      continue
    }
    const dependency = dependencies.pop()
    const option = parseDependencyOption(name, value)
    if (dependency === undefined || option === undefined) return undefined
    dependencies.push({ ...dependency, ...option })
  }
  return dependencies
}

function parseDependencyOption(name: string, value: string): Omit<DependencyWithOptions, 'url'> | undefined {
  if (name === 'paths') return { paths: value === '' ? [] : value.split('|') }
  if (name === 'atStart' && (value === 'true' || value === 'false')) return { atStart: value === 'true' }
  if (name === 'timeout' && isDuration(value)) return { timeout: value }
  return undefined
}

function parseLabels(text: string): ImageBehaviour['labels'] {
  return Object.fromEntries(text.split(/\s+/).map((entry) => entry.split('=')))
}

/** Parses entries such as `secret/tls/tls.crt`. Entries for one object add keys to it. */
function parseCreatedObjects(text: string): ImageBehaviour['creates'] {
  const entries = text.split(/\s+/).map((entry) => entry.split('/'))
  const objects = entries.map(([kind, name = '']) => {
    const keys = entries.flatMap((entry) => (entry[0] === kind && entry[1] === name ? entry.slice(2) : []))
    const data = Object.fromEntries(keys.map((key) => [key, 'placeholder']))
    const content = kind === 'secret' ? { kind: 'Secret', stringData: data } : { kind: 'ConfigMap', data }
    return [`${kind}/${name}`, { apiVersion: 'v1', metadata: { name }, ...content }] as const
  })
  return [...new Map(objects).values()]
}
