/** Harm comes before its cause, and the rules that name the cause are independent of each other. */
import { describe, expect, test } from 'vitest'
import { deriveRandom } from '#actor-model/contract'
import { resolveCheckSettings } from '#runtime/cluster/config/check-settings'
import { readApplication } from '#runtime/cluster/install/read-manifests'
import { type DeployedApplication, deployApplication } from '#runtime/manifest-check/deployed-application'
import { planExperiments, runExperiment } from '#runtime/manifest-check/experiments/index'
import { resolveObservation } from '#runtime/manifest-check/resolve'
import { FINDINGS_PAGE, RULES } from '#runtime/manifest-check/rules/index'
import { createCluster, defineExperiment, type Manifest } from '#runtime/public-api/index'
import {
  type CheckManifestsOptions,
  checkManifests,
  type ExperimentName,
  type ManifestCheckReport,
} from '#runtime/public-api/testing'
import { autoscaler, budget, script, service, slow, statefulSet, web } from '#test/support/fixtures/manifest-check'
import { IS_SOAK } from '#test/support/soak'

const SMALL: CheckManifestsOptions = { verify: false, timeout: '1m', cluster: { nodes: 1, zones: 1 } }
const check = (manifests: Manifest[], experiment: ExperimentName, options: CheckManifestsOptions = {}) =>
  checkManifests(manifests, { ...SMALL, experiments: [experiment], ...options })
const listCauses = ({ findings }: ManifestCheckReport) =>
  findings.filter(({ status }) => status !== 'existing').map(({ severity, cause }) => `${severity} ${cause}`)
const listMeasurements = ({ measurements }: ManifestCheckReport) =>
  measurements.map(({ message }) => message).join('\n')
const TWO_NODES = { cluster: { nodes: 2, zones: 2 } }

describe('the table of rules', () => {
  test.runIf(IS_SOAK)('gives the same result in any order', () => {
    const named = (name: string, workload: ReturnType<typeof web>) =>
      JSON.parse(JSON.stringify(workload).replaceAll('"web"', `"${name}"`)) as Manifest
    const manifests = [
      web({ strategy: { type: 'Recreate' } }, {}, { lifecycle: undefined }),
      service(),
      budget({ maxUnavailable: 0 }),
      named('killed', web({ replicas: 1 }, {}, { livenessProbe: { tcpSocket: { port: 81 }, periodSeconds: 2 } })),
      named('crashing', web({ replicas: 1 }, {}, { ...script('sleep 3; exit 1'), envFrom: [] })),
      named(
        'unset',
        web({ replicas: 1 }, {}, { envFrom: [{ secretRef: { name: 'a' } }, { secretRef: { name: 'b' } }] }),
      ),
    ]
    const cluster = createCluster({ nodes: 2 })
    const settings = resolveCheckSettings({ timeout: '40s', lookAhead: 0 })
    const deployed = deployApplication(
      cluster,
      readApplication(manifests, cluster, {}),
      settings,
      {},
    ) as DeployedApplication
    const causes = new Set<string>()
    for (const job of planExperiments(deployed, ['deploy', 'rollout', 'drain'])) {
      const { observation } = runExperiment(deployed, job)
      if (observation === undefined) continue
      const expected = resolveObservation(observation)
      for (const { cause } of expected.violations) causes.add(cause)
      for (const seed of [1, 2, 3, 4, 5]) {
        const shuffled = RULES.toSorted((a, b) => deriveRandom(seed, a.id) - deriveRandom(seed, b.id))
        expect(resolveObservation(observation, shuffled)).toEqual(expected)
      }
      // Without any rule, the harm is still reported.
      const unexplained = resolveObservation(observation, []).violations.map(({ cause }) => cause)
      expect(new Set(unexplained)).toEqual(new Set(expected.harms.length > 0 ? ['unexplained'] : []))
    }
    expect([...causes]).toEqual(
      expect.arrayContaining(['liveness-probe', 'crash', 'missing-configuration', 'update-strategy', 'no-disruptions']),
    )
  })
})

