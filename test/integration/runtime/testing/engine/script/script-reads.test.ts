import { equal } from 'node:assert/strict'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { RunHistory } from '#runtime/cluster/history'
import { passes } from '#runtime/testing/engine/evaluation/passes'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import type { ModelTest } from '#runtime/testing/model/options/test-options'
import { runModel } from '#runtime/testing/model/run-model'
import type { ScenarioContext } from '#runtime/testing/scenario/context'
import { type RunScenarioOptions, runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { checkScenario } from '#runtime/testing/search/seeds'
import { configMap, deployed, webDeployment } from '../fixtures.ts'

type Body = (context: ScenarioContext) => unknown

const service = (name: string) =>
  `{apiVersion: v1, kind: Service, metadata: {name: ${name}}, spec: {selector: {app: ${name}}, ports: [{port: 80}]}}`
const healthy = deployed.fork()
healthy.apply(`${service('web')}\n---\n${service('typo')}`)
healthy.run('3s')
const blocked = healthy.fork()
blocked.apply(webDeployment('resources: {requests: {cpu: 999}}'))
blocked.run('3s')

const warnings = { 'broken-reference:Service/default/typo': 'off' } as const

function report(body: Body, base = healthy, options: RunScenarioOptions = {}): string {
  const tested = scenario('test', {}, (context) => void body(context))
  return formatDiagnostics(runScenario(tested, { cluster: base.fork(), lookAhead: 0, warnings, ...options }))
}
const scale = ({ kubectl }: Pick<Cluster, 'kubectl'>, replicas: number) => kubectl.scale('deployment/web', replicas)
function startTraffic(t: ScenarioContext, url = 'http://web') {
  const traffic = t.traffic(url, { perSecond: 1 })
  t.run('2500ms')
  return traffic
}

describe('a failed assertion', () => {
  test.each<[string, Body]>([
    ['a view', (t) => expect(t.deployment('web').rolledOut).toBe(true)],
    ['a whole view', (t) => expect(t.deployment('web')).toMatchObject({ rolledOut: true })],
    ['an object', (t) => equal(t.get('deploy', 'web')?.status?.replicas, 1)],
    ['a list', (t) => t.assert(t.get('pods', { namespace: 'default' }).every((pod) => pod.spec.nodeName))],
    ['a list from kubectl', (t) => expect(t.kubectl('get pods')).not.toContain('Pending')],
    ['an object from kubectl', (t) => expect(t.kubectl('get deploy web -o jsonpath={.status.replicas}')).toBe('1')],
    ['an exit code', (t) => expect(t.kubectl.attempt('rollout status deploy/web --timeout=2s').exitCode).toBe(0)],
    ['an API response', (t) => expect(t.kubectl.request({ verb: 'list', resource: 'pods' }).code).toBe(0)],
  ])('on %s shows what blocks the workload', (_, body) => {
    expect(report(body, blocked)).toMatch(/The test last read:.*Insufficient cpu/s)
  })

  test.each<[string, Body, RegExp]>([
    ['traffic', (t) => t.assert.equal(startTraffic(t, 'http://typo').failed, 0), /endpoints.*app=typo/s],
    [
      'the first of two requests',
      (t) => expect([t.request('http://typo').status, t.request('http://web').status]).toEqual([200, 200]),
      /typo:80\/ timed out: .*endpoints.*\n.*status 200 from default\/web.*app=typo/s,
    ],
    [
      'a healthy workload',
      (t) => {
        scale(t, 2)
        t.run('10s')
        expect(t.deployment('web').desiredReplicas).toBe(1)
      },
      /Changed by.*kubectl scale/s,
    ],
    [
      'an overwritten object',
      (t) => {
        t.apply(configMap('a'))
        t.kubectl('label cm a b=c')
        expect(t.get('cm', 'a')?.metadata.labels).toBeUndefined()
      },
      /kubectl label/,
    ],
    [
      'a deleted object',
      (t) => {
        t.kubectl('delete svc web')
        t.assert(t.exists('svc', 'web'))
      },
      /exists = false.*kubectl delete/s,
    ],
    [
      'an earlier view',
      (t) => {
        const web = t.deployment('web')
        t.run('1s')
        expect(web.desiredReplicas).toBe(2)
      },
      /Deployment default\/web: desiredReplicas = 1/,
    ],
    [
      'the output of kubectl',
      (t) => [t.kubectl('label svc web a=b'), t.assert.equal(t.kubectl('get svc web'), '')],
      /Because: +kubectl label/,
    ],
    [
      'a log',
      (t) => expect(t.logs('deployment/web')).toContain('hello'),
      /the output of kubectl logs deployment\/web$/,
    ],
    [
      'a command in a pod',
      (t) => expect(t.exec('deployment/web', 'wget -qO- http://typo').exitCode).toBe(0),
      /refused/,
    ],
  ])('on %s shows the cause', (_, body, cause) => expect(report(body)).toMatch(cause))

  test.each<[string, Body]>([
    ['before time advanced', (t) => [t.deployment('web').available, t.run('1s')]],
    ['by a wait', (t) => t.waitForReady({ stableFor: 0 })],
    ['by a command', (t) => [t.apply(configMap('a')), t.traffic('http://web')]],
    ['by an observer', (t) => [t.cluster.clock.addObserver(() => void t.get('pods')), t.run('1s')]],
    ['by a condition', (t) => t.always('up', (c) => c.deployment('web').available)],
    ['from a fork', (t) => t.fork().get('pods')],
  ])('leaves out what was read %s', (_, body) => {
    expect(report((t) => [body(t), t.assert.equal(1, 2)])).toBe('FAIL  expected 1 to be 2')
  })
})

test('the script receives the stored objects themselves', () => {
  const body: Body = (t) => {
    expect(t.deployment('web').object).toBe(healthy.get('deploy', 'web'))
    expect(structuredClone(t.deployment('web').pods.map(({ object }) => object))).toStrictEqual(
      t.get('pods', { namespace: 'default' }),
    )
    expect(t.deployment('web')).toEqual(healthy.deployment('web'))
  }
  expect(report(body)).toBe('')
})

describe('the warning of an early assertion', () => {
  const early: Body = (t) => {
    scale(t, 2)
    expect(t.deployment('web').availableReplicas).toBe(1)
  }

  test.each<[string, Body]>([
    ['"availableReplicas" of Deployment default/web was still 1', early],
    [
      '"failed" of the traffic to web was still 0',
      (t) => {
        const traffic = startTraffic(t)
        scale(t, 0)
        expect(traffic.failed).toBe(0)
      },
    ],
    [
      '"ready" of Node node-1 was still true',
      (t) => {
        t.faults.powerOff('node-1')
        t.run('5s')
        expect(t.node('node-1')).toMatchObject({ ready: true })
      },
    ],
    [
      'the number of pods in default was still 1',
      (t) => {
        scale(t, 2)
        expect(t.get('pods', { namespace: 'default' })).toHaveLength(1)
      },
    ],
  ])('says that %s', (text, body) => {
    const printed = report(body, healthy, { warnings: { ...warnings, 'early-assertion': 'warn' } })
    expect(printed).toMatch(new RegExp(`^WARN .* too early: ${text}.*\n.*\n  Fix: .*eventually.*always[^\n]*$`))
  })

  test.each<[string, Body]>([
    [
      'the command has changed the value',
      (t) => {
        scale(t, 2)
        expect(t.deployment('web')).toMatchObject({ desiredReplicas: 2 })
      },
    ],
    [
      'the value stays',
      (t) => {
        scale(t, 2)
        expect(t.deployment('web').image).toBe('nginx')
      },
    ],
    [
      'the counter has moved',
      (t) => {
        const traffic = startTraffic(t)
        scale(t, 2)
        t.run('3s')
        expect(traffic.succeeded).toBeGreaterThan(0)
      },
    ],
    [
      'the object has been written',
      (t) => {
        const name = t.deployment('web').pods[0]?.name ?? ''
        t.kubectl.delete(`pod/${name}`, { wait: false })
        expect(t.get('pods', name)?.metadata.deletionTimestamp).toBeDefined()
      },
    ],
    [
      'the list holds Events',
      (t) => {
        t.faults.powerOff('node-1')
        expect(t.events('deployment/web')).not.toEqual([])
      },
    ],
    [
      'the value was read before the fault',
      (t) => {
        const { ready } = t.node('node-1')
        t.faults.powerOff('node-1')
        expect(ready).toBe(true)
      },
    ],
    ['another assertion follows', (t) => [early(t), expect(t.deployment('web').desiredReplicas).toBe(2)]],
    ['a wait follows', (t) => [early(t), t.runUntil((c) => c.deployment('web').replicas === 2)]],
    ['a condition follows', (t) => [early(t), t.always('up', (c) => c.deployment('web').availableReplicas > 0)]],
    [
      'the value is only read',
      (t) => {
        t.always('up', (c) => c.deployment('web').availableReplicas > 0)
        scale(t, 2)
        return t.deployment('web').availableReplicas
      },
    ],
  ])('is absent if %s', (_, body) => expect(report(body)).toBe(''))

  test('looks no further than the stability window', () => expect(report(early, healthy, { stableFor: 1 })).toBe(''))

  test('ignores what a generated fault would do', () => {
    const body: Body = (t) => [scale(t, 2), t.assert(t.node('node-1').ready)]
    const faults = [{ kind: 'power', host: 'node-1', start: healthy.now + 1_000 }] as const
    expect(report(body, healthy, { faults, checksInForks: true })).toBe('')
  })

  test('costs a search forks only for its first seed', () => {
    const fork = vi.spyOn(RunHistory.prototype, 'forkUnobserved')
    const tested = scenario('test', { nodes: 1 }, (t) => {
      t.apply(webDeployment())
      t.assert(!t.deployment('web').available)
    })
    const verdict = checkScenario(tested, { seeds: 3, faults: 'none' })
    const forks = fork.mock.calls.length
    fork.mockRestore()
    expect(verdict).toMatchObject({ status: 'inconclusive', inconclusive: [{ id: 'early-assertion' }] })
    // The other fork looks for a late crash.
    expect(forks).toBe(2)
  })
})

describe('always', () => {
  test('holds while its assertions pass, and is explained when one fails', () => {
    const watch: Body = (t) =>
      t.always(
        'up',
        passes((c) => expect(c.deployment('web').availableReplicas).toBe(1)),
      )
    expect(report(watch)).toBe('')
    expect(report((t) => [watch(t), scale(t, 0)])).toMatch(/always: up \(violated.*to be 1.*\(was 1\).*kubectl scale/s)
  })

  test('a wait for an empty list in the wrong namespace gets the warning of an always', () => {
    const body: Body = (t) => {
      t.kubectl('create namespace shop')
      t.eventually('gone', (c) => c.get('pods', { namespace: 'shop' }).length === 0)
    }
    expect(report(body)).toContain('[wrong-namespace:gone]')
  })

  test.each<[string, string, Body, RegExp]>([
    ['another namespace has the kind', 'pods', () => {}, /^INCONCLUSIVE .*shop has never had a Pod, but default has/],
    ['no namespace has it', 'jobs', () => {}, /^$/],
    ['only the cluster has it', 'leases', () => {}, /^$/],
    [
      'the namespace once had it',
      'pods',
      (t) => [t.kubectl('run a --image=nginx -n shop'), t.kubectl('delete pod a -n shop')],
      /^$/,
    ],
  ])('over an empty list, when %s', (_, resource, prepare, expected) => {
    const body: Body = (t) => {
      t.kubectl('create namespace shop')
      t.run('1s')
      prepare(t)
      t.always('named', (c) => c.get(resource, { namespace: 'shop' }).every(({ metadata }) => metadata.name !== ''))
    }
    expect(report(body, healthy, { stableFor: '1s' })).toMatch(expected)
  })
})

describe('a model', () => {
  const machine = createMachine({ initial: 'one', states: { one: { on: { grow: 'two' } }, two: { type: 'final' } } })
  const reportModel = async (options: Partial<ModelTest<typeof machine, Cluster>>): Promise<string> =>
    formatDiagnostics(
      await runModel<typeof machine, Cluster>({
        machine,
        setup: () => healthy.fork(),
        events: { grow: (c: Cluster) => scale(c, 2) },
        paths: [[{ type: 'grow' }]],
        warnings: { ...warnings, 'unseen-step:grow': 'off' },
        lookAhead: 0,
        ...options,
      }),
    )
  const hasOneReplica = (c: Cluster): void => expect(c.deployment('web').availableReplicas).toBe(1)

  test('explains an async assertion', async () => {
    const isRolledOut = async (c: Cluster) => {
      await Promise.resolve()
      expect(c.deployment('web').rolledOut).toBe(true)
    }
    expect(await reportModel({ setup: () => blocked.fork(), assertions: { '*': isRolledOut } })).toMatch(
      /The test last read:.*Insufficient cpu/s,
    )
  })

  test('warns of an early assertion, unless conditions have held for a window', async () => {
    const assertions = { '*': hasOneReplica }
    expect(await reportModel({ assertions })).toMatch(/^INCONCLUSIVE .*too early/)
    const states = { two: { condition: (c: Cluster) => c.exists('deploy', 'web'), stableFor: 0 } }
    expect(await reportModel({ assertions, states })).toMatch(/^INCONCLUSIVE .*too early/)
    const fork = vi.spyOn(RunHistory.prototype, 'forkUnobserved')
    onTestFinished(() => fork.mockRestore())
    const isAvailable = (c: Cluster): void => expect(c.deployment('web').available).toBe(true)
    expect(await reportModel({ assertions: { '*': isAvailable }, states: { two: passes(isAvailable) } })).toBe('')
    expect(fork).not.toHaveBeenCalled()
  })

  test('accepts expect in always', async () => {
    const states = { '*': passes((c) => expect(c.deployment('web').available).toBe(true)) }
    expect(await reportModel({ states, always: { single: passes(hasOneReplica) } })).toMatch(
      /always: single.*\(was 1\)/s,
    )
  })

  test.each([
    [2, /^$/],
    [1, /always: small \(violated.*expected 2/s],
  ])('without a cluster accepts async assertions, with the limit %i', async (limit, expected) => {
    const verdict = await runModel({
      machine,
      setup: () => ({ size: 1 }),
      events: { grow: (system) => system.size++ },
      warnings: { 'unseen-step:grow': 'off' },
      states: { '*': async ({ size }) => size > 0 },
      always: {
        async small({ size }) {
          expect(await Promise.resolve(size)).toBeLessThanOrEqual(limit)
          return true
        },
      },
    })
    expect(formatDiagnostics(verdict)).toMatch(expected)
  })
})
