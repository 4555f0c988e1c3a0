import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import type { ResourceQuota } from '#api/quota/usage'
import {
  getResourcesLimitedByQuota,
  recomputeQuotaStatus,
} from '#machines/control-plane/kube-controller-manager/controllers/resourcequota/status'
import { objectKey } from '#protocol/objects'
import { makeObject, makeRunningPod, NOW_MS } from '#test/support/fixtures/controllers'
import { features } from '#test/support/profile'

const hard = { pods: '2', 'count/deployments.apps': '1', unknown: '3' }
const quota = (status: Record<string, unknown>) =>
  makeObject('v1', 'ResourceQuota', 'q', {
    metadata: { namespace: 'default' },
    spec: { hard },
    status,
  }) as ResourceQuota
const pods = [makeRunningPod('a'), makeRunningPod('b', { metadata: { namespace: 'other' } })]
const getObjects = (resource: string) =>
  resource === 'pods' ? SortedMap.of(pods.map((item) => [objectKey(item), item] as const)) : undefined
const used = { pods: '1', 'count/deployments.apps': '0' }

test('maps quota names to API resources', () => {
  expect(getResourcesLimitedByQuota(quota({}), features)).toEqual(['pods', 'deployments.apps'])
})
test('counts only objects in the namespace of the quota', () => {
  expect(recomputeQuotaStatus(quota({}), getObjects, NOW_MS, features)?.status).toEqual({ hard, used })
})
test('preserves usage for names that no evaluator tracks', () => {
  expect(
    recomputeQuotaStatus(quota({ hard, used: { unknown: '9', gone: '1' } }), getObjects, NOW_MS, features)?.status
      ?.used,
  ).toEqual({
    unknown: '9',
    ...used,
  })
})
test('converges in one pass', () => {
  const updated = recomputeQuotaStatus(quota({}), getObjects, NOW_MS, features) as ResourceQuota
  expect(recomputeQuotaStatus(updated, getObjects, NOW_MS, features)).toBe(undefined)
})
