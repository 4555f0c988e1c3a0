/** The subcommands of `kubectl create`, which build an object from flags (kubectl/pkg/cmd/create). */
import { parseLabelSelector } from '#api/selectors/selector'
import { encodeBase64 } from '#base/encoding/base64'
import type { ApiObject, CronJob } from '#protocol/objects'
import type { FlagName, Flags } from '../flags.ts'
import { selectObjects } from '../selection.ts'
import { CommandError, type Session, type Steps } from '../session.ts'
import type { Verb, Verbs } from '../verb.ts'
import { createObject } from './create.ts'

/** The fields of a new object. The empty ones are those that kubectl prints for `--dry-run=client`. */
export type Content = { readonly metadata?: object } & Readonly<Record<string, unknown>>

interface Generator extends Pick<Verb, 'example' | 'flags' | 'takesCommand'> {
  /** A builder that has to ask the server returns steps. */
  readonly build: (session: Session, name: string) => Content | Steps<Content>
}

const DATA_FLAGS = ['fromLiteral', 'fromFile', 'fromEnvFile'] as const
const RULE_FLAGS = ['verb', 'resource', 'resourceName'] as const
const SUBJECT_FLAGS = ['clusterrole', 'user', 'group', 'serviceaccount'] as const

/** Keyed by the words after `create`, of which the first is the resource. */
const GENERATORS: Readonly<Record<string, Generator>> = {
  namespace: { example: 'shop', flags: [], build: () => ({ spec: {}, status: {} }) },
  serviceaccount: { example: 'app', flags: [], build: () => ({}) },
  deployment: {
    example: 'web --image=nginx:1.27 --replicas=3',
    flags: ['image', 'replicas', 'port'],
    takesCommand: true,
    build: buildDeployment,
  },
  job: { example: 'once --from=cronjob/backup', flags: ['image', 'from'], takesCommand: true, build: buildJob },
  cronjob: {
    example: "backup --image=busybox --schedule='0 * * * *' -- date",
    flags: ['image', 'schedule', 'restart'],
    takesCommand: true,
    build(session, name) {
      const spec = buildJobSpec(session, name, session.flags.restart ?? 'OnFailure')
      const jobTemplate = { metadata: { ...NEW_METADATA, name }, spec }
      return { spec: { schedule: requireFlag(session.flags, 'schedule'), jobTemplate }, status: {} }
    },
  },
  configmap: {
    example: 'settings --from-literal=mode=fast',
    flags: DATA_FLAGS,
    build: (session) => buildData(session, String),
  },
  'secret generic': {
    example: 'db --from-literal=password=secret',
    flags: [...DATA_FLAGS, 'type'],
    build: (session) => ({ ...buildData(session, encodeBase64), type: session.flags.type }),
  },
  role: { example: 'reader --verb=get,list --resource=pods', flags: RULE_FLAGS, build: buildRole },
  clusterrole: { example: 'reader --verb=get,list --resource=nodes', flags: RULE_FLAGS, build: buildRole },
  rolebinding: {
    example: 'reader --role=reader --serviceaccount=default:app',
    flags: ['role', ...SUBJECT_FLAGS],
    build: buildBinding,
  },
  clusterrolebinding: { example: 'viewer --clusterrole=view --user=ada', flags: SUBJECT_FLAGS, build: buildBinding },
  poddisruptionbudget: {
    example: 'web --selector=app=web --min-available=2',
    flags: ['selector', 'minAvailable', 'maxUnavailable'],
    build: buildDisruptionBudget,
  },
}

export const generatorVerbs: Verbs = Object.fromEntries(
  Object.entries(GENERATORS).map(([words, { example, flags, build, ...rest }]) => {
    const type = words.split(' ')[0] as string
    const verb: Verb = {
      ...rest,
      description: `Creates a ${type}.`,
      example: `create ${words} ${example}`,
      flags: [...flags, 'dryRun', 'output'],
      *run(session) {
        const name = requireName(session)
        const built = build(session, name)
        yield* generateObject(session, type, name, Symbol.iterator in built ? yield* built as Steps<Content> : built)
      },
    }
    return [`create ${words}`, verb]
  }),
)

const NEW_METADATA = { creationTimestamp: null }

