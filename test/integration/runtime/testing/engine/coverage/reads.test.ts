import { beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { createMachine } from 'xstate'
import { matchers } from '#cli/public-api/vitest/all-matchers'
import {
  type Cluster,
  createCluster,
  defineExternalSystem,
  type ScenarioContext,
  scenario,
} from '#runtime/public-api/index'
import { runTest } from '#runtime/testing/engine/run'
import { runModel } from '#runtime/testing/model/run-model'
import { runScenario } from '#runtime/testing/scenario/scenario'

const deployment = (name: string) =>
  `{apiVersion: apps/v1, kind: Deployment, metadata: {name: ${name}}, spec: {selector: {matchLabels: {app: ${name}}}, template: {metadata: {labels: {app: ${name}}}, spec: {containers: [{name: app, image: nginx}]}}}}`
const JOB =
  '{apiVersion: batch/v1, kind: Job, metadata: {name: task}, spec: {ttlSecondsAfterFinished: 5, template: {spec: {restartPolicy: Never, containers: [{name: task, image: busybox, command: [echo]}]}}}}'
const dns = defineExternalSystem({ name: 'dns', state: { records: 0 }, calls: { ping: () => ({}) } })

let base: Cluster
beforeAll(() => {
  base = createCluster({ nodes: 1, externalSystems: [dns] })
  for (const name of ['web', 'green']) base.apply(deployment(name))
  base.apply(
    '{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: {app: web}, ports: [{port: 80}]}}',
  )
  base.waitForReady()
})

type Body = (context: ScenarioContext) => void
type Predicate = (cluster: Cluster) => boolean | undefined

function runBody(body: Body) {
  const verdict = runScenario(scenario('reads', {}, body), { cluster: base.fork(), within: '10s', stableFor: '2s' })
  const listMessages = (list: readonly { readonly message: string }[]) => list.map(({ message }) => message).join('\n')
  const warnings = verdict.warnings.filter(({ property }) => property === 'x')
  return { status: verdict.status, inconclusive: listMessages(verdict.inconclusive), warnings: listMessages(warnings) }
}
const PASSED = { status: 'passed', inconclusive: '', warnings: '' }
const inconclusive = (text: string) => ({ status: 'inconclusive', inconclusive: expect.stringContaining(text) })

const KINDS = ['always', 'eventually', 'sometimes', 'runUntil'] as const
function addCondition(s: ScenarioContext, kind: (typeof KINDS)[number], condition: Predicate): void {
  if (kind === 'runUntil') s.runUntil(condition)
  else s[kind]('x', condition)
}

describe('a condition that reads nothing present', () => {
  test.each([
    ['toAlwaysSatisfy', false],
    ['toEventuallySatisfy', false],
    ['toEventuallySatisfy', true],
  ] as const)('%s warns once about a constant; negated: %s', (matcher, isNot) => {
    const warn = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
    onTestFinished(() => warn.mockRestore())
    const state = { isNot, testPath: `${matcher} ${isNot}` } as never
    const options = { stableFor: 0, ...(isNot && { within: 0 }) }
    const cluster = base.fork()
    const match = matchers[matcher] as typeof matchers.toEventuallySatisfy
    for (const condition of [() => !isNot, () => !isNot, (c: Cluster) => c.exists('deploy', 'web')])
      match.call(state, cluster, condition, options)
    expect(warn.mock.calls.map(([text]) => text)).toEqual([expect.stringContaining('never changed')])
  })

  test('a matcher warns in each of two files that share a process and the name of a test', () => {
    const warn = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
    onTestFinished(() => warn.mockRestore())
    for (const testPath of ['a.test.ts', 'b.test.ts']) {
      const state = { testPath, currentTestName: 'starts' } as never
      matchers.toEventuallySatisfy.call(state, base.fork(), () => true, { stableFor: 0 })
    }
    expect(warn).toHaveBeenCalledTimes(2)
  })

  test('reading only another cluster is inconclusive', () => {
    expect(runBody((s) => s.always('x', () => base.deployment('web').available))).toMatchObject(
      inconclusive('a different cluster'),
    )
  })

  test.each<[string, (s: ScenarioContext) => unknown]>([
    ['an object', (s) => s.get('deploy', 'web')],
    ['a list', (s) => s.get('pods')],
    ['a field of a view', (s) => s.deployment('web').available],
    ["an actor's snapshot", (s) => s.actor('kubelet/node-1').getSnapshot()],
    ['the state of an external system', (s) => s.external(dns).state],
  ])('%s that was fetched earlier gives a warning', (_, fetch) => {
    const verdict = runBody((s) => {
      const value = fetch(s)
      s.always('x', () => Boolean(value))
    })
    expect(verdict).toMatchObject({ status: 'passed', warnings: expect.stringContaining('never changed') })
  })

  test('a variable that changes gives no warning', () => {
    let calls = 0
    expect(runBody((s) => s.eventually('x', () => calls++ > 3))).toEqual(PASSED)
  })

  test.each<[string, (s: ScenarioContext) => (c: Cluster) => unknown]>([
    ['the time', () => (c) => c.now],
    ['a host', () => (c) => c.system.isUp('node-1')],
    ['the faults', () => (c) => c.faults.list()],
    ['traffic', (s) => bind(s.traffic('http://web'), (traffic) => traffic.sent + 1)],
    ['a fault', (s) => bind(s.faults.inject({ kind: 'crash', process: 'kubelet/node-1' }), (fault) => fault.status)],
    ['an actor', (s) => bind(s.actor('kubelet/node-1'), (actor) => actor.getSnapshot())],
    ['an external system', (s) => bind(s.external(dns), (external) => external.state)],
    ['a field of an earlier view', (s) => bind(s.deployment('web'), (web) => web.available)],
    ['the cloud', () => (c) => c.cloud.routes],
  ])('reading %s is a check', (_, prepare) => {
    const verdict = runBody((s) => {
      const read = prepare(s)
      s.always('x', (c) => Boolean(read(c)))
    })
    expect(verdict).toEqual(PASSED)
  })
})

const bind =
  <T>(value: T, read: (value: T) => unknown) =>
  (): unknown =>
    read(value)

describe('the counts of a removed object', () => {
  const hasAllReplicas: Predicate = (c) => c.deployment('web').availableReplicas === c.deployment('web').desiredReplicas
  const runAfterRemoval = (body: Body) =>
    runBody((s) => {
      s.kubectl.delete('deployment/web')
      body(s)
    })

  test.each(KINDS)('do not satisfy %s', (kind) => {
    expect(runAfterRemoval((s) => addCondition(s, kind, hasAllReplicas))).toMatchObject(
      inconclusive('Deployment/default/web had been removed'),
    )
  })

  test('include its pods in an always, and are noticed after a compaction', () => {
    const verdict = runAfterRemoval((s) => {
      s.run('11m')
      s.always('x', (c) => c.deployment('web').pods.every(({ phase }) => phase === 'Running'))
    })
    expect(verdict).toMatchObject(inconclusive('use cluster.exists'))
  })

  test('include its pods in an eventually about every pod, but not in one about their number', () => {
    const awaitPods = (holds: (pods: readonly unknown[]) => boolean) =>
      runAfterRemoval((s) => {
        s.run('10s')
        s.eventually('x', (c) => holds(c.deployment('web').pods), { within: '5s' })
      })
    expect(awaitPods((pods) => pods.every(Boolean))).toMatchObject(inconclusive('had been removed'))
    expect(awaitPods((pods) => pods.length === 0)).toEqual(PASSED)
  })

  test.each<[string, Predicate]>([
    ['in a sum', (c) => c.deployment('web').availableReplicas + c.deployment('green').availableReplicas === 1],
    ['with exists', (c) => c.deployment('web').replicas === 0 && !c.exists('deploy', 'web')],
    ['with object', (c) => c.deployment('web').replicas === 0 && c.deployment('web').object === undefined],
  ])('may be used %s', (_, condition) => {
    expect(runAfterRemoval((s) => s.always('x', condition))).toEqual(PASSED)
  })

  test('an object that does not exist yet has not been removed', () => {
    const verdict = runBody((s) => {
      s.always('x', (c) => c.deployment('new').replicas <= 1)
      s.apply(deployment('new'))
    })
    expect(verdict).toEqual(PASSED)
  })

  test('a Job that expires keeps its counts and flags, unlike one that is deleted', () => {
    const verdict = runBody((s) => {
      s.apply(JOB)
      s.runUntil((c) => c.job('task').complete)
      s.always('x', (c) => c.job('task').succeeded === 1 && c.job('task').finished)
      s.run('11m')
      expect([s.exists('job', 'task'), s.job('task').object]).toEqual([false, undefined])
    })
    expect(verdict).toEqual(PASSED)
    const cluster = base.fork()
    cluster.apply(JOB)
    cluster.runUntil((c) => c.job('task').complete)
    cluster.kubectl.delete('job/task')
    expect(cluster.job('task')).toMatchObject({ complete: false, succeeded: 0 })
  })
})

describe('a handle that was made on an ancestor', () => {
  test('follows the cluster under test, for as long as the test runs', () => {
    const original = base.fork()
    const traffic = original.traffic('http://web')
    const fault = original.faults.inject({ kind: 'pause', process: 'kube-scheduler/cp-1' })
    const toggle = original.spawn(createMachine({ initial: 'off', states: { off: { on: { flip: 'on' } }, on: {} } }))
    const read = () => [traffic.sent > 1, fault.status, toggle.getSnapshot().value]
    const { result } = runTest(original.fork().fork(), ({ cluster }) => {
      fault.stop()
      toggle.send({ type: 'flip' })
      cluster.run('1s')
      expect(read()).toEqual([true, 'ended', 'on'])
      expect(traffic.in(original).sent).toBe(1)
    })
    expect(result.failures).toEqual([])
    expect(read()).toEqual([false, 'active', 'off'])
  })

  test("gives a model's assertion the counts of its own path", async () => {
    let traffic: ReturnType<Cluster['traffic']>
    const { failures } = await runModel({
      machine: createMachine({
        initial: 'up',
        states: { up: { on: { stop: 'down', idle: 'same' } }, down: {}, same: {} },
      }),
      setup() {
        const cluster = base.fork()
        traffic = cluster.traffic('http://web', { perSecond: 1 })
        return cluster
      },
      events: { idle: (c) => c.run('1s'), stop: (c) => c.kubectl.scale('deployment/web', 0) },
      states: { '*': (c) => c.deployment('web').rolledOut },
      paths: [[{ type: 'stop' }], [{ type: 'idle' }]],
      warnings: { 'unseen-step:idle': 'off' },
      lookAhead: 0,
      stableFor: '5s',
      assertions: { '*': () => expect(traffic.failed).toBe(0) },
    })
    expect(failures.map(({ events }) => events)).toEqual([[{ type: 'stop' }]])
  })
})
