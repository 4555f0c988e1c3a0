import { expect, test } from 'vitest'
import { type CheckManifestsOptions, checkManifests } from '#runtime/public-api/testing'
import { client, cronJob, object, script, service, statefulSet, web } from '#test/support/fixtures/manifest-check'

const options: CheckManifestsOptions = { timeout: '90s', verify: false, cluster: { nodes: 1, zones: 1 } }

test('a CronJob that crashes is not also reported as slow', () => {
  const template = { spec: { restartPolicy: 'OnFailure', containers: [{ name: 'c', ...script('exit 1') }] } }
  const crashing = cronJob('', { schedule: '* * * * *', jobTemplate: { spec: { template } } })
  const { findings } = checkManifests([crashing], { ...options, experiments: ['cron-overlap'], lookAhead: '2m' })
  expect(new Set(findings.map(({ cause }) => cause))).toEqual(new Set(['crash']))
})

test('a missing ReferenceGrant is a warning, because it may be outside the input', () => {
  const manifests = [
    web(),
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'other' } },
    object('v1', 'Service', { ports: [{ port: 80 }] }, { namespace: 'other' }),
    object('gateway.networking.k8s.io/v1', 'HTTPRoute', {
      rules: [{ backendRefs: [{ name: 'web', namespace: 'other', port: 80 }] }],
    }),
  ]
  const { findings } = checkManifests(manifests, { ...options, experiments: ['deploy'] })
  expect(findings.filter(({ cause }) => cause === 'backend')).toMatchObject([{ severity: 'warning' }])
})

test.each([
  ['redis://placeholder:6379', []],
  ['redis://cache:6379', ['dependency']],
])('the address %s has the findings %j', (address, causes) => {
  const { findings } = checkManifests([client(address)], { ...options, experiments: ['deploy'], lookAhead: 0 })
  expect(findings.map(({ cause }) => cause)).toEqual(causes)
})

test('a pod that waits for a database on the lost node is only a note', () => {
  const labels = { app: 'db' }
  const env = [{ name: 'POSTGRES_PASSWORD', value: 'example' }]
  const containers = [{ name: 'db', image: 'postgres:17', env, ports: [{ containerPort: 5432 }] }]
  const database = statefulSet({
    replicas: 1,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers } },
  })
  const manifests = [
    database,
    { ...service({ selector: labels, ports: [{ port: 5432 }] }), metadata: { name: 'db' } },
    web({}, { initContainers: [{ name: 'wait', ...script('until nc -z db 5432; do sleep 60; done') }] }),
  ]
  const report = checkManifests(manifests, {
    ...options,
    experiments: ['node-loss'],
    lookAhead: 0,
    cluster: { nodes: 2, zones: 1 },
  })
  expect(report.findings.filter(({ object }) => object === 'Deployment/default/web')).toEqual([])
  expect(report.measurements.map(({ message }) => message)).toContainEqual(
    expect.stringContaining('waits for Service/default/db, which has no ready pod'),
  )
})

test.each([
  ['migrate && server', /Put exec before the last command/],
  ['trap "" TERM; server', /^Make the main process exit on SIGTERM, or raise terminationGracePeriodSeconds\.$/],
])('a container that runs "%s" and has no hook gets advice that fits', (text, fix) => {
  const container = { image: 'shop/web', command: ['/bin/sh', '-ec', text], lifecycle: undefined }
  const { findings } = checkManifests([web({ replicas: 1 }, {}, container)], { ...options, experiments: ['rollout'] })
  expect(findings.find(({ cause }) => cause === 'killed-on-shutdown')?.fix).toMatch(fix)
})

test('a memory limit in the wrong unit is not blamed on the command', () => {
  const starved = web({ replicas: 1 }, {}, { resources: { limits: { memory: '512m' } } })
  const { findings } = checkManifests([starved], { ...options, experiments: ['deploy'], lookAhead: 0 })
  expect(findings.filter(({ severity }) => severity === 'error')).toMatchObject([
    { cause: 'out-of-memory', fix: expect.stringContaining('which is 512m') },
  ])
})