/** Completes an object and creates it. Fields that are undefined are left out. */
export function* generateObject(session: Session, type: string, name: string, content: Content, operation?: string) {
  const info = yield* session.resolveType(type)
  const namespace = info.namespaced ? session.flags.namespace : undefined
  const metadata = { ...NEW_METADATA, name, namespace, ...content.metadata }
  const object: ApiObject = JSON.parse(
    JSON.stringify({ apiVersion: info.apiVersion, kind: info.kind, ...content, metadata }),
  )
  yield* createObject(session, info, object, operation)
}

function requireName({ operands }: Session): string {
  if (operands.length !== 1) throw new CommandError(`exactly one NAME is required, got ${operands.length}`)
  return operands[0] as string
}

export function requireFlag<Name extends FlagName>(flags: Flags, name: Name): NonNullable<Flags[Name]> {
  const value = flags[name]
  if (value === undefined) throw new CommandError(`required flag(s) "${name}" not set`)
  return value
}

/**
 * Splits `KEY=VALUE` at the first `=`.
 *
 * @param source Names the text in an error. The text is not quoted, because it may be a password.
 */
export function splitPair(text: string, source: string): [key: string, value: string] {
  const [, key, value] = /^([^=]+)=(.*)$/s.exec(text) ?? []
  if (key === undefined || value === undefined) throw new CommandError(`invalid ${source}, expected key=value`)
  return [key, value]
}

export const omitEmpty = <Item>(items: readonly Item[]) => (items.length > 0 ? items : undefined)
export const toIntOrString = (text: string | undefined) => (text && /^\d+$/.test(text) ? Number(text) : text)
const splitLists = (lists: readonly string[] = []): string[] => [...new Set(lists.flatMap((list) => list.split(',')))]

function buildDeployment({ flags, command }: Session, name: string): Content {
  const { replicas = 1, port } = flags
  const images = splitLists(requireFlag(flags, 'image'))
  if (images.length > 1 && command.length > 0)
    throw new CommandError('cannot specify multiple --image options and command')
  const containers = images.map((image, i) => ({
    name: image.replace(/^.*\/|[:@][^/]*$/g, '').replace(/[_.]/g, '-'),
    image,
    command: omitEmpty(command),
    ports: port !== undefined && i === 0 ? [{ containerPort: port }] : undefined,
    resources: {},
  }))
  const labels = { app: name }
  const template = { metadata: { ...NEW_METADATA, labels }, spec: { containers } }
  const spec = { replicas, selector: { matchLabels: labels }, strategy: {}, template }
  return { metadata: { labels }, spec, status: {} }
}

function buildJobSpec({ flags, command }: Session, name: string, restartPolicy: string) {
  const containers = [{ name, image: requireFlag(flags, 'image').at(-1), command: omitEmpty(command), resources: {} }]
  return { template: { metadata: NEW_METADATA, spec: { containers, restartPolicy } } }
}

function* buildJob(session: Session, name: string): Steps<Content> {
  const { from, image } = session.flags
  if ((from === undefined) === (image === undefined))
    throw new CommandError('either --image or --from must be specified')
  if (from === undefined) return { spec: buildJobSpec(session, name, 'Never'), status: {} }
  if (session.command.length > 0) throw new CommandError('cannot specify --from and command')
  const [source] = yield* selectObjects(session, { operands: [from] })
  if (source?.info.kind !== 'CronJob') throw new CommandError('--from must name a CronJob that exists')
  const { apiVersion, kind, metadata: owner, spec } = source.object as CronJob
  const { labels, annotations } = spec.jobTemplate.metadata ?? {}
  const metadata = {
    labels,
    annotations: { 'cronjob.kubernetes.io/instantiate': 'manual', ...annotations },
    ownerReferences: [{ apiVersion, kind, name: owner.name, uid: owner.uid, controller: true }],
  }
  return { metadata, spec: spec.jobTemplate.spec, status: {} }
}

function buildData(session: Session, encode: (value: string) => string): Content {
  const { fromLiteral = [], fromFile = [], fromEnvFile = [] } = session.flags
  if (fromEnvFile.length > 0 && fromLiteral.length + fromFile.length > 0)
    throw new CommandError('from-env-file cannot be combined with from-file or from-literal')
  const entries = [
    ...fromFile.flatMap((source) => readFileSource(session, source)),
    ...fromLiteral.map((pair, i) => splitPair(pair, `--from-literal number ${i + 1}`)),
    ...fromEnvFile.flatMap((path) => readEnvFile(session, path)),
  ]
  const [repeated] = entries.find(([key], i) => entries.findIndex(([other]) => other === key) < i) ?? []
  if (repeated !== undefined)
    throw new CommandError(`cannot add key "${repeated}", another key by that name already exists`)
  return entries.length === 0 ? {} : { data: Object.fromEntries(entries.map(([key, value]) => [key, encode(value)])) }
}

