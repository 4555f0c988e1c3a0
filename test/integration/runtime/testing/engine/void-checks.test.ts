/** Each warning that can prove a check void, beside the correct tests that get the same warning and must pass. */
import nodeAssert from 'node:assert/strict'
import { runInThisContext } from 'node:vm'
import { timer } from 'rxjs'
import { describe, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { type ClusterOptions, defineController, fromWatch } from '#runtime/public-api/index'
import type { Verdict } from '#runtime/testing/engine/verdict'
import { runModel } from '#runtime/testing/model/run-model'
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
