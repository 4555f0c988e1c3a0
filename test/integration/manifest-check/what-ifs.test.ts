/** The what-ifs, and the results that must not be overstated. */
import { describe, expect, test } from 'vitest'
import { ManifestCheck } from '#runtime/manifest-check/check-manifests'
import type { Manifest } from '#runtime/public-api/index'
import { type CheckManifestsOptions, checkManifests, type ExperimentName } from '#runtime/public-api/testing'
import {
  annotatePods,
  autoscaler,
  cronJob,
  object,
  pod,
  script,
  service,
  statefulSet,
  targeting,
  unknown,
  web,
  worker,
} from '#test/support/fixtures/manifest-check'
import { IS_SOAK, sampleRows } from '#test/support/soak'

const SMALL: CheckManifestsOptions = { verify: false, timeout: '30s', cluster: { nodes: 1, zones: 1 } }
const TWO_NODES = { cluster: { nodes: 2, zones: 2 } }
const CLOUD = { cluster: { nodes: 2, zones: 2, cloud: 'aws' }, timeout: '2m' } as const
const check = (manifests: Manifest[], experiment: ExperimentName = 'deploy', options: CheckManifestsOptions = {}) =>
  checkManifests(manifests, { ...SMALL, experiments: [experiment], ...options })
const profiled = (workload: ReturnType<typeof web>, profile: string) =>
  annotatePods(workload, { 'orrery.dev/behaviour': profile })
const whatIfFindings = (cause: string, fields = {}) => [
  { cause, severity: 'warning', message: expect.stringMatching(/^fails if /), ...fields },
]

const unprobed = web({}, {}, { ...unknown, readinessProbe: undefined })
const storage = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
const claim = object('v1', 'PersistentVolumeClaim', storage)
const mounting = (spec = {}) =>
  web(
    { replicas: 1, ...spec },
    { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'web' } }] },
    { volumeMounts: [{ name: 'v', mountPath: '/v' }] },
  )
const report = (container: object, app = 'web') => {
  const spec = { restartPolicy: 'Never', containers: [{ name: 'c', ...container }] }
  return cronJob('', { jobTemplate: { spec: { template: { metadata: { labels: { app } }, spec } } } })
}
const peers = (seeds: string) => ({
  ...web(
    { serviceName: 'web', podManagementPolicy: 'Parallel' },
    {},
    { ...unknown, args: [seeds], readinessProbe: { httpGet: { port: 80 } } },
  ),
  kind: 'StatefulSet',
})
const headless = (publishNotReadyAddresses = false) => service({ clusterIP: 'None', publishNotReadyAddresses })

