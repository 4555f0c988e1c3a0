import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { loadConfig } from '#cli/public-api/node'
import { MATCHER } from '#cli/public-api/vitest/front-end'
import { READINESS_TEST } from '#cli/testing/runs/readiness-front-end'
import { listPathScenarios } from '#cli/testing/test-files/model-scenarios'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { MANIFEST_CHECK } from '#runtime/manifest-check/front-end'
import { checkManifests, runModel } from '#runtime/public-api/testing'
import type { FrontEnd } from '#runtime/testing/engine/front-end'
import { runTest } from '#runtime/testing/engine/run'
import { runTaskSync } from '#runtime/testing/engine/task'
import { addWarnings, judge, type Verdict } from '#runtime/testing/engine/verdict'
import { SCENARIO } from '#runtime/testing/scenario/front-end'
import { type RunScenarioOptions, runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { createTempDirectory } from '#test/support/cli'
import { deployed, runBody } from '../fixtures.ts'

const ROUTE = 'create ingress shop --class traefik --rule=shop.example.com/=web:80'
const EXPOSE = 'expose deployment web --port 80'
const WARNING = 'broken-reference:Ingress/default/shop'

const listIds = ({ warnings }: Verdict) => warnings.map(({ id }) => id)
const play = (commands: readonly string[], options?: RunScenarioOptions) =>
  runBody(
    (s) => {
      for (const command of commands) s.kubectl(command)
      s.assert.ok(true)
    },
    { lookAhead: 0, ...options },
  )

test('the warning names the object, and does not fail the test', () => {
  const verdict = play([ROUTE, `${EXPOSE} --name shop-web`])
  expect(verdict).toMatchObject({ status: 'passed', warnings: [{ id: WARNING, object: 'Ingress/default/shop' }] })
})

test.each([
  ['a target that comes later', [ROUTE, EXPOSE], []],
  ['a target that is deleted', [EXPOSE, ROUTE, 'delete service/web deployment/web'], []],
  ['a broken object that is deleted', [ROUTE, 'delete ingress shop'], [WARNING]],
  [
    'a change that breaks a reference',
    [EXPOSE, 'set env deployment/web DB_HOST=web', 'set env deployment/web DB_HOST=wbe'],
    ['broken-reference:Deployment/default/web'],
  ],
  [
    'a reference that is corrected',
    [EXPOSE, 'set env deployment/web DB_HOST=wbe', 'set env deployment/web DB_HOST=web'],
    [],
  ],
])('the warnings for %s', (_, commands, expected) => {
  const verdict = play(commands)
  expect(verdict.status).toBe('passed')
  expect(listIds(verdict)).toEqual(expected)
})

describe('a Service that several objects miss', () => {
  const commands = [
    'create deployment api --image nginx',
    'set env deployment/api deployment/web DB_HOST=db DB_URL=postgres://db:5432/shop',
    'create ingress shop --class traefik --rule=shop.example.com/=db:80',
    'set env deployment/web CACHE_HOST=cache',
  ]

  test('gives one warning, which names the others', () => {
    const [db, cache, ...rest] = play(commands).warnings
    expect(db?.id).toBe(WARNING)
    expect(db?.message).toMatch(/ The same Service is missing for Deployment.default.api, Deployment.default.web.$/)
    expect(cache?.message).toMatch(/^Deployment.default.web names cache /)
    expect(rest).toEqual([])
  })

  test('is still reported for the others if one of them has another level', () => {
    const verdict = play(commands, {
      warnings: { [WARNING]: 'off', 'broken-reference:Deployment/default/web': 'fail' },
    })
    expect(listIds(verdict)).toEqual(['broken-reference:Deployment/default/api'])
    expect(verdict.failures.map(({ object }) => object)).toEqual(['Deployment/default/web', 'Deployment/default/web'])
  })
})

test('a deleted target counts after etcd has compacted it away', () => {
  const verdict = runBody((s) => {
    for (const command of [EXPOSE, ROUTE, 'delete service web']) s.kubectl(command)
    const { revision, reader } = s.cluster
    s.cluster.etcd.compact()
    s.assert.ok(Number(reader.store?.compactRevision) >= revision)
  })
  expect(verdict).toMatchObject({ status: 'passed', warnings: [] })
})

test('hours after everything was deleted, only the reference that never resolved is reported', () => {
  const verdict = runBody((s) => {
    const create = [EXPOSE, ROUTE, 'create secret generic db --from-literal URL=postgres://db/shop']
    for (const command of [...create, 'set env deployment/web --from secret/db', 'delete service web'])
      s.kubectl(command)
    s.run('1h')
    s.kubectl('delete deployments,ingresses,secrets --all')
    const { revision, reader } = s.cluster
    s.run('3h')
    s.assert.ok(Number(reader.store?.compactRevision) >= revision)
  })
  expect(verdict).toMatchObject({ status: 'passed', warnings: [{ id: 'broken-reference:Deployment/default/web' }] })
})

test('the warning of an optional host says how to turn it off', () => {
  const commands = ['set env deployment/web AI_URL=http://ai:5001/']
  const id = 'broken-reference:Deployment/default/web'
  const advice = "If the program works without the host, set this warning's ID to 'off' in the option warnings."
  expect(play(commands).warnings).toMatchObject([
    { id, details: expect.arrayContaining([expect.stringContaining(advice)]) },
  ])
  expect(play(commands, { warnings: { [id]: 'off' } }).warnings).toEqual([])
})

test.each([
  ['a dump are not checked', [{ apiVersion: 'v1', kind: 'Node', metadata: { name: 'a' } }], [WARNING]],
  ['another cluster are checked', [], ['broken-reference:Service/default/old', WARNING]],
])('the initial objects of %s', (_, nodes, expected) => {
  const spec = { selector: { app: 'old' }, ports: [{ port: 80 }] }
  const service = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'old', namespace: 'default' }, spec }
  const list = { apiVersion: 'v1', kind: 'List', metadata: { name: '' }, items: [...nodes, service] }
  const cluster = createCluster({ nodes: nodes.length, objects: [list] })
  expect(listIds(play([ROUTE], { cluster }))).toEqual(expected)
})

