import { expect, test } from 'vitest'
import { scaleTarget } from '#runtime/lint/references/autoscalers'
import { type Case, database, describeBroken, gateway, object, workload } from './fixtures.ts'

const autoscaler = (target = {}) =>
  object('autoscaling/v2', 'HorizontalPodAutoscaler', 'web', {
    spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web', ...target } },
  })

test.each<Case>([
  ['a Deployment', false, [autoscaler(), workload('web')]],
  ['another API version', false, [autoscaler({ apiVersion: 'apps/v1beta2' }), workload('web')]],
  ['no API version', false, [autoscaler({ apiVersion: undefined }), workload('web')]],
  ['another kind', true, [autoscaler(), workload('web', { kind: 'StatefulSet' })]],
  ['a custom resource', false, [autoscaler({ apiVersion: 'postgresql.cnpg.io/v1', kind: 'Cluster' }), database('web')]],
  ['the workload of an operator', false, [autoscaler({ name: 'db-pooler' }), database('db')]],
  ['a longer word than the name of a custom resource', true, [autoscaler({ name: 'dbx' }), database('db')]],
  ['a custom resource elsewhere', true, [autoscaler(), database('other/web')]],
  ['the proxies of a Gateway', false, [autoscaler({ name: 'web-istio' }), gateway('web')]],
  ['the proxies of a Gateway elsewhere', true, [autoscaler({ name: 'web-istio' }), gateway('other/web')]],
  ['the namesake of a Gateway', true, [autoscaler(), gateway('web')]],
])('an autoscaler of %s is broken: %s', (_, isBroken, objects) => {
  expect(describeBroken(scaleTarget, objects) !== '').toBe(isBroken)
})

test('the problem says what exists instead', () => {
  expect(describeBroken(scaleTarget, [autoscaler(), workload('other/web'), workload('api')])).toBe(
    'scales the Deployment web, but that Deployment never existed (workloads: Deployment/other/web)',
  )
  expect(describeBroken(scaleTarget, [autoscaler({ apiVersion: 'v1' }), workload('web')])).toBe(
    'scales the Deployment web, but that has the apiVersion apps/v1, and not v1',
  )
})