describe('a Deployment that is a Helm hook', () => {
  const release = (image: string, annotations: Record<string, string>) => {
    const deployment = web({}, {}, { ...slow, image })
    return [{ ...deployment, metadata: { name: 'web', annotations } }, service()]
  }
  const hook = { 'helm.sh/hook': 'post-install,post-upgrade' }

  test.runIf(IS_SOAK)('fails the upgrade, although the base is a hook too', () => {
    const report = check(release('shop/web:2', hook), 'upgrade', { base: release('shop/web:1', hook) })
    expect(listCauses(report)).toEqual(['error recreated'])
    expect(report.findings[0]).toMatchObject({ harm: 'downtime', reference: `${FINDINGS_PAGE}#recreated` })
    expect(listCauses(check(release('shop/web:2', {}), 'upgrade', { base: release('shop/web:1', {}) }))).toEqual([])
  })

  test('is not blamed on the placement of its pods', () => {
    expect(listCauses(check(release('shop/web:1', hook), 'reapply'))).toEqual(['error recreated'])
  })
})

test('downtime in the upgrade is new, unless a restart of the base has it too', () => {
  const release = (image: string, spec = {}) => [web(spec, {}, { image }), service()]
  const recreate = { strategy: { type: 'Recreate' } }
  const upgrade = (base: Manifest[]) => check(release('shop/web:2', recreate), 'upgrade', { base })
  expect(listCauses(upgrade(release('shop/web:1', { strategy: { rollingUpdate: { maxSurge: 1 } } })))).toEqual([
    'error update-strategy',
  ])
  expect(upgrade(release('shop/web:1', recreate)).findings).toMatchObject([
    { cause: 'update-strategy', status: 'existing' },
  ])
})

test.runIf(IS_SOAK)('an outage that is still going on at the end exceeds any limit', () => {
  const manifests = [withVolume(statefulSet({ replicas: 1 })), service()]
  const { status, findings } = check(manifests, 'node-loss', { ...TWO_NODES, maxOutage: '1h' })
  expect(status).toBe('failed')
  expect(findings).toMatchObject([{ cause: 'long-outage', message: expect.stringContaining('not recovered after') }])
  expect(listMeasurements(check(manifests, 'node-loss', TWO_NODES))).toContain('not recovered after')
})

function withVolume(set: ReturnType<typeof statefulSet>) {
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
  return { ...set, spec: { ...set.spec, volumeClaimTemplates: [{ metadata: { name: 'data' }, spec }] } }
}

test.each([
  ['nothing more', [], {}, []],
  ['a budget', [budget()], {}, ['warning single-replica']],
  ['an autoscaler', [autoscaler('web')], {}, ['warning single-replica']],
  ['a surge', [], { strategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } } }, ['warning single-replica']],
])('one replica with a promise of %s', (_, others, spec, causes) => {
  const deployment = web({ replicas: 1, ...spec }, {}, { resources: { requests: { cpu: '10m' } } })
  const report = check([deployment, service(), ...others], 'pod-loss')
  expect(listCauses(report)).toEqual(causes)
  expect(listMeasurements(report).includes('it has one replica')).toBe(causes.length === 0)
  expect(report.workloads[0]?.results['pod-loss']).toBe(causes.length === 0 ? 'down' : 'warning')
})

test.runIf(IS_SOAK)('one replica that its rolling update deletes first is not told to scale', () => {
  const strategy = { rollingUpdate: { maxSurge: 1, maxUnavailable: 1 } }
  expect(listCauses(check([web({ replicas: 1, strategy }), service()], 'rollout'))).toEqual(['warning update-strategy'])
})

test.runIf(IS_SOAK)('a missing key is reported with the nearest one', () => {
  const env = [{ name: 'A', valueFrom: { secretKeyRef: { name: 'db', key: 'password' } } }]
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'db' },
    stringData: { 'db-password': 'x', user: 'y' },
  }
  const [finding] = check([web({}, {}, { env }), secret], 'deploy').findings
  expect(finding?.evidence[0]).toBe('There is no key password of Secret db; the nearest name is db-password')
})

test('changes to probes and to paths on the node are listed as not tested', () => {
  const release = (path: string, failureThreshold: number) => [
    web(
      {},
      { volumes: [{ name: 'data', hostPath: { path } }] },
      {
        volumeMounts: [{ name: 'data', mountPath: '/data' }],
        livenessProbe: { tcpSocket: { port: 80 }, failureThreshold },
      },
    ),
  ]
  expect(check(release('/b', 3), 'deploy', { base: release('/a', 30) }).changes[0]?.differences).toEqual([
    'livenessProbe.failureThreshold changes from 30 to 3',
    'volumes[data].hostPath.path changes from /a to /b',
  ])
})

