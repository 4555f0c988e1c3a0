import { describe, expect, test } from 'vitest'
import { ExternalClientGateway } from '#cli/serve/client-gateway'
import { LEASES, LeaderLocks } from '#cli/testing/operator/leader-locks'
import type { ApiRequest, ApiResponse, WatchEvents } from '#protocol/api'
import { LEADER_ANNOTATION } from '#protocol/leader-election'
import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { getControlPlaneEndpoint } from '#runtime/cluster-state/topology/topology'
import { observeClientCrashes } from '#runtime/faults/kinds/clients'
import { createCluster, defineController, scenario } from '#runtime/public-api/index'
import { formatDiagnostics } from '#runtime/public-api/testing'
import { runTaskSync, toTaskFunction } from '#runtime/testing/engine/task'
import { executeScenario, type Scenario } from '#runtime/testing/scenario/scenario'
import { runSearch } from '#runtime/testing/search/search'
import { createWriteFaultStrategy, type ExploreFaultsOptions } from '#runtime/testing/search/systematic/explore-faults'
import { createClusterUnderTest, createScenarioUnderTest } from '#runtime/testing/search/systematic/system-under-test'
import { type SystematicFaultKind, WriteObserver } from '#runtime/testing/search/systematic/writes'
import { sampleRows } from '#test/support/soak'

const user = { name: 'op', groups: ['system:masters', 'system:authenticated'] }
const BASE = { type: 'api.request', user, userAgent: '', namespace: 'default' } as const
const STREAMING_LIST = {
  sendInitialEvents: true,
  resourceVersionMatch: 'NotOlderThan',
  allowWatchBookmarks: true,
  labelSelector: 'app',
} as const

/** Mirrors the ConfigMap `db` to a Secret with a generated name, and logs what it sees and what happens to it. */
function startOperator(cluster: Cluster, log: string[]): void {
  const gateway = new ExternalClientGateway(cluster.system, getControlPlaneEndpoint(cluster.options), () => undefined)
  const send = (request: Partial<ApiRequest>, next: (object: ApiObject) => void = () => undefined) =>
    gateway.call({ ...BASE, ...request }, (event) => {
      const { code = 'lost', object } = event as Partial<ApiResponse>
      log.push(`${request.verb} ${code}`)
      if (Number(code) < 300) next(object as ApiObject)
    })
  const reconcile = (map: ApiObject): void => {
    if ('data' in map || log.includes('working')) return
    log.push('working')
    const body = { apiVersion: 'v1', kind: 'Secret', metadata: { generateName: 'db-' } }
    const done = { ...map, data: { done: '' } }
    send({ verb: 'create', resource: 'secrets', body }, ({ metadata: { name } }) =>
      send({ verb: 'delete', resource: 'secrets', name }, () =>
        send({ verb: 'update', resource: 'configmaps', name: 'db', body: done }),
      ),
    )
  }
  let stream = 0
  const watch = (): void => {
    const request = { ...BASE, verb: 'watch', resource: 'configmaps', options: STREAMING_LIST }
    stream = gateway.stream(request, (event) => {
      if (event.type === 'watch.failed') return void (log.push('expired') && watch())
      for (const { type, object } of (event as Partial<WatchEvents>).changes ?? []) {
        log.push(`${type} ${'data' in object ? 'done' : 'new'}`)
        reconcile(object)
      }
    })
  }
  observeClientCrashes(cluster.system, (name) => {
    log.push(`${name} killed with ${cluster.get('secrets', { namespace: 'default' }).length} secrets`)
    gateway.closeChannel(stream)
    watch()
  })
  watch()
}

const mirror = scenario('mirror', {}, ({ apply, run, always }) => {
  always('the test checks something', (c) => c.exists('namespace/default'))
  apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'db', labels: { app: 'db' } } })
  run('1s')
})

function search(booted: Cluster, kind: SystematicFaultKind) {
  const logs: string[][] = []
  const systemUnderTest = createClusterUnderTest(
    booted,
    toTaskFunction((options) => {
      const cluster = booted.fork()
      logs.push([])
      startOperator(cluster, logs.at(-1) as string[])
      return executeScenario(mirror, { ...options, cluster })
    }),
  )
  const options = { faults: [kind], depth: 1, compareFinalState: false, stableFor: 0 }
  const strategy = createWriteFaultStrategy(() => ({ ...systemUnderTest, operator: { user: 'op' } }), options)
  const verdict = runSearch(strategy)
  expect(verdict.ok, formatDiagnostics(verdict)).toBe(true)
  const faults = runTaskSync(strategy.run({ seed: 1, faults: [] })).found?.nextFaults
  // The first three runs have no faults, and show what varies.
  return { coverage: verdict.coverage, faults, logs: logs.slice(3).map((log) => log.slice(2).join(', ')) }
}

