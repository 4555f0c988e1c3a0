/** A report shows the value that a condition or a script has read last, and explains its object first. */
import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { forkCluster } from './ask.ts'

const NAMES = ['a', 'b', 'c', 'd', 'e', 'f', 'g']
const base = forkCluster()
for (const name of NAMES) base.kubectl(`create deployment ${name} --image=nginx`)
base.kubectl('expose deployment a --port=80')
base.waitForReady({ stableFor: 0 })

function report(body: ScenarioBody): string {
  const verdict = runScenario(scenario('test', {}, body), { cluster: base.fork(), within: '10s' })
  return formatDiagnostics({ ...verdict, warnings: [] })
}
const areRolledOut = (c: Cluster): boolean => NAMES.every((name) => c.deployment(name).rolledOut)

test.each<[string, (c: Cluster) => boolean, RegExp]>([
  [
    'a second read of the first of many objects',
    (c) => areRolledOut(c) && c.deployment('a').image === 'other',
    /default\/a: rolledOut = true, image = nginx$/,
  ],
  [
    'a view that was made first',
    (c) => {
      const a = c.deployment('a')
      return areRolledOut(c) && a.replicas === 2
    },
    /default\/a: .*replicas = 1$/,
  ],
  ['an exists', (c) => areRolledOut(c) && !c.exists('deploy', 'a'), /default\/a: rolledOut = true, exists = true$/],
  [
    'an exists after a field of the object',
    (c) => c.get('deploy', 'a')?.spec.replicas === 1 && !c.exists('deploy', 'a'),
    /default\/a: exists = true, spec.replicas = 1$/,
  ],
  [
    'a field of an object that was fetched first',
    (c) => {
      const a = c.get('deploy', 'a')
      return areRolledOut(c) && a?.spec.replicas === 2
    },
    /default\/a: .*spec.replicas = 1$/,
  ],
  [
    'a second read of the first of many fields',
    (c) => {
      const { spec, status } = c.get('deploy', 'a') ?? {}
      const counts = [spec?.replicas, status?.replicas, status?.readyReplicas, status?.updatedReplicas, spec?.paused]
      return counts.length > 0 && spec?.replicas === 2
    },
    /default\/a: …, .*spec.replicas = 1$/,
  ],
  [
    'the presence of a map',
    (c) => c.get('deploy', 'a')?.spec.strategy?.rollingUpdate === undefined,
    /default\/a: spec.strategy.rollingUpdate = \{…\}$/,
  ],
  [
    'the length of a list that was fetched before',
    (c) =>
      c.get('services', { namespace: 'default' }).length > 0 &&
      areRolledOut(c) &&
      c.get('services', { namespace: 'default' }).length === 1,
    /services in default: items.length = 2$/,
  ],
  [
    'an object after the items of a list',
    (c) => c.get('pods', { namespace: 'default' }).every(({ spec }) => spec.nodeName) && !c.node('node-1').ready,
    /Node node-1: ready = true$/,
  ],
  [
    'an object after many actors',
    (c) =>
      NAMES.every((name) => c.deployment(name).actor.getSnapshot().status === 'active') &&
      c.deployment('a').replicas > 1,
    /default\/a: replicas = 1$/,
  ],
])('the last line shows %s', (_, condition, expected) => {
  expect(() => base.fork().runUntil(condition, { within: 0 })).toThrow(expected)
})

test('the last line shows a second read of an actor', () => {
  const cluster = base.fork()
  const door = cluster.spawn(createMachine({ id: 'door', initial: 'shut', states: { shut: {}, open: {} } }))
  const isOpen = (c: Cluster) =>
    door.getSnapshot().matches('shut') && areRolledOut(c) && door.getSnapshot().matches('open')
  expect(() => cluster.runUntil(isOpen, { within: 0 })).toThrow(/state = shut\n +Actors: /)
})

test.each<[string, ScenarioBody, RegExp]>([
  [
    'an object',
    ({ cluster, assert }) => assert(areRolledOut(cluster) && cluster.deployment('a').image === 'other'),
    /default\/a: rolledOut = true, image = nginx\n +Changed by: .*Deployment default\/a/,
  ],
  [
    'an exists',
    ({ cluster, assert }) => assert(areRolledOut(cluster) && !cluster.exists('deploy', 'a')),
    /default\/a: rolledOut = true, exists = true\n/,
  ],
  [
    'an object after many requests',
    ({ cluster, assert }) => {
      for (const path of NAMES) cluster.request(`http://a/${path}`)
      assert.equal(cluster.deployment('a').replicas, 2)
    },
    /default\/a: replicas = 1\n +Changed by/,
  ],
  [
    'traffic',
    ({ cluster, assert }) => {
      const requests = cluster.traffic('http://a')
      cluster.run('1s')
      assert(requests.failed === 0 && areRolledOut(cluster) && requests.succeeded === 0)
    },
    /default\/g: rolledOut = true\n.*traffic/,
  ],
])('a failed assertion shows last the read of %s', (_, body, expected) => {
  expect(report(body)).toMatch(expected)
})

test('of many blocked objects, the one that was read last is explained first', () => {
  const text = report(({ kubectl, eventually }) => {
    for (const name of NAMES) kubectl.setImage(`deployment/${name}`, { nginx: 'missing' })
    eventually('x', (c) => NAMES.some((name) => c.deployment(name).rolledOut) || c.deployment('c').rolledOut)
  })
  expect(text).toMatch(/Blocked by: [^\n]*Deployment default\/c[^]*Why is Deployment default\/c/)
})

test('the write to the value that was read last is preferred to a later one', () => {
  const text = report(({ kubectl, eventually }) => {
    kubectl.scale('deployment/a', 2)
    kubectl.scale('deployment/b', 4)
    eventually('x', (c) => c.deployment('b').availableReplicas + c.deployment('a').availableReplicas === 9)
  })
  expect(text).toMatch(/Changed by: .*Deployment default\/a/)
})

test('a write to a flag that the condition has passed is no cause', () => {
  const text = report(({ kubectl, eventually }) => {
    kubectl.rolloutRestart('deployment/g')
    eventually('x', (c) => areRolledOut(c) && c.deployment('a').image === 'other')
  })
  expect(text).toMatch(/default\/a: rolledOut = true, image = nginx$/)
})

test('a sum over many objects shows the one that has changed, although it was read first', () => {
  const text = report(({ always, kubectl }) => {
    always('x', (c) => NAMES.reduce((sum, name) => sum + c.deployment(name).availableReplicas, 0) === NAMES.length)
    kubectl('scale deployment a --replicas=0')
  })
  expect(text).toMatch(/… 2 more\n.*default\/a: availableReplicas = 0 \(was 1\)\n.*default\/d: /)
  expect(text).toContain('default/g: availableReplicas = 1')
})

test('the object that makes a sum false is shown before those that have changed earlier', () => {
  const text = report(({ always, kubectl }) => {
    always('x', (c) => NAMES.reduce((sum, name) => sum + c.deployment(name).desiredReplicas, 0) >= NAMES.length)
    const others = NAMES.slice(1).join(' ')
    for (const replicas of [2, 1]) kubectl(`scale deployment ${others} --replicas=${replicas}`)
    kubectl('scale deployment a --replicas=0')
  })
  expect(text).toContain('default/a: desiredReplicas = 0 (was 1)')
})
