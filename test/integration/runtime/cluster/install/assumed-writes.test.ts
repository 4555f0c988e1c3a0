import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, describe, expect, test } from 'vitest'
import { runCommand } from '#cli/commands/run'
import type { ApiObject } from '#protocol/objects'
import { replayRecording } from '#runtime/actor-system/replay/record'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { checkManifests } from '#runtime/public-api/testing'
import { runTest } from '#runtime/testing/engine/run'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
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
import { sampleRows } from '#test/support/soak'

const booted = createCluster({ nodes: 1, images: [{ image: 'acme/reader', creates: [] }] })
const directory = createTempDirectory()

const SECRET: ApiObject & { stringData: object } = {
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'tls' },
  stringData: { crt: 'real' },
}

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
  ['an operator that has the name only in a path', false, createOperator({ ...WRITER, args: ['--dir=/etc/tls'] })],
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
  const secret = cluster.get('secrets', 'tls')
  expect(secret).toBeDefined()
  for (const copy of [fork, cluster.rewind('-29s')]) {
    copy.run('30s')
    expect(copy.get('secrets', 'tls')).toEqual(secret)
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
  expect(listAssumed(cluster)).toEqual(['Job/default/certs Secret/default/tls with the key crt'])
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
    else cluster.kubectl('apply -f - --server-side', { stdin: objects })
    cluster.waitForReady()
  })
  const fix = expect.stringContaining(`"creates: ${kind.toLowerCase()}/tls/auth"`)
  expect(warnings).toMatchObject([{ id: `written-object:${kind}/default/tls`, details: [expect.any(String), fix] }])
})

const MIGRATION = createWriterJob({ ...WRITER, args: ['migrate'], env: [{ name: 'DB_NAME', value: 'tls' }] })
const STRAY_NAME_WARNING = {
  id: 'written-object:Secret/default/tls',
  details: [expect.any(String), expect.stringContaining('something else')],
}

test.each([
  ['warns', [CREATE_RULE], [STRAY_NAME_WARNING]],
  ['is trusted if resourceNames has it', [CREATE_RULE, NAMING_RULE], []],
])('under apply, a hook that has the name for its database %s', (_, rules, expected) => {
  const { warnings } = run((cluster) => {
    cluster.apply([...toHooks([...createRights(rules), MIGRATION]), createGate()])
    cluster.waitForReady()
  })
  expect(warnings).toMatchObject(expected)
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
    expect(listAssumed(cluster)).toEqual(
      ['ca', 'crt'].map((key) => `Job/default/certs Secret/default/tls with the key ${key}`),
    )
    expect(cluster.get('events').filter(({ reason }) => reason === 'FailedMount')).toEqual([])
  })

  test.each([
    ['the installation', MIGRATION, createGate(), [STRAY_NAME_WARNING]],
    ['only an upgrade', MIGRATION, createWorkload('web'), [STRAY_NAME_WARNING]],
    ['only an upgrade', createWriterJob(), createWorkload('web'), []],
  ])('when %s needs the Secret, only a hook with a stray name warns (%#)', (_, hook, first, expected) => {
    const hooks = toHooks([...createRights(), hook], 'pre-install')
    const { warnings } = run(({ helm }) => {
      for (const workload of [first, createGate()]) helm(release(...hooks, workload))
    })
    expect(warnings).toMatchObject(expected)
  })

  test.each([
    ['needs another key', [createGate('tls', 'ca')]],
    ['has the Secret itself', [createGate(), SECRET]],
  ])('after a failed hook, a corrected chart that %s is installed', (_, objects) => {
    const cluster = booted.fork()
    const failing = [...createRights(), createWriterJob(WRITER, {}, 'exitAfter: 1s, exitCode: 1')]
    expect(() => cluster.helm(release(...toHooks(failing), createGate()))).toThrow(/pre-install/)
    cluster.helm('uninstall app')
    cluster.kubectl('delete job certs')
    expect(cluster.exists('secrets', 'tls')).toBe(false)
    cluster.helm(release(...toHooks(writer), ...objects))
    expect(cluster.release('app').ready).toBe(true)
    expect(listAssumed(cluster).length > 0).toBe(!objects.includes(SECRET))
  })

  test('a deleted Secret returns only when its hook runs again', () => {
    const cluster = booted.fork()
    const command = release(...toHooks(writer, 'pre-install'), createGate())
    cluster.helm(command)
    cluster.kubectl('delete secret tls')
    cluster.helm(command)
    cluster.helm('uninstall app --wait')
    expect(cluster.exists('secrets', 'tls')).toBe(false)
    cluster.helm(command)
    expect(cluster.exists('secrets', 'tls')).toBe(true)
  })

  const [account, role, binding, job] = writer as [ApiObject, ApiObject, ApiObject, ApiObject]
  const withArgs = (...args: string[]) => [...createRights(), createWriterJob({ ...WRITER, args })]
  const misbound = { ...binding, subjects: [{ kind: 'ServiceAccount', name: 'certs', namespace: 'other' }] }
  const keptJob = withMetadata(job, { annotations: { 'helm.sh/hook': 'pre-install' } })

  test.each([
    ['a missing right', toHooks([...createRights([NAMING_RULE]), job]), 'default/certs create secrets there. If'],
    ['a missing Role', toHooks([account, binding, job]), '"certs" not found'],
    ['a wrong binding', toHooks([account, role, misbound, job]), 'RoleBinding certs binds other/certs'],
    [
      'a missing token',
      toHooks([...createRights(), createWriterJob(WRITER, { automountServiceAccountToken: false })]),
      'has no token',
    ],
    ['a right that arrives after the hook', [...toHooks([account, job]), role, binding], 'only after it had ended'],
    [
      'a right that arrives after a hook that is kept',
      [...toHooks([account]), keptJob, role, binding],
      'only after it had ended',
    ],
    ['a hook that runs too late', toHooks(writer, 'post-install'), 'a post-install hook'],
    ['another namespace', toHooks(withArgs('tls', '--namespace=kube-system')), 'with the namespace kube-system'],
    ['an operator without the right', [account, createOperator(WRITER)], 'no role lets'],
    ['a misspelled name', toHooks(withArgs('--host=tls,tls.default.svc', '--secret-name=tsl')), 'without that name'],
    [
      'a hook that only prints the name',
      toHooks([...createRights(), createWriterJob(createScript('echo tls'))]),
      '`creates`',
    ],
  ])('%s fails', (_, objects, hint) => {
    const { details = [] } = booted.fork().helm.attempt(release(...objects, createGate()))
    expect(details.at(-2)).toContain('secret "tls" not found')
    expect(details.at(-1)).toContain(hint)
  })

  test('a denied hook is told of its late Role', () => {
    const script = createWriterJob(createScript('kubectl create secret generic tls'))
    const command = release(...toHooks([account, binding, script]), role)
    expect(() => booted.fork().helm(command)).toThrow('Exceeded\n  The hook needs Role/default/certs, which')
  })

  test.each(
    sampleRows(
      [
        ['the name and the right', true, writer],
        ['another name', false, withArgs('tsl')],
        ['another namespace', false, withArgs('kube-system/tls')],
        ['no right', false, [account, job]],
      ],
      2,
    ),
  )('a hook that had %s has written what an upgrade first mounts: %s', (_, isWritten, first) => {
    const cluster = booted.fork()
    cluster.helm(release(...toHooks(first, 'pre-install'), createWorkload('web')))
    const { exitCode } = cluster.helm.attempt(release(...toHooks(writer, 'pre-install'), createGate()))
    expect(exitCode === 0).toBe(isWritten)
  })
})

