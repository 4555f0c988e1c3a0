import { expect, test } from 'vitest'
import {
  listQuotaInformerConfigs,
  listQuotaTrackedResources,
} from '#machines/control-plane/kube-controller-manager/controllers/resourcequota/kinds'

test('tracks namespaced resources except Events', () => {
  expect(listQuotaTrackedResources('1.32')).toEqual(
    expect.arrayContaining(['pods', 'secrets', 'deployments.apps', 'resourcequotas']),
  )
  expect(listQuotaTrackedResources('1.32')).not.toEqual(expect.arrayContaining(['events']))
  expect(listQuotaTrackedResources('1.32')).not.toEqual(expect.arrayContaining(['nodes']))
  expect(new Set(listQuotaTrackedResources('1.32')).size).toBe(listQuotaTrackedResources('1.32').length)
})
test('subscribes to all changes only for claims, quotas and Services', () => {
  expect(
    listQuotaInformerConfigs('1.32')
      .filter((need) => !('only' in need))
      .map(({ resource }) => resource)
      .sort(),
  ).toEqual(['persistentvolumeclaims', 'resourcequotas', 'services'])
})
