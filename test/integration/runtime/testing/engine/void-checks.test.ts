/** Each warning that can prove a check void, beside the correct tests that get the same warning and must pass. */
import nodeAssert from 'node:assert/strict'
import { runInThisContext } from 'node:vm'
import { timer } from 'rxjs'
import { describe, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { type ClusterOptions, defineController, fromWatch } from '#runtime/public-api/index'
import { passes } from '#runtime/testing/engine/evaluation/passes'
import { formatDiagnostics, type Verdict } from '#runtime/testing/engine/verdict'
import { runModel } from '#runtime/testing/model/run-model'
import type { ScenarioContext } from '#runtime/testing/scenario/context'
import { executeScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { checkScenario } from '#runtime/testing/search/seeds'

const deployed = createCluster({ nodes: 2 })
deployed.kubectl('create deployment web --image=nginx --replicas=2')
deployed.kubectl('expose deployment web --port=80')
deployed.waitForReady()

const SHORT = { stableFor: '5s', lookAhead: 0 } as const
const play = (body: ScenarioBody, cluster = deployed.fork()): Verdict =>
  executeScenario(scenario('s', {}, body), { cluster, ...SHORT })

type Outcome = 'void' | 'a warning'
type Row = [title: string, Outcome, ScenarioBody]

function expectOutcome({ status, inconclusive, warnings }: Verdict, name: string, outcome: Outcome): void {
  const has = (list: Verdict['inconclusive']): boolean => list.some(({ id }) => id?.split(':')[0] === name)
  const isVoid = outcome === 'void'
  expect({ status, isReason: has(inconclusive), isWarning: has(warnings) }).toEqual({
    status: isVoid ? 'inconclusive' : 'passed',
    isReason: isVoid,
    isWarning: !isVoid,
  })
}

const testRows = (name: string, rows: readonly Row[]): void =>
  void describe(name, () => {
    test.each(rows)('%s is %s', (_, outcome, body) => expectOutcome(play(body), name, outcome))
  })

const isAvailable = (c: Cluster): boolean => c.deployment('web').available
const SLOW = { perSecond: 2 }

testRows('constant-condition', [
  [
    'a value that was read before',
    'void',
    (s) => {
      const { available } = s.deployment('web')
      s.always('x', () => available)
      s.kubectl.scale('deployment/web', 0)
    },
  ],
  [
    'such a value beside sound checks',
    'void',
    (s) => {
      const pods = s.pods()
      s.always('x', () => pods.length === 2)
      s.kubectl.scale('deployment/web', 1)
      s.eventually('scaled', (c) => c.deployment('web').replicas === 1)
      s.assert.ok(s.deployment('web').available)
    },
  ],
  [
    'a wait for such a value',
    'void',
    (s) => {
      const { available } = s.deployment('web')
      s.runUntil(() => available)
    },
  ],
  [
    'a counter that watch$ feeds',
    'a warning',
    (s) => {
      let deletions = 0
      s.cluster.watch$('pods').subscribe(({ type }) => void (deletions += Number(type === 'DELETED')))
      s.always('x', () => deletions === 0)
    },
  ],
  [
    'a flag that the subscriber of an idle actor would set',
    'a warning',
    (s) => {
      let hasActed = false
      s.deployment('web').actor.on('*', () => void (hasActed = true))
      s.always('x', () => !hasActed)
    },
  ],
  [
    'a value that a timer samples',
    'a warning',
    (s) => {
      let isUp = true
      timer(1_000).subscribe(() => void (isUp = isAvailable(s.cluster)))
      s.always('x', () => isUp)
    },
  ],
  [
    'a flag that a spawned machine would set',
    'a warning',
    (s) => {
      let hasFailed = false
      s.spawn(createMachine({ on: { fail: { actions: () => void (hasFailed = true) } } }))
      s.always('x', () => !hasFailed)
    },
  ],
  [
    'a value that the test function samples',
    'a warning',
    (s) => {
      let lowest = 2
      s.always('x', () => lowest === 2)
      for (const _ of [1, 2]) {
        s.run('1s')
        lowest = Math.min(lowest, s.deployment('web').readyReplicas)
      }
    },
  ],
  [
    'a value that the test function samples after an assertion',
    'a warning',
    (s) => {
      let ready = 2
      s.always('x', () => ready === 2)
      s.assert.ok(isAvailable(s.cluster))
      ready = s.deployment('web').readyReplicas
    },
  ],
  [
    'a duration that the test function measures',
    'a warning',
    (s) => {
      const startMs = s.cluster.now
      let elapsedMs = 0
      s.always('x', () => elapsedMs < 60_000)
      s.run('1s')
      elapsedMs = s.cluster.now - startMs
    },
  ],
  [
    'a sometimes about what the test function has seen',
    'a warning',
    (s) => {
      const isOnFirstNode = s.pods().some(({ nodeName }) => nodeName === 'node-1')
      s.sometimes('x', () => isOnFirstNode)
    },
  ],
  [
    'a deadline',
    'a warning',
    (s) => {
      const deadlineMs = Date.now() + 3_600_000
      s.always('x', () => Date.now() < deadlineMs)
    },
  ],
])

const FLAG = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'flag' } } as const
const createController = (reconcile: () => void) => defineController({ name: 'own', for: 'configmaps', reconcile })

