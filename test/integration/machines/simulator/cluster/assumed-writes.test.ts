import { beforeEach, describe, expect, test } from 'vitest'
import type { Cluster } from '#cluster/cluster'
import { createCluster } from '#cluster/create'
import type { ApiObject } from '#protocol/objects'
import { createTempDirectory } from '#test/support/cli'
import { useHelm, writeChartOf } from '#test/support/helm'
import {
  CREATE_RULE,
  createGate,
  createRights,
  createWorkload,
  createWriterJob,
  NAMING_RULE,
  toHooks,
  WRITER,
  withMetadata,
} from '#test/support/secret-writers'
import { runTest } from '#testing/engine/run'

const booted = createCluster({ nodes: 1, images: [{ image: 'acme/reader', creates: [] }] })
const directory = createTempDirectory()

const listAssumed = ({ assumptions }: Cluster) =>
  assumptions.filter(({ feature }) => feature === 'written-object').map(({ object, detail }) => `${object} ${detail}`)
const createScript = (script: string) => ({ name: 'certs', image: 'acme/tools:1', command: ['sh', '-c', script] })
const createOperator = (container: object) =>
  createWorkload('operator', { serviceAccountName: 'certs', containers: [container] })

function start(...objects: ApiObject[]): Cluster {
  const cluster = booted.fork()
  cluster.apply([...createRights(), ...objects, createGate()])
  return cluster
}

function run(script: (cluster: Cluster) => void) {
  const cluster = booted.fork()
  const { result, error } = runTest(cluster, () => script(cluster))
  expect(error).toBeUndefined()
  expect(result.failures).toEqual([])
  return { cluster, warnings: result.warnings }
}

test.each([
  ['a Job', true, createWriterJob()],
  ['a Job whose duration is described', true, createWriterJob(WRITER, {}, 'exitAfter: 5s')],
  ['a script with an unknown program', true, createWriterJob(createScript('make-certificate tls'))],
  [
    'a script that pipes unknown output to kubectl',
    true,
    createWriterJob(createScript('render tls | kubectl apply -f -')),
  ],
  ['an operator', true, createOperator(WRITER)],
  ['an operator that a script starts late', true, createOperator(createScript('sleep 10; exec operator tls'))],
  ['a Job that fails', false, createWriterJob(WRITER, {}, 'exitAfter: 5s, exitCode: 1')],
  ['a Job that is never scheduled', false, createWriterJob(WRITER, { nodeSelector: { disk: 'none' } })],
  ['a Job without a token', false, createWriterJob(WRITER, { automountServiceAccountToken: false })],
  ['a Job with another ServiceAccount', false, createWriterJob(WRITER, { serviceAccountName: 'default' })],
  ['a program that is declared to create nothing', false, createOperator({ ...WRITER, image: 'acme/reader:1' })],
  ['a script that is simulated in full', false, createWriterJob(createScript('echo tls'))],
  ['a script that only sleeps', false, createOperator(createScript('echo tls; sleep 1000'))],
])('%s is assumed to write the Secret: %s', (_, isWritten, writer) => {
  const cluster = start(writer)
  cluster.run('45s')
  expect(cluster.deployment('gate').available).toBe(isWritten)
  expect(listAssumed(cluster)).toHaveLength(Number(isWritten))
})

test('a placeholder does not get ahead of a script or a test that creates the Secret', () => {
  const command = 'kubectl create secret generic tls --from-literal=crt=real'
  const byScript = start(createWriterJob(createScript(`sleep 15; ${command}; notify`)))
  const byTest = start(createOperator(WRITER))
  byTest.kubectl(command)
  for (const cluster of [byScript, byTest]) {
    cluster.waitForReady()
    expect(listAssumed(cluster)).toEqual([])
  }
})