describe('the what-if', () => {
  test.each<[string, ExperimentName, Manifest[], object[], CheckManifestsOptions?]>([
    ['a missing readiness probe', 'rollout', [unprobed, service()], whatIfFindings('missing-readiness-probe')],
    ['a ReadWriteOnce claim', 'rollout', [mounting(), claim], whatIfFindings('multi-attach'), TWO_NODES],
    [
      'a selected worker',
      'rollout',
      [web(), service(), worker({}, { image: 'shop/worker', ports: [{ containerPort: 9090 }] })],
      whatIfFindings('broad-selector', { workload: 'Deployment/default/worker' }),
    ],
    [
      'a selected CronJob',
      'deploy',
      [web(), service(), report({ image: 'shop/report' })],
      whatIfFindings('broad-selector', { workload: 'CronJob/default/web' }),
    ],
    [
      'a selected client of a well-known image',
      'deploy',
      [web(), service(), report({ image: 'nginx', command: ['backup'] })],
      whatIfFindings('broad-selector'),
    ],
    [
      'peers',
      'deploy',
      [peers('--join=web-0.web:80'), headless()],
      whatIfFindings('unpublished-peers', { object: 'Service/default/web' }),
    ],
  ])('finds %s', (_, experiment, manifests, findings, options) => {
    expect(check(manifests, experiment, options)).toMatchObject({ ok: true, findings })
  })

  test.runIf(IS_SOAK).each<[string, Manifest[]]>([
    ['a probe', [web({}, {}, unknown), service()]],
    ['a known start-up time', [profiled(unprobed, 'readyAfter: 10ms'), service()]],
    ['no Service', [unprobed]],
    ['Recreate', [mounting({ strategy: { type: 'Recreate' } }), claim]],
    [
      'a named target port',
      [web({}, {}, { ports: [{ name: 'http', containerPort: 80 }] }), targeting('http'), worker()],
    ],
    ['a CronJob with other labels', [web(), service(), report({ image: 'shop/report' }, 'report')]],
    ['published peers', [peers('--join=web-0.web:80'), headless(true)]],
    ['peers that start alone', [profiled(peers('--join=web-0.web:80'), 'readyAfter: 1s'), headless()]],
    ['a pod that names only itself', [peers('--advertise=$(POD).web.default.svc'), headless()]],
  ])('does not run with %s', (_, manifests) => {
    const { jobs } = new ManifestCheck(manifests, { ...SMALL, experiments: ['rollout'] }).plan()
    expect(jobs.flatMap(({ variant }) => variant ?? []).filter((name) => name !== 'cordoned')).toEqual([])
  })

  const nginx = web({}, {}, { readinessProbe: undefined })
  test.each([
    ['a built-in profile', nginx, ['not checked: what happens if the container needs 10s to start']],
    ["the user's profile", profiled(nginx, 'readyAfter: 10ms'), []],
    ['a probe', web(), []],
  ])('reports what was assumed when %s settles it', (_, workload, details) => {
    expect(check([workload, service()], 'rollout').assumptions.map(({ detail }) => detail)).toEqual(details)
  })

  test('has a patch that is verified, although the what-if then no longer runs', () => {
    const { findings } = check([peers('--join=web-0.web:80'), headless()], 'deploy', { verify: true })
    expect(findings).toMatchObject([{ verified: true, patch: { patch: { spec: { publishNotReadyAddresses: true } } } }])
  })

  test.runIf(IS_SOAK)('is not needed for a script that is known not to listen', () => {
    expect(check([web(), service(), report(script('sleep 20'))]).findings).toMatchObject([
      { cause: 'broad-selector', severity: 'error' },
    ])
  })
})

test.runIf(IS_SOAK)('a second node in the zone of a disk is no what-if', () => {
  expect(check([mounting(), claim, service()], 'rollout', CLOUD).findings).toMatchObject([
    { cause: 'multi-attach', severity: 'error' },
  ])
})

test.runIf(IS_SOAK)('a workload with a ReadWriteOnce claim is not told to add a replica', () => {
  const { findings, measurements } = check([mounting(), claim, service()], 'pod-loss')
  expect(findings).toEqual([])
  expect(measurements[0]?.message).toContain('its claim allows only one replica')
})

test.runIf(IS_SOAK)('pods that fail as they start and as they stop get a finding and a patch for each', () => {
  const careless = profiled(
    web({}, {}, { ...unknown, readinessProbe: undefined, lifecycle: undefined }),
    'readyAfter: 3s',
  )
  const job = { experiment: 'rollout', target: 'Deployment/default/web' } as const
  const { violations } = new ManifestCheck([careless, service()], SMALL).run(job)
  expect(Object.fromEntries(violations.map(({ cause, patches }) => [cause, patches?.[0]?.description]))).toEqual({
    'missing-readiness-probe': expect.stringContaining('readinessProbe'),
    'dropped-requests': expect.stringContaining('preStop'),
  })
})

describe('a selector that needs one more label', () => {
  const leader = service({ selector: { app: 'web', role: 'leader' } })
  const rbac = { apiVersion: 'rbac.authorization.k8s.io/v1', metadata: { name: 'web' } }
  const mayPatch = [
    { ...rbac, kind: 'Role', rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['patch'] }] },
    {
      ...rbac,
      kind: 'RoleBinding',
      roleRef: { kind: 'Role', name: 'web' },
      subjects: [{ kind: 'ServiceAccount', name: 'default' }],
    },
  ]
  test.each<[string, Manifest[], string[]]>([
    ['may not patch pods', [web()], ['error']],
    ['may patch pods', [web(), ...mayPatch], ['warning']],
    ['sets it', [profiled(web(), 'labels: role=leader'), ...mayPatch], []],
    ['sets another', [profiled(web(), 'labels: role=primary'), ...mayPatch], ['error']],
  ])('if the program %s', (_, manifests, severities) => {
    expect(check([...manifests, leader]).findings.map(({ severity }) => severity)).toEqual(severities)
  })
})

