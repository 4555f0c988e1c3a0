/** The `orrery.dev/behaviour` annotation. `docs/reference/container-behaviour.md` describes its keys. */
import * as v from 'valibot'
import { hasCredentials } from '#base/credentials'
import {
  ASSUMED_RUN_MS,
  type ContainerDependency,
  type ContainerHealth,
  type ContainerServedPort,
  type ImageBehaviour,
  imageBehaviourSchema,
} from '#protocol/workload'
import { isDuration, toMilliseconds } from '#runtime/actor/contract'
import { parseMilliValue, parseQuantity, parseQuantityValue } from './quantity.ts'

/** `orrery.dev/behaviour.<container>` takes precedence over `orrery.dev/behaviour`. */
export const getBehaviourAnnotation = (
  annotations: Readonly<Record<string, string>> | undefined,
  container: string,
): string => annotations?.[`orrery.dev/behaviour.${container}`] ?? annotations?.['orrery.dev/behaviour'] ?? ''

type ValueFormat = readonly [example: string, isValid: (value: string) => boolean]
const SERVED_PORT = /^(\d+)(?:(\/[^=]*)?=(\d+))?$/
const CREATED_OBJECT = /^(?:secret|configmap)\/[a-z0-9.-]+(?:\/[\w.-]+)?$/
const isListOf = (item: RegExp) => (value: string) => value.split(/\s+/).every((each) => item.test(each))
const DURATION: ValueFormat = ['5s', isDuration]
const EXIT_CODE: ValueFormat = ['1', (value) => /^\d{1,3}$/.test(value)]
const BOOLEAN: ValueFormat = ['true', (value) => value === 'true' || value === 'false']
const DEPENDENCIES_EXAMPLE = 'http://api/orders db:5432 paths=/orders*|/ready atStart=true timeout=2s'
const isQuantity = (value: string): boolean => parseQuantity(value) !== undefined