test('a counter that a controller feeds is a warning', () => {
  let calls = 0
  const cluster = createCluster({ nodes: 0, controllers: [createController(() => void calls++)] })
  const verdict = play((s) => {
    s.always('x', () => calls < 100)
    s.apply(FLAG)
  }, cluster)
  expectOutcome(verdict, 'constant-condition', 'a warning')
})

describe('in a model', () => {
  const machine = createMachine({ initial: 'up', states: { up: { on: { poke: {} } } } })

  test.each<[string, Outcome, boolean]>([
    ['its setup has read', 'void', false],
    ['its action reads', 'a warning', true],
  ])('a state that checks what %s is %s', async (_, outcome, readsAgain) => {
    let isUp = true
    const poke = (c: Cluster): void => {
      c.kubectl('label deployment web poked=yes')
      if (readsAgain) isUp = isAvailable(c)
    }
    const model = { machine, setup: () => deployed.fork(), events: { poke }, states: { up: () => isUp }, ...SHORT }
    expectOutcome(await runModel(model), 'constant-condition', outcome)
  })

  test("the simulator's own reads during the look-ahead do not excuse a state", async () => {
    const isUp = true
    const model = { machine, setup: () => deployed.fork(), events: { poke() {} }, states: { up: () => isUp } }
    expectOutcome(await runModel({ ...model, stableFor: '5s' }), 'constant-condition', 'void')
  })

  // The second form is what tsx makes of the first.
  test.each(['() => true', '()=>true', '(_) => true', 'function () {\n  return true;\n}'])(
    'the state %j says that it has nothing to check, which is a warning',
    async (source) => {
      const up: () => boolean = runInThisContext(`(${source})`)
      const model = { machine, setup: () => deployed.fork(), events: { poke() {} }, states: { up }, ...SHORT }
      expectOutcome(await runModel(model), 'constant-condition', 'a warning')
    },
  )

  test('a cluster in another field is void', async () => {
    const setup = () => ({ k8s: deployed.fork() })
    const states = { up: ({ k8s }: { k8s: Cluster }) => isAvailable(k8s) }
    expectOutcome(await runModel({ machine, setup, events: { poke() {} }, states }), 'ignored-cluster', 'void')
  })
})

describe('early-assertion', () => {
  const powerOffAnd = (rest: ScenarioBody): Verdict => {
    const body: ScenarioBody = (s) => {
      s.faults.powerOff('node-1')
      rest(s)
    }
    return executeScenario(scenario('s', {}, body), { cluster: deployed.fork() })
  }

  test.each<[string, Outcome, number]>([
    ['at once', 'void', 0],
    ['after a short run', 'a warning', 100],
    ['20 s later', 'a warning', 20_000],
  ])('a node that is Ready %s after a power cut is %s', (_, outcome, waitMs) => {
    const verdict = powerOffAnd((s) => {
      s.run(waitMs)
      s.assert.ok(s.node('node-1').ready)
    })
    expectOutcome(verdict, 'early-assertion', outcome)
  })
})

