import { expect, test } from 'vitest'
import { createMachine, setup } from 'xstate'
import { createActionHelpers } from '#actor-model/contract'
import { replayRecording } from '#runtime/actor-system/replay/record'
import { createCluster } from '#runtime/cluster/create'
import type { ScenarioContext } from '#runtime/testing/scenario/context'
import { runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { configMap, getSeconds, runBody } from '../engine/fixtures.ts'

test('async bodies and conditions are rejected by the types and at run time', () => {
  // @ts-expect-error The body is async.
  expect(() => runBody(async () => {})).toThrow('cannot be async')
  for (const kind of ['always', 'eventually', 'sometimes'] as const) {
    // @ts-expect-error The condition is async.
    expect(() => runBody((s) => s[kind]('x', async () => true))).toThrow('cannot be async')
  }
  // @ts-expect-error The condition is async.
  expect(() => runBody((s) => s.runUntil(async () => true))).toThrow('cannot be async')
})

test.each<[string, (context: ScenarioContext) => unknown]>([
  [
    'or a generator',
    function* () {
      yield 1
    },
  ],
  ['expected the name of a namespace', (s) => s.get('pods', { namespace: 1 } as never)],
  ["Write { namespace: 'a' }", (s) => s.exists('pods', 'a', 'a' as never)],
  ['returned false', () => false],
  ['must return a boolean, got number', (s) => s.always('x', () => 0 as never)],
  ['takes a name and a function', (s) => s.always('x', false as never)],
  ['takes a name and a function', (s) => s.always(1 as never, () => true)],
  ['expected an object', (s) => s.eventually('x', () => true, '1s' as never)],
  ['did you mean "within"', (s) => s.eventually('x', () => true, { withn: '1s' } as never)],
  ['within: expected a duration', (s) => s.waitForReady({ within: 'soon' as never })],
  ['but got Infinity', (s) => s.runUntil(() => true, { within: Infinity })],
  ['runUntil returns as soon as its condition is true', (s) => s.runUntil(() => true, { stableFor: '1s' } as never)],
  ['is not a valid duration', (s) => s.run(Number.NaN)],
  ['no objects passed to apply', (s) => s.apply('# nothing\n')],
  ['two different hosts', (s) => s.faults.partition('node-1', 'node-1')],
  ['missing is not defined', () => new Function('missing()')()],
])('misuse is an error: %s', (message, body) => {
  expect(() => runBody(body as ScenarioBody)).toThrow(message)
})

test('a condition cannot be registered after the end, and ends with the run', () => {
  let context: ScenarioContext | undefined
  const { cluster } = runBody((s) => {
    context = s
    s.always('x', (c) => getSeconds(c) < 70)
  })
  expect(() => context?.eventually('x', () => false)).toThrow('after the scenario ended')
  expect(() => context?.run('20s')).toThrow('run: called after the scenario ended')
  expect(() => cluster.run('20s')).not.toThrow()
})

const requireStart = (s: ScenarioContext): void => s.assert(s.cluster.now > 0)

test.each<[string, ScenarioBody, string[]]>([
  ['nothing', (s) => s.run('1s' /* assert later */), []],
  ['a wait', (s) => s.runUntil(() => true), ['waits']],
  ['a rollout', (s) => s.kubectl.rolloutStatus('deploy/web'), ['waits']],
  ['an assertion', (s) => expect(s.cluster.now).toBeGreaterThan(0), ['assertions']],
  ['an assertion in a helper', requireStart, ['assertions']],
  ['an assertion that is never reached', (s) => s.get('secrets').forEach((each) => expect(each).toBe(1)), []],
])('a scenario that checks %s says so', (_, body, checks) => {
  expect(runBody(body)).toMatchObject({ status: checks.length > 0 ? 'passed' : 'inconclusive', coverage: { checks } })
})

test('the context has the methods of the cluster, with all their arguments', () => {
  const { status } = runBody(({ apply, exists, addNode }) => {
    apply(configMap('a'), { namespace: 'shop' })
    expect([exists('cm', 'a', { namespace: 'shop' }), addNode()]).toEqual([true, 'node-2'])
  })
  expect(status).toBe('passed')
})

test('a timeout, a kubectl error and an assertion are failures of their own kinds', () => {
  expect(runBody((s) => s.runUntil(() => false, { within: '1s' })).failures).toMatchObject([
    { kind: 'wait', message: 'not within 1s: () => false' },
  ])
  expect(runBody((s) => s.kubectl.scale('deploy/none', 2)).failures).toMatchObject([
    { kind: 'command', message: expect.stringContaining('not found') },
  ])
  const first = runBody(() => expect(1).toBe(2))
  const second = runBody(() => expect(1).toBe(2))
  expect(first).toMatchObject({
    failures: [{ kind: 'assertion', property: expect.stringMatching(/^assertion at scenario\.test\.ts:\d+$/) }],
    error: { actual: 1, expected: 2 },
  })
  expect(second.failures[0]?.property).not.toBe(first.failures[0]?.property)
})

test('the crash of a machine fails the run, even inside try', () => {
  const { effect } = createActionHelpers<object, { readonly type: 'go' }>()
  const thrower = setup({
    types: { context: {} as object, events: {} as { readonly type: 'go' } },
    actions: {
      throw: effect(() => {
        throw new Error('never again')
      }),
    },
  }).createMachine({ id: 'thrower', initial: 'waiting', states: { waiting: { on: { go: { actions: 'throw' } } } } })
  const booted = createCluster({ nodes: 0, machines: [thrower] })
  const runOnFork = (body: ScenarioBody) => runBody(body, { cluster: booted.fork() })
  const { failures } = runOnFork(({ cluster, run }) => {
    cluster.system.operate({ op: 'spawn', address: 'thrower/workstation', machine: 'thrower', input: undefined })
    cluster.system.send('thrower/workstation', { type: 'go' })
    expect(() => run('1s')).toThrow()
  })
  expect(failures).toMatchObject([
    { kind: 'invariant', message: expect.stringMatching(/crashed on the event go.*never again/) },
  ])
  const internal = runOnFork(({ cluster, run }) => {
    cluster.system.send('etcd/cp-1', { type: 'etcd.Txn' })
    run('1s')
  })
  expect(internal.failures).toMatchObject([{ kind: 'internal' }])
})

test("apply retries through the script's own outage, for ten minutes", () => {
  const { failures, cluster } = runBody(({ faults, apply }) => {
    faults.crash('kube-apiserver/cp-1')
    apply(configMap('a'))
  })
  expect(failures).toEqual([])
  expect(cluster.exists('cm', 'a')).toBe(true)
  const down = runBody(({ faults, apply }) => {
    faults.stop('kube-apiserver/cp-1')
    apply(configMap('a'))
  })
  expect([down.failures[0]?.kind, Math.round(getSeconds(down.cluster) / 60)]).toEqual(['command', 10])
})

test('the recording of a run replays it', () => {
  const { cluster } = runScenario(
    scenario('with a crash', { nodes: 1 }, ({ apply, faults, run }) => {
      apply(configMap('a'))
      faults.crash('kubelet/node-1')
      run('20s')
    }),
    { seed: 9 },
  )
  const { recording } = cluster
  const rerun = createCluster(recording.setting)
  replayRecording(rerun.system, recording)
  expect(recording.seed).toBe(9)
  expect([rerun.now, rerun.system.counts]).toEqual([cluster.now, cluster.system.counts])
})

test('an invariant violation fails the scenario unless invariants are disabled', () => {
  const corrupt: ScenarioBody = ({ cluster, run }) => {
    const member = cluster.system.internals.actors.get('etcd/cp-1') as { snapshot: { context: object } }
    const { snapshot } = member
    cluster.system.internals.actors.set('etcd/cp-1', {
      ...(member as object),
      snapshot: { ...snapshot, context: { ...snapshot.context, applied: 9_999_999 } },
    } as never)
    run('30s')
  }
  expect(runBody(corrupt).failures).toMatchObject([
    { kind: 'invariant', property: 'raft keeps its five safety properties' },
  ])
  expect(runBody(corrupt, { invariants: false }).failures).toEqual([])
})

test('the settles option fails a run whose cluster does not converge', () => {
  const pod =
    '{apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {nodeSelector: {a: b}, containers: [{name: c, image: i}]}}'
  expect(runBody(() => {}, { settles: true })).toMatchObject({ status: 'passed', coverage: { checks: ['settles'] } })
  const [failure] = runBody((s) => s.apply(pod), { settles: true, within: '1m' }).failures
  expect(failure).toMatchObject({ message: 'the cluster did not settle within 1m', object: 'Pod/default/p' })
  expect(failure?.details[0]).toMatch(/^Pod default\/p: Pending: 0\/1 nodes are available/)
})

test('the assumptions of forks count', () => {
  const ingress =
    '{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: a}, spec: {defaultBackend: {service: {name: a, port: {number: 80}}}}}'
  expect(runBody((s) => s.fork().apply(ingress)).assumptions).toMatchObject([{ feature: 'ingress' }])
})

test.each(['always', 'eventually'] as const)('a misspelled state in the condition of %s is an error', (kind) => {
  const machine = createMachine({ initial: 'working', states: { working: {}, failed: {} } })
  const run = () =>
    runBody((context) => {
      const actor = context.cluster.spawn(machine)
      context[kind]('it has not failed', () => !actor.getSnapshot().matches('faild'))
    })
  expect(run).toThrow('has no state "faild". Did you mean "failed"?')
})

test('an assertion that fails counts as a check', () => {
  expect(runBody(({ assert }) => assert.equal(1, 2)).coverage.checks).toEqual(['assertions'])
})