test('a failed test has the warning too', () => {
  expect(play([ROUTE, 'get service web'])).toMatchObject({ status: 'failed', warnings: [{ id: WARNING }] })
})

test('the option warnings selects it by its object', () => {
  expect(play([ROUTE], { warnings: { '*': 'off', [WARNING]: 'fail' } }).failures).toMatchObject([{ id: WARNING }])
  expect(play([ROUTE], { warnings: { [WARNING]: 'off' } }).warnings).toEqual([])
})

test.each<[string, FrontEnd, string[]]>([
  ['orrery run', READINESS_TEST, [WARNING]],
  ['a scenario', SCENARIO, [WARNING]],
  ['the manifest check', MANIFEST_CHECK, []],
  ['a matcher', MATCHER, []],
])('the warnings of %s', (_, frontEnd, expected) => {
  const { result } = runTest(deployed.fork(), ({ cluster }) => void cluster.kubectl(ROUTE), {}, frontEnd)
  expect(listIds(judge([result]))).toEqual(expected)
})

test('the add-ons have no broken reference, and leave the class of an Ingress to the platform', () => {
  const cluster = createCluster({ nodes: 1, ingress: true, metricsServer: true, cni: 'calico' })
  expect(play(['create deployment web --image nginx', EXPOSE, ROUTE], { cluster })).toMatchObject({
    status: 'passed',
    warnings: [],
  })
})

test.each([
  ['one path creates the target', EXPOSE, []],
  ['no path does', `${EXPOSE} --name other`, [WARNING]],
])('the warnings of a model in which %s', async (_, command, expected) => {
  const routed = deployed.fork()
  routed.kubectl(ROUTE)
  const model = {
    machine: createMachine({
      initial: 'routed',
      states: { routed: { on: { remove: 'removed', expose: 'exposed' } }, removed: {}, exposed: {} },
    }),
    setup: () => routed.fork(),
    events: { remove: (c: Cluster) => c.kubectl('delete ingress shop'), expose: (c: Cluster) => c.kubectl(command) },
    states: {
      routed: (c: Cluster) => c.exists('ingress', 'shop'),
      removed: (c: Cluster) => !c.exists('ingress', 'shop'),
      exposed: (c: Cluster) => c.get('services', { namespace: 'default' }).length === 2,
    },
    stableFor: 1_000,
    lookAhead: 0,
  }
  expect(listIds(await runModel(model))).toEqual(expected)

  // With an operator, each path is a test of its own, and the last one has the warning.
  const idsByPath = listPathScenarios(model).map((path) => {
    const { result } = runTaskSync(path.createSystemUnderTest(() => undefined).run({}))
    return listIds(addWarnings(judge([result]), path.finishPath([result]), undefined))
  })
  expect(idsByPath).toEqual([[], [], expected])
})

test('a Service whose named targetPort no pod declares gets the warning', () => {
  const { warnings } = runScenario(
    scenario('named port', { nodes: 1 }, ({ kubectl, waitForReady }) => {
      kubectl('create deployment web --image=nginx --port=80')
      kubectl('expose deployment web --port=80 --target-port=http')
      waitForReady()
    }),
  )
  expect(warnings).toMatchObject([
    { id: 'broken-reference:Service/default/web', message: expect.stringContaining('the targetPort "http"') },
  ])
})