testRows('early-assertion', [
  [
    'an old count just after a command',
    'void',
    (s) => {
      s.kubectl.scale('deployment/web', 3)
      s.assert.equal(s.deployment('web').availableReplicas, 2)
    },
  ],
  [
    'such a count together with one that the command has changed',
    'a warning',
    (s) => {
      s.kubectl.scale('deployment/web', 3)
      const { desiredReplicas, availableReplicas } = s.deployment('web')
      s.assert.deepEqual([desiredReplicas, availableReplicas], [3, 2])
    },
  ],
])

describe('early-assertion for a condition', () => {
  const hasTwoPods = (c: Cluster): boolean => c.deployment('web').availableReplicas >= 2
  const scale = (s: ScenarioContext, replicas: number): void => void s.kubectl.scale('deployment/web', replicas)
  const stopAfter = (s: ScenarioContext, act: () => unknown, predicate = hasTwoPods): void => {
    const check = s.always('x', predicate)
    act()
    check.stop()
  }
  const playSteps = (steps: (s: ScenarioContext) => unknown): Verdict => play((s) => void steps(s))

  test.each<[string, Outcome, (s: ScenarioContext) => unknown]>([
    ['a runUntil that is true at once', 'void', (s) => [scale(s, 1), s.runUntil(hasTwoPods)]],
    [
      'such a runUntil with a block',
      'void',
      (s) => [scale(s, 1), s.runUntil(passes((c) => expect(hasTwoPods(c)).toBe(true)))],
    ],
    ['an always that is stopped at once', 'void', (s) => stopAfter(s, () => scale(s, 1))],
    ['such an always before time passes', 'void', (s) => [stopAfter(s, () => scale(s, 1)), s.run('1m')]],
    ['an always that has covered an earlier phase', 'a warning', (s) => stopAfter(s, () => [s.run('2s'), scale(s, 1)])],
    [
      'a runUntil that also reads what the command has changed',
      'a warning',
      (s) => [scale(s, 1), s.runUntil((c) => c.deployment('web').desiredReplicas === 1 && hasTwoPods(c))],
    ],
  ])('%s is %s', (_, outcome, steps) => expectOutcome(playSteps(steps), 'early-assertion', outcome))

  test.each<[string, (s: ScenarioContext) => unknown]>([
    ['a runUntil stays true although its value changes', (s) => [scale(s, 3), s.runUntil(hasTwoPods)]],
    [
      'a runUntil reads what the command has written',
      (s) => [scale(s, 1), s.runUntil((c) => c.deployment('web').desiredReplicas === 1)],
    ],
    [
      'a runUntil waits for a state that does not last',
      (s) => [scale(s, 3), s.runUntil((c) => c.deployment('web').replicas === 3 && !c.deployment('web').rolledOut)],
    ],
    ['a wait follows', (s) => [scale(s, 1), s.runUntil(hasTwoPods), s.runUntil((c) => !hasTwoPods(c))]],
    [
      'an assertion that cannot be seen follows',
      (s) => [stopAfter(s, () => scale(s, 1)), s.run('5s'), nodeAssert.ok(!hasTwoPods(s.cluster))],
    ],
    [
      'another always goes on',
      (s) => [s.always('y', (c) => c.deployment('web').replicas > 0), stopAfter(s, () => scale(s, 1))],
    ],
    [
      'an always is stopped before the action',
      (s) => [s.always('y', (c) => c.node('node-1').ready), stopAfter(s, () => s.run('1s')), scale(s, 1)],
    ],
  ])('is absent if %s', (_, steps) => expect(formatDiagnostics(playSteps(steps))).toBe(''))

  test.each([
    [1, 'inconclusive'],
    [3, 'passed'],
  ])('in a default namespace of its own, a runUntil after scaling to %i is %s', (replicas, status) => {
    const body: ScenarioBody = (s) => {
      s.kubectl('create deployment web --image=nginx --replicas=2')
      s.waitForReady()
      scale(s, replicas)
      s.runUntil(hasTwoPods)
    }
    expect(executeScenario(scenario('s', { nodes: 1, namespace: 'shop' }, body), SHORT).status).toBe(status)
  })

  test.each<[string, string, number]>([
    ['at once', 'inconclusive', 0],
    ['a moment', 'passed', 100],
  ])('a runUntil for a Ready node %s after a power cut is %s', (_, status, waitMs) => {
    const body: ScenarioBody = (s) => {
      s.faults.powerOff('node-1')
      s.run(waitMs)
      s.runUntil((c) => c.node('node-1').ready)
    }
    expect(executeScenario(scenario('s', {}, body), { cluster: deployed.fork() }).status).toBe(status)
  })
})

