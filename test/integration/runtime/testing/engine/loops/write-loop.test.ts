import { expect, test } from 'vitest'
import { type AnyActorLogic, assign, setup } from 'xstate'
import type { Duration } from '#actor-model/options/duration'
import { runKubectl } from '#runtime/cluster/commands/run-kubectl'
import { defineController } from '#runtime/cluster/controller-runtime/define-controller'
import { fromClient } from '#runtime/cluster/controller-runtime/from-client'
import { fromWatch } from '#runtime/cluster/controller-runtime/from-watch'
import type { ControllerClient } from '#runtime/cluster/controller-runtime/types'
import { createCluster } from '#runtime/cluster/create'
import { runTest } from '#runtime/testing/engine/run'
import { formatDiagnostics, judge } from '#runtime/testing/engine/verdict'

const configMap = (name: string, data: Record<string, string> = {}) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace: 'default', labels: { name } },
  data,
})
type Write = (client: ControllerClient, count: number) => unknown

interface WriterOptions {
  readonly watches?: string
  readonly delayMs?: number
  readonly limit?: number
}

/** Notes each change of one ConfigMap, and writes when it is idle and has waited for `delayMs`, at most `limit` times. */
const createWriter = (id: string, write: Write, { watches = 'mode', delayMs, limit = Infinity }: WriterOptions = {}) =>
  setup({
    types: { context: {} as { isDirty: boolean; count: number } },
    actors: { maps: fromWatch('configmaps'), write: fromClient(write) },
  }).createMachine({
    id,
    context: { isDirty: false, count: 0 },
    invoke: {
      src: 'maps',
      input: { labelSelector: `name=${watches}` },
      onSnapshot: { actions: assign({ isDirty: true }) },
    },
    initial: 'idle',
    states: {
      idle: { always: { guard: ({ context }) => context.isDirty && context.count < limit, target: 'waiting' } },
      waiting: delayMs === undefined ? { always: 'writing' } : { after: { [delayMs]: 'writing' } },
      writing: {
        entry: assign(({ context }) => ({ isDirty: false, count: context.count + 1 })),
        invoke: { src: 'write', input: ({ context }) => context.count, onDone: 'idle', onError: 'idle' },
      },
    },
  })

const keep = (mode: string) => (client: ControllerClient) => void client.patch(configMap('mode'), { data: { mode } })
const createKeeper = (mode: string, options?: WriterOptions) => createWriter(mode, keep(mode), options)
const createController = (mode: string) =>
  defineController({ name: mode, for: 'configmaps', reconcile: (_, { client }) => keep(mode)(client) })

/** Answers each change of the ConfigMap `watches` with a write to the one that `getName` returns. */
const createRelay = (watches: string, getName: (count: number) => string, limit = Infinity) =>
  createWriter(
    `from-${watches}`,
    (client, count) =>
      [watches === 'ping' ? 'pong' : 'ping', getName(count)].map((name) =>
        client.apply(configMap(name, { count: String(count) })),
      ),
    { watches, limit },
  )

const base = createCluster({ nodes: 0 })

function judgeWriters(
  actors: readonly AnyActorLogic[],
  controllers: ReturnType<typeof createController>[],
  duration: Duration,
) {
  const { result } = runTest(controllers.length > 0 ? createCluster({ nodes: 0, controllers }) : base.fork(), (run) => {
    run.cluster.apply(configMap('mode'))
    for (const actor of actors) run.cluster.spawn(actor)
    run.cluster.run(duration)
    run.diagnostics.countCheck('assertions')
  })
  return judge([result])
}

