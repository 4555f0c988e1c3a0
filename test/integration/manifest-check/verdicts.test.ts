/** A check passes only if something was tested, and never blames the manifests for its own actions. */
import { describe, expect, test } from 'vitest'
import { EXPERIMENT_NAMES, resolveCheckSettings } from '#runtime/cluster/config/check-settings'
import { LINT_RULES } from '#runtime/lint/index'
import { getCauseKey } from '#runtime/manifest-check/change/compare-with-base'
import { ManifestCheck } from '#runtime/manifest-check/check-manifests'
import { buildManifestReport, judgeFinding } from '#runtime/manifest-check/report'
import { FINDING_CAUSES } from '#runtime/manifest-check/rules/index'
import type { ExperimentResult } from '#runtime/manifest-check/types'
import type { Cluster, Manifest } from '#runtime/public-api/index'
import {
  type CheckManifestsOptions,
  checkManifests,
  type ExperimentJob,
  type ExperimentName,
} from '#runtime/public-api/testing'
import {
  annotatePods,
  budget,
  configMap,
  configured,
  crd,
  cronJob,
  crowded,
  networkPolicy,
  object,
  policy,
  release,
  script,
  service,
  slow,
  statefulSet,
  web,
} from '#test/support/fixtures/manifest-check'
import { CAUSE_CASES, INCIDENTS } from './cause-cases.ts'
import { UPGRADE_CASES } from './upgrade-cases.ts'

const SMALL: CheckManifestsOptions = { verify: false, timeout: '30s', cluster: { nodes: 1, zones: 1 } }
const TWO_NODES = { cluster: { nodes: 2, zones: 2 } }
const check = (manifests: Manifest[], experiment: ExperimentName, options: CheckManifestsOptions = {}) =>
  checkManifests(manifests, { ...SMALL, experiments: [experiment], ...options })

test('every cause has an input in which it appears, and one in which it does not', () => {
  const covered = new Set([...CAUSE_CASES.map(([cause]) => cause), ...INCIDENTS.map(([, , cause]) => cause)])
  const inUpgrades = UPGRADE_CASES.map(([, finding]) => finding.split(' ')[1])
  // See changes.test.ts, base-evidence.test.ts and references.test.ts.
  const inChanges = ['setting-lost', 'empty-disk', 'new-reference', 'deleted-reference', 'no-longer-served']
  // See downtime.test.ts.
  inChanges.push('longer-outage')
  // See rules.test.ts and jobs-and-budgets.test.ts.
  const others = ['rollout-exceeds-budget', 'no-dependents', 'scale-limit', 'lost-capacity', 'scaled-to-zero']
  // See routes.test.ts and upgrade.test.ts.
  others.push('denied-route', 'unreachable-route', 'deleted-workload')
  // See sync-waves.test.ts and apply-method.test.ts.
  others.push('sync-blocked', 'dropped-port')
  // See inconsistencies.test.ts, and test/unit/runtime/lint.
  others.push('missing-role', ...Object.values(LINT_RULES).flatMap((rules) => rules.map(({ id }) => id)))
  expect(new Set([...covered, ...inUpgrades, ...inChanges, ...others])).toEqual(new Set(FINDING_CAUSES))
})