describe('names and selectors', () => {
  const policy = (name: string, app: string) => ({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name },
    spec: { podSelector: { matchLabels: { app } } },
  })
  const getPolicyWarnings = ({ warnings }: Verdict) => warnings.filter(({ id }) => id.startsWith('broken-reference'))
  const applyPolicy = (commands: readonly string[]) =>
    runTest(
      deployed.fork(),
      ({ cluster }) => {
        cluster.apply([policy('api', 'api')])
        for (const command of commands) cluster.kubectl(command)
      },
      { lookAhead: 0 },
      SCENARIO,
    ).result

  test('a selector is reported unless a pod has matched it, later in the run or in another run', () => {
    const [without, later] = [applyPolicy([]), applyPolicy(['create deployment api --image nginx'])]
    expect(getPolicyWarnings(judge([without]))).toMatchObject([
      { message: 'NetworkPolicy/default/api: its podSelector selects app=api, which matches nothing.' },
    ])
    expect(getPolicyWarnings(judge([later]))).toEqual([])
    expect(getPolicyWarnings(judge([without, later]))).toEqual([])
  })

  test('a misspelt class has one warning, whether or not the test has an IngressClass', () => {
    const commands = [EXPOSE, ROUTE.replace('traefik', 'treafik')]
    expect(play(commands).warnings).toMatchObject([{ message: expect.stringContaining('traefik seems to be meant') }])
    const cluster = deployed.fork()
    cluster.apply(
      '{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: traefik}, spec: {controller: a.io/b}}',
    )
    expect(play(commands, { cluster }).warnings).toMatchObject([{ message: expect.stringContaining('never existed') }])
  })

  test('only the problem that the baseline accepts stays quiet', async () => {
    const folder = createTempDirectory()
    const accept = (text: string) => writeFileSync(join(folder, 'orrery.baseline.yaml'), text)
    writeFileSync(join(folder, 'orrery.config.yaml'), 'nodes: 1\n')
    const entry =
      '{object: NetworkPolicy/default/a, cause: unmatched-selector, detail: podSelector app=old, experiments: [deploy]}'
    const listWarned = async (app: string) => {
      const verdict = runScenario(
        scenario('policies', await loadConfig(folder), ({ cluster, kubectl, assert }) => {
          kubectl('create deployment web --image nginx --replicas 0')
          cluster.apply([policy('a', app)])
          assert.ok(true)
        }),
        { lookAhead: 0 },
      )
      return getPolicyWarnings(verdict).map(({ object }) => object)
    }
    accept(`format: 1\nexperiments: [deploy]\nwarnings: [${entry}]\n`)
    expect(await listWarned('old')).toEqual([])
    expect(await listWarned('new')).toEqual(['NetworkPolicy/default/a'])
    accept('format: [')
    expect(await listWarned('old')).toEqual(['NetworkPolicy/default/a'])
  })
})

test('a test and the check both warn of a new cloud disk that its user cannot write to', () => {
  const manifests = `
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: a}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
apiVersion: v1
kind: Pod
metadata: {name: a}
spec:
  securityContext: {runAsUser: 7}
  volumes: [{name: v, persistentVolumeClaim: {claimName: a}}]
  containers: [{name: a, image: shop/notes:1, volumeMounts: [{name: v, mountPath: /v}]}]`
  const cluster = { nodes: 1, zones: 1, cloud: 'aws' } as const
  const starts = scenario('starts', { ...cluster, manifests }, ({ waitForReady }) => void waitForReady())
  expect(runScenario(starts, { lookAhead: 0 })).toMatchObject({
    status: 'passed',
    warnings: [{ id: 'unwritable-disk:Pod/default/a' }],
  })
  const { findings } = checkManifests(manifests, { cluster, experiments: ['deploy'], verify: false, lookAhead: 0 })
  expect(findings).toMatchObject([{ cause: 'unwritable-disk', severity: 'warning' }])
})

test('a test does not take an exported volume or a restored snapshot for a new disk', () => {
  const size = 'accessModes: [ReadWriteOnce], storageClassName: disk'
  const claim = (name: string, spec: string) =>
    `{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: ${name}}, spec: {${size}, resources: {requests: {storage: 1Gi}}, ${spec}}}`
  const manifests = `
{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: disk}, provisioner: ebs.csi.aws.com}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: pvc-1, annotations: {pv.kubernetes.io/provisioned-by: ebs.csi.aws.com}}
spec: {${size}, capacity: {storage: 1Gi}, csi: {driver: ebs.csi.aws.com, volumeHandle: vol-1}}
---
${claim('a', 'volumeName: pvc-1')}
---
${claim('b', 'dataSource: {apiGroup: snapshot.storage.k8s.io, kind: VolumeSnapshot, name: old}')}
---
apiVersion: v1
kind: Pod
metadata: {name: a}
spec:
  securityContext: {runAsUser: 7}
  volumes: [{name: a, persistentVolumeClaim: {claimName: a}}, {name: b, persistentVolumeClaim: {claimName: b}}]
  containers: [{name: a, image: shop/notes:1, volumeMounts: [{name: a, mountPath: /a}, {name: b, mountPath: /b}]}]`
  const starts = scenario('starts', { nodes: 1, zones: 1, cloud: 'aws' }, ({ cluster, waitForReady }) => {
    cluster.apply(manifests)
    waitForReady()
  })
  expect(runScenario(starts, { lookAhead: 0 })).toMatchObject({ status: 'passed', warnings: [] })
})
