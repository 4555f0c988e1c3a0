/** What is recorded of an actor is enough to repeat its steps outside the cluster. */
import { isDeepStrictEqual } from 'node:util'
import { expect, test } from 'vitest'
import {
  type AnyActor,
  type AnyMachineSnapshot,
  createActor,
  type InspectedSnapshotEvent,
  SimulatedClock,
} from 'xstate'
import { getFeatures, resolveFeatures } from '#api/versions/features'
import { createCluster } from '#runtime/public-api/index'
import { recordSamples } from '#runtime/testing/graph/record'

test('every actor takes the same steps in createActor', () => {
  const histories = new Map<object, [InspectedSnapshotEvent, ...InspectedSnapshotEvent[]]>()
  const cluster = createCluster({
    nodes: 1,
    inspect(step) {
      if (step.type !== '@xstate.snapshot') return
      const history = histories.get(step.actorRef)
      if (history === undefined) histories.set(step.actorRef, [step])
      else history.push(step)
    },
  })
  cluster.kubectl('create deployment web --image=nginx')
  // A CronJob reads the time after an `onDone`, whose event XState creates itself. A restarted etcd reads its disk.
  cluster.kubectl('create cronjob tick --image=busybox --schedule="* * * * *" -- true')
  cluster.faults.crash('etcd/cp-1')
  cluster.run('90s')
  expect(histories.size).toBeGreaterThan(100)

  for (const [first, ...rest] of histories.values()) {
    const { id, logic } = first.actorRef as AnyActor
    const start = 'input' in first.event ? { input: first.event['input'] } : { snapshot: first.snapshot }
    const copy = createActor(logic, { ...start, clock: new SimulatedClock() }).start()
    for (const { event, snapshot } of rest) {
      copy.send(event)
      expect(copy.getSnapshot().value, id).toEqual((snapshot as AnyMachineSnapshot).value)
    }
    const { context } = (rest.at(-1) ?? first).snapshot as AnyMachineSnapshot
    expect(isDeepStrictEqual(copy.getSnapshot().context, context), id).toBe(true)
  }
})

test('the samples of a model keep the release and the feature gates of their run', () => {
  const options = { nodes: 0, kubernetesVersion: '1.33', featureGates: { OrderedNamespaceDeletion: false } } as const
  const { histories } = recordSamples({ options, run: () => undefined })
  const stimuli = [...histories.values()].flatMap((each) => [...each].flat())
  const features = new Set(stimuli.map(({ delivery }) => getFeatures(delivery ?? {})))
  expect([...features]).toEqual([resolveFeatures(options)])
})