describe.each(sampleRows([1, 3], 1))('an external client of %i API servers', (controlPlanes) => {
  const booted = createCluster({ seed: 1, nodes: 0, controlPlanes })

  test('is killed after each write has been applied, and gets no response', () => {
    const { coverage, logs, faults } = search(booted, 'crash')
    expect(coverage).toMatchObject({ writes: { operator: 3 }, singlesByKind: { crash: { run: 3, total: 3 } } })
    expect(logs[0]).toBe('op killed with 1 secrets, ADDED new')
    // The first and the last write are tried before the one between them.
    expect(logs[2]).toBe('create 201, op killed with 0 secrets, ADDED new')
    expect(faults?.map((fault) => Reflect.get(fault, 'name'))).toEqual([undefined, undefined, 'db'])
  })

  test('has created an object even if the response was lost', () => {
    const cluster = booted.fork()
    const observer = new WriteObserver(cluster, ['operator'], 'op')
    cluster.faults.inject({ kind: 'lose-response', verb: 'create', resource: 'secrets' })
    const log: string[] = []
    startOperator(cluster, log)
    executeScenario(mirror, { cluster, stableFor: 0 })
    expect(log).toContain('create lost')
    expect(observer.writes.map(({ response }) => response?.code)).toEqual([201])
  })

  test('gets a conflict, and the event of the other write', () => {
    expect(search(booted, 'conflict').logs).toEqual(['create 201, delete 200, MODIFIED new, update 409'])
  })

  test('restarts against a streaming list of the past, and catches up later', () => {
    const { logs } = search(booted, 'stale-restart')
    expect(logs[0]).toMatch(/MODIFIED done.*op killed with 0 secrets, ADDED new, MODIFIED done$/)
  })
})

describe('an external client', () => {
  const booted = createCluster({ seed: 1, nodes: 0 })

  test.each([
    ['lose-response', 'create lost'],
    ['stale-cache', 'create 201, delete 200, update 200, MODIFIED done'],
    ['missed-event', 'create 201, delete 200, update 200, expired, ADDED done'],
  ] as const)('meets %s at each write', (kind, first) => {
    const { coverage, logs } = search(booted, kind)
    expect(coverage.singlesByKind[kind]).toEqual({ run: 3, total: 3 })
    expect(logs[0]).toBe(first)
  })

  test.each([LEASES, 'configmaps'])('has its lock among the %s released without a write of the script', (resource) => {
    const cluster = booted.fork()
    const observer = new WriteObserver(cluster, ['operator'], 'op')
    const locks = new LeaderLocks()
    const object = { metadata: { name: 'lock', namespace: 'default', annotations: { [LEADER_ANNOTATION]: '{}' } } }
    const response = { type: 'api.response', code: 201, object }
    locks.noteDelivery({ ...BASE, verb: 'create', resource }, response)
    expect(locks.listReleases()).toHaveLength(1)
    for (const request of locks.listReleases())
      cluster.system.call(getControlPlaneEndpoint(cluster.options), request, 'client/workstation')
    cluster.run('1s')
    expect(observer.scriptWrites).toHaveLength(0)
    expect(observer.apiWrites.filter(({ request }) => request.name === 'lock')).toHaveLength(0)
  })
})