describe('each experiment disrupts the cluster', () => {
  let deployed: ManifestCheck | undefined
  const getCheck = () =>
    (deployed ??= new ManifestCheck([configured(), configMap(), cronJob('true'), budget()], TWO_NODES))
  const listPods = (cluster: Cluster) =>
    cluster.get('pods', { namespace: 'default' }).filter(({ metadata }) => metadata.labels?.app)
  const countEvents = (cluster: Cluster, reason: string) =>
    cluster.events({ namespace: 'default' }).filter((event) => event.reason === reason).length
  const listRevisions = (cluster: Cluster) =>
    cluster.get('replicasets', { namespace: 'default' }).map(({ spec }) => spec.template?.spec?.containers[0]?.image)
  const listDown = ({ system }: Cluster) => system.hosts.filter((host) => !system.isUp(host))
  const listCordoned = (cluster: Cluster) => cluster.get('nodes').filter(({ spec }) => spec?.unschedulable)
  const countCommands = ({ recording }: Cluster, name: string) =>
    JSON.stringify(recording.operations).split(`"command":"${name}"`).length - 1
  const EFFECTS: Record<string, [observe: (cluster: Cluster) => unknown, expected: unknown]> = {
    deploy: [(c) => c.job('web-check').complete, true],
    reapply: [(c) => countCommands(c, 'apply'), 2],
    rollout: [(c) => [listRevisions(c).length, listCordoned(c).length], [2, 0]],
    'rollout cordoned': [(c) => [listRevisions(c).length, listCordoned(c).length], [2, 1]],
    'bad-release': [
      (c) => [listRevisions(c).sort(), listPods(c).length],
      [['nginx', 'nginx:orrery-broken-release'], 2],
    ],
    'config-change': [(c) => c.get('configmaps', 'web')?.data, { a: 'b\n' }],
    scale: [(c) => listPods(c).length, 4],
    'pod-loss': [(c) => countEvents(c, 'Killing'), 1],
    'pod-loss all': [(c) => countEvents(c, 'Killing'), 2],
    drain: [(c) => [listPods(c).map(({ spec }) => spec.nodeName), listCordoned(c)], [['node-2', 'node-2'], []]],
    'drain all': [(c) => [listPods(c).map(({ spec }) => spec.nodeName), listCordoned(c)], [['node-1', 'node-1'], []]],
    'node-loss': [listDown, ['node-1']],
    'zone-loss': [listDown, ['node-1']],
    'control-plane-outage': [(c) => [c.rewind('-90s'), c].map(({ reader }) => reader.isServing), [false, true]],
    'cron-overlap': [(c) => c.job('web-check').complete, true],
    teardown: [(c) => c.exists('deployments', 'web'), false],
  }
  const getName = ({ experiment, variant }: ExperimentJob) => [experiment, variant].filter(Boolean).join(' ')

  test('the table lists them all', () => {
    expect(new Set(getCheck().plan().jobs.map(getName))).toEqual(new Set(Object.keys(EFFECTS)))
    expect([...Object.keys(EFFECTS), 'new-node', 'upgrade']).toEqual(expect.arrayContaining([...EXPERIMENT_NAMES]))
  })
  test('new-node, which needs pods that can fill a node', () => {
    const cluster = new ManifestCheck(crowded(), TWO_NODES).replay({ experiment: 'new-node' })
    expect(cluster.get('pods', { namespace: 'default' }).filter(({ spec }) => spec.nodeName === 'node-3')).toHaveLength(
      2,
    )
  })
  test.each(Object.entries(EFFECTS))('%s', (name, [observe, expected]) => {
    const job = getCheck()
      .plan()
      .jobs.find((each) => getName(each) === name) as ExperimentJob
    expect(observe(getCheck().replay(job))).toEqual(expected)
  })
})

describe('a check without a tested workload is inconclusive', () => {
  test.each<[string, Manifest[]]>([
    ['Your manifests contain nothing that creates pods', [configMap()]],
    ['Release/default/db got no pods', [crd, release]],
    ['Deployment/default/web: it has no pods', [web({ replicas: 0 })]],
    ['CronJob/default/web: it is suspended', [cronJob('true', { suspend: true })]],
    ['CronJob/default/web: the API rejected a Job', [cronJob('true'), ...policy('CREATE', 'jobs')]],
  ])('%s', (reason, manifests) => {
    expect(check(manifests, 'deploy')).toMatchObject({
      status: 'inconclusive',
      ok: false,
      coverage: { workloads: 0 },
      findings: [],
      inconclusive: [{ message: 'no workload was tested', details: [expect.stringContaining(reason)] }],
    })
  })

  test('unless that is allowed', () => {
    expect(check([configMap()], 'deploy', { allowUntested: true })).toMatchObject({
      status: 'passed',
      warnings: [{ property: 'workloads' }],
    })
  })

  test('but one tested workload is enough', () => {
    const { status, workloads } = check([web({ replicas: 0 }), cronJob('true')], 'deploy')
    expect([status, ...workloads.map(({ results }) => results.deploy)]).toEqual(['passed', 'passed', 'untested'])
  })
})

