import { describe, expect, test } from 'vitest'
import type { ApiRequest } from '#protocol/api'
import type { Fault } from '#runtime/faults/kinds'
import { ApiError, type Cluster, createCluster, defineController, scenario } from '#runtime/public-api/index'
import { type ExploreFaultsOptions, exploreFaults, formatDiagnostics } from '#runtime/public-api/testing'
import { runTaskSync, toTaskFunction } from '#runtime/testing/engine/task'
import type { ScenarioBody } from '#runtime/testing/scenario/scenario'
import type { SearchHints } from '#runtime/testing/search/search'
import { createSystematicStrategy, createWriteFaultStrategy } from '#runtime/testing/search/systematic/explore-faults'
import { listFaults } from '#runtime/testing/search/systematic/fault-points'
import { createScenarioUnderTest } from '#runtime/testing/search/systematic/system-under-test'
import { WriteObserver } from '#runtime/testing/search/systematic/writes'
import { IS_SOAK, sampleRows } from '#test/support/soak'
import { withAdvice } from '#test/support/warning-text'

type Reconcile = Parameters<typeof defineController>[0]['reconcile']

const TASK = { apiVersion: 'example.com/v1', kind: 'Task', metadata: { name: 't' } }
const QUICK = { depth: 1, within: '40s', stableFor: 0, lookAhead: 0 } as const
const map = (name: string, data = {}) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data }) as const
const deployment = (image: string) => {
  const labels = { app: 'web' }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image }] } }
  const spec = { selector: { matchLabels: labels }, template }
  return { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec } as const
}

const create: ScenarioBody = ({ apply, run, always }) => {
  always('there is at most one Task', (c) => c.get('tasks').length <= 1)
  apply(TASK)
  run('2s')
}
const createTask = (reconcile: Reconcile, body = create, nodes = 0) =>
  scenario(
    'task',
    { nodes, controllers: [defineController({ for: { group: 'example.com', kind: 'Task' }, reconcile })] },
    body,
  )
const search = (reconcile: Reconcile, options: ExploreFaultsOptions, body = create, nodes = 0) =>
  exploreFaults(createTask(reconcile, body, nodes), { ...QUICK, ...options })

/** Returns whether the request has succeeded. */
function attempt(send: () => unknown): boolean {
  try {
    send()
    return true
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    return false
  }
}
const setPhase = (...[task, { client }, phase]: [...Parameters<Reconcile>, string]) =>
  void client.updateStatus({ ...task, status: { phase } } as never)
const isDone = (task: object): boolean => 'status' in task

describe('the default faults', () => {
  const listKinds = (options: object, controllers?: string[]) => {
    const strategy = createSystematicStrategy({ ...createTask(() => undefined), ...options }, { controllers })
    return Object.keys(strategy.summarize([]).coverage.singlesByKind).filter((kind) => /fail|down/.test(kind))
  }

  test('include failed requests and downtime only for your own controllers', () => {
    expect(listKinds({})).toEqual(['fail-request', 'downtime'])
    expect(listKinds({}, ['job'])).toEqual([])
    expect(listKinds({ options: {} })).toEqual([])
  })
})

