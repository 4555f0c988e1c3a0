import { expect, test } from 'vitest'
import {
  applyDaemonSetStrategyDefaults,
  applyDeploymentStrategyDefaults,
  applyJobDefaults,
  applyReplicationControllerDefaults,
  applyStatefulSetDefaults,
} from '#api/defaults/workload-defaults'
import { FEATURES_1_32 } from '../validation/collect-errors.ts'

test('the update strategy defaults to RollingUpdate', () => {
  expect(applyDeploymentStrategyDefaults({})).toEqual({
    type: 'RollingUpdate',
    rollingUpdate: { maxSurge: '25%', maxUnavailable: '25%' },
  })
  expect(applyDaemonSetStrategyDefaults({ rollingUpdate: { maxUnavailable: 2 } })).toMatchObject({
    rollingUpdate: { maxSurge: 0, maxUnavailable: 2 },
  })
  const recreate = { type: 'Recreate' }
  expect(applyDeploymentStrategyDefaults(recreate)).toBe(recreate)
})
test('a StatefulSet defaults to retained PVCs and ordered rolling updates', () => {
  expect(applyStatefulSetDefaults({ volumeClaimTemplates: [{}] }, FEATURES_1_32)).toEqual({
    podManagementPolicy: 'OrderedReady',
    updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: 0 } },
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Retain' },
    replicas: 1,
    revisionHistoryLimit: 10,
    volumeClaimTemplates: [{ apiVersion: 'v1', kind: 'PersistentVolumeClaim' }],
  })
  expect(applyStatefulSetDefaults({ updateStrategy: { type: 'OnDelete' } }, FEATURES_1_32)).toMatchObject({
    updateStrategy: { type: 'OnDelete' },
  })
})
test('a Job defaults to one completion and inherits its template labels', () => {
  const job = applyJobDefaults({ spec: { template: { metadata: { labels: { a: 'b' } } } } })
  expect(job).toMatchObject({
    metadata: { labels: { a: 'b' } },
    spec: { completions: 1, parallelism: 1, backoffLimit: 6, suspend: false },
  })
  expect(applyJobDefaults({ spec: { parallelism: 2, backoffLimitPerIndex: 1 } }).spec).toMatchObject({
    parallelism: 2,
    backoffLimit: 2_147_483_647,
  })
})
test('a ReplicationController selects the labels of its template', () => {
  expect(applyReplicationControllerDefaults({ spec: { template: { metadata: { labels: { a: 'b' } } } } })).toEqual({
    metadata: { labels: { a: 'b' } },
    spec: { template: { metadata: { labels: { a: 'b' } } }, selector: { a: 'b' }, replicas: 1 },
  })
})
