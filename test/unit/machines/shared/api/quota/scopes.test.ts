import { expect, test } from 'vitest'
import { getQuotaScopeSelectors, podMatchesQuotaScopes } from '#api/quota/scopes'
import { makeRunningPod } from '#test/support/fixtures/controllers'

const urgent = makeRunningPod('urgent', { spec: { priorityClassName: 'high', activeDeadlineSeconds: 5 } })
const bestEffort = makeRunningPod('modest', { status: { qosClass: 'BestEffort' } })
const priority = (operator: string, values?: string[]) => ({
  scopeSelector: { matchExpressions: [{ scopeName: 'PriorityClass', operator, ...(values ? { values } : {}) }] },
})
const podWithAffinity = (termOverrides: object) =>
  makeRunningPod('affine', {
    spec: {
      affinity: {
        podAffinity: {
          preferredDuringSchedulingIgnoredDuringExecution: [
            { weight: 1, podAffinityTerm: { topologyKey: 'zone', ...termOverrides } },
          ],
        },
        podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: 'zone' }] },
      },
    },
  })

test.each([
  ['Terminating', true, false],
  ['NotTerminating', false, true],
  ['BestEffort', false, true],
  ['NotBestEffort', true, false],
  ['PriorityClass', true, false],
  ['UnknownScope', false, false],
])('%s', (scope, first, second) => {
  expect([
    podMatchesQuotaScopes({ scopes: [scope] }, urgent),
    podMatchesQuotaScopes({ scopes: [scope] }, bestEffort),
  ]).toEqual([first, second])
})
test('a scope selector matches on priority class', () => {
  expect(podMatchesQuotaScopes(priority('In', ['high']), urgent)).toBe(true)
  expect(podMatchesQuotaScopes(priority('In', ['low']), urgent)).toBe(false)
  expect(podMatchesQuotaScopes(priority('NotIn', ['low']), bestEffort)).toBe(true)
  expect(podMatchesQuotaScopes(priority('DoesNotExist'), bestEffort)).toBe(true)
})
test('CrossNamespacePodAffinity matches terms that refer to other namespaces', () => {
  const spec = { scopes: ['CrossNamespacePodAffinity'] }
  expect(podMatchesQuotaScopes(spec, podWithAffinity({ namespaces: ['other'] }))).toBe(true)
  expect(podMatchesQuotaScopes(spec, podWithAffinity({ namespaceSelector: {} }))).toBe(true)
  expect(podMatchesQuotaScopes(spec, podWithAffinity({}))).toBe(false)
  expect(podMatchesQuotaScopes(spec, bestEffort)).toBe(false)
})
test('a quota without scopes matches every pod', () => {
  expect(getQuotaScopeSelectors({})).toEqual([])
  expect(podMatchesQuotaScopes({}, bestEffort)).toBe(true)
})