describe('fail-request', () => {
  const booted = createCluster({ seed: 1, nodes: 0 })
  const user = { name: 'op', groups: ['system:masters'] }
  function send(cluster: Cluster, request: Partial<ApiRequest>): number | undefined {
    let code: number | undefined
    cluster.system.bindExternal('op/workstation', ({ event }) => (code = Reflect.get(event, 'code')))
    const event = { type: 'api.request', user, userAgent: 'op', namespace: 'default', ...request }
    cluster.system.call('kube-apiserver/cp-1', event, 'op/workstation')
    cluster.run(50)
    return code
  }
  function listFailures(requests: readonly Partial<ApiRequest>[]) {
    const cluster = booted.fork()
    const observer = new WriteObserver(cluster, ['operator'], 'op')
    for (const request of requests) send(cluster, request)
    return listFaults(observer, { kinds: ['fail-request'], durationMs: 1 })
  }
  const write = { verb: 'create', resource: 'configmaps', body: map('a') } as const
  function injectFailure(): Cluster {
    const cluster = booted.fork()
    for (const fault of listFailures([write])) cluster.faults.inject(fault)
    expect(send(cluster, write)).toBe(500)
    expect(cluster.exists('configmaps', 'a')).toBe(false)
    return cluster
  }

  test('fails five identical retries, but not the sixth', () => {
    const cluster = injectFailure()
    expect(Array.from({ length: 6 }, () => send(cluster, write))).toEqual([500, 500, 500, 500, 500, 201])
  })

  test.each([
    [990, 500],
    [1_010, 201],
  ])('answers a retry after %i ms with %i', (delayMs, code) => {
    const cluster = injectFailure()
    cluster.run(delayMs - 50)
    expect(send(cluster, write)).toBe(code)
  })

  test('lets a different request for the same object pass', () => {
    expect(send(injectFailure(), { ...write, body: map('a', { other: 'value' }) })).toBe(201)
  })

  test('is tried at each write and each first read, but not at Events, Leases, watches and their lists', () => {
    const get = (name: string, resource = 'configmaps') => ({ verb: 'get', resource, name }) as const
    const excluded = ['events', 'events.events.k8s.io', 'leases.coordination.k8s.io']
    const faults = listFailures([
      { verb: 'list', resource: 'pods' },
      { verb: 'watch', resource: 'pods' },
      { verb: 'list', resource: 'secrets' },
      ...[get('a'), write, get('a'), get('b'), write],
      ...excluded.flatMap((resource) => [get('a', resource), { ...write, resource }]),
    ])
    expect(faults).toMatchObject([
      { verb: 'list', resource: 'secrets' },
      { verb: 'get', name: 'a', start: { nth: 1 } },
      { verb: 'create', start: { nth: 1 } },
      { verb: 'get', name: 'b' },
      { verb: 'create', start: { nth: 2 } },
    ])
  })

  test('is paired with a fault at an earlier write, but not at a later one, nor with a concurrent write', () => {
    const cluster = booted.fork()
    const observer = new WriteObserver(cluster, ['operator'], 'op')
    send(cluster, write)
    const countPairs = (kind: string, atMs: number) =>
      listFaults(observer, { kinds: ['fail-request'], durationMs: 1, first: { fault: { kind } as Fault, atMs } }).length
    expect(countPairs('lose-response', 0)).toBe(1)
    expect(countPairs('lose-response', cluster.now)).toBe(0)
    expect(countPairs('concurrent-write', 0)).toBe(0)
  })

  test('exposes a swallowed error, and the report leads with the state of the resource', () => {
    const verdict = search(
      (task, context) => {
        if (isDone(task)) return
        setPhase(task, context, attempt(() => context.client.apply(map('a'))) ? 'Ready' : 'Pending')
      },
      { faults: ['fail-request'] },
    )
    expect(verdict.failures).toMatchObject([{ exposedBy: ['fail-request'] }])
    expect(verdict.failures[0]?.details.slice(0, 2)).toEqual([
      'Task/default/t ends with phase Pending; without faults it reaches phase Ready',
      'missing ConfigMap default/a',
    ])
    expect(formatDiagnostics(verdict)).not.toContain('may be the wrong one')
  })
})

