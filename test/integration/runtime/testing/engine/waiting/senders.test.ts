import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { runModel } from '#runtime/public-api/testing'
import { passes } from '#runtime/testing/engine/evaluation/passes'
import type { ScenarioBody } from '#runtime/testing/scenario/scenario'
import { runBody } from '../fixtures.ts'

const base = createCluster({ nodes: 1, images: [{ image: 'missing', pull: 'missing' }] })
base.kubectl('create deployment api --image=nginx --port=80')
base.kubectl('expose deployment api')
base.runUntil((c) => c.request('http://api').status === 200)

type Predicate = (cluster: Cluster) => boolean
type Context = Parameters<ScenarioBody>[0]
const run = (body: ScenarioBody) => runBody(body, { cluster: base.fork(), stableFor: '2s', lookAhead: 0 })
const answers =
  (from: string): Predicate =>
  (c) =>
    c.request('http://api', { from }).status === 200
const isBlocked: Predicate = (c) => c.request('http://api', { from: 'deployment/web' }).failure !== undefined

const WAITS: [string, (s: Context, condition: Predicate) => void][] = [
  ['eventually', (s, condition) => s.eventually('x', condition, { within: '30s' })],
  ['eventually with passes', (s, condition) => s.eventually('x', passes(condition), { within: '30s' })],
  ['runUntil', (s, condition) => s.runUntil(condition, { within: '30s' })],
]

test.each(WAITS)('%s waits for a sender that is starting, or is still to be created', (_, wait) => {
  const verdict = run((s) => {
    s.kubectl('create deployment web --image=nginx')
    wait(s, answers('deployment/web'))
    s.apply(`{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {replicas: 2, selector: {matchLabels: {app: db}},
      template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: nginx}]}}}}`)
    wait(s, answers('pod/db-1'))
  })
  expect(verdict).toMatchObject({ status: 'passed' })
})

test.each(WAITS)('%s does not take a sender that never runs for a blocked request, and says why', (_, wait) => {
  const { status, failures } = run((s) => {
    s.kubectl('create deployment web --image=missing')
    wait(s, isBlocked)
  })
  expect(status).toBe('failed')
  expect(failures[0]?.details).toContain(
    'The last attempt sent no request: cannot send requests from deployment/web: no container is running',
  )
  expect(failures[0]?.details.join('\n')).toMatch(/ImagePull/)
})

test.each(WAITS)('%s reports a misspelled sender', (_, wait) => {
  const { status, failures } = run((s) => wait(s, answers('deployment/aip')))
  expect(status).toBe('failed')
  expect(failures[0]?.details.join('\n')).toMatch(
    /from deployment\/aip: not found.*Did you mean Deployment\/default\/api\?/s,
  )
})

test.each<[string, (s: Context) => unknown]>([
  ['is scaled to zero', (s) => s.kubectl.scale('deployment/web', 0)],
  ['has lost its node', (s) => s.faults.powerOff('node-1')],
  [
    'keeps crashing',
    (s) =>
      s.kubectl.patch('deployment/web', {
        spec: {
          strategy: { type: 'Recreate', rollingUpdate: null },
          template: { spec: { containers: [{ name: 'nginx', image: 'busybox', command: ['false'] }] } },
        },
      }),
  ],
])('a request does not count as blocked if its sender %s', (_, stop) => {
  const { status } = run((s) => {
    s.kubectl('create deployment web --image=nginx')
    s.runUntil(answers('deployment/web'))
    stop(s)
    s.runUntil(isBlocked, { within: '20s' })
  })
  expect(status).toBe('failed')
})

test('nor does one from a node that is off', () => {
  const { failures } = run((s) => {
    s.faults.powerOff('node-1')
    s.runUntil((c) => c.request('http://api', { from: 'node-1' }).failure !== undefined, { within: '5s' })
  })
  expect(failures[0]?.details[0]).toContain('cannot send requests from node-1: the node is powered off')
})

test.each<[string, (s: Context) => unknown]>([
  ['an assertion', (s) => s.assert(isBlocked(s.cluster))],
  ['always', (s) => s.always('x', isBlocked)],
  ['always with passes', (s) => s.always('x', passes(isBlocked))],
])('%s still needs a running sender', (_, check) => {
  const body: ScenarioBody = (s) => {
    s.kubectl('create deployment web --image=nginx')
    check(s)
  }
  expect(() => run(body)).toThrow('no container is running; call waitForReady first')
})

test('the states of a model wait for their senders', async () => {
  const region = { initial: 'up', states: { up: {} } }
  const verdict = await runModel({
    machine: createMachine({ type: 'parallel', states: { web: region, worker: region } }),
    setup() {
      const cluster = base.fork()
      for (const name of ['web', 'worker']) cluster.kubectl(`create deployment ${name} --image=nginx`)
      return cluster
    },
    events: {},
    states: { 'web.up': answers('deployment/web'), 'worker.up': answers('deployment/worker') },
    stableFor: '2s',
    lookAhead: 0,
  })
  expect(verdict).toMatchObject({ status: 'passed' })
})