describe('a named experiment that cannot act is inconclusive, and no finding', () => {
  const withoutAnnotations = policy('CREATE', 'pods', '!has(object.metadata.annotations)')
  const onDelete = statefulSet({ updateStrategy: { type: 'OnDelete' } })
  test.each<[ExperimentName, string, Manifest[], CheckManifestsOptions?]>([
    ['drain', 'only one worker', [web()]],
    ['zone-loss', 'not in several zones', [web()], { cluster: { nodes: 2, zones: 1 } }],
    ['rollout', 'the API rejected a rollout', [web(), ...policy('UPDATE', 'deployments')]],
    ['rollout', 'the annotation that starts the rollout is not admitted', [web(), ...withoutAnnotations]],
    ['bad-release', 'no pod tried the broken image', [onDelete]],
    ['config-change', 'is immutable', [configured(), configMap({ immutable: true })]],
    [
      'scale',
      'no additional pod became ready (quota)',
      [object('v1', 'ResourceQuota', { hard: { pods: '2' } }), web()],
    ],
    ['pod-loss', 'the API rejected', [web(), ...policy('DELETE', 'pods')]],
    ['drain', 'the API rejected', [web(), ...policy('CREATE', 'pods/eviction')], TWO_NODES],
  ])('%s: %s', (experiment, reason, manifests, options) => {
    const report = check(manifests, experiment, options)
    expect(report).toMatchObject({
      status: 'inconclusive',
      findings: [],
      experiments: [
        { runs: 1, passed: true },
        { runs: 0, passed: null },
      ],
      workloads: [{ results: { deploy: 'passed', [experiment]: 'untested' } }],
      inconclusive: [{ property: experiment, message: expect.stringContaining(reason) }],
    })
  })

  test('a rollout that replaces no pod', () => {
    expect(check([onDelete], 'rollout')).toMatchObject({
      status: 'inconclusive',
      findings: [{ cause: 'manual-update' }],
    })
  })

  test('an experiment with nothing to act on', () => {
    expect(check([web()], 'config-change').inconclusive).toMatchObject([
      { message: 'config-change did not run: it needs a ready pod that mounts a ConfigMap or Secret' },
    ])
  })

  test('each experiment says what it needs', () => {
    const { inconclusive } = checkManifests([configMap()], { ...SMALL, experiments: [...EXPERIMENT_NAMES] })
    const unplanned = inconclusive.filter(({ property }) => property !== 'workloads')
    expect(unplanned).toHaveLength(EXPERIMENT_NAMES.length - 3)
    for (const { property, message } of unplanned) expect(message).toMatch(`${property} did not run: it needs a `)
  })

  test.each<ExperimentJob>([
    { experiment: 'scale', variant: 'all' },
    { experiment: 'scale', target: 'Deployment/default/gone' },
  ])('the job %j, as from an outdated recording', (job) => {
    const { untested } = new ManifestCheck([configMap()], SMALL).run(job)
    expect(untested).toEqual([
      { experiment: 'scale', object: job.target ?? 'scale', reason: 'the target of the experiment is not running' },
    ])
  })
})

test('a broken release keeps the repository that a policy requires', () => {
  const allowed = policy(
    'UPDATE',
    'deployments',
    "object.spec.template.spec.containers[0].image.startsWith('example.com:5000/web')",
  )
  const image = `example.com:5000/web:1@sha256:${'0'.repeat(64)}`
  expect(check([web({}, {}, { image }), ...allowed], 'bad-release')).toMatchObject({ status: 'passed', untested: [] })
})