describe('downtime', () => {
  const createAndDelete: ScenarioBody = ({ apply, runUntil, kubectl, run }) => {
    apply(TASK)
    runUntil((c) => c.exists('configmaps', 'a'))
    kubectl.delete('task/t')
    run('1s')
  }

  test('passes a controller with a finalizer, which is started again while the deletion waits', () => {
    const reconcile: Reconcile = (task, { client }) => {
      const setFinalizers = (finalizers: string[]) =>
        client.update({ ...task, metadata: { ...task.metadata, finalizers } })
      const copy = client.get('configmaps', 'a')
      if (task.metadata.deletionTimestamp) {
        if (copy) client.delete(copy)
        setFinalizers([])
      } else if (!task.metadata.finalizers) setFinalizers(['example.com/copy'])
      else client.apply(map('a'))
    }
    const verdict = search(reconcile, { faults: ['downtime', 'fail-request'] }, createAndDelete)
    expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')
    expect(verdict.coverage.singlesByKind.downtime).toEqual({ run: 2, total: 2 })
  })

  test('hides a state that the next write replaces', () => {
    const verdict = search(
      ({ metadata }, { client }) => void client.apply(map(metadata.labels?.['step'] ?? 'first')),
      { faults: ['downtime'] },
      (context) => {
        // Once the controller manager leads, its successor must wait for the lease.
        context.run('5s')
        create(context)
        context.kubectl.label('task/t', { step: 'second' })
        context.run('1s')
      },
    )
    expect(verdict.failures).toMatchObject([
      { object: 'ConfigMap/default/first', faults: [{ kind: 'downtime', verb: 'create' }], runs: 1 },
    ])
  })
})

describe('the run without faults', () => {
  const ONE_FAULT = { faults: ['lose-response'], budget: 1 } as const
  const accept = (property: string, object: string) => ({
    ...ONE_FAULT,
    accepted: [{ property, object, reason: 'known' }],
  })
  const endIn =
    (phase: string): Reconcile =>
    (task, context) =>
      isDone(task) ? undefined : setPhase(task, context, phase)

  test('is inconclusive in the phase Failed, unless that is accepted', () => {
    const [property, object] = ['no resource fails without faults', 'Task/default/t']
    expect(search(endIn('Failed'), ONE_FAULT).inconclusive).toMatchObject([{ property, object }])
    expect(search(endIn('Failed'), accept(property, object))).toMatchObject({
      status: 'passed',
      coverage: { accepted: [{ runs: 1 }], singles: { run: 1 } },
    })
    expect(search(endIn('Failed'), accept(property, 'Task/default/other')).status).toBe('inconclusive')
    expect(search(endIn('Pending'), ONE_FAULT).status).toBe('passed')
  })

  function searchRejection(code: number, attempts: number, options: ExploreFaultsOptions = ONE_FAULT) {
    const reconcile: Reconcile = (task, context) => {
      if (isDone(task)) return
      for (let i = 0; i < attempts; i++) attempt(() => context.client.apply(map('a')))
      setPhase(task, context, 'Ready')
    }
    const body: ScenarioBody = (context) => {
      context.faults.inject({ kind: 'fail-request', verb: 'patch', resource: 'configmaps', status: code, times: 1 })
      create(context)
    }
    return search(reconcile, { ...options, faults: ['downtime'], compareFinalState: false }, body)
  }
  const REJECTION = { property: 'no write is rejected without faults', object: 'ConfigMap/default/a' }

  test.each(sampleRows([422, 400, 403], 1))(
    'is inconclusive if a last attempt got %i, unless that is accepted',
    (code) => {
      expect(searchRejection(code, 1).inconclusive).toMatchObject([REJECTION])
      expect(searchRejection(code, 1, accept(REJECTION.property, REJECTION.object)).status).toBe('passed')
    },
  )

  test('passes if a later attempt succeeds', () => {
    expect(searchRejection(422, 2).status).toBe('passed')
  })

  test.runIf(IS_SOAK).each([404, 409])('passes if a last attempt got %i', (code) => {
    expect(searchRejection(code, 1).status).toBe('passed')
  })

  test('warns of an owned workload that is not ready, unless that is accepted', () => {
    const [property, object] = ['owned workloads are ready without faults', 'Deployment/default/web']
    const reconcile: Reconcile = (_, { client }) => void client.apply(deployment('nginx'))
    expect(search(reconcile, ONE_FAULT)).toMatchObject({ status: 'passed', warnings: [{ property, object }] })
    expect(search(reconcile, accept(property, object)).warnings).toEqual([])
  })

  /** The image shows whether the first write has failed. */
  const deployAfterProbe: Reconcile = (task, context) => {
    if (isDone(task)) return
    context.client.apply(deployment(attempt(() => context.client.apply(map('a'))) ? 'nginx' : 'redis'))
    setPhase(task, context, 'Ready')
  }

  test('is questioned in a report if it has such a flaw', () => {
    expect(formatDiagnostics(search(deployAfterProbe, ONE_FAULT))).toContain(
      'The run without faults may be the wrong one: Deployment/default/web is not ready',
    )
  })

  test('is questioned in a report if it leaves an object behind after the deletion', () => {
    const reconcile: Reconcile = (task, context) => {
      if (isDone(task)) return
      attempt(() => context.client.apply(map('a')))
      setPhase(task, context, 'Ready')
    }
    const verdict = search(reconcile, { faults: ['fail-request'], budget: 1 }, (context) => {
      create(context)
      context.kubectl.delete('task/t')
    })
    expect(formatDiagnostics(verdict)).toContain('may be the wrong one: it leaves ConfigMap/default/a behind')
  })

  test.runIf(IS_SOAK)('with a healthy workload causes no warning, and a report does not explain that workload', () => {
    const { failures, warnings } = search(deployAfterProbe, ONE_FAULT, create, 1)
    expect(warnings).toMatchObject([{ property: 'untried faults' }])
    expect(failures).toMatchObject([{ object: 'Deployment/default/web', explanation: undefined }])
  })
})

