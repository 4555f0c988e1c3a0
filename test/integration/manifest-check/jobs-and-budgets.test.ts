import { expect, test } from 'vitest'
import { parse } from 'yaml'
import type { ExperimentName } from '#runtime/cluster/config/check-settings'
import { createCluster } from '#runtime/cluster/create'
import { ManifestCheck } from '#runtime/manifest-check/check-manifests'
import type { Manifest } from '#runtime/public-api/index'
import { type CheckManifestsOptions, checkManifests } from '#runtime/public-api/testing'
import { budget, cronJob, job, object, service, web } from '#test/support/fixtures/manifest-check'
import { IS_SOAK } from '#test/support/soak'

const check = (manifests: Manifest[], experiment: ExperimentName, options: CheckManifestsOptions = {}) =>
  checkManifests(manifests, { verify: false, cluster: { nodes: 1, zones: 1 }, experiments: [experiment], ...options })
const saying = (text: string) => ({ message: expect.stringContaining(text) })

test('a drain that overlapping budgets end blames neither a stopping pod nor one that had no turn', () => {
  const bystander = (name: string) => {
    const labels = { app: name }
    const { spec } = Reflect.get(web().spec, 'template')
    const template = { metadata: { labels }, spec }
    return object('apps/v1', 'Deployment', { replicas: 2, selector: { matchLabels: labels }, template }, { name })
  }
  const manifests = [bystander('api'), web(), bystander('worker'), budget(), budget({}, { name: 'other' })]
  const { findings } = check(manifests, 'drain', { cluster: { nodes: 2, zones: 1 }, lookAhead: 0 })
  expect(findings.filter(({ severity }) => severity === 'error')).toMatchObject([{ cause: 'overlapping-budgets' }])
})

const LONG_JOBS = [
  [1, '24h', [{ cause: 'crash', ...saying('BackoffLimitExceeded') }], []],
  [1, '10m', [{ cause: 'crash' }], []],
  [1, '1m', [], [saying('not checked: how its Job ends')]],
  [0, '24h', [], []],
] as const

test.for(LONG_JOBS)(
  'a long Job that exits with %i is followed for up to %s',
  ([code, lookAhead, findings, measurements]) => {
    const spec = { ...job(`sleep 420; exit ${code}`), backoffLimit: 2 }
    const report = check([cronJob('', { jobTemplate: { spec } })], 'deploy', { lookAhead })
    expect(report).toMatchObject({ findings, measurements })
  },
)

test.runIf(IS_SOAK)('neither idle time nor scheduled runs keep a Job from being followed for 20 hours', () => {
  const spec = { ...job('sleep 72000; exit 1'), backoffLimit: 0 }
  const frequent = { ...cronJob('true', { schedule: '* * * * *' }), metadata: { name: 'frequent' } }
  const { findings } = check([frequent, cronJob('', { jobTemplate: { spec } })], 'deploy')
  expect(findings).toMatchObject([{ cause: 'crash', ...saying('has not succeeded after 20h') }])
})

test('the check says that it does not disrupt Jobs', () => {
  expect(check([object('batch/v1', 'Job', job('true'))], 'drain')).toMatchObject({
    measurements: [{ object: 'Job/default/web', ...saying('no experiment targets running Jobs') }],
    inconclusive: [saying('other than a Job or CronJob')],
  })
})

test.runIf(IS_SOAK)('the explanation of a failed Job does not date its Event to the present', () => {
  const cluster = createCluster({ nodes: 1 })
  cluster.apply(object('batch/v1', 'Job', { ...job('sleep 99'), activeDeadlineSeconds: 5 }))
  cluster.run('2m')
  expect(cluster.why('job/web').lines.at(-1)?.text).toContain('an earlier Event DeadlineExceeded')
})

test.for([
  [3, 2, [{ cause: 'rollout-exceeds-budget', severity: 'warning', ...saying('fell to 1 of 3') }]],
  [3, 1, []],
  [8, undefined, []],
] as const)('a rollout of %i pods with maxUnavailable %s is compared with the budget', (row) => {
  const [replicas, maxUnavailable, findings] = row
  const workload = web({ replicas, strategy: { rollingUpdate: { maxUnavailable } } })
  expect(check([workload, budget()], 'rollout').findings).toMatchObject(findings)
})

test.each([
  ['unknown', []],
  ['declared', [{ image: 'shop/web', readyAfter: '1s' }]],
])('a missing budget is reported although the workload survives, if its start-up time is %s', (_, images) => {
  const manifests = [web({}, {}, { image: 'shop/web', lifecycle: { preStop: { sleep: { seconds: 15 } } } }), service()]
  const check = new ManifestCheck(manifests, { cluster: { images } })
  const { violations, harms } = check.run({ experiment: 'drain', variant: 'all' })
  expect(harms).toEqual([])
  expect(violations.map(({ cause }) => cause)).toEqual(['no-budget'])
})

test('a missing budget comes with the YAML that removes the finding, unless a second budget would block drains', () => {
  const drain = (...added: Manifest[]) =>
    new ManifestCheck([web(), service(), ...added], {}).run({ experiment: 'drain', variant: 'all' }).violations
  const [{ addition = '' } = {}] = drain()
  expect(drain(parse(addition))).toEqual([])
  const ineffective = { ...parse(addition), spec: { ...parse(addition).spec, maxUnavailable: 9 } }
  expect(drain(ineffective).map((each) => [each.cause, each.addition])).toEqual([['no-budget', undefined]])
})

test('an autoscaler that is a custom resource must name a workload that exists', () => {
  const scaled = (name: string, target: object) =>
    object('keda.sh/v1alpha1', 'ScaledObject', { scaleTargetRef: target }, { name })
  const manifests = [
    web(),
    scaled('right', { name: 'web' }),
    scaled('misspelt', { name: 'wbe' }),
    scaled('other-kind', { kind: 'StatefulSet', name: 'web' }),
    scaled('operated', { apiVersion: 'example.com/v1', kind: 'Queue', name: 'jobs' }),
    object('autoscaling.k8s.io/v1', 'VerticalPodAutoscaler', { targetRef: { kind: 'Deployment', name: 'wbe' } }),
  ]
  const { findings } = check(manifests, 'deploy')
  expect(findings.map(({ cause, object }) => `${cause} ${object}`).sort()).toEqual([
    'inactive ScaledObject/default/misspelt',
    'inactive ScaledObject/default/other-kind',
    'inactive VerticalPodAutoscaler/default/web',
  ])
})
