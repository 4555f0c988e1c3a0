import { expect, test } from 'vitest'
import type { ApiObject } from '#protocol/objects'
import { countProgress, describeProgress } from '#runtime/testing/engine/warnings/window-delay'

const count = (kind: string, status?: object) =>
  countProgress({ apiVersion: 'v1', kind, metadata: { name: 'a' }, status } as ApiObject)
const REPLICAS = { replicas: 4, readyReplicas: 2, updatedReplicas: 3 }
const READY = ['from 0 to 2 ready pods']

test.each<[string, object, string[]]>([
  ['Deployment', REPLICAS, READY],
  ['StatefulSet', REPLICAS, READY],
  ['ReplicaSet', { readyReplicas: 2 }, READY],
  ['ReplicationController', { readyReplicas: 2 }, READY],
  ['DaemonSet', { numberReady: 2, updatedNumberScheduled: 3 }, READY],
  ['Job', { succeeded: 2, failed: 1 }, ['from 0 to 2 succeeded pods', 'from 0 to 1 failed pods']],
  ['Job', { active: 1, ready: 1 }, []],
  ['Pod', { phase: 'Succeeded' }, ['from 0 to 1 succeeded pods']],
  ['Pod', { phase: 'Failed' }, ['from 0 to 1 failed pods']],
  ['Pod', { phase: 'Running' }, []],
  ['Database', REPLICAS, []],
])('a %s that gets the status %j has gone %j', (kind, status, expected) => {
  expect(describeProgress(count(kind), count(kind, status))).toEqual(expected)
})