test('a workload that is unready because of an assumption is a warning, and does not count as tested', () => {
  expect(check([web({}, { nodeSelector: { pool: 'gpu' } })])).toMatchObject({
    status: 'inconclusive',
    findings: [{ severity: 'warning' }],
  })
})

test.runIf(IS_SOAK)('a crash that follows from an unknown program in a script is a warning', () => {
  const unknownProgram = pod(
    'web',
    { restartPolicy: 'Never' },
    { ...unknown, command: ['sh', '-c', 'is-locked && exit 1; true'] },
  )
  expect(check([unknownProgram]).findings).toMatchObject([
    { cause: 'crash', severity: 'warning', assumption: expect.any(String) },
  ])
})

test.runIf(IS_SOAK).each([
  ['8080', []],
  ['9090', [{ cause: 'dependency', detail: 'web:80' }]],
])('an address without a port, beside the setting %s, has the findings %j', (port, findings) => {
  const caller = pod(
    'client',
    {},
    {
      env: [
        { name: 'API_URL', value: 'http://web' },
        { name: 'API_PORT', value: port },
      ],
    },
  )
  expect(check([web(), service({ ports: [{ port: 8080, targetPort: 80 }] }), caller]).findings).toMatchObject(findings)
})

test('an autoscaler that allows one replica gets the patch, whatever the Deployment says', () => {
  const scaled = web({}, {}, { resources: { requests: { cpu: '100m' } } })
  const job = { experiment: 'pod-loss', variant: 'all', target: 'Deployment/default/web' } as const
  expect(new ManifestCheck([scaled, service(), autoscaler('web')], SMALL).run(job).violations).toMatchObject([
    {
      cause: 'single-replica',
      patches: [{ object: 'HorizontalPodAutoscaler/default/web', patch: { spec: { minReplicas: 2 } } }],
    },
  ])
})

describe('a StatefulSet pod on a dead node', () => {
  const loseNode = (manifests: Manifest[], options: CheckManifestsOptions) =>
    new ManifestCheck(manifests, { ...SMALL, ...options }).run({ experiment: 'node-loss', target: 'node-1' })

  test('is measured, with advice that was tried', () => {
    const { violations, measurements } = loseNode([statefulSet(), service()], TWO_NODES)
    expect(violations).toEqual([])
    expect(measurements[0]?.message).toContain('out-of-service (tried: it recovers)')
  })

  test.runIf(IS_SOAK)('needs a spare node in the zone of its disk', () => {
    const stateful = statefulSet({ volumeClaimTemplates: [{ metadata: { name: 'v' }, spec: storage }] })
    expect(loseNode([stateful], CLOUD).violations).toMatchObject([{ cause: 'volume-topology', recoversWithFix: true }])
  })
})

test.each([
  ['termAfter: 5s', [{ cause: 'dropped-requests', assumption: expect.stringContaining('closesOnTerm: false') }]],
  ['termAfter: 5s; closesOnTerm: false', []],
])('the profile "%s" without a preStop hook drops requests unless it keeps listening', (profile, findings) => {
  const workload = profiled(web({}, {}, { lifecycle: undefined }), profile)
  expect(check([workload, service()], 'rollout').findings).toMatchObject(findings)
})

test.each(sampleRows([3, 1], 1))(
  'with %d replicas, each failed request counts for the pod that it reached',
  (replicas) => {
    const containers = [{ name: 'web', image: 'shop/web:1', ports: [{ containerPort: 80 }] }]
    const slow = profiled(web({ replicas }, { containers }), 'readyAfter: 20s')
    const { findings } = check([slow, service()], 'rollout')
    const countFailed = (cause: string) =>
      Number(findings.find((each) => each.cause === cause)?.message.match(/(\d+) of/)?.[1] ?? 0)
    expect(countFailed('missing-readiness-probe')).toBeGreaterThanOrEqual(30)
    expect(countFailed('dropped-requests')).toBeLessThanOrEqual(3 * replicas)
  },
)
