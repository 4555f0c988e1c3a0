import { expect, test } from 'vitest'
import { deriveExpectations, type Expectations } from '#cli/init/expectations'
import { listWorkloads, type Workload } from '#cli/init/workloads'
import type { ApiObject } from '#protocol/objects'
import { createApp, createAutoscaler, createService, WITH_CLAIM } from '#test/support/applications'

const roll = (replicas: number | undefined, rollingUpdate: object) =>
  createApp({ spec: { replicas, strategy: { rollingUpdate } } })
const stateful = (spec: object) => createApp({ kind: 'StatefulSet', spec })
const tolerate = (fields: object) => createApp({ pod: { tolerations: [{ operator: 'Exists', ...fields }] } })
const delay = (initialDelaySeconds: number) => createApp({ container: { readinessProbe: { initialDelaySeconds } } })
const DATABASE = [createApp({ kind: 'StatefulSet', name: 'db' }), createService('db')]
const WITH_INIT = createApp({ pod: { initContainers: [{ name: 'wait', image: 'busybox' }] } })

test.each<[string, ApiObject[], (keyof Expectations)[]]>([
  ['one replica with the default strategy', [createApp({ spec: { replicas: 1 } })], []],
  ['Recreate', [createApp({ spec: { strategy: { type: 'Recreate' } } })], ['downtimeReason']],
  ['one unavailable replica of two', [roll(2, { maxUnavailable: 1 })], []],
  ['one unavailable replica of one', [roll(1, { maxUnavailable: 1 })], ['downtimeReason']],
  ['no surge for one replica', [roll(1, { maxSurge: 0 })], ['downtimeReason']],
  ['100% unavailable', [roll(4, { maxUnavailable: '100%' })], ['downtimeReason']],
  ['an autoscaler that adds a replica', [roll(undefined, { maxUnavailable: 1 }), createAutoscaler(2)], []],
  ['an autoscaler that leaves one replica', [roll(3, { maxUnavailable: 1 }), createAutoscaler(1)], ['downtimeReason']],
  ['a paused Deployment', [createApp({ spec: { paused: true } })], ['noRolloutReason']],
  ['a StatefulSet', [stateful({})], ['nodeReason']],
  ['a StatefulSet with one replica', [stateful({ replicas: 1 })], ['downtimeReason', 'nodeReason']],
  ['OnDelete', [stateful({ updateStrategy: { type: 'OnDelete' } })], ['noRolloutReason', 'nodeReason']],
  ['a partition of one', [stateful({ updateStrategy: { rollingUpdate: { partition: 1 } } })], ['nodeReason']],
  [
    'a partition of all',
    [stateful({ updateStrategy: { rollingUpdate: { partition: 2 } } })],
    ['noRolloutReason', 'nodeReason'],
  ],
  ['a claim', [createApp(WITH_CLAIM)], ['nodeReason']],
  ['one host', [createApp({ pod: { nodeSelector: { 'kubernetes.io/hostname': 'big' } } })], ['nodeReason']],
  [
    'a required affinity to other pods',
    [createApp({ pod: { affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{}] } } } })],
    ['nodeReason'],
  ],
  ['a long grace period beside a surge', [createApp({ pod: { terminationGracePeriodSeconds: 600 } })], []],
  [
    'a long grace period without a surge',
    [createApp({ kind: 'StatefulSet', pod: { terminationGracePeriodSeconds: 600 } })],
    ['nodeReason', 'timeoutMinutes'],
  ],
  ['a toleration of everything', [tolerate({})], ['nodeReason']],
  ['a short toleration', [tolerate({ effect: 'NoExecute', tolerationSeconds: 300 })], []],
  ['a toleration of another taint', [tolerate({ key: 'gpu' })], []],
  ['a database beside the application', [createApp(), ...DATABASE], []],
  ['an init container', [WITH_INIT], []],
  ['an init container and a database', [WITH_INIT, ...DATABASE], ['nodeReason']],
  ['a command that names the database', [createApp({ container: { args: ['db:5432'] } }), ...DATABASE], ['nodeReason']],
  ['a probe after three minutes', [delay(180)], []],
  ['a probe after four minutes', [delay(240)], ['timeoutMinutes']],
  ['30 replicas in turn', [roll(30, { maxSurge: 1, maxUnavailable: 0 })], ['timeoutMinutes']],
])('what the tests concede to %s', (_, objects, concessions) => {
  const expectations = deriveExpectations(listWorkloads(objects)[0] as Workload, objects)
  expect(Object.entries(expectations).flatMap(([key, value]) => (value === undefined ? [] : key))).toEqual(concessions)
})
