import assert from 'node:assert'
import { from, map, merge, tap } from 'rxjs'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { MANIFEST_CHECK } from '#runtime/manifest-check/front-end'
import { type ControllerOptions, type CustomObject, createCluster, defineController } from '#runtime/public-api/index'
import { runTest } from '#runtime/testing/engine/run'
import { judge } from '#runtime/testing/engine/verdict'

type Thing = CustomObject<{ text?: string }, { count: number }>
type Reconcile = ControllerOptions<Thing>['reconcile']
const thing = (name = 'one') => ({ apiVersion: 'example.com/v1', kind: 'Thing', metadata: { name }, spec: {} })
const configMap = (name: string, count = 0) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name },
  data: { count: String(count) },
})
const webhookConfiguration = (failurePolicy: string) => ({
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'ValidatingWebhookConfiguration',
  metadata: { name: 'check' },
  webhooks: [
    {
      name: 'check.example.com',
      clientConfig: { url: 'https://check.example.com' },
      rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] }],
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
      failurePolicy,
    },
  ],
})

/** The functions are replaced between tests, so that all can fork one booted cluster. */
let reconcile: Reconcile = () => undefined
let admit: () => void = () => undefined
const controller = defineController<Thing>({
  for: { group: 'example.com', kind: 'Thing' },
  owns: ['configmaps'],
  watches: { secrets: () => ['default/one'] },
  reconcile: (object, context) => reconcile(object, context),
})
const admission = {
  'check.example.com': () => {
    admit()
    return { allowed: true }
  },
}
const [strict, lenient] = [true, false].map((isStrict) =>
  createCluster({ nodes: 0, strict: isStrict, controllers: [controller], webhooks: { admission } }),
) as [Cluster, Cluster]
for (const cluster of [strict, lenient]) {
  // The name of a webhook function must match. This configuration has no rules.
  const { webhooks, ...configuration } = webhookConfiguration('Ignore')
  cluster.apply({ ...configuration, webhooks: webhooks.map((webhook) => ({ ...webhook, rules: [] })) })
  cluster.run('5s')
}

function runScript(script: (cluster: Cluster) => void, base = strict) {
  const { result, error, cluster } = runTest(base.fork(), (run) => {
    run.diagnostics.countCheck('assertions')
    script(run.cluster)
  })
  const verdict = judge([result])
  // Most tests leave the shared cluster's webhook without rules.
  const warnings = verdict.warnings.filter(
    ({ property }) => property !== 'the webhook check.example.com was never called',
  )
  return { ...verdict, warnings, error, cluster }
}

function runController(body: Reconcile, script = (cluster: Cluster) => cluster.run('20s')) {
  reconcile = body
  return runScript((cluster) => {
    cluster.apply(thing())
    script(cluster)
  })
}

function ignoreErrors(action: () => void): void {
  try {
    action()
  } catch {
    // The engine must see the error all the same.
  }
}

const failure = new assert.AssertionError({ message: 'must not happen' })
const fail = (): never => {
  throw failure
}
const failsAssertion = { status: 'failed', failures: [{ kind: 'assertion', message: 'must not happen' }] }

expect.extend({ toBeRejected: () => ({ pass: false, message: () => 'rejected' }) })

describe('a failed assertion', () => {
  test.each<[string, () => void]>([
    ['node:assert', () => assert.equal(1, 2)],
    ['expect', () => expect(1).toBe(2)],
    ['a custom matcher', () => (expect(1) as unknown as { toBeRejected(): void }).toBeRejected()],
    ['Jest', () => assert.fail(Object.assign(new Error('jest'), { matcherResult: {} }))],
    ['a wrapped error', () => assert.fail(new Error('wrapped', { cause: failure }))],
  ])('of %s fails the run from a later execution of reconcile', (_, check) => {
    const { failures } = runController((_object, { client }) => {
      client.apply(configMap('a'))
      check()
    })
    expect(failures).toMatchObject([{ kind: 'assertion' }])
  })

  test('does not count while reconcile is suspended at a request', () => {
    const { status, warnings } = runController((_, { client }) => {
      assert.throws(() => client.create(configMap('Invalid Name')), { reason: 'Invalid' })
    })
    expect([status, warnings]).toEqual(['passed', []])
  })

  const entry = createMachine({ id: 'entry', entry: fail })
  const child = createMachine({ id: 'child', after: { 10: { actions: fail } } })
  const parent = createMachine({ id: 'parent', invoke: { src: child, onError: {} } })
  const applyWithWebhook = (failurePolicy: string) => (cluster: Cluster) => {
    cluster.apply(webhookConfiguration(failurePolicy))
    cluster.run('1s')
    cluster.apply(configMap('a'))
  }
  const sources: [string, (cluster: Cluster) => unknown][] = [
    ['reconcile', (cluster) => cluster.apply(thing())],
    ['a webhook that is ignored', applyWithWebhook('Ignore')],
    ['a webhook that is required', applyWithWebhook('Fail')],
    ['the start of a machine', (cluster) => cluster.spawn(entry)],
    ['a child machine whose parent handles errors', (cluster) => cluster.spawn(parent)],
  ]

  test.each(sources)('in %s cannot be caught, on a fork or without strict', (_, start) => {
    reconcile = fail
    admit = fail
    const act = (cluster: Cluster): void => {
      start(cluster)
      cluster.run('1s')
    }
    for (const base of [strict, lenient]) {
      expect(() => act(base.fork())).toThrow(failure)
      const verdict = runScript((cluster) => ignoreErrors(() => act(cluster.fork())), base)
      expect(verdict).toMatchObject(failsAssertion)
      expect(verdict.error).toBe(failure)
    }
  })

  test('in a webhook leaves the API server running, and failurePolicy applies', () => {
    admit = fail
    const cluster = lenient.fork()
    expect(() => applyWithWebhook('Ignore')(cluster)).toThrow(failure)
    cluster.run('100ms')
    expect(cluster.exists('configmaps', 'a')).toBe(true)
  })
})

