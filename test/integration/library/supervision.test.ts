import { describe, expect, test } from 'vitest'
import { createMachine, fromPromise } from 'xstate'
import { createSimulation } from '#runtime/actor-system/simulation/simulation'
import { createCluster } from '#runtime/cluster/create'
import { resolveAim } from '#runtime/faults/aim'
import type { Fault } from '#runtime/faults/kinds'
import { listUserCode } from '#runtime/faults/user-code'
import { describeFacts } from '#runtime/inspection/summaries/facts'

const base = createCluster({ nodes: 1 })
const lamp = createMachine({
  id: 'lamp',
  context: ({ input }) => ({ watts: input }),
  initial: 'off',
  states: { off: { on: { press: 'on' } }, on: { on: { press: 'broken' } }, broken: { type: 'final' } },
})
const host = 'node-1'
const process = 'lamp/node-1'
const powerCut = { kind: 'power', host, duration: '2s' } as const
const OUTAGES = [{ kind: 'crash', process }, { kind: 'stop', process, duration: '5s' }, powerCut] as const

function switchOn(standIn = false) {
  const cluster = base.fork()
  const actor = cluster.spawn(lamp, { host, input: 9, standIn })
  actor.send({ type: 'press' })
  cluster.run('1s')
  return { cluster, actor }
}

/** The actor is down when this returns. After a power cut, its host is booting. */
function takeDown(fault: Fault, owner: 'script' | 'generated' = 'script') {
  const { cluster, actor } = switchOn()
  cluster.faults.inject(fault, { owner })
  if (fault.kind !== 'crash') cluster.run('3s')
  expect(actor.getSnapshot().status).toBe('stopped')
  return { cluster, actor }
}

describe.each(OUTAGES)('after a $kind fault', (fault) => {
  test('the actor starts again from its input, also in a fork and in a replay', () => {
    const { cluster } = takeDown(fault)
    const fork = cluster.fork()
    for (const each of [cluster, fork]) each.run('1m')
    for (const each of [cluster, fork, cluster.rewind('-1s')])
      expect(each.actor(process).getSnapshot()).toMatchObject({ value: 'off', context: { watts: 9 } })
    expect(describeFacts(cluster).join()).toMatch(/lamp\/node-1 has restarted once\. .*standIn: true/)
  })

  test('stop() is final, and frees the address', () => {
    const { cluster, actor } = takeDown(fault)
    actor.stop()
    cluster.run('1m')
    expect(actor.getSnapshot().status).toBe('stopped')
    expect(cluster.spawn(lamp, { host }).id).toBe(process)
    expect(describeFacts(cluster)).toEqual([expect.stringMatching(/last states of lamp\/node-1: off \(\S+\)$/)])
  })

  test('an explicit id replaces the actor', () => {
    const { cluster, actor } = takeDown(fault)
    cluster.spawn(lamp, { host, id: 'lamp', input: 60 })
    cluster.run('1m')
    cluster.faults.crash(process)
    cluster.run('2s')
    expect(actor.getSnapshot()).toMatchObject({ status: 'active', context: { watts: 60 } })
  })

  test("of the script's own, a namesake and an event are refused", () => {
    const { cluster, actor } = takeDown(fault)
    expect(() => cluster.spawn(lamp, { host })).toThrow(/lamp\/node-1 is down .* restarts by itself/)
    expect(() => actor.send({ type: 'press' })).toThrow('is not running')
  })

  test('that is generated, a namesake gets a number, and an event waits for the restart', () => {
    const { cluster, actor } = takeDown(fault, 'generated')
    expect(cluster.spawn(lamp, { host }).id).toBe('lamp-2/node-1')
    actor.send({ type: 'press' })
    cluster.run('1s')
    expect(actor.getSnapshot().value).toBe('on')
  })
})

test('a stop fault keeps down the actor that replaces its target', () => {
  const { cluster, actor } = takeDown({ kind: 'stop', process, duration: '5s' })
  cluster.spawn(lamp, { host, id: 'lamp', input: 60 })
  cluster.run('1s')
  expect(actor.getSnapshot().status).toBe('stopped')
  cluster.run('3s')
  expect(actor.getSnapshot()).toMatchObject({ status: 'active', context: { watts: 60 } })
})

test('the restart comes 1 s after each crash', () => {
  const { cluster, actor } = switchOn()
  for (let crashes = 0; crashes < 3; crashes++) {
    cluster.faults.crash(process)
    cluster.run('990ms')
    expect(actor.getSnapshot().status).toBe('stopped')
    cluster.run('20ms')
    expect(actor.getSnapshot().status).toBe('active')
  }
})

test('a final state ends supervision, even if it is the first state', () => {
  const { cluster, actor } = switchOn()
  const instant = cluster.spawn(createMachine({ initial: 'end', states: { end: { type: 'final' } } }), { host })
  actor.send({ type: 'press' })
  cluster.run('1s')
  cluster.faults.inject(powerCut)
  cluster.run('1m')
  expect([actor, instant].map((each) => each.getSnapshot().status)).toEqual(['done', 'done'])
  expect(describeFacts(cluster)).toEqual([
    expect.stringContaining('lamp/node-1 has ended in its final state broken'),
    expect.stringContaining('final state end'),
    expect.stringMatching(/last states of lamp\/node-1: off .* → on .* → broken/),
  ])
})

test('an actor that is refused does not start again', () => {
  const cluster = base.fork()
  const loading = { invoke: { src: fromPromise(async () => 1) } }
  expect(() => cluster.spawn(createMachine(loading))).toThrow('stub')
  cluster.spawn(createMachine({ initial: 'idle', states: { idle: { after: { 1: 'loading' } }, loading } }))
  expect(() => cluster.run('1s')).toThrow('stub')
  expect(() => cluster.run('5s')).not.toThrow()
})

describe('standIn', () => {
  test.each([true, false])('%s decides on aimed faults and generated power cuts', (standIn) => {
    const { cluster, actor } = switchOn(standIn)
    const crash = resolveAim(cluster, { kind: 'crash', process: 'etcd/cp-1', aim: 1 })
    expect(crash).toMatchObject({ process: standIn ? 'etcd/cp-1' : process })
    cluster.faults.inject(powerCut, { owner: 'generated' })
    expect(actor.getSnapshot().status).toBe(standIn ? 'active' : 'stopped')
    actor.stop()
    expect(listUserCode(cluster)).toHaveLength(standIn ? 0 : 1)
  })

  test('is refused without a cluster', () => {
    expect(() => createSimulation().spawn(lamp, { standIn: true })).toThrow('only in a cluster')
  })
})