test.each<[string, AnyActorLogic[], string[], RegExp]>([
  [
    'two actors',
    [createKeeper('blue'), createKeeper('green')],
    [],
    /the actor blue\S* and the actor green.*ConfigMap\/default\/mode/,
  ],
  ['three actors', ['blue', 'green', 'red'].map((mode) => createKeeper(mode)), [], /the actor .* and the actor /],
  ['two controllers', [], ['blue', 'green'], /the blue controller and the green controller/],
  ['an actor and a controller', [createKeeper('blue')], ['green'], /the actor blue\S* and the green controller/],
  [
    'two actors with an object each',
    [createRelay('ping', () => 'a'), createRelay('pong', () => 'b')],
    [],
    /from-ping.* and .*from-pong/,
  ],
])('%s that keep answering each other without a pause are stopped', (_, actors, controllers, message) => {
  const verdict = judgeWriters(actors, controllers.map(createController), '40s')
  expect(verdict.status).toBe('inconclusive')
  expect(verdict.inconclusive[0]?.message).toMatch(message)
})

/** Starts its watch again after each write, and so lists the namespace's other ConfigMaps each time. */
const createRelister = (id: string, from: string | undefined, src: AnyActorLogic, input?: string) =>
  setup({ actors: { maps: fromWatch('configmaps'), src } }).createMachine({
    id,
    initial: 'watching',
    states: {
      watching: {
        invoke: {
          src: 'maps',
          input: { namespace: 'default' },
          onSnapshot: {
            guard: ({ event }) =>
              event.snapshot.objects.some(({ data }) => from === undefined || data?.['mode'] === from),
            target: 'writing',
          },
        },
      },
      writing: { invoke: { src: 'src', input, onDone: 'watching', onError: 'watching' } },
    },
  })
const turnWithClient = (from: string, to: string) => createRelister(to, from, fromClient(keep(to)))
const turnWithKubectl = (from: string, to: string) =>
  createRelister(to, from, runKubectl, `patch configmap mode -p '{"data":{"mode":"${to}"}}'`)
const count = fromClient((client) => keep(String(performance.now()))(client))

test.each<[string, AnyActorLogic[], RegExp]>([
  ['two actors with kubectl', [turnWithKubectl('a', 'b'), turnWithKubectl('b', 'a')], /have each answered/],
  [
    'a ring of three',
    [turnWithClient('a', 'b'), turnWithClient('b', 'c'), turnWithClient('c', 'a')],
    /have each answered/,
  ],
  ['one actor', [createRelister('alone', undefined, count)], /retriggered itself/],
])('an unchanged object that is listed again does not excuse the loop of %s', (_, actors, message) => {
  const { result } = runTest(base.fork(), ({ cluster }) => {
    cluster.apply([configMap('mode', { mode: 'a' }), configMap('bystander')])
    for (const actor of actors) cluster.spawn(actor)
    cluster.run('2s')
  })
  expect(formatDiagnostics(judge([result]))).toMatch(message)
})

test.each<[string, AnyActorLogic[]]>([
  ['agree', [createKeeper('blue'), createWriter('other', keep('blue'))]],
  ['stop in time', [createKeeper('blue', { limit: 200 }), createKeeper('green', { limit: 200 })]],
  ['wait for a timer', [createKeeper('blue', { delayMs: 5, limit: 300 }), createKeeper('green', { limit: 600 })]],
  [
    'go on to further objects',
    [createRelay('ping', (count) => `a-${Math.floor(count / 100)}`, 270), createRelay('pong', () => 'b', 270)],
  ],
])('two actors may answer each other if they %s', (_, actors) => {
  expect(formatDiagnostics(judgeWriters(actors, [], '5s'))).toBe('')
})

test('two controllers may write on their timers, if they ignore each other', () => {
  const createPoller = (mode: string) =>
    defineController({
      name: mode,
      for: 'configmaps',
      predicate: () => false,
      reconcile({ metadata }, { client, nowMs }) {
        if (metadata.name !== 'mode') return undefined
        client.patch(configMap('mode'), { data: { [mode]: String(nowMs) } })
        return { requeueAfter: '100ms' }
      },
    })
  expect(formatDiagnostics(judgeWriters([], ['blue', 'green'].map(createPoller), '30s'))).toBe('')
})
