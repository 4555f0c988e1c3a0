/** A pod that fits on no node is not stuck while a pool can grow for it. */
import { expect, test } from 'vitest'
import type { NodePool } from '#runtime/cluster-state/options/node-options'
import { type CheckManifestsOptions, checkManifests, type ExperimentName } from '#runtime/public-api/testing'
import { requesting } from '#test/support/autoscaled-cluster'
import { cronJob, crowded, script, together, web } from '#test/support/fixtures/manifest-check'
import { soakRows } from '#test/support/soak'

type Manifests = Parameters<typeof checkManifests>[0]

function check(
  manifests: Manifests,
  nodePools: readonly NodePool[],
  experiment: ExperimentName,
  cluster: CheckManifestsOptions['cluster'] = {},
) {
  return checkManifests(manifests, {
    timeout: '90s',
    lookAhead: '1m',
    verify: false,
    experiments: [experiment],
    cluster: { cloud: 'aws', zones: 1, nodePools, ...cluster },
  })
}
const listCauses = ({ findings }: ReturnType<typeof check>): string[] =>
  findings.map(({ severity, cause }) => `${severity} ${cause}`)

const SLOW_POOL = { name: 'web', size: 1, maxSize: 2, launchTime: '2m' } as const

test('a deployment waits for a pool that grows from zero, however long its launch takes', () => {
  expect(listCauses(check([requesting('web', '1')], [{ ...SLOW_POOL, size: 0 }], 'deploy'))).toEqual([])
})

test('a StatefulSet may need one launch after another', () => {
  const { spec, ...deployment } = requesting('db', '3')
  const statefulSet = { ...deployment, kind: 'StatefulSet', spec: { ...spec, replicas: 3 } }
  expect(listCauses(check([statefulSet], [{ ...SLOW_POOL, maxSize: 3 }], 'deploy'))).toEqual([])
})

test.each([
  ['deploy', []],
  ['rollout', ['warning skew']],
] as const)('a new node excuses the skew only of pods that are older: %s', (experiment, causes) => {
  const constraint = { topologyKey: 'kubernetes.io/hostname', maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule' }
  const topologySpreadConstraints = [{ ...constraint, labelSelector: { matchLabels: { app: 'typo' } } }]
  const manifests = [web({}, { ...together, topologySpreadConstraints }), requesting('a', '3'), requesting('b', '3')]
  const result = check(manifests, [{ name: 'web', size: 1, maxSize: 2 }], experiment)
  expect(listCauses(result).filter((cause) => cause.endsWith('skew'))).toEqual(causes)
})

test('a rollout waits for the node that its surge needs', () => {
  expect(listCauses(check([requesting('web', '3')], [SLOW_POOL], 'rollout'))).toEqual([])
})

test('a rollout is stuck if the pool is at its maximum, which the evidence says', () => {
  const result = check([requesting('web', '3')], [{ ...SLOW_POOL, maxSize: 1 }], 'rollout')
  expect(listCauses(result)).toEqual(['error capacity'])
  expect(result.findings[0]?.evidence).toContain('cluster-autoscaler cannot grow pool web beyond the maxSize of 1')
})

test('the only node is drained if its pods can get another', () => {
  const { untested } = check([requesting('web', '1')], [{ name: 'web', size: 1, maxSize: 2 }], 'drain')
  expect(untested).toEqual([])
})

test('the only node is not powered off, because no pod is evicted while no node is Ready', () => {
  const result = check([requesting('web', '1')], [{ name: 'web', size: 1, maxSize: 2 }], 'node-loss')
  expect(listCauses(result)).toEqual([])
  expect(result.untested.map(({ reason }) => reason).join()).toContain('only one worker')
})

test.each([
  ['node-loss', 3, []],
  ['node-loss', 2, ['warning capacity']],
  ...soakRows<readonly [ExperimentName, number, readonly string[]]>(['zone-loss', 3, []]),
] as const)(
  'after %s, a pool with a maxSize of %i treats the lost node as an old one',
  (experiment, maxSize, causes) => {
    const { spec, ...deployment } = requesting('web', '3')
    const pools = [{ name: 'web', size: 1, maxSize }]
    const pair = { ...deployment, spec: { ...spec, replicas: 2 } }
    const result = check([pair], pools, experiment, { zones: 3 })
    expect([listCauses(result), result.untested]).toEqual([causes, []])
  },
)

test('a note says of each autoscaled pool that it does not shrink', () => {
  const pools = [SLOW_POOL, { name: 'fixed', size: 1 }]
  expect(check([requesting('web', '1')], pools, 'deploy').measurements).toMatchObject([
    { object: 'NodePool/web', message: expect.stringContaining('never shrinks') },
  ])
})

function checkDaemonSet(label: string, tolerations: readonly object[]) {
  const daemonSet = {
    ...web({ replicas: undefined }, { nodeSelector: { [label]: 'true' }, tolerations }),
    kind: 'DaemonSet',
  }
  const gpu = { name: 'gpu', size: 0, maxSize: 1, labels: { gpu: 'true' }, taints: ['gpu=true:NoSchedule'] }
  return check([daemonSet], [{ name: 'web', size: 1 }, gpu], 'deploy')
}
const TOLERATION = { key: 'gpu', operator: 'Exists' }

test('a DaemonSet for an empty pool is only noted as not checked', () => {
  const result = checkDaemonSet('gpu', [TOLERATION])
  expect(listCauses(result)).toEqual([])
  expect(result.measurements.map(({ message }) => message).join()).toContain('runs only in pool gpu')
})

test.each([
  ['does not tolerate its taint', 'gpu', []],
  ['selects another label', 'typo', [TOLERATION]],
])('an empty pool does not excuse a DaemonSet that %s', (_, label, tolerations) => {
  expect(listCauses(checkDaemonSet(label, tolerations))).toEqual(['warning node-selection'])
})

test("the autoscaler's nodes do not hide that waiting pods crowd out a DaemonSet", () => {
  const result = check(crowded(), [{ name: 'web', size: 2, maxSize: 6 }], 'new-node')
  expect(listCauses(result)).toEqual(['warning crowded-out'])
})

test('no scale-down disturbs an experiment', () => {
  const autoscalerSettings = { scaleDownUnneededTime: '75s' }
  const pools = [{ name: 'web', size: 2, maxSize: 2 }]
  const manifests = [requesting('web', '1'), requesting('api', '1')]
  const { findings, measurements } = check(manifests, pools, 'control-plane-outage', { autoscalerSettings })
  expect([findings, measurements.filter(({ experiment }) => experiment !== 'deploy')]).toEqual([[], []])
})

test('overlapping Jobs do not use up a cluster that can grow', () => {
  const container = { name: 'c', ...script('sleep 9000'), resources: { requests: { cpu: '1500m' } } }
  const template = { spec: { restartPolicy: 'Never', containers: [container] } }
  const hourly = cronJob('', { schedule: '0 * * * *', jobTemplate: { spec: { template } } })
  const { findings } = check([hourly], [{ name: 'web', size: 1, maxSize: 3 }], 'cron-overlap')
  expect(findings.map(({ message }) => message)).toEqual([expect.stringContaining('3 ran at once')])
})