const FORMATS: ReadonlyMap<string, ValueFormat> = new Map(
  Object.entries<ValueFormat>({
    startAfter: DURATION,
    readyAfter: DURATION,
    exitAfter: ['5s or never', (value) => value === 'never' || isDuration(value)],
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
    serves: ['8080 9090/healthz=503', isListOf(SERVED_PORT)],
    requestTime: DURATION,
    requestCpu: DURATION,
    cpu: ['200m', isQuantity],
    memory: ['64Mi', isQuantity],
    disk: ['2Gi', isQuantity],
    user: ['1000', (value) => /^[\w.-]+$/.test(value)],
    creates: ['secret/NAME or configmap/NAME/KEY', isListOf(CREATED_OBJECT)],
    labels: ['role=leader', isListOf(/^[\w./-]+=[\w.-]*$/)],
    dependsOn: [DEPENDENCIES_EXAMPLE, (value) => parseDependencies(value) !== undefined],
    log: ['listening', () => true],
  }),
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

/** An entry must have the format of its key, and stand for a valid container profile. */
function findEntryError([key, value]: readonly [string, string]): string | undefined {
  const [example, isValid] = FORMATS.get(key) ?? []
  if (isValid === undefined) return `unknown key "${key}"`
  if (!isValid(value)) return `${key}: "${value}" is not valid; use for example ${example}`
  const { issues } = v.safeParse(imageBehaviourSchema, { image: '*', ...toProfile(new Map([[key, value]])) })
  return issues && `${key}: ${issues[0].message}`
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
export function parseBehaviourAnnotation(annotation: string): Partial<ImageBehaviour> {
  if (annotation === '') return {}
  const entries = splitEntries(annotation).filter((entry) => findEntryError(entry) === undefined)
  const profile = toProfile(new Map(entries))
  if (profile.dependsOn === undefined) return profile
  // Each dependency may have a line of its own.
  const lists = entries.filter(([key]) => key === 'dependsOn')
  return { ...profile, dependsOn: lists.flatMap(([, value]) => parseDependencies(value) ?? []) }
}

function toProfile(values: ReadonlyMap<string, string>): Partial<ImageBehaviour> {
  const ms = (key: string): number | undefined =>
    values.has(key) ? toMilliseconds(values.get(key) as string) : undefined
  return {
    ...optionalField('startMs', ms('startAfter')),
    ...optionalField('readyAfterMs', ms('readyAfter')),
    ...optionalField('requestMs', ms('requestTime')),
    ...optionalField('requestCpuMs', ms('requestCpu')),
    ...optionalField('cpuMillis', values.has('cpu') ? parseMilliValue(values.get('cpu')) : undefined),
    ...optionalField('memoryBytes', values.has('memory') ? parseQuantityValue(values.get('memory')) : undefined),
    ...optionalField('diskBytes', values.has('disk') ? parseQuantityValue(values.get('disk')) : undefined),
    ...optionalField('user', values.get('user')),
    ...optionalField('creates', parseCreatedObjects(values.get('creates'))),
    ...optionalField('labels', parseLabels(values.get('labels'))),
    ...optionalField('dependsOn', parseDependencies(values.get('dependsOn'))),
    ...toExitBehaviour(values.get('exitAfter'), values.get('exitCode'), ms('oomAfter')),
    ...toSigtermBehaviour(ms('termAfter'), values.get('termCode'), values.get('ignoresTerm')),
    ...optionalField('closesOnTerm', values.has('closesOnTerm') ? values.get('closesOnTerm') === 'true' : undefined),
    ...toHealthTimeline({
      failing: ms('failsAfter'),
      unresponsive: ms('hangsAfter'),
      'connection-refused': ms('refusesAfter'),
      healthy: ms('recoversAfter'),
    }),
    ...optionalField('serves', values.get('serves')?.split(/\s+/).map(parseServedPort)),
    ...optionalField(
      'logs',
      values.has('log') ? [{ afterMs: 0, text: `${values.get('log') as string}\n` }] : undefined,
    ),
  }
}

const optionalField = <K extends keyof ImageBehaviour>(
  key: K,
  value: ImageBehaviour[K] | undefined,
): Partial<ImageBehaviour> => (value === undefined ? {} : { [key]: value })

function toExitBehaviour(
  after: string | undefined,
  code: string | undefined,
  oomAfterMs: number | undefined,
): Partial<ImageBehaviour> {
  if (oomAfterMs !== undefined) return { exits: { afterMs: oomAfterMs, code: 137, oomKilled: true } }
  if (after === 'never') return { exits: after }
  if (after === undefined && code === undefined) return {}
  return { exits: { afterMs: toMilliseconds(after ?? ASSUMED_RUN_MS), code: Number(code ?? 0) } }
}

function toSigtermBehaviour(
  afterMs: number | undefined,
  code: string | undefined,
  ignores: string | undefined,
): Partial<ImageBehaviour> {
  if (ignores === 'true') return { onTerm: 'ignored' }
  return afterMs === undefined && code === undefined
    ? {}
    : { onTerm: { afterMs: afterMs ?? 10, code: Number(code ?? 0) } }
}

function toHealthTimeline(startTimes: Readonly<Record<ContainerHealth, number | undefined>>): Partial<ImageBehaviour> {
  const changes = (Object.keys(startTimes) as ContainerHealth[]).flatMap((is) => {
    const afterMs = startTimes[is]
    return afterMs === undefined ? [] : [{ afterMs, is }]
  })
  return changes.length === 0 ? {} : { health: changes.sort((a, b) => a.afterMs - b.afterMs) }
}

/** Parses a port entry such as `8080` or `9090/healthz=503`. */
function parseServedPort(text: string): ContainerServedPort {
  const [, port, path, status] = SERVED_PORT.exec(text) ?? []
  if (status === undefined) return { port: Number(port) }
  return path === undefined
    ? { port: Number(port), status: Number(status) }
    : { port: Number(port), paths: { [path]: Number(status) } }
}

/** Parses URLs, each followed by its options, as in `DEPENDENCIES_EXAMPLE`. Returns undefined for an invalid option. */
function parseDependencies(text: string | undefined): ContainerDependency[] | undefined {
  if (text === undefined) return undefined
  if (text === '[]') return []
  const dependencies: ContainerDependency[] = []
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

function parseDependencyOption(name: string, value: string): Omit<ContainerDependency, 'url'> | undefined {
  if (name === 'paths') return { paths: value === '' ? [] : value.split('|') }
  if (name === 'atStart' && (value === 'true' || value === 'false')) return { atStart: value === 'true' }
  if (name === 'timeout' && isDuration(value)) return { timeoutMs: toMilliseconds(value) }
  return undefined
}

const parseLabels = (text: string | undefined): ImageBehaviour['labels'] =>
  text === undefined ? text : Object.fromEntries(text.split(/\s+/).map((entry) => entry.split('=')))

/** Parses entries such as `secret/tls/tls.crt`. Entries for one object add keys to it. */
function parseCreatedObjects(text: string | undefined): ImageBehaviour['creates'] {
  if (text === undefined) return undefined
  const entries = text.split(/\s+/).map((entry) => entry.split('/'))
  const objects = entries.map(([kind, name = '']) => {
    const keys = entries.flatMap((entry) => (entry[0] === kind && entry[1] === name ? entry.slice(2) : []))
    const data = Object.fromEntries(keys.map((key) => [key, 'placeholder']))
    const content = kind === 'secret' ? { kind: 'Secret', stringData: data } : { kind: 'ConfigMap', data }
    return [`${kind}/${name}`, { apiVersion: 'v1', metadata: { name }, ...content }] as const
  })
  return [...new Map(objects).values()]
}
