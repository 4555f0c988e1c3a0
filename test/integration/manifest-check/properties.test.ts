import { expect, test } from 'vitest'
import { ManifestCheck } from '#runtime/manifest-check/check-manifests'
import { checkManifests } from '#runtime/public-api/testing'
import {
  budget,
  daemonSet,
  networkPolicy,
  object,
  script,
  selector,
  service,
  web,
} from '#test/support/fixtures/manifest-check'

test('a suggested preStop sleep extends a short grace period', () => {
  const hurried = web({ replicas: 4 }, { terminationGracePeriodSeconds: 5 }, { lifecycle: undefined })
  const { findings } = checkManifests([hurried, service()], { experiments: ['rollout'] })
  expect(findings[0]?.patch?.patch).toHaveProperty('spec.template.spec.terminationGracePeriodSeconds', 10)
})

test('a client without cluster DNS does not make an isolated Service look broken', () => {
  const agent = object('v1', 'Pod', { dnsPolicy: 'Default', containers: [{ name: 'c', ...script('sleep 9999') }] })
  const policy = object('networking.k8s.io/v1', 'NetworkPolicy', { podSelector: selector })
  const report = checkManifests([web(), service({ clusterIP: 'None' }), policy, agent], { experiments: ['deploy'] })
  expect(report.findings).toEqual([])
  expect(report.measurements[0]?.message).toContain('NetworkPolicies allow none of the workloads')
})

test.each([
  [443, false],
  [8443, true],
])('a policy that allows egress to port %i cuts kubectl off from the API server: %s', (port, isDenied) => {
  const egress = [
    { ports: [{ port: 53, protocol: 'UDP' }] },
    { to: [{ ipBlock: { cidr: '172.16.0.0/28' } }], ports: [{ port }] },
  ]
  const rbac = 'rbac.authorization.k8s.io'
  const binding = {
    apiVersion: `${rbac}/v1`,
    kind: 'RoleBinding',
    metadata: { name: 'view' },
    roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: 'view' },
    subjects: [{ kind: 'ServiceAccount', name: 'default', namespace: 'default' }],
  }
  const containers = [{ name: 'c', image: 'bitnami/kubectl:1.33', command: ['sh', '-c', 'kubectl get pods'] }]
  const manifests = [
    networkPolicy({ podSelector: {}, egress }),
    binding,
    object('batch/v1', 'Job', { backoffLimit: 0, template: { spec: { restartPolicy: 'Never', containers } } }),
  ]
  const { findings } = checkManifests(manifests, { experiments: ['deploy'] })
  expect(findings.map(({ severity }) => severity)).toEqual(isDenied ? ['error'] : [])
  expect(JSON.stringify(findings).includes('no egress rule of NetworkPolicy default/web')).toBe(isDenied)
})

test('zone-loss tries every zone when node-loss does not run', () => {
  const { jobs } = new ManifestCheck([daemonSet('linux')], { experiments: ['zone-loss'] }).plan()
  expect(jobs.flatMap(({ target }) => target ?? [])).toEqual(['zone-a', 'zone-b', 'zone-c'])
})

test('a sound application passes every experiment, and its outages are measured', () => {
  const { findings, experiments, measurements } = checkManifests([web(), service(), budget()])
  expect(findings).toEqual([])
  expect(experiments.filter(({ passed }) => !passed)).toEqual(
    ['config-change', 'new-node', 'cron-overlap'].map((name) => ({ name, runs: 0, passed: null })),
  )
  expect(measurements.find(({ experiment }) => experiment === 'node-loss')?.outageMs).toBeGreaterThan(20_000)
})

test('a patch that does not help is not verified', () => {
  const quota = object('v1', 'ResourceQuota', { hard: { pods: '1' } })
  const { findings } = checkManifests(
    [quota, web({ replicas: 1, strategy: { type: 'Recreate' } }), service(), budget()],
    {
      experiments: ['rollout'],
      lookAhead: 0,
    },
  )
  expect(findings).toMatchObject([{ cause: 'single-replica', verified: false }])
})

test('thresholds, suppressions and failOn decide the verdict', () => {
  const check = (settings: object) =>
    checkManifests([web({ replicas: 1 }), service(), budget()], {
      experiments: ['pod-loss'],
      verify: false,
      failOn: 'warning',
      ...settings,
    })
  const suppress = [{ object: 'Deployment/*', property: 'available' }]
  expect(check({}).ok).toBe(false)
  expect(check({ suppress })).toMatchObject({ ok: true, suppressed: [{ cause: 'single-replica' }] })
  expect(check({ suppress, maxOutage: '1s' }).findings).toMatchObject([{ cause: 'long-outage' }])
  expect(() => check({ experiments: ['drian'] })).toThrow(
    /experiments\[0\]: unknown value "drian"; did you mean "drain"/,
  )
})