describe('the verdict on the same runs', () => {
  let results: ExperimentResult[] | undefined
  const getResults = () => {
    if (results !== undefined) return results
    const deployed = new ManifestCheck([web({ replicas: 1 }), budget()], {
      ...SMALL,
      experiments: ['pod-loss', 'node-loss'],
      cluster: { nodes: 1, seed: 7 },
    })
    results = deployed.plan().jobs.map((job) => deployed.run(job))
    return results
  }
  const judge = (settings: object, options = {}) =>
    buildManifestReport(getResults(), resolveCheckSettings(settings), options)

  test.each([
    ['passed', {}, {}],
    ['passed', { experiments: ['deploy', 'pod-loss'] }, {}],
    ['inconclusive', {}, { strict: true }],
    ['inconclusive', { experiments: ['node-loss'] }, {}],
    ['passed', { experiments: ['node-loss'], allowUntested: true }, { strict: true }],
    ['inconclusive', { allowUntested: true }, { complete: false }],
    ['failed', { experiments: ['node-loss'], failOn: 'warning' }, {}],
  ])('is %s with %j and %j', (status, settings, options) => {
    expect(judge(settings, options)).toMatchObject({ status, ok: status === 'passed' })
  })

  test('locates a failure', () => {
    const atMs = getResults()[1]?.endMs
    expect(judge({ failOn: 'warning' })).toMatchObject({
      failures: [{ property: 'available', object: 'Deployment/default/web', seed: 7, atMs }],
      findings: [{ seed: 7 }],
      coverage: { workloads: 1, checks: ['deploy', 'pod-loss'] },
    })
  })

  test.each([
    [{ object: 'Deployment/*/web', experiment: 'pod-loss', property: 'available', cause: 'single-replica' }, undefined],
    [{ cause: 'single-replicas' }, 'did you mean the cause "single-replica"?'],
    [{ object: 'Deployment/web' }, 'matches no finding: {"object":"Deployment/web"}'],
    [{ experiment: 'drain' }, 'matches no finding'],
    [{ property: 'ready' }, 'matches no finding'],
    [{ detail: 'db:5432' }, 'matches no finding'],
  ])('warns if the suppression %j matches nothing', (suppression, warning) => {
    const { warnings, suppressed } = judge({ suppress: [suppression] })
    expect(warnings.map(({ message }) => message)).toEqual(warning ? [expect.stringContaining(warning)] : [])
    expect(suppressed).toHaveLength(warning ? 0 : 1)
  })

  test('of a replay depends on whether the finding appears again', () => {
    const [deployment, podLoss, nodeLoss] = getResults() as [ExperimentResult, ExperimentResult, ExperimentResult]
    const key = getCauseKey({ object: 'Deployment/default/web', cause: 'single-replica' })
    const verdicts = [
      judgeFinding(podLoss, key),
      judgeFinding(podLoss, 'other'),
      judgeFinding(deployment, key),
      judgeFinding(nodeLoss, key),
    ]
    expect(verdicts.map(({ status }) => status)).toEqual(['failed', 'passed', 'passed', 'inconclusive'])
  })
})

test.each<[string, string, Manifest[]]>([
  ['error', 'a CRD without instances', [service({ selector: { cluster: 'db' } }), crd]],
  [
    'error',
    'a custom resource, and a workload with nearly the same labels',
    [web(), { ...service({ selector: { app: 'wbe' } }), metadata: { name: 'front' } }, crd, release],
  ],
  [
    'error',
    'a custom resource, and a workload of the same name',
    [web(), service({ selector: { cluster: 'db' } }), crd, release],
  ],
  [
    'error',
    'a custom resource in another namespace',
    [service({ selector: { cluster: 'db' } }), crd, { ...release, metadata: { name: 'db', namespace: 'kube-public' } }],
  ],
  [
    'warning',
    'a custom resource that may own its pods',
    [web(), { ...service({ selector: { cluster: 'db' } }), metadata: { name: 'db' } }, crd, release],
  ],
])('a Service without endpoints has the severity %s beside %s', (severity, _, manifests) => {
  expect(check(manifests, 'deploy').findings).toMatchObject([{ cause: 'selector-mismatch', severity }])
})

