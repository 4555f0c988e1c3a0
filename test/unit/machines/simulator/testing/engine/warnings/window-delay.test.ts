import { expect, test } from 'vitest'
import type { ApiObject } from '#protocol/objects'
import { countProgress, describeProgress } from '#testing/engine/warnings/window-delay'

const count = (kind: string, status?: object) =>
  countProgress({ apiVersion: 'v1', kind, metadata: { name: 'a' }, status } as ApiObject)
const REPLICAS = { replicas: 4, readyReplicas: 2, updatedReplicas: 3 }
const BOTH = ['from 0 to 2 ready pods', 'from 0 to 3 updated pods']

test.each<[string, object, string[]]>([
  ['Deployment', REPLICAS, BOTH],
  ['StatefulSet', REPLICAS, BOTH],
  ['ReplicaSet', { readyReplicas: 2 }, ['from 0 to 2 ready pods']],
  ['ReplicationController', { readyReplicas: 2 }, ['from 0 to 2 ready pods']],
  ['DaemonSet', { numberReady: 2, updatedNumberScheduled: 3 }, BOTH],
  ['Job', { succeeded: 2, failed: 1 }, ['from 0 to 2 succeeded pods', 'from 0 to 1 failed pods']],
  ['Job', { active: 1, ready: 1 }, []],
  ['Pod', { phase: 'Succeeded' }, ['from 0 to 1 succeeded pods']],
  ['Pod', { phase: 'Failed' }, ['from 0 to 1 failed pods']],
  ['Pod', { phase: 'Running' }, []],
  ['Database', REPLICAS, []],
])('a %s that gets the status %j has gone %j', (kind, status, expected) => {
  expect(describeProgress(count(kind), count(kind, status))).toEqual(expected)
})