describe('an exception in a subscriber', () => {
  const error = new Error('from the subscriber')
  const raise = (): never => {
    throw error
  }
  const ticker = createMachine({ id: 'ticker', after: { 10: {} } })

  test.each<[string, (cluster: Cluster) => unknown]>([
    ['watch$', (c) => c.watch$('secrets').subscribe(raise)],
    ['watch$ on an existing object', (c) => c.watch$('namespaces').subscribe(raise)],
    ['an operator on an existing object', (c) => c.watch$('namespaces').pipe(tap(raise)).subscribe()],
    ['a merged pipe', (c) => merge(c.watch$('secrets').pipe(map(raise))).subscribe()],
    ['trace$', (c) => c.trace$.subscribe(raise)],
    ['a handle', (c) => c.spawn(ticker).subscribe(raise)],
    ['a handle as an Observable', (c) => from(c.spawn(ticker)).subscribe(raise)],
    ['addObserver', (c) => c.clock.addObserver(raise)],
  ])('of %s is thrown synchronously and fails the run', (_, subscribe) => {
    const act = (cluster: Cluster): void => {
      subscribe(cluster)
      cluster.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'a' } })
      cluster.run('1s')
    }
    expect(() => act(lenient.fork())).toThrow(error)
    const verdict = runScript((cluster) => ignoreErrors(() => act(cluster)), lenient)
    expect(verdict.failures).toMatchObject([{ kind: 'assertion' }])
    expect(verdict.error).toBe(error)
  })

  test('changes nothing in the simulation', () => {
    const [observed, plain] = [lenient.fork(), lenient.fork()]
    const untilMs = plain.now + 1_000
    for (const { kubectl } of [observed, plain])
      kubectl.runner.start({ command: 'apply', objects: plain.read(configMap('a')) })
    plain.system.run(untilMs)
    const crashes = vi.fn()
    observed.system.observers.internalErrors.subscribe(crashes)
    observed.system.observers.trace.subscribe(raise)
    while (observed.now < untilMs) ignoreErrors(() => observed.system.run(untilMs))
    expect(crashes).not.toHaveBeenCalled()
    expect(observed.system.counts).toEqual(plain.system.counts)
    expect(observed.get('configmaps', 'a')).toEqual(plain.get('configmaps', 'a'))
  })
})

describe('an ordinary error', () => {
  const throwTimes = (times: number) => () => {
    if (times-- > 0) throw new Error('not yet')
  }

  test('in reconcile is retried, and is inconclusive only if no reconcile returned', () => {
    expect(runController(throwTimes(3))).toMatchObject({ status: 'passed', warnings: [] })
    expect(runController(() => ({ requeue: true }))).toMatchObject({ status: 'passed', warnings: [] })
    expect(runController(throwTimes(Infinity))).toMatchObject({
      status: 'inconclusive',
      inconclusive: [{ message: expect.stringContaining('Every reconcile of the thing controller threw: not yet') }],
    })
  })

  test('in a webhook follows failurePolicy, and warns only if no call returned', () => {
    const runWebhook = (times: number) => {
      admit = throwTimes(times)
      return runController(
        () => undefined,
        (cluster) => {
          cluster.apply(webhookConfiguration('Ignore'))
          cluster.run('1s')
          cluster.apply([configMap('a'), configMap('b')])
        },
      )
    }
    expect(runWebhook(1)).toMatchObject({ status: 'passed', warnings: [] })
    expect(runWebhook(2)).toMatchObject({
      status: 'passed',
      warnings: [{ property: 'every call of the webhook check.example.com threw' }],
    })
  })
})

test('a controller that no run or fork calls gets a warning', () => {
  reconcile = () => undefined
  expect(runScript((cluster) => cluster.run('1s'))).toMatchObject({
    status: 'passed',
    warnings: [{ message: expect.stringContaining('The thing controller reconciled nothing') }],
  })
  const onFork = runScript((cluster) => {
    const fork = cluster.fork()
    fork.apply(thing())
    fork.run('1s')
  })
  expect(onFork.warnings).toEqual([])
})

test("a failed assertion is judged in the tool's own script too", () => {
  reconcile = fail
  const { result } = runTest(
    strict.fork(),
    ({ cluster }) => {
      cluster.apply(thing())
      cluster.run('1s')
    },
    {},
    MANIFEST_CHECK,
  )
  expect(judge([result])).toMatchObject(failsAssertion)
})

test('log prints each line of a reconcile once', () => {
  const print = vi.spyOn(console, 'log').mockImplementation(() => undefined)
  onTestFinished(() => print.mockRestore())
  runController((_, { client, log }) => {
    for (const name of ['a', 'b']) {
      log('applying', name)
      client.apply(configMap(name))
    }
    log('done')
  })
  expect(print.mock.calls.map((values) => values.join(' '))).toEqual(['applying a', 'applying b', 'done'])
})
