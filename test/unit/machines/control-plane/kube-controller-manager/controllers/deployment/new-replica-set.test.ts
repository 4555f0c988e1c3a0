import { expect, test } from 'vitest'
import { buildNewReplicaSet } from '#machines/control-plane/kube-controller-manager/controllers/deployment/new-replica-set'
import { features } from '#test/support/profile'
import { makeDeployment, makeReplicaSet } from './fixtures.ts'

test('a new ReplicaSet has the template hash, the next revision and the size that maxSurge allows', () => {
  const set = buildNewReplicaSet(
    makeDeployment({ minReadySeconds: 3 }),
    [makeReplicaSet('img:9', 4, undefined, { revision: 6 })],
    features,
  )
  const hash = set.metadata.labels?.['pod-template-hash']
  expect(set.metadata.name).toBe(`web-${hash}`)
  expect(set).toMatchObject({
    metadata: {
      namespace: 'default',
      labels: { app: 'web' },
      annotations: {
        'deployment.kubernetes.io/revision': '7',
        'deployment.kubernetes.io/desired-replicas': '4',
        'deployment.kubernetes.io/max-replicas': '5',
      },
      ownerReferences: [{ kind: 'Deployment', uid: 'd', controller: true }],
    },
    spec: {
      replicas: 1,
      minReadySeconds: 3,
      selector: { matchLabels: { app: 'web', 'pod-template-hash': hash } },
      template: { metadata: { labels: { app: 'web', 'pod-template-hash': hash } } },
    },
  })
})

test('a different collisionCount gives a different name', () => {
  expect(buildNewReplicaSet(makeDeployment({}, { collisionCount: 1 }), [], features).metadata.name).not.toBe(
    buildNewReplicaSet(makeDeployment(), [], features).metadata.name,
  )
})
