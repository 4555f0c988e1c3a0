import { expect, test } from 'vitest'
import { type CheckManifestsOptions, checkManifests } from '#runtime/public-api/testing'
import { cronJob, object, script, web } from '#test/support/fixtures/manifest-check'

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
