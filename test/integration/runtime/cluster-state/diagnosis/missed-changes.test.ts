import { expect, test } from 'vitest'
import { describeFacts } from '#runtime/inspection/summaries/facts'
import {
  type Cluster,
  type ControllerClient,
  type CustomObject,
  createCluster,
  defineController,
  scenario,
} from '#runtime/public-api/index'
import { formatDiagnostics, runScenario } from '#runtime/public-api/testing'

const secret = (name: string) => ({ apiVersion: 'v1', kind: 'Secret', metadata: { name } }) as const

/** What `reconcile` does, by the name of the Site. */
const BEHAVIOURS = {
  get: (client) => client.get('secrets', 'old'),
  missing: (client) => client.get('secrets', 'new'),
  list: (client) => client.list('secrets'),
  select: (client) => client.list('secrets', { labelSelector: 'app=web' }),
  create: (client) => client.get('secrets', 'new') ?? client.create(secret('new')),
  delete: (client) => client.get('secrets', 'old') && client.delete(secret('old')),
  once: (client, site) => site.metadata.generation === 1 && client.get('secrets', 'old'),
  node: (client) => client.get('nodes', 'node-1'),
  unowned: (client) => client.get('serviceaccounts', 'default'),
  mapped: (client) => client.get('configmaps', 'new'),
  unmapped: (client) => client.get('configmaps', 'new'),
  status: (client, site) => client.updateStatus({ ...site, status: { up: true } }),
} satisfies Record<string, (client: ControllerClient, site: CustomObject) => unknown>
type Behaviour = keyof typeof BEHAVIOURS

const controller = defineController({
  for: { group: 'example.com', kind: 'Site' },
  owns: ['serviceaccounts'],
  watches: { configmaps: () => ['default/mapped'] },
  predicate: (previous, current) => previous.metadata.generation !== current.metadata.generation,
  reconcile: (site, { client }) => void BEHAVIOURS[site.metadata.name as Behaviour](client, site),
})
const options = { nodes: 1, controllers: [controller] }
const base = createCluster(options)

function act(cluster: Cluster, name: Behaviour, commands: readonly string[]): Cluster {
  cluster.apply([secret('old'), { apiVersion: 'example.com/v1', kind: 'Site', metadata: { name } }])
  cluster.run('1s')
  for (const command of commands) cluster.kubectl(command)
  cluster.run('1s')
  return cluster
}

const LABEL = 'label secret old app=web'
const CREATE = 'create secret generic new'
const UNWATCHED = 'does not watch secrets'

test.for<[Behaviour, string, string, string]>([
  ['get', LABEL, 'Secret default/old has changed (metadata.labels)', UNWATCHED],
  ['get', 'delete secret old', 'Secret default/old has been deleted', UNWATCHED],
  ['missing', CREATE, 'Secret default/new has been created', UNWATCHED],
  ['list', CREATE, 'Secret default/new has been created', UNWATCHED],
  ['list', 'delete secret old', 'Secret default/old has been deleted', UNWATCHED],
  ['select', LABEL, 'Secret default/old has begun to match', UNWATCHED],
  ['create', 'delete secret new', 'Secret default/new has been deleted', UNWATCHED],
  ['node', 'label node node-1 disk=bad', 'Node node-1 has changed (metadata.labels.disk)', 'does not watch nodes'],
  ['unowned', 'label sa default a=b', 'ServiceAccount default/default has changed', 'controller reference'],
  ['unmapped', 'create configmap new', 'ConfigMap default/new has been created', '"watches" must return'],
  ['status', 'label site status a=b', 'Site default/status has changed (metadata.labels)', '"predicate"'],
])('the reconcile "%s" has missed "%s"', ([name, command, change, reason]) => {
  expect(describeFacts(act(base.fork(), name, [command]))).toEqual([
    expect.stringContaining(change),
    expect.stringContaining(reason),
  ])
})

test.for<[string, Behaviour, ...string[]]>([
  ['another object', 'get', CREATE],
  ['another namespace', 'list', `${CREATE} -n kube-system`],
  ['an object that the list does not select', 'select', CREATE],
  ['its own creation', 'create'],
  ['its own deletion', 'delete'],
  ['its own status', 'status'],
  ['a watched object', 'mapped', 'create configmap new'],
  ['a read of an earlier call', 'once', `patch site once --type=merge -p '{"spec":{"a":1}}'`, LABEL],
])('a reconcile is not said to have missed %s', ([, name, ...commands]) => {
  expect(describeFacts(act(base.fork(), name, commands))).toEqual([])
})

test('a stale cache is not taken for a missing watch', () => {
  const cluster = act(base.fork(), 'mapped', [])
  cluster.faults.inject({ kind: 'hold-watch', resource: 'configmaps', duration: '1m' })
  expect(describeFacts(act(cluster, 'mapped', ['create configmap new']))).toEqual([])
})

test('a failure names the change once', () => {
  const failing = scenario('site', options, ({ cluster, runUntil }) => {
    act(cluster, 'missing', [CREATE])
    runUntil((c) => c.get<CustomObject>('sites', 'missing')?.status !== undefined, { within: '1s' })
  })
  expect(formatDiagnostics(runScenario(failing)).match(/Secret default.*/g)).toEqual([
    'Secret default/new has been created since the last reconcile of Site default/missing looked for it.',
  ])
})