const loseRequests: ScenarioBody = (s) => {
  s.waitForReady()
  s.traffic('http://web', SLOW)
  s.kubectl.scale('deployment/web', 0)
  s.run('5s')
}

testRows('unread-traffic', [
  ['traffic that is the only check of an action', 'void', loseRequests],
  [
    'an assertion before the first response',
    'void',
    (s) => {
      s.kubectl.scale('deployment/web', 0)
      s.assert.equal(s.traffic('http://web', SLOW).failed, 0)
    },
  ],
  [
    'load before a wait',
    'a warning',
    (s) => {
      loseRequests(s)
      s.runUntil((c) => c.deployment('web').replicas === 0)
    },
  ],
  [
    'load under an always',
    'a warning',
    (s) => {
      s.always('x', (c) => c.node('node-1').ready)
      loseRequests(s)
    },
  ],
  [
    'load before an assertion that cannot be seen',
    'a warning',
    (s) => {
      loseRequests(s)
      nodeAssert.equal(s.deployment('web').replicas, 0)
    },
  ],
  [
    'a check of the latency',
    'a warning',
    (s) => {
      const requests = s.traffic('http://web', SLOW)
      s.run('2s')
      s.kubectl.scale('deployment/web', 0)
      s.run('5s')
      s.assert.ok(requests.latencyMs.p99 < 60_000)
    },
  ],
])

const stopWatchedKubelet: ScenarioBody = (s) => {
  const kubelet = s.cluster.actor('kubelet/node-1')
  s.always('x', () => kubelet.getSnapshot().error === undefined)
  s.faults.stop(kubelet.id)
  s.run('2s')
}
const awaitStoppedWorker: ScenarioBody = (s) => {
  const worker = s.spawn(createMachine({ initial: 'busy', states: { busy: {}, idle: {} } }))
  s.run('1s')
  s.faults.stop(worker.id)
  s.eventually('x', () => !worker.getSnapshot().matches('busy'))
}

testRows('stopped-actor', [
  ['the only always', 'void', stopWatchedKubelet],
  ['the only eventually', 'void', awaitStoppedWorker],
  [
    'an always beside another',
    'a warning',
    (s) => {
      s.always('available', isAvailable)
      stopWatchedKubelet(s)
    },
  ],
  [
    'an eventually before an assertion',
    'a warning',
    (s) => {
      awaitStoppedWorker(s)
      s.assert.ok(isAvailable(s.cluster))
    },
  ],
  [
    'an always that has seen the actor after the action',
    'a warning',
    (s) => {
      const worker = s.spawn(createMachine({ initial: 'busy', states: { busy: {}, failed: {} } }))
      s.run('1s')
      s.always('x', () => !worker.getSnapshot().matches('failed'))
      s.faults.inject({ kind: 'stop', process: worker.id, start: { after: '3s' } })
    },
  ],
])

const countAfterOutage =
  (readsBaseline: boolean): ScenarioBody =>
  (s) => {
    const requests = s.traffic('http://web', SLOW)
    s.run('2s')
    const before = readsBaseline ? requests.succeeded : 0
    s.kubectl.scale('deployment/web', 1)
    s.run('3s')
    s.eventually('x', () => requests.succeeded > before)
  }

