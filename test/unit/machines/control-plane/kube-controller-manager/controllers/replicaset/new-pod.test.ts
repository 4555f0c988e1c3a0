import { expect, test } from 'vitest'
import {
  replicaSetKind,
  replicationControllerKind,
} from '#machines/control-plane/kube-controller-manager/controllers/replicaset/kind'
import { buildReplicaSetPod } from '#machines/control-plane/kube-controller-manager/controllers/replicaset/new-pod'
import { makeReplicaSet } from './fixtures.ts'

test('a new pod follows the template and has an owner reference and a generateName', () => {
  const template = { metadata: { labels: { app: 'web' }, annotations: { note: 'a' } }, spec: { containers: [] } }
  expect(buildReplicaSetPod(replicaSetKind, makeReplicaSet({ template }))).toEqual({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      generateName: 'web-',
      labels: { app: 'web' },
      annotations: { note: 'a' },
      ownerReferences: [
        {
          apiVersion: 'apps/v1',
          kind: 'ReplicaSet',
          name: 'web',
          uid: 'set',
          controller: true,
          blockOwnerDeletion: true,
        },
      ],
    },
    spec: { containers: [] },
  })
})

test("a ReplicationController's selector is a label map that defaults to the template labels", () => {
  const plain = { ...makeReplicaSet(), spec: { selector: { app: 'web' } } } as unknown as ReturnType<
    typeof makeReplicaSet
  >
  expect(replicationControllerKind.getSelector(plain)).toEqual({ matchLabels: { app: 'web' } })
  const bare = {
    ...makeReplicaSet(),
    spec: { template: { metadata: { labels: { a: 'b' } } } },
  } as unknown as typeof plain
  expect(replicationControllerKind.getSelector(bare)).toEqual({ matchLabels: { a: 'b' } })
})