describe('a client that cleans up by name', () => {
  const metadata = { name: 'db', labels: { app: 'db' } }
  const owner = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { ...metadata, finalizers: ['example.com/cleanup'] } }
  const recreation = scenario('recreation', {}, ({ apply, kubectl, runUntil }) => {
    apply(owner)
    runUntil((c) => c.exists('secrets', 'db'))
    kubectl.delete('configmap/db')
    apply(owner)
    runUntil((c) => c.exists('secrets', 'db'))
  })

  /** It updates the Secret before it deletes it, so a conflict protects the next Secret if both caches are stale. */
  function startCleaner(cluster: Cluster): void {
    const gateway = new ExternalClientGateway(cluster.system, getControlPlaneEndpoint(cluster.options), () => undefined)
    const cache = new Map<string, ApiObject | undefined>()
    const send = (request: Partial<ApiRequest>, next?: () => void) =>
      gateway.call({ ...BASE, ...request }, (event) => (event as ApiResponse).code < 300 && next?.())
    const reconcile = (): void => {
      const [map, secret] = [cache.get('configmaps'), cache.get('secrets')]
      if (map === undefined) return
      if (map.metadata.deletionTimestamp === undefined) {
        if (!secret) send({ verb: 'create', resource: 'secrets', body: { apiVersion: 'v1', kind: 'Secret', metadata } })
      } else if (secret) {
        const target = { resource: 'secrets', name: 'db' }
        send({ ...target, verb: 'update', body: secret }, () => send({ ...target, verb: 'delete' }))
      } else {
        const body = { ...map, metadata: { ...map.metadata, finalizers: [] } }
        send({ verb: 'update', resource: 'configmaps', name: 'db', body })
      }
    }
    const watch = () =>
      ['configmaps', 'secrets'].map((resource) =>
        gateway.stream({ ...BASE, verb: 'watch', resource, options: STREAMING_LIST } as ApiRequest, (event) => {
          const change = (event as Partial<WatchEvents>).changes?.at(-1)
          if (change === undefined) return
          cache.set(resource, change.type === 'DELETED' ? undefined : change.object)
          reconcile()
        }),
      )
    let streams = watch()
    observeClientCrashes(cluster.system, () => {
      for (const stream of streams) gateway.closeChannel(stream)
      cache.clear()
      streams = watch()
    })
  }

  test('deletes the next object when only the cache of its owner is stale', () => {
    const booted = createCluster({ seed: 1, nodes: 0 })
    const systemUnderTest = createClusterUnderTest(
      booted,
      toTaskFunction((options) => {
        const cluster = booted.fork()
        startCleaner(cluster)
        return executeScenario(recreation, { ...options, cluster })
      }),
    )
    const options = { faults: ['stale-restart'], depth: 1, stableFor: 0 } as const
    const strategy = createWriteFaultStrategy(() => ({ ...systemUnderTest, operator: { user: 'op' } }), options)
    const verdict = runSearch({ ...strategy, repeats: 1 })
    expect(verdict.failures, formatDiagnostics(verdict)).toMatchObject([
      {
        property: 'faults cause no extra secrets to be created or deleted',
        faults: [{ resource: 'configmaps', start: { request: { verb: 'update', resource: 'secrets' } } }],
        runs: 1,
      },
    ])
    // Each of the five writes has one fault, and the first creation and the deletion add one each.
    expect(verdict.coverage.singles.total).toBe(7)
  })
})

describe('a controller that differs from run to run', () => {
  const task = { apiVersion: 'example.com/v1', kind: 'Task', metadata: { name: 't' } }
  let runs = 0
  const controller = defineController({
    for: { group: 'example.com', kind: 'Task' },
    reconcile({ metadata }, { client, setControllerReference }) {
      const name = `${metadata.labels?.['step'] ?? 'first'}-${runs}`
      client.apply(setControllerReference({ apiVersion: 'v1', kind: 'Secret', metadata: { name } }))
      client.apply(setControllerReference({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'done' } }))
    },
  })

  function searchLikeOperator(body: Scenario['body'], options: ExploreFaultsOptions) {
    runs = 0
    const counted = scenario('varying', { nodes: 0, controllers: [controller] }, (context) => {
      runs++
      return body(context)
    })
    const systemUnderTest = { ...createScenarioUnderTest(counted, 1), operator: { user: 'op' } }
    const strategy = createWriteFaultStrategy(() => systemUnderTest, {
      depth: 1,
      within: '1m',
      stableFor: 0,
      ...options,
    })
    return runSearch({ ...strategy, repeats: 3 })
  }

  test('may use random names for objects that do not last until the end', () => {
    const verdict = searchLikeOperator(
      ({ apply, kubectl, runUntil }) => {
        apply(task)
        runUntil((c) => c.exists('configmaps', 'done'))
        kubectl.patch('task/t', { metadata: { labels: { step: 'second' } } }, { type: 'merge' })
        runUntil((c) => c.get('secrets', { namespace: 'default' }).length === 2)
        kubectl.delete('task/t')
      },
      { faults: ['concurrent-write'] },
    )
    expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')
    expect(verdict.coverage).toMatchObject({ varying: expect.arrayContaining(['Secret names']), skipped: [] })
  })

  test('is repeated with its fault if it has failed before that fired', () => {
    const verdict = searchLikeOperator(
      ({ apply, run, always }) => {
        always('it is lucky', () => runs < 4)
        run('1s')
        apply(task)
        run('1s')
      },
      { faults: ['lose-response'] },
    )
    expect(verdict.failures, formatDiagnostics(verdict)).toMatchObject([{ property: 'it is lucky', faults: [] }])
  })

  test.each([
    ['with', 4, '1 run failed, but 0 of 3 repeats did'],
    ['without', 2, '1 run failed, but 0 of 3 repeats did'],
  ])('is inconclusive if a run %s faults fails only once', (_, failingRun, message) => {
    const verdict = searchLikeOperator(
      ({ apply, runUntil, always }) => {
        apply(task)
        // The fault must have fired before the run fails.
        runUntil((c) => c.exists('configmaps', 'done'))
        always('it is lucky', () => runs !== failingRun)
      },
      { faults: ['lose-response'] },
    )
    expect(verdict.status).toBe('inconclusive')
    expect(verdict.inconclusive).toMatchObject([{ property: 'it is lucky', message: expect.stringContaining(message) }])
    expect(verdict.coverage.singles.run).toBeGreaterThan(0)
  })
})
