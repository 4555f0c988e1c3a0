import assert from 'node:assert/strict'
import { expect, test } from 'vitest'
import { type CustomExperiment, defineExperiment } from '#runtime/public-api/index'
import { type CheckManifestsOptions, checkManifests } from '#runtime/public-api/testing'
import { service, web } from '#test/support/fixtures/manifest-check'

const check = (fields: Partial<CustomExperiment>, options: CheckManifestsOptions = {}) =>
  checkManifests([web(), service()], {
    cluster: { nodes: 1, zones: 1 },
    timeout: '30s',
    experiments: ['mine'],
    customExperiments: [defineExperiment({ name: 'mine', disrupt: ({ cluster }) => cluster.run('1s'), ...fields })],
    ...options,
  })
const object = 'Deployment/default/web'

test('an experiment is checked with the built-in properties', () => {
  expect(check({}).workloads).toEqual([{ object, results: { deploy: 'passed', mine: 'passed' } }])
  const { findings } = check({
    disrupt: ({ cluster }) => void cluster.kubectl.setImage('deployment/web', { web: 'registry.invalid/web' }),
  })
  expect(findings).toMatchObject([{ experiment: 'mine', object, cause: 'image-pull' }])
})

test('its own findings have verified patches, and can be suppressed by its name', () => {
  const patches = [{ patch: { spec: { replicas: 3 } }, description: 'Run three replicas.' }]
  const properties: CustomExperiment['properties'] = [
    ({ cluster, report }) => {
      if (cluster.deployment('web').readyReplicas < 3) report({ object, message: 'has no quorum to spare', patches })
    },
  ]
  expect(check({ properties })).toMatchObject({
    status: 'failed',
    findings: [{ cause: 'custom/mine', verified: true }],
  })
  expect(check({ properties }, { suppress: [{ experiment: 'mine' }] })).toMatchObject({
    status: 'passed',
    findings: [],
  })
})

test('a workload that stays scaled to zero has not recovered', () => {
  const scaleTo = (...counts: number[]) =>
    check({
      traffic: 'involuntary',
      disrupt({ cluster }) {
        for (const count of counts) {
          cluster.kubectl.scale('deployment/web', count)
          cluster.run('10s')
        }
      },
    })
  expect(scaleTo(0).failures).toMatchObject([{ property: 'recovers', object }])
  expect(scaleTo(0, 2).failures).toEqual([])
})

test('a failed assertion is a finding', () => {
  expect(check({ disrupt: () => assert.fail('no leader') }).findings).toMatchObject([
    { object, severity: 'error', message: 'no leader' },
  ])
})

test('without a run, it says what it needs', () => {
  expect(check({ needs: 'a cache', plan: () => [] }).inconclusive).toMatchObject([
    { message: 'mine did not run: it needs a cache' },
  ])
})

test.each<[string, Partial<CustomExperiment>, CheckManifestsOptions?]>([
  ['the experiment "mine" failed in disrupt: Unexpected', { disrupt: () => JSON.parse('') }],
  ['failed in disrupt: it returned a promise', { disrupt: async () => {} }],
  ['"wbe" not found', { disrupt: ({ cluster }) => void cluster.kubectl.scale('deployment/wbe', 1) }],
  [`did you mean ${object}?`, { plan: () => [{ description: 'x', affected: [{ id: 'Deployment/default/wbe' }] }] }],
  ['a name that no other one has', { name: 'drain' }, { experiments: ['drain'] }],
  ['did you mean "mine"', {}, { experiments: ['mien'] }],
  ['did you mean "recovers"', { properties: ['recover' as never] }],
])('a mistake is an error: %s', (message, fields, options) => {
  expect(() => check(fields, options)).toThrow(message)
})
