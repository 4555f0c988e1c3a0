/**
 * Conditions are called even while only Leases are written, because much else can set a variable of the script. In each
 * of these tests, a flag is up for less than a second in such a period.
 */
import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { type Cluster, type ClusterOptions, createCluster } from '#runtime/public-api/index'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { createService } from '#test/support/services'
import { sampleRows } from '#test/support/soak'

type Script = Parameters<ScenarioBody>[0]
type SetFlag = (isUp: boolean) => void

const judge = (body: ScenarioBody, options: ClusterOptions = {}) =>
  runScenario(scenario('test', { nodes: 1, ...options }, body), { lookAhead: 0 })

/** Returns a function that raises the flag when it is first called after three seconds, and lowers it 100 ms later. */
function createPulse(setFlag: SetFlag, { clock }: Cluster): () => void {
  const startMs = clock.now
  let raisedAtMs: number | undefined
  return () => {
    if (clock.now < startMs + 3_000) return
    raisedAtMs ??= clock.now
    setFlag(clock.now < raisedAtMs + 100)
  }
}

/** Returns a function that raises the flag from the scheduler's third renewal of its Lease until the response. */
function followRenewals(setFlag: SetFlag, { clock }: Cluster): (address: string) => void {
  let renewals = 0
  let lastStepMs = -Infinity
  return (address) => {
    if (address !== 'leader-elector/cp-1/kube-scheduler') return
    const isStart = clock.now > lastStepMs + 500
    if (isStart) renewals++
    lastStepMs = clock.now
    setFlag(isStart && renewals === 3)
  }
}

const SOURCES: Readonly<Record<string, (script: Script, setFlag: SetFlag) => unknown>> = {
  'a subscriber of the trace': ({ cluster }, setFlag) => {
    const onStep = followRenewals(setFlag, cluster)
    cluster.trace$.subscribe(({ to }) => onStep(to))
  },
  'a listener of the actor system': ({ cluster }, setFlag) => {
    const onStep = followRenewals(setFlag, cluster)
    cluster.system.observers.trace.subscribe(({ to }) => onStep(to))
  },
  'a subscriber of an actor': ({ cluster }, setFlag) => {
    const onStep = followRenewals(setFlag, cluster)
    for (const actor of cluster.actors()) actor.subscribe(() => onStep(actor.id))
  },
  'an observer': ({ cluster }, setFlag) => cluster.clock.addObserver(createPulse(setFlag, cluster)),
  'a timer of rxjsScheduler': ({ cluster }, setFlag) => {
    cluster.rxjsScheduler.schedule(() => setFlag(true), 4_100)
    cluster.rxjsScheduler.schedule(() => setFlag(false), 4_400)
  },
  "a user's actor": ({ cluster }, setFlag) => {
    const up = { entry: () => setFlag(true), after: { 100: 'down' } }
    const states = { waiting: { after: { 4100: 'up' } }, up, down: { entry: () => setFlag(false) } }
    cluster.spawn(createMachine({ id: 'blinker', initial: 'waiting', states }))
  },
  'a condition that reads the time': ({ cluster, always }, setFlag) => {
    const pulse = createPulse(setFlag, cluster)
    always('pulses', (c) => {
      pulse()
      return c.now > 0
    })
  },
  'a condition that reads actors': ({ cluster, always }, setFlag) => {
    const pulse = createPulse(setFlag, cluster)
    always('pulses', (c) => {
      pulse()
      return c.actor('leader-elector/cp-1/kube-scheduler').getSnapshot().status === 'active'
    })
  },
  'the script, between two waits': ({ run }, setFlag) => {
    setFlag(true)
    run('60ms')
    setFlag(false)
  },
}

/** The offsets move the flag against the intervals at which conditions are called. */
function listFailures(arm: (script: Script, setFlag: SetFlag) => unknown, options?: ClusterOptions) {
  return [0, 370, 740].map((offsetMs) => {
    let isUp = false
    const body: ScenarioBody = (script) => {
      script.run(25_000 + offsetMs)
      script.always('the flag is down', (c) => c.node('node-1').ready && !isUp)
      arm(script, (value) => {
        isUp = value
      })
      script.run('12s')
    }
    return judge(body, options).failures[0]?.property
  })
}
const THREE_FAILURES = Array(3).fill('the flag is down')

test.each(Object.entries(SOURCES))('a condition sees a flag that is raised by %s', (_, arm) => {
  expect(listFailures(arm)).toEqual(THREE_FAILURES)
})

test('a condition sees a flag that is raised by a webhook on Leases', () => {
  let onCall = (): void => undefined
  const validate = () => {
    onCall()
    return { allowed: true }
  }
  const arm = ({ apply }: Script, setFlag: SetFlag): void => {
    let calls = 0
    onCall = () => setFlag(++calls === 7)
    apply(`{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: hook},
      webhooks: [{name: hook.example.com, admissionReviewVersions: [v1], sideEffects: None,
        clientConfig: {url: 'https://hook.example.com'},
        rules: [{apiGroups: [coordination.k8s.io], apiVersions: [v1], resources: [leases], operations: [UPDATE]}]}]}`)
  }
  expect(listFailures(arm, { webhooks: { admission: { 'hook.example.com': validate } } })).toEqual(THREE_FAILURES)
})

test('a condition sees each renewal of a Lease that it reads', () => {
  const [seen, watched] = [new Set<unknown>(), new Set<unknown>()]
  judge(({ run, always }) => {
    run('5s')
    const check = always(
      'looks',
      (c) => seen.add(c.get('leases', 'kube-scheduler', { namespace: 'kube-system' })?.spec).size > 0,
    )
    run('15s')
    check.stop()
  })
  const cluster = createCluster({ nodes: 1 })
  cluster.run('5s')
  cluster.watch$('leases', { namespace: 'kube-system' }).subscribe(({ object }) => {
    if (object.metadata.name === 'kube-scheduler') watched.add(object.spec)
  })
  cluster.run('15s')
  expect(seen.size).toBeGreaterThan(7)
  expect([...seen]).toEqual([...watched])
})

test.each<[string, (script: Script) => unknown]>(
  sampleRows(
    [
      ['a rollout', ({ kubectl }) => kubectl.setImage('deployment/web', { web: 'shop/web:2' })],
      [
        'a pause',
        ({ faults }) => faults.inject({ kind: 'pause', process: 'kube-controller-manager/cp-1', duration: '9s' }),
      ],
      ['a lost node', ({ faults }) => faults.inject({ kind: 'partition', from: 'node-2', duration: '70s' })],
      ['a crash of the API server', ({ faults }) => faults.crash('kube-apiserver/cp-1')],
    ],
    2,
  ),
)('a subscriber changes neither the run nor the verdict of %s', (_, act) => {
  const [plain, observed] = [false, true].map((isObserved) => {
    const states: unknown[] = []
    const body: ScenarioBody = (script) => {
      const { cluster, apply, waitForReady, always, eventually, kubectl } = script
      if (isObserved) cluster.trace$.subscribe(() => undefined)
      apply(createService('web'))
      waitForReady()
      always('it exists', (c) => c.exists('deployments', 'web'))
      act(script)
      eventually('it is rolled out', (c) => c.deployment('web').rolledOut)
      kubectl.scale('deployment/web', 2)
      eventually('it is scaled', (c) => c.deployment('web').readyReplicas === 2)
      states.push(cluster.now, cluster.revision, cluster.get('pods'), cluster.get('events'))
    }
    const verdict = judge(body, { nodes: 2 })
    return [states, verdict.coverage, formatDiagnostics(verdict)]
  })
  expect(observed).toEqual(plain)
})