test('only known annotations are assumed to roll out a changed file', () => {
  const annotations = [
    { 'consul.hashicorp.com/connect-inject': 'false' },
    { 'reloader.stakater.com/auto': 'false' },
    { 'configmap.reloader.stakater.com/reload': 'other' },
    { 'secret.reloader.stakater.com/auto': 'true' },
    { 'reloader.stakater.com/search': 'true' },
    { 'reloader.stakater.com/auto': 'true' },
    { 'configmap.reloader.stakater.com/reload': 'other, web' },
    { 'configmap.reloader.stakater.com/auto': 'true' },
    { 'wave.pusher.com/update-on-config-change': 'true' },
    { 'checksum/config': '1f' },
  ]
  const workloads = annotations.map((each, i) => ({
    ...annotatePods(configured({ subPath: 'a' }), each),
    metadata: { name: `w${i}` },
  }))
  const report = check([...workloads, configMap()], 'config-change')
  expect(report.workloads.map(({ results }) => results['config-change'])).toEqual([
    ...Array(5).fill('warning'),
    ...Array(5).fill('passed'),
  ])
})

test('a container that only sleeps may be killed at shutdown', () => {
  const containers = [
    { name: 'a', image: 'busybox', command: ['/bin/sleep', '1.5h'] },
    { name: 'b', ...script('sleep 9999') },
    { name: 'c', ...script('echo started; sleep 9999') },
  ]
  const { findings } = check([web({ replicas: 1 }, { containers, terminationGracePeriodSeconds: 2 })], 'rollout')
  expect(findings).toMatchObject([{ cause: 'killed-on-shutdown', evidence: [expect.stringContaining('container c ')] }])
})

describe('a Service that gets no requests', () => {
  const udp = { port: 53, protocol: 'UDP' }

  test.each<[string, Manifest[]]>([
    ['NetworkPolicies allow none of the workloads', [web(), service(), networkPolicy()]],
    ['port 53 uses UDP', [web(), service({ ports: [udp] })]],
  ])('warns, or is inconclusive if requests were asked for: %s', (reason, manifests) => {
    const experiments = ['rollout'] as const
    const deployed = new ManifestCheck(manifests, { ...SMALL, experiments })
    const results = deployed
      .plan()
      .jobs.slice(0, 2)
      .map((job) => deployed.run(job))
    const judge = (settings: object, strict = false) =>
      buildManifestReport(results, resolveCheckSettings({ experiments, ...settings }), { strict })
    const gaps = [{ object: 'Service/default/web', message: expect.stringContaining(reason) }]
    expect(judge({})).toMatchObject({
      status: 'passed',
      warnings: gaps,
      workloads: [{ results: { rollout: 'passed' } }, { results: { deploy: 'untested', rollout: 'untested' } }],
    })
    for (const report of [judge({}, true), judge({ maxFailedRequests: 0 }), judge({ maxOutage: '1m' })])
      expect(report).toMatchObject({ status: 'inconclusive', inconclusive: gaps, warnings: [] })
    expect(judge({ allowUntested: true }, true)).toMatchObject({ status: 'passed', warnings: gaps })
  })

  test('is only noted if it is headless', () => {
    const report = check([web(), service({ clusterIP: 'None', ports: [udp] })], 'deploy', { maxFailedRequests: 0 })
    expect(report).toMatchObject({ status: 'passed', untested: [], warnings: [] })
  })
})

test.each([
  ['20s', ['long-outage']],
  ['1m', []],
] as const)('without requests, maxOutage %s limits the time without a ready pod', (maxOutage, causes) => {
  const { findings } = check([web({}, {}, slow)], 'pod-loss', { maxOutage, timeout: '2m' })
  expect(findings.map(({ cause }) => cause)).toEqual(causes)
})

test('an experiment is not blamed for a restart that also happens without it', () => {
  const crashing = web({ replicas: 1 }, {}, { ...script('sleep 100; exit 1'), readinessProbe: undefined })
  expect(check([crashing], 'control-plane-outage', { lookAhead: '5m' })).toMatchObject({
    status: 'failed',
    findings: [{ property: 'ready', cause: 'crash', message: expect.stringContaining('without any disruption') }],
  })
})

test('a workload whose failure to become ready is suppressed was not tested', () => {
  const manifests = [web({}, {}, { image: 'registry.invalid/web' }), cronJob('true')]
  const { status, workloads } = check(manifests, 'deploy', {
    suppress: [{ object: 'Deployment/default/web' }],
    lookAhead: '30s',
  })
  expect(status).toBe('passed')
  expect(workloads).toContainEqual({ object: 'Deployment/default/web', results: { deploy: 'untested' } })
})