test('a fork and a rewind write the Secret as the original does, and a deleted Secret stays deleted', () => {
  const cluster = start(createWriterJob())
  const fork = cluster.fork()
  cluster.run('30s')
  const secret = cluster.object('secrets', 'tls')
  expect(secret).toBeDefined()
  for (const copy of [fork, cluster.rewind('-29s')]) {
    copy.run('30s')
    expect(copy.object('secrets', 'tls')).toEqual(secret)
  }
  cluster.kubectl('delete secret tls')
  cluster.run('30s')
  expect(cluster.exists('secrets', 'tls')).toBe(false)
})

test('the right to create counts only in the namespace of the Secret', () => {
  const cluster = start(
    createWriterJob(),
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'other' } },
    withMetadata(createGate(), { namespace: 'other' }),
  )
  cluster.run('20s')
  expect(listAssumed(cluster)).toEqual(['Job/default/certs Secret/default/tls'])
})

test.each([
  ['apply', 'Secret', 'secretKeyRef'],
  ['kubectl apply', 'ConfigMap', 'configMapKeyRef'],
])("under %s, an init container writes its own pod's %s, with a warning", (command, kind, reference) => {
  const rules = [CREATE_RULE, NAMING_RULE].map((rule) => ({ ...rule, resources: [`${kind.toLowerCase()}s`] }))
  const env = [{ name: 'AUTH', valueFrom: { [reference]: { name: 'tls', key: 'auth' } } }]
  const store = createWorkload('store', {
    serviceAccountName: 'certs',
    initContainers: [{ ...WRITER, args: [] }],
    containers: [{ name: 'store', image: 'acme/store:1', env }],
  })
  const objects = [...createRights(rules), store]
  const { warnings } = run((cluster) => {
    if (command === 'apply') cluster.apply(objects)
    else cluster.kubectl.apply(objects, { serverSide: true })
    cluster.waitForReady()
  })
  const message = expect.stringContaining(`"creates: ${kind.toLowerCase()}/tls/auth"`)
  expect(warnings).toMatchObject([{ id: `written-object:${kind}/default/tls`, message }])
})

describe('under Helm', () => {
  beforeEach((context) => useHelm(context, 4))
  const writer = [...createRights(), createWriterJob()]
  const release = (...objects: ApiObject[]) =>
    `upgrade --install app ${writeChartOf(directory, objects)} --disable-openapi-validation --wait --timeout 40s`

  test('a hook writes the Secret without a warning, and adds the key that an upgrade needs', () => {
    const { cluster, warnings } = run(({ helm }) => {
      helm(release(...toHooks(writer), createGate()))
      helm(release(...toHooks(writer, 'pre-install'), createGate('tls', 'ca')))
      helm('rollback app --wait')
    })
    expect(warnings).toEqual([])
    expect(listAssumed(cluster)).toEqual(['Job/default/certs Secret/default/tls'])
    expect(cluster.get('events').filter(({ reason }) => reason === 'FailedMount')).toEqual([])
  })

  test.each([
    ['a missing right', [...toHooks([...createRights([NAMING_RULE]), createWriterJob()]), createGate()]],
    [
      'a right that arrives after the hook',
      [...toHooks([writer[0], writer[3]] as ApiObject[]), ...writer.slice(1, 3), createGate()],
    ],
    [
      'a right that arrives after a hook that is kept',
      [
        ...toHooks(writer.slice(0, 1)),
        withMetadata(createWriterJob(), { annotations: { 'helm.sh/hook': 'pre-install' } }),
        ...writer.slice(1, 3),
        createGate(),
      ],
    ],
    ['a misspelled mount', [...toHooks(writer), createGate('tsl')]],
    ['a hook that runs too late', [...toHooks(writer, 'post-install'), createGate()]],
  ])('%s fails', (_, objects) => {
    expect(() => booted.fork().helm(release(...objects))).toThrow(/secret "(tls|tsl)" not found/)
  })
})

test('a replay repeats the write', () => {
  const cluster = start(createWriterJob())
  cluster.run('30s')
  const replayed = cluster.rewind('-1s')
  expect(replayed.exists('secrets', 'tls')).toBe(true)
  expect(listAssumed(replayed)).toEqual(listAssumed(cluster))
})