describe('values that vary', () => {
  const writeValues: Reconcile = (task, context) => {
    if (isDone(task)) return
    const { client, nowMs } = context
    const checksum = (task.metadata.uid ?? '').replaceAll('-', '').slice(0, 20)
    const times = { ms: String(Math.round(nowMs)), seconds: String(Math.round(nowMs / 1_000)) }
    client.apply(map('a', { checksum, ...times, text: new Date(nowMs).toUTCString() }))
    setPhase(task, context, 'Ready')
  }

  test('cause a warning in a pass, except times', () => {
    expect(search(writeValues, { faults: ['lose-response'] })).toMatchObject({
      status: 'passed',
      warnings: [{ property: 'varying fields', details: withAdvice('ConfigMap/default/a data.checksum') }],
    })
  })

  function learn(script: string, learned: SearchHints['learned'], allowedRuns = Infinity) {
    const steps: string[] = []
    const calibrate = toTaskFunction(() => steps.push('calibrate') < 0)
    const operator = { user: 'op', script, calibrate }
    const systemUnderTest = { ...createScenarioUnderTest(createTask(writeValues), 1), operator }
    const strategy = createWriteFaultStrategy(() => systemUnderTest, QUICK)
    const job = { seed: 1, hints: { learned: JSON.parse(JSON.stringify(learned)) } }
    const { found, result } = runTaskSync(strategy.run(job, () => steps.push('run') <= allowedRuns))
    return { steps: steps.join(), result, ...found, ...found?.referenceRun }
  }

  test('are learned before restarts are judged, and save the next script a run', () => {
    const first = learn('first', [])
    expect(first.steps).toBe('run,run,calibrate,run')
    const second = learn('second', first.learned ? [first.learned] : [])
    expect(second).toMatchObject({ steps: 'run,run,calibrate', varying: first.varying, uncompared: first.uncompared })
  })

  test('are not guessed if the budget ends first', () => {
    expect(learn('first', [], 1)).toMatchObject({
      nextFaults: [],
      result: { inconclusive: [{ message: expect.stringContaining('the budget ran out first') }] },
    })
  })
})