testRows('cumulative-traffic', [
  ['a total above 0', 'void', countAfterOutage(false)],
  ['a total above its value before the action', 'a warning', countAfterOutage(true)],
])

testRows('no-data', [
  [
    'an always whose traffic has stopped',
    'void',
    (s) => {
      const requests = s.traffic('http://web', SLOW)
      s.always('x', () => requests.last('2s').failed === 0)
      s.run('2s')
      requests.stop()
      s.run('5s')
      s.kubectl.scale('deployment/web', 0)
    },
  ],
])

testRows('unseen-state', [
  [
    'a state that no snapshot shows',
    'void',
    (s) => {
      s.always('x', (c) => !c.job('j').actor.getSnapshot().matches('claimingPods'))
      s.kubectl('create job j --image=busybox -- true')
    },
  ],
])

testRows('unfired-fault', [
  [
    'a fault after the end of the test',
    'void',
    (s) => {
      s.faults.inject({ kind: 'crash', process: 'kubelet/node-1', start: { after: '1h' } })
      s.assert.ok(isAvailable(s.cluster))
    },
  ],
])

describe('failing-code', () => {
  function fail(): never {
    throw new Error('no token')
  }

  test.each<[string, Outcome]>([
    ['Fail', 'void'],
    ['Ignore', 'a warning'],
  ])('a webhook that throws, with the failurePolicy %s, is %s', (failurePolicy, outcome) => {
    const name = 'check.example.com'
    const rules = [{ apiGroups: [''], apiVersions: ['v1'], resources: ['secrets'], operations: ['CREATE'] }]
    const clientConfig = { url: `https://${name}` }
    const webhook = { name, failurePolicy, rules, clientConfig, admissionReviewVersions: ['v1'], sideEffects: 'None' }
    const body: ScenarioBody = (s) => {
      s.apply({
        apiVersion: 'admissionregistration.k8s.io/v1',
        kind: 'ValidatingWebhookConfiguration',
        metadata: { name },
        webhooks: [webhook],
      })
      s.run('1s')
      s.assert.equal(s.kubectl.attempt('create secret generic token').exitCode === 0, failurePolicy === 'Ignore')
    }
    const cluster = createCluster({ nodes: 0, webhooks: { admission: { [name]: fail } } })
    expectOutcome(play(body, cluster), 'failing-code', outcome)
  })

  test.each<[string, Outcome, boolean]>([
    ['by itself', 'void', false],
    ['because the test rejects its writes', 'a warning', true],
  ])('a controller that throws %s is %s', (_, outcome, rejectsWrites) => {
    const copier = defineController({
      name: 'own',
      for: 'secrets',
      reconcile: (_request, { client }) => void (rejectsWrites ? client.create(FLAG) : fail()),
    })
    const body: ScenarioBody = (s) => {
      if (rejectsWrites) s.faults.inject({ kind: 'fail-request', verb: 'create', resource: 'configmaps', times: 1_000 })
      s.kubectl('create secret generic token')
      s.always('x', (c) => !c.exists('configmap', 'flag'))
    }
    expectOutcome(play(body, createCluster({ nodes: 0, controllers: [copier] })), 'failing-code', outcome)
  })

  test('a controller that throws on purpose passes once it has one valid input', () => {
    const picky = defineController({
      name: 'own',
      for: 'secrets',
      reconcile: ({ metadata }) => void (metadata.name === 'invalid' && fail()),
    })
    const playWith = (...names: string[]): string => {
      const body: ScenarioBody = (s) => {
        for (const name of names) s.kubectl(`create secret generic ${name}`)
        s.always('x', (c) => !c.exists('configmap', 'flag'))
      }
      return formatDiagnostics(play(body, createCluster({ nodes: 0, controllers: [picky] })))
    }
    expect(playWith('invalid')).toMatch(/all checks of the test ran without.*\n.*on purpose, also give it one input/)
    expect(playWith('invalid', 'valid')).toBe('')
  })

  test('a watch whose lists the test rejects is a warning', () => {
    const body: ScenarioBody = (s) => {
      s.faults.inject({ kind: 'fail-request', verb: 'list', resource: 'limitranges', status: 403, times: 1_000 })
      s.spawn(createMachine({ invoke: { src: fromWatch('limitranges') } }))
      s.always('x', isAvailable)
    }
    expectOutcome(play(body), 'failing-code', 'a warning')
  })
})

