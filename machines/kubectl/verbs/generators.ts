/** The subcommands of `kubectl create`, which build an object from flags (kubectl/pkg/cmd/create). */
import { parseLabelSelector } from '#api/selectors/selector'
import { encodeBase64 } from '#base/encoding/base64'
import type { ApiObject, CronJob } from '#protocol/objects'
import { selectObjects } from '../selection.ts'
import { CommandError, type Session, type Steps } from '../session.ts'
import type { Verb, Verbs } from '../verb.ts'
import {
  type Content,
  omitEmpty,
  parsePairs,
  parseResourceList,
  requireFlag,
  requireName,
  splitLists,
  toIntOrString,
} from './arguments.ts'
import { createObject } from './create.ts'
import { buildData, buildRegistrySecret, buildTlsSecret } from './data-generators.ts'
import { buildIngress, buildServiceOfType } from './network-generators.ts'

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
  'secret tls': { example: 'web --cert=tls.crt --key=tls.key', flags: ['cert', 'key'], build: buildTlsSecret },
  'secret docker-registry': {
    example: 'registry --docker-server=registry.example.com --docker-username=ada --docker-password=secret',
    flags: ['dockerServer', 'dockerUsername', 'dockerPassword', 'dockerEmail', 'fromFile'],
    build: buildRegistrySecret,
  },
  'service clusterip': {
    example: 'web --tcp=80:8080',
    flags: ['tcp', 'clusterip'],
    build: (session, name) => buildServiceOfType('ClusterIP', session, name),
  },
  'service nodeport': {
    example: 'web --tcp=80:8080 --node-port=30080',
    flags: ['tcp', 'nodePort'],
    build: (session, name) => buildServiceOfType('NodePort', session, name),
  },
  'service loadbalancer': {
    example: 'web --tcp=80:8080',
    flags: ['tcp'],
    build: (session, name) => buildServiceOfType('LoadBalancer', session, name),
  },
  'service externalname': {
    example: 'db --external-name=db.example.com',
    flags: ['tcp', 'externalName'],
    build: (session, name) => buildServiceOfType('ExternalName', session, name),
  },
  ingress: {
    example: "web --class=nginx --rule='shop.example.com/*=web:80'",
    flags: ['rule', 'class', 'defaultBackend', 'annotation'],
    build: buildIngress,
  },
  quota: {
    example: 'team --hard=cpu=2,pods=10',
    flags: ['hard', 'scopes'],
    build: ({ flags: { hard, scopes } }) => ({
      spec: { hard: hard ? parseResourceList(hard) : undefined, scopes: scopes?.split(',') },
      status: {},
    }),
  },
  priorityclass: {
    example: 'high --value=1000',
    flags: ['value', 'description', 'globalDefault', 'preemptionPolicy'],
    build: ({ flags }) => ({
      value: flags.value ?? 0,
      description: flags.description,
      globalDefault: flags.globalDefault || undefined,
      preemptionPolicy: flags.preemptionPolicy ?? 'PreemptLowerPriority',
    }),
  },
  role: { example: 'reader --verb=get,list --resource=pods', flags: RULE_FLAGS, build: buildRole },
  clusterrole: {
    example: 'reader --verb=get,list --resource=nodes',
    flags: [...RULE_FLAGS, 'nonResourceUrl', 'aggregationRule'],
    build: buildClusterRole,
  },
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
      description: `Creates ${/^[aeiou]/.test(type) ? 'an' : 'a'} ${type}.`,
      example: `create ${words} ${example}`,
      flags: [...flags, 'saveConfig', 'dryRun', 'output'],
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

function* buildClusterRole(session: Session): Steps<Content> {
  const { aggregationRule, nonResourceUrl, resource, verb } = session.flags
  if (aggregationRule !== undefined) {
    if (nonResourceUrl || resource || verb)
      throw new CommandError('aggregation rule must be specified without nonResourceURLs, resources or verbs')
    const matchLabels = parsePairs(aggregationRule.split(','), '--aggregation-rule')
    return { aggregationRule: { clusterRoleSelectors: [{ matchLabels }] }, rules: null }
  }
  if (nonResourceUrl === undefined) return yield* buildRole(session)
  const rules = resource === undefined ? [] : (yield* buildRole(session)).rules
  const verbs = splitLists(requireFlag(session.flags, 'verb'))
  return { rules: [...rules, { nonResourceURLs: splitLists(nonResourceUrl), verbs }] }
}

/** Gives one rule to each API group. */
function* buildRole(session: Session): Steps<{ readonly rules: readonly object[] }> {
  const verbs = splitLists(requireFlag(session.flags, 'verb'))
  const resourcesByGroup = new Map<string, string[]>()
  for (const written of splitLists(requireFlag(session.flags, 'resource'))) {
    const [type = '', ...subresource] = written.split('/')
    const { group, plural } = /^\*(?:\.|$)/.test(type)
      ? { group: type.slice(2), plural: '*' }
      : yield* session.resolveType(type)
    resourcesByGroup.getOrInsert(group, []).push([plural, ...subresource].join('/'))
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
