import { expect, test } from 'vitest'
import { checkQuotaRequest } from '#api/quota/check'
import type { ResourceQuota } from '#api/quota/usage'
import { makeObject, makeRunningPod, makeService, NOW_MS } from '#test/support/fixtures/controllers'

const quota = (hard: Record<string, string>, used: Record<string, string> | undefined, spec: object = {}) =>
  makeObject('v1', 'ResourceQuota', 'q', {
    spec: { hard, ...spec },
    status: { hard, ...(used === undefined ? {} : { used }) },
  }) as ResourceQuota
const small = makeRunningPod('p', {
  spec: { containers: [{ name: 'c', image: 'i', resources: { requests: { cpu: '600m' } } }] },
})
const podRequest = { resource: 'pods', object: small, previous: undefined }

test('adds an allowed request to status.used', () => {
  const [next] = checkQuotaRequest(
    [quota({ pods: '2', 'requests.cpu': '1' }, { pods: '0', 'requests.cpu': '400m' })],
    podRequest,
    NOW_MS,
  )
  expect((next as ResourceQuota).status?.used).toEqual({ pods: '1', 'requests.cpu': '1' })
})
test('lists every exceeded resource in the error', () => {
  const full = quota({ pods: '2', 'requests.cpu': '1' }, { pods: '2', 'requests.cpu': '1' })
  expect(checkQuotaRequest([full], podRequest, NOW_MS)).toBe(
    'exceeded quota: q, requested: pods=1,requests.cpu=600m, used: pods=2,requests.cpu=1, limited: pods=2,requests.cpu=1',
  )
})
test('rejects a container that does not specify a limited resource', () => {
  expect(checkQuotaRequest([quota({ 'limits.memory': '1Gi' }, { 'limits.memory': '0' })], podRequest, NOW_MS)).toBe(
    'failed quota: q: must specify limits.memory for: c',
  )
})
test('rejects requests until usage has been calculated', () => {
  expect(checkQuotaRequest([quota({ pods: '2' }, undefined)], podRequest, NOW_MS)).toBe(
    'status unknown for quota: q, resources: pods',
  )
})
test('allows an object that matches no quota', () => {
  const unrelatedQuotas = [
    quota({ secrets: '0' }, { secrets: '0' }),
    quota({ pods: '0' }, { pods: '0' }, { scopes: ['Terminating'] }),
  ]
  expect(checkQuotaRequest(unrelatedQuotas, podRequest, NOW_MS)).toEqual(unrelatedQuotas)
})
test('charges an update only for its increase in usage', () => {
  const ports = [{ port: 80 }]
  const quotas = [quota({ 'services.nodeports': '1' }, { 'services.nodeports': '1' })]
  const change = (from: string, to: string) =>
    checkQuotaRequest(
      quotas,
      {
        resource: 'services',
        object: makeService('s', { ports, type: to }),
        previous: makeService('s', { ports, type: from }),
      },
      NOW_MS,
    )
  expect(change('ClusterIP', 'NodePort')).toMatch(/exceeded quota: q, requested: services.nodeports=1/)
  expect(change('NodePort', 'NodePort')).toBe(quotas)
  expect(change('NodePort', 'ClusterIP')).toBe(quotas)
})
test('reports the first exceeded quota', () => {
  const quotas = [quota({ pods: '2' }, { pods: '1' }), quota({ pods: '1' }, { pods: '1' })]
  expect(checkQuotaRequest(quotas, podRequest, NOW_MS)).toMatch(/limited: pods=1/)
})