test.each<[image: string, profile: NonNullable<ClusterOptions['images']>[number], Outcome]>([
  ['nginx', { image: 'ngnix' }, 'void'],
  ['shop/checkout:2', { image: 'shop/chekout:2' }, 'void'],
  ['postgres', { image: 'postgresql' }, 'void'],
  ['ghcr.io/shop/api', { image: 'shop/api' }, 'void'],
  ['nginx:1', { image: 'nginx:2' }, 'a warning'],
  ['nginx', { image: 'nginx', command: 'migrate' }, 'a warning'],
  ['nginx', { image: 'redis' }, 'a warning'],
  ['shop/api', { image: 'shop/api-worker' }, 'a warning'],
  ['shop/api', { image: 'shop/app' }, 'a warning'],
  ['shop/checkout-v1', { image: 'shop/checkout-v2' }, 'a warning'],
])('beside the image %s, the unused profile %j is %s', (image, profile, outcome) => {
  const body: ScenarioBody = (s) => {
    s.kubectl(`create deployment a --image=${image}`)
    s.assert.ok(s.cluster.exists('deployment/a'))
  }
  expectOutcome(play(body, createCluster({ nodes: 0, images: [profile] })), 'unused-profile', outcome)
})

test('a search is inconclusive although only its first run looks for an early assertion', () => {
  const body: ScenarioBody = (s) => {
    s.faults.powerOff('node-1')
    s.assert.ok(s.node('node-1').ready)
  }
  expectOutcome(
    checkScenario(scenario('s', { nodes: 1 }, body), { seeds: 2, faults: 'none' }),
    'early-assertion',
    'void',
  )
})

const LATE_FAULT = { kind: 'power', host: 'node-1', start: { after: '10s' } } as const

test.each<[string, (s: ScenarioContext) => unknown, RegExp]>([
  [
    'that the test ended before a fault',
    (s) => [s.faults.inject(LATE_FAULT), s.assert.ok(isAvailable(s.cluster))],
    /never fired: the test ended before its start at \S+ The checks of the test ran without that fault. \[.*\n.*earlier `start`/,
  ],
  [
    'that the test stopped a fault',
    (s) => [s.faults.inject(LATE_FAULT).stop(), s.run('20s'), s.assert.ok(isAvailable(s.cluster))],
    /never fired: the test stopped it before its start.*\n.*before you stop the fault/,
  ],
  [
    "that an actor's host is off",
    (s) => {
      const kubelet = s.cluster.actor('kubelet/node-1')
      s.always('x', () => kubelet.getSnapshot().error === undefined)
      s.faults.powerOff('node-1')
    },
    /its host node-1 is powered off.*\n.*Fix: keep node-1 on, or call faults.powerOn/,
  ],
  [
    'which list was counted too early',
    (s) => [s.kubectl.scale('deployment/web', 3), s.assert.equal(s.pods({ labelSelector: 'app=web' }).length, 2)],
    /The last assertion came too early: the number of pods.* that match app=web was still 2.*No time had passed/,
  ],
  [
    'how to assert that a namespace has no pod',
    (s) => {
      s.kubectl('create namespace shop')
      s.assert.equal(s.pods({ namespace: 'shop' }).filter(({ ready }) => !ready).length, 0)
    },
    /stays empty whatever happens in default.*\n.*cluster.exists\('pods', { namespace: 'shop' }\) is false/,
  ],
])('the verdict says %s', (_, steps, expected) => {
  const printed = formatDiagnostics(play((s) => void steps(s)))
  expect(printed).toMatch(/^INCONCLUSIVE/)
  expect(printed).toMatch(expected)
})
