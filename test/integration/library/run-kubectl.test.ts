import { expect, expectTypeOf, test } from 'vitest'
import { assign, createMachine, setup, spawnChild } from 'xstate'
import {
  type Cluster,
  createCluster,
  isNotFound,
  isUnavailable,
  type RunKubectlInput,
  runKubectl,
  scenario,
  UsageError,
} from '#runtime/public-api/index'
import { createSimulation } from '#runtime/public-api/runtime'
import { checkScenario } from '#runtime/testing/search/seeds'

const CREATE = 'create configmap made'
const caller = setup({
  types: { input: {} as RunKubectlInput, context: {} as { line: RunKubectlInput; stdout?: string; error?: unknown } },
  actors: { runKubectl },
}).createMachine({
  id: 'caller',
  context: ({ input }) => ({ line: input }),
  initial: 'calling',
  states: {
    calling: {
      invoke: {
        src: 'runKubectl',
        input: ({ context }) => context.line,
        onDone: {
          target: 'idle',
          actions: assign(({ event }) => {
            expectTypeOf(event.output).toEqualTypeOf<string>()
            return { stdout: event.output }
          }),
        },
        onError: { target: 'idle', actions: assign({ error: ({ event }) => event.error }) },
      },
      on: { cancel: 'idle' },
    },
    idle: {},
  },
})

function call(input: RunKubectlInput, cluster = createCluster({ nodes: 1 })) {
  const actor = cluster.spawn(caller, { host: 'node-1', input })
  cluster.runUntil(() => actor.getSnapshot().matches('idle'))
  return actor.getSnapshot().context
}

test('the output is stdout, and a failure reaches onError', () => {
  const stdin = '{apiVersion: v1, kind: ConfigMap, metadata: {name: made}}'
  expect(call({ command: 'apply -f -', stdin }).stdout).toBe('configmap/made created\n')
  expect(call(CREATE.split(' '), createCluster({ nodes: 1, controlPlanes: 3 })).stdout).toBe('configmap/made created\n')
  expect(isNotFound(call('get pod missing').error)).toBe(true)
})

test("the default namespace ignores the script's set-context", () => {
  const cluster = createCluster({ nodes: 1 })
  cluster.kubectl('config set-context --current --namespace=kube-public')
  call(CREATE, cluster)
  const exists = (namespace: string) => cluster.exists('configmaps', 'made', { namespace })
  expect(['default', 'kube-public'].filter(exists)).toEqual(['default'])
})

test("faults hit the actor's requests, and spare the script's", () => {
  const cluster = createCluster({ nodes: 1 })
  cluster.faults.inject({
    kind: 'fail-request',
    clients: 'components',
    resource: 'configmaps',
    verb: 'create',
    status: 503,
  })
  expect(isUnavailable(call(CREATE, cluster).error)).toBe(true)
  cluster.faults.partition('node-1', 'cp-1')
  expect(isUnavailable(call('get pods', cluster).error)).toBe(true)
  cluster.kubectl(CREATE)
})

test('a nested command is forked and replayed', () => {
  const cluster = createCluster({ nodes: 1 })
  const child = createMachine({ entry: spawnChild(runKubectl, { input: CREATE }) })
  cluster.spawn(createMachine({ invoke: { src: child } }))
  cluster.run(1.2)
  const fork = cluster.fork()
  fork.run('2s')
  const copies = [fork, fork.rewind('-1s'), cluster]
  expect(copies.map((each) => each.exists('configmap', 'made'))).toEqual([true, true, false])
  expect(JSON.stringify(fork.why('configmap/made'))).toContain('created')
})

test('leaving the state stops the command, even before its first request', () => {
  const cluster = createCluster({ nodes: 1 })
  const actor = cluster.spawn(caller, { input: 'wait --for=delete node/node-1 --timeout=1h' })
  const passing = { invoke: { src: runKubectl, input: CREATE }, always: 'left' }
  cluster.spawn(createMachine({ initial: 'passing', states: { passing, left: {} } }))
  cluster.run('1s')
  expect(cluster.actors({ machine: 'kubectl-wait' })).toHaveLength(1)
  actor.send({ type: 'cancel' })
  cluster.run('1s')
  expect(cluster.system.addresses.filter((address) => address.startsWith(actor.id))).toEqual([actor.id])
  expect(cluster.exists('configmap', 'made')).toBe(false)
})

test.each([
  ['scael deployment/web', 'scael'],
  ['apply -f web.yaml', 'cannot read "web.yaml"'],
  ['get pods --watch', 'only when the command has ended'],
  ['config set-context --current --namespace=a', 'no kubeconfig'],
  [undefined as never, '"input" must be'],
])('%s is refused in spite of onError', (input, message) => {
  expect(() => call(input)).toThrow(UsageError)
  expect(() => call(input)).toThrow(message)
})

test('runKubectl needs a cluster', () => {
  expect(() => createSimulation().spawn(caller, { input: CREATE })).toThrow('there is no cluster')
})

test.each<[string, (cluster: Cluster) => unknown]>([
  ['a command', (cluster) => cluster.kubectl(CREATE)],
  ['a fault', (cluster) => cluster.faults.powerOff('node-1')],
  ['a wait', (cluster) => cluster.run('1s')],
  ['a command whose error is caught', (cluster) => expect(() => cluster.kubectl(CREATE)).toThrow()],
])('%s inside a machine throws from the running call', (_, misuse) => {
  const original = createCluster({ nodes: 1 })
  const act = () => ({ result: misuse(original) })
  for (const transition of [{ actions: act }, { actions: assign(act) }, { guard: () => Boolean(act()) }]) {
    const cluster = original.fork()
    const child = createMachine({ after: { 10: transition as never } })
    cluster.spawn(createMachine({ invoke: { src: child, onError: {} } }))
    expect(() => cluster.run('1s')).toThrow(/inside an action or guard.*runKubectl/)
  }
  expect(original.recording.operations).toEqual([])
})

test('a subscriber may give a command', () => {
  const cluster = createCluster({ nodes: 1 })
  const actor = cluster.spawn(caller, { input: 'get pods' })
  actor.subscribe(() => cluster.kubectl(CREATE))
  cluster.run('1s')
  expect(cluster.exists('configmap', 'made')).toBe(true)
})

test.each([
  ['gaveUp', 'failed'],
  ['backingOff', 'passed'],
])('under the default faults, an actor whose onError leads to %s has %s', (onError, status) => {
  const labeller = createMachine({
    initial: 'calling',
    states: {
      calling: {
        invoke: { src: runKubectl, input: 'label namespace default seen=yes --overwrite', onDone: 'done', onError },
      },
      backingOff: { after: { 5_000: 'calling' } },
      gaveUp: {},
      done: {},
    },
  })
  const labelling = scenario('label', { nodes: 1 }, ({ cluster, eventually }) => {
    const actor = cluster.spawn(labeller, { host: 'node-1' })
    eventually('done', () => actor.getSnapshot().matches('done'), { within: '1m' })
  })
  expect(checkScenario(labelling, { seeds: 4 })).toMatchObject({ status })
})