test('a replay of the serialized recording gives the same objects and assumptions', () => {
  const cluster = start(createWriterJob())
  cluster.run('30s')
  const replayed = cluster.history.rewindToStart()
  replayRecording(replayed.system, JSON.parse(JSON.stringify(cluster.recording)))
  expect(replayed.exists('secrets', 'tls')).toBe(true)
  for (const resource of ['secrets', 'pods', 'events'] as const)
    expect(replayed.get(resource)).toEqual(cluster.get(resource))
  expect(replayed.assumptions).toEqual(cluster.assumptions)
})

test.each([
  ['placeholder', []],
  ['Secret', [SECRET]],
])('a Job that has ended does not restore a deleted %s until it runs again', (_, objects) => {
  const cluster = start(...objects, createWriterJob())
  cluster.run('20s')
  for (const [deleted, isRestored] of [
    ['secret tls', false],
    ['job certs', true],
  ] as const) {
    cluster.kubectl(`delete ${deleted}`)
    cluster.apply([createWriterJob(), createGate()])
    cluster.run('20s')
    expect(cluster.exists('secrets', 'tls')).toBe(isRestored)
  }
})

test('a new key leaves the values that the test has set', () => {
  const cluster = start(createWriterJob())
  cluster.run('20s')
  cluster.kubectl('apply -f -', { stdin: [SECRET] })
  cluster.apply([createWriterJob(), createGate(), withMetadata(createGate('tls', 'ca'), { name: 'second' })])
  cluster.run('5s')
  expect(cluster.get('secrets', 'tls')?.data).toEqual({ crt: btoa('real'), ca: btoa('placeholder') })
})

test('orrery run warns of a writer that is no hook', async () => {
  const file = join(directory, 'app.json')
  const items = [...createRights(), createOperator(WRITER), createGate()]
  writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
  const { out, err } = await runCliCommand(runCommand(), file, '--nodes', '1')
  expect(out + err).toContain('Secret/default/tls was missing, so the simulator assumed')
})

test.each([
  ['a hook', 'deploy', toHooks([...createRights(), createWriterJob()]), false],
  ['a hook', 'upgrade', toHooks([...createRights(), createWriterJob()]), false],
  ['an operator', 'deploy', [...createRights(), createOperator(WRITER)], true],
] as const)('the manifest check trusts only hooks: %s in the experiment %s', (_, experiment, writer, isReported) => {
  const web = createWorkload('web')
  const { findings } = checkManifests([web, ...writer, createGate()], {
    verify: false,
    timeout: '30s',
    lookAhead: 0,
    cluster: { nodes: 1, zones: 1 },
    experiments: [experiment],
    ...(experiment === 'upgrade' && { base: [web] }),
  })
  expect(findings.map(({ cause }) => cause)).toEqual(isReported ? ['missing-configuration'] : [])
})