function readFileSource(session: Session, source: string): [key: string, value: string][] {
  const [key, path] = source.includes('=') ? splitPair(source, '--from-file') : [undefined, source]
  const content = session.readFile(path)
  if (typeof content === 'string') return [[key ?? path.replace(/.*\//, ''), content]]
  if (key !== undefined) throw new CommandError('cannot give a key name for a directory path')
  return Object.entries(content)
}

function readEnvFile(session: Session, path: string): [key: string, value: string][] {
  const content = session.readFile(path)
  if (typeof content !== 'string') throw new CommandError('env config file cannot be a directory')
  const lines = content.split(/\r?\n/).map((line) => line.trimStart())
  return lines.flatMap((line, i) => {
    if (line === '' || line.startsWith('#')) return []
    return [splitPair(line, `line ${i + 1} of ${path}`)]
  })
}

/** Gives one rule to each API group. */
function* buildRole(session: Session): Steps<Content> {
  const verbs = splitLists(requireFlag(session.flags, 'verb'))
  const resourcesByGroup = new Map<string, string[]>()
  for (const written of splitLists(requireFlag(session.flags, 'resource'))) {
    const [type = '', ...subresource] = written.split('/')
    const { group, plural } = /^\*(?:\.|$)/.test(type)
      ? { group: type.slice(2), plural: '*' }
      : yield* session.resolveType(type)
    resourcesByGroup.set(group, [...(resourcesByGroup.get(group) ?? []), [plural, ...subresource].join('/')])
  }
  const rules = [...resourcesByGroup.keys()].sort().map((group) => ({
    apiGroups: [group],
    resources: resourcesByGroup.get(group),
    resourceNames: omitEmpty(session.flags.resourceName ?? []),
    verbs: verbs.includes('*') ? ['*'] : verbs,
  }))
  return { rules }
}

function buildBinding({ flags }: Session): Content {
  const { role, clusterrole, user = [], group = [], serviceaccount = [] } = flags
  if ((role === undefined) === (clusterrole === undefined))
    throw new CommandError('exactly one of clusterrole or role must be specified')
  const apiGroup = 'rbac.authorization.k8s.io'
  const accounts = serviceaccount.map((account) => {
    const [, namespace, name] = /^([^:]+):([^:]+)$/.exec(account) ?? []
    if (name === undefined) throw new CommandError('serviceaccount must be <namespace>:<name>')
    return { kind: 'ServiceAccount', namespace, name }
  })
  const users = user.map((name) => ({ apiGroup, kind: 'User', name }))
  const groups = group.map((name) => ({ apiGroup, kind: 'Group', name }))
  return {
    roleRef: { apiGroup, kind: role === undefined ? 'ClusterRole' : 'Role', name: role ?? clusterrole },
    subjects: omitEmpty([...users, ...groups, ...accounts]),
  }
}

function buildDisruptionBudget({ flags }: Session): Content {
  const { minAvailable, maxUnavailable } = flags
  if ((minAvailable === undefined) === (maxUnavailable === undefined))
    throw new CommandError('exactly one of min-available or max-unavailable must be specified')
  return {
    spec: {
      selector: toLabelSelector(requireFlag(flags, 'selector')),
      minAvailable: toIntOrString(minAvailable),
      maxUnavailable: toIntOrString(maxUnavailable),
    },
    status: { currentHealthy: 0, desiredHealthy: 0, disruptionsAllowed: 0, expectedPods: 0 },
  }
}

/** Models `metav1.ParseToLabelSelector`, but gives `key in (value)` as a label too. */
function toLabelSelector(text: string): object {
  const requirements = parseLabelSelector(text).value?.requirements
  if (requirements === undefined) throw new CommandError(`couldn't parse the selector string "${text}"`)
  const labels = requirements.filter(({ operator, values }) => operator === 'In' && values.length === 1)
  const expressions = requirements.filter((requirement) => !labels.includes(requirement))
  return {
    matchLabels: omitEmpty(labels) && Object.fromEntries(labels.map(({ key, values }) => [key, values[0]])),
    matchExpressions: omitEmpty(expressions.map((each) => ({ ...each, values: omitEmpty(each.values) }))),
  }
}