test.each([
  ['OrderedReady', 'status', ['warning ordered-start']],
  ['OrderedReady', 'ping', []],
  ['Parallel', 'status', []],
])('members that find each other and keep data, with %s and the probe %s', (podManagementPolicy, verb, causes) => {
  const members = web(
    {},
    {},
    {
      image: 'rabbitmq',
      volumeMounts: [{ name: 'data', mountPath: '/var/lib/rabbitmq' }],
      readinessProbe: { exec: { command: ['broker', verb] }, periodSeconds: 2 },
    },
  )
  const set = withVolume(
    statefulSet({ podManagementPolicy, serviceName: 'web', template: Object(members.spec).template }),
  )
  const report = check([set, service({ clusterIP: 'None', publishNotReadyAddresses: true })], 'pod-loss')
  expect(listCauses(report)).toEqual(causes)
  for (const { message } of report.findings) expect(message).toMatch(/^fails if a pod waits for its peers/)
})

test.each([
  ['no-dependents', [web({ strategy: { type: 'Recreate' } })], 'bad-release', {}, 'nothing depends on it'],
  [
    'scale-limit',
    [web({}, {}, { resources: { requests: { cpu: '1500m' } } })],
    'scale',
    { allowUntested: true },
    '(capacity)',
  ],
  [
    'lost-capacity',
    [web({}, {}, { resources: { requests: { cpu: '2500m' } } })],
    'node-loss',
    TWO_NODES,
    '(capacity); this is only informational because the check guessed',
  ],
])('%s is informational', (_, manifests, experiment, options, text) => {
  const report = check(manifests, experiment, options)
  expect(listCauses(report)).toEqual([])
  expect(listMeasurements(report)).toContain(text)
})

test("lost capacity is a warning on the user's nodes", () => {
  const large = web({}, {}, { resources: { requests: { cpu: '2500m' } } })
  const report = check([large], 'node-loss', { cluster: { nodes: 0, nodePools: [{ name: 'a', size: 2 }] } })
  expect(listCauses(report)).toEqual(['warning capacity'])
})

test('the advice names the lost zone to which a selector pins the replicas', () => {
  const pinned = web({}, { nodeSelector: { 'topology.kubernetes.io/zone': 'zone-a' } })
  expect(check([pinned], 'zone-loss', TWO_NODES).findings).toMatchObject([
    { cause: 'node-selection', fix: expect.stringContaining('pins all replicas to zone-a') },
  ])
})

test.each([
  ['leaves it at zero', 0, ['error scaled-to-zero']],
  ['scales it up again', 2, ['error unexplained']],
])("downtime in a user's experiment that %s gets no default cause", (_, replicas, causes) => {
  const experiment = defineExperiment({
    name: 'off',
    disrupt({ cluster }) {
      cluster.kubectl.scale('deployment/web', 0)
      cluster.run('20s')
      cluster.kubectl.scale('deployment/web', replicas)
    },
  })
  expect(listCauses(check([web(), service()], 'off', { customExperiments: [experiment] }))).toEqual(causes)
})

test.each([
  [
    '/var/lib/postgresql/data/pgdata',
    ['Mount the claim at /var/lib/postgresql/data, after copying the data of the running pods.'],
  ],
  ['/var/lib/postgresql/pgdata', []],
])("a claim above the image's own volume, with PGDATA %s", (value, fixes) => {
  const database = {
    image: 'postgres:17',
    ports: [{ containerPort: 5_432 }],
    readinessProbe: { tcpSocket: { port: 5_432 } },
    env: [
      { name: 'PGDATA', value },
      { name: 'POSTGRES_PASSWORD', value: 'example' },
    ],
    volumeMounts: [{ name: 'data', mountPath: '/var/lib/postgresql' }],
  }
  const volumeClaimTemplates = [
    {
      metadata: { name: 'data' },
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
    },
  ]
  const template = Object(web({}, {}, database).spec).template
  const { findings } = check([statefulSet({ replicas: 1, template, volumeClaimTemplates })], 'pod-loss')
  expect(findings.filter(({ cause }) => cause === 'data-not-persisted').map(({ fix }) => fix)).toEqual(fixes)
})
