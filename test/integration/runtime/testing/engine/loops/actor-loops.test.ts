import { describe, expect, test } from 'vitest'
import { type AnyActorLogic, assign, createMachine, setup } from 'xstate'
import { fromClient } from '#runtime/cluster/controller-runtime/from-client'
import { fromWatch } from '#runtime/cluster/controller-runtime/from-watch'
import { createCluster } from '#runtime/cluster/create'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'

const base = createCluster({ nodes: 1 })

function judgeActor(logic: AnyActorLogic) {
  const spawning = scenario('test', {}, ({ cluster, run, assert }) => {
    cluster.spawn(logic, { host: 'node-1' })
    run('10s')
    assert(true)
  })
  return runScenario(spawning, { cluster: base.fork(), stableFor: 0, lookAhead: 0 })
}

const configMap = (name: string, value: unknown = '') => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace: 'default', labels: { listed: 'yes' } },
  data: { value: String(value) },
})
const LISTED = { namespace: 'default', labelSelector: 'listed' }

describe('an actor that writes what it watches', () => {
  /** Notes each change, and writes when it is idle and has waited for `delayMs`, at most `limit` times. */
  const createRewriter = (getName: (count: number) => string, delayMs?: number, limit = 120) =>
    setup({
      types: { context: {} as { isDirty: boolean; count: number } },
      actors: {
        maps: fromWatch('configmaps'),
        write: fromClient((client, count: number) => [
          client.apply(configMap(getName(count), count)),
          client.list('nodes'),
        ]),
      },
    }).createMachine({
      id: 'rewriter',
      context: { isDirty: false, count: 0 },
      invoke: { src: 'maps', input: LISTED, onSnapshot: { actions: assign({ isDirty: true }) } },
      initial: 'idle',
      states: {
        idle: { always: { guard: ({ context }) => context.isDirty && context.count < limit, target: 'waiting' } },
        waiting: delayMs === undefined ? { always: 'writing' } : { after: { [delayMs]: 'writing' } },
        writing: {
          entry: assign(({ context }) => ({ isDirty: false, count: context.count + 1 })),
          invoke: { src: 'write', input: ({ context }) => context.count, onDone: 'idle' },
        },
      },
    })

  test.each([
    ['fails in a loop', createRewriter(() => 'a'), /rewriter\/node-1 retriggered itself .* on ConfigMap\/default\/a/],
    ['may write on a timer', createRewriter(() => 'a', 10), /^$/],
    ['may write many objects', createRewriter((count) => `a-${count}`), /^$/],
    ['may record its progress', createRewriter((count) => (count % 4 ? 'status' : `a-${count}`), undefined, 160), /^$/],
    ['fails in a loop over two objects', createRewriter((count) => `a-${count % 2}`, undefined, 240), /retriggered/],
    [
      'is stopped if it keeps creating objects',
      createRewriter((count) => `a-${count}`, undefined, 1_100),
      /has created 1000 objects without a pause/,
    ],
  ])('%s', (_, machine, expected) => {
    expect(formatDiagnostics(judgeActor(machine))).toMatch(expected)
  })
})

describe('an actor that repeats a call', () => {
  const createRepeater = (src: AnyActorLogic, delayMs?: number) =>
    createMachine({
      initial: 'calling',
      states: {
        calling: { invoke: { src, onDone: 'waiting', onError: 'waiting' } },
        waiting: delayMs === undefined ? { always: 'calling' } : { after: { [delayMs]: 'calling' } },
      },
    })
  const instant = fromClient(() => 1)

  test.each<[string, AnyActorLogic, RegExp]>([
    ['fails', fromClient((client) => client.update(configMap('a'))), /2000 calls in a row.*last error .*not found/s],
    ['takes no time', instant, /2000 calls in a row/],
  ])('is stopped if it never pauses, and the call %s', (_, src, expected) => {
    const verdict = judgeActor(createRepeater(src))
    expect(verdict.status).toBe('inconclusive')
    expect(formatDiagnostics(verdict)).toMatch(expected)
  })

  test('passes if it or its child pauses', () => {
    const sleeper = createMachine({
      initial: 'asleep',
      states: { asleep: { after: { 4: 'end' } }, end: { type: 'final' } },
    })
    expect(judgeActor(createRepeater(instant, 4)).status).toBe('passed')
    expect(judgeActor(createRepeater(sleeper)).status).toBe('passed')
  })
})
