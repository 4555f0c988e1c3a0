import { describe, expect, test } from 'vitest'
import { ApiError, type CustomObject, defineController, scenario } from '#runtime/public-api/index'
import { type ExploreFaultsOptions, exploreFaults, formatDiagnostics } from '#runtime/public-api/testing'
import type { Scenario } from '#runtime/testing/scenario/scenario'
import { IS_SOAK, sampleRows } from '#test/support/soak'

type Pool = CustomObject<{ size: number }, { seen: number }>
const POOL = { group: 'example.com', kind: 'Pool' }
const pool = (size: number) => ({ apiVersion: 'example.com/v1', kind: 'Pool', metadata: { name: 'a' }, spec: { size } })
const secret = (metadata: { name: string; generateName?: string }) =>
  ({ apiVersion: 'v1', kind: 'Secret', metadata }) as const

const search = (
  systemUnderTest: Scenario,
  faults: ExploreFaultsOptions['faults'],
  options: ExploreFaultsOptions = {},
) => exploreFaults(systemUnderTest, { faults, depth: 1, within: '2m', stableFor: 0, ...options })

function expectPass(...args: Parameters<typeof search>): void {
  const verdict = search(...args)
  expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')
  expect(verdict.coverage.singles.run).toBe(verdict.coverage.singles.total)
}

describe('harm that heals', () => {
  function createPool(hasFixedNames: boolean, rest: Scenario['body'] = () => undefined): Scenario {
    const controller = defineController<Pool>({
      for: POOL,
      owns: ['secrets'],
      reconcile(object, { client, setControllerReference }) {
        const [first, ...extra] = client.list('secrets')
        const metadata = hasFixedNames ? { name: 'a' } : { name: '', generateName: 'a-' }
        if (first === undefined) client.create(setControllerReference(secret(metadata)))
        for (const each of extra) client.delete(each)
        if (object.status === undefined) client.updateStatus({ ...object, status: { seen: 1 } })
      },
    })
    return scenario('pool', { nodes: 1, controllers: [controller] }, (context) => {
      context.apply(pool(1))
      context.runUntil((c) => c.get('secrets', { namespace: 'default' }).length > 0)
      return rest(context)
    })
  }

  test('is reported with the numbers of objects', () => {
    expect(formatDiagnostics(search(createPool(false), ['stale-cache']))).toMatch(
      /faults cause no extra secrets to be created.*pool created 2 secrets, and 1 without faults: a-\w+, a-\w+\n.*pool deleted 1/s,
    )
  })

  test('does not include a dependent that is created again after its owner was deleted', () => {
    const deleted = createPool(true, ({ kubectl, run }) => {
      run('1s')
      kubectl.delete('pool/a')
    })
    expectPass(deleted, ['stale-cache'])
  })

  test('is reported if a controller creates its objects one at a time, with a timer in between', () => {
    const controller = defineController<Pool>({
      for: POOL,
      owns: ['secrets'],
      reconcile({ metadata }, { client, nowMs, setControllerReference }) {
        const size = nowMs < Date.parse(metadata.creationTimestamp ?? '') + 2_000 ? 1 : 2
        const secrets = client.list('secrets')
        for (const each of secrets.slice(2)) client.delete(each)
        if (secrets.length < size) client.create(setControllerReference(secret({ name: '', generateName: 'a-' })))
        return secrets.length === 2 ? undefined : { requeueAfter: '1s' }
      },
    })
    const systemUnderTest = scenario('staged', { nodes: 0, controllers: [controller] }, ({ apply, runUntil }) => {
      apply(pool(2))
      runUntil((c) => c.get('secrets', { namespace: 'default' }).length >= 2)
    })
    const verdict = search(systemUnderTest, ['stale-cache'], { faultDuration: '3s' })
    expect(verdict.coverage.skipped).toEqual([])
    expect(formatDiagnostics(verdict)).toMatch(/pool created \d+ secrets, and 2 without faults/)
  })

  test.each([
    ['to the end', false],
    ['until its object is deleted', true],
  ])('does not include what a controller replaces periodically %s', (_, isDeleted) => {
    const controller = defineController<Pool>({
      for: POOL,
      reconcile(__, { client, setControllerReference }) {
        for (const each of client.list('secrets')) client.delete(each)
        client.create(setControllerReference(secret({ name: '', generateName: 'token-' })))
        return { requeueAfter: '70s' }
      },
    })
    const systemUnderTest = scenario(
      'rotation',
      { nodes: 0, controllers: [controller] },
      ({ apply, kubectl, run, runUntil }) => {
        apply(pool(1))
        runUntil((c) => c.get('secrets', { namespace: 'default' }).length > 0)
        run('110s')
        if (isDeleted) kubectl.delete('pool/a')
      },
    )
    const verdict = search(systemUnderTest, ['crash'], { budget: 2 })
    expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')
    expect(verdict.coverage.skipped).toEqual(['the search for extra secrets, which are also created on a timer'])
  })
})

test.each([
  ['gives up for good', true, 'failed'],
  ['waits for the event of the other write', false, 'passed'],
])('a controller that %s after a conflict', (_, givesUp, status) => {
  const controller = defineController<Pool>({
    for: POOL,
    reconcile(object, { client }) {
      const hasSecret = client.get('secrets', 'a') !== undefined
      if (object.status !== undefined || (givesUp && hasSecret)) return
      if (!hasSecret) client.create(secret({ name: 'a' }))
      try {
        client.updateStatus({ ...object, status: { seen: 1 } })
      } catch (error) {
        if (!(error instanceof ApiError)) throw error
      }
    },
  })
  const systemUnderTest = scenario('conflict', { nodes: 1, controllers: [controller] }, ({ apply, runUntil }) => {
    apply(pool(1))
    runUntil((c) => c.exists('secrets', 'a'))
  })
  expect(search(systemUnderTest, ['conflict'])).toMatchObject({ status, coverage: { singles: { run: 1 } } })
})

describe('the race between the garbage collector and an adoption (kubernetes#114603), until 1.33', () => {
  const adoption = (gapMs: number, isChecked = true) =>
    scenario('adoption', { nodes: 1, kubernetesVersion: '1.33' }, ({ apply, cluster, kubectl, run, always }) => {
      const map = (name: string) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } })
      const ownedBy = (name: string) => ({
        ownerReferences: [
          { apiVersion: 'v1', kind: 'ConfigMap', name, uid: cluster.get('configmaps', name)?.metadata.uid ?? '' },
        ],
      })
      apply([map('v1'), map('v2')])
      apply({ ...map('child'), metadata: { name: 'child', ...ownedBy('v1') } })
      run('15s')
      kubectl.delete('configmap/v1', { wait: false })
      run(gapMs)
      try {
        kubectl.patch('configmap/child', { metadata: ownedBy('v2') }, { type: 'merge' })
      } catch {
        return void always('it was collected first', (c) => !c.exists('configmaps', 'child'))
      }
      always('it survives', (c) => c.exists('configmaps', isChecked ? 'child' : 'v2'))
    })
  const collector = { controllers: ['garbage-collector'] }

  test.each(sampleRows([200, 5_000], 1))('is found by holding the deletion, with a gap of %i ms', (gapMs) => {
    expect(search(adoption(gapMs), ['hold-request'], collector).failures).toMatchObject([
      { property: 'it survives', faults: [{ kind: 'hold-request', verb: 'delete', name: 'child' }] },
    ])
  })

  test('has another final state if the adoption comes first, which is no failure', () => {
    expectPass(adoption(200, false), ['stale-cache'], collector)
  })
})

test('a run in which a write of the script misses its object is reported, and not covered', () => {
  const controller = defineController<Pool>({
    for: POOL,
    reconcile(_, { client }) {
      if (client.get('secrets', 'a') !== undefined) return
      client.create(secret({ name: 'a' }))
      client.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } })
    },
  })
  const systemUnderTest = scenario(
    'optional',
    { nodes: 0, controllers: [controller] },
    ({ apply, kubectl, run, runUntil }) => {
      apply(pool(1))
      runUntil((c) => c.exists('secrets', 'a'))
      run('1m')
      try {
        kubectl.patch('configmap/a', { data: { seen: 'true' } }, { type: 'merge' })
      } catch {
        // The script does not insist on the ConfigMap.
      }
    },
  )
  const verdict = search(systemUnderTest, ['crash'])
  expect(formatDiagnostics(verdict)).toMatch(
    /^WARN.*not compared.*test function makes\. \[uncompared-state\]\n {2}Fault: crash.*missing ConfigMap/s,
  )
  expect(verdict.coverage).toMatchObject({
    singles: { run: 1, total: 2 },
    exhausted: false,
    skipped: ['1 run that could not be judged'],
  })
})

describe('a concurrent write', () => {
  const FINALIZER = 'example.com/cleanup'

  /** Keeps an unowned Secret with the size, and a ConfigMap for each size that it has seen. */
  function createSystemUnderTest(bug: 'late finalizer' | 'lost update' | 'none'): Scenario {
    const controller = defineController<Pool>({
      for: POOL,
      reconcile(object, { client }) {
        const { metadata, spec } = object
        const setFinalizers = (finalizers: string[]) =>
          client.update({ ...object, metadata: { ...metadata, finalizers } })
        if (metadata.deletionTimestamp !== undefined) {
          for (const each of client.list('secrets')) client.delete(each)
          return void setFinalizers([])
        }
        if (object.status?.seen === spec.size) return
        const isProtected = metadata.finalizers !== undefined
        if (!isProtected && bug !== 'late finalizer') return void setFinalizers([FINALIZER])
        const isBusy = bug === 'lost update' && object.status === undefined && client.get('secrets', 'a') !== undefined
        if (!isBusy) client.apply({ ...secret({ name: 'a' }), stringData: { size: String(spec.size) } })
        client.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: `size-${spec.size}` } })
        if (isProtected) client.updateStatus({ ...object, status: { seen: spec.size } })
        else setFinalizers([FINALIZER])
      },
    })
    return scenario(
      'resize',
      { nodes: 1, controllers: [controller] },
      ({ apply, runUntil, always, kubectl, cluster }) => {
        const hasSeen = (size: number) => cluster.get<Pool>('pools', 'a')?.status?.seen === size
        apply(pool(1))
        runUntil(() => hasSeen(1))
        // This holds only because the script has waited.
        always('the first size was recorded', (c) => c.exists('configmaps', 'size-1'))
        if (bug !== 'late finalizer') {
          apply(pool(2))
          runUntil(() => hasSeen(2))
        }
        kubectl.delete('pool/a')
      },
    )
  }

  test('exposes a leak', () => {
    const verdict = search(createSystemUnderTest('late finalizer'), ['concurrent-write'])
    expect(verdict.failures).toMatchObject([{ object: 'Secret/default/a', faults: [{ action: { verb: 'delete' } }] }])
    expect(formatDiagnostics(verdict)).toContain('unexpected Secret default/a')
  })

  test('exposes a lost update', () => {
    const verdict = search(createSystemUnderTest('lost update'), ['concurrent-write'])
    expect(verdict.failures).toMatchObject([{ object: 'Secret/default/a', faults: [{ action: { verb: 'patch' } }] }])
  })

  test('may skip work', () => expectPass(createSystemUnderTest('none'), ['concurrent-write']))

  test('is not covered if there is nothing to compare it with', () => {
    expect(
      search(createSystemUnderTest('late finalizer'), ['concurrent-write'], { compareFinalState: false }),
    ).toMatchObject({
      status: 'inconclusive',
      coverage: { singles: { run: 0 } },
    })
  })

  test('is compared with a run that has got as far', () => {
    const controller = defineController<Pool>({
      for: POOL,
      reconcile(object, { client }) {
        if (object.status === undefined) client.updateStatus({ ...object, status: { seen: 1 } })
        // The archive is meant to outlive the Pool.
        if (client.get('nodes', 'node-2') !== undefined) client.apply(secret({ name: 'archive' }))
        else return { requeueAfter: '10s' }
        return undefined
      },
    })
    const systemUnderTest = scenario('archive', { nodes: 1, controllers: [controller] }, (context) => {
      context.apply(pool(1))
      context.run('5s')
      context.cluster.addNode()
      context.runUntil((c) => c.exists('secrets', 'archive'))
      context.kubectl.delete('pool/a')
    })
    expectPass(systemUnderTest, ['concurrent-write'])
  })

  test.runIf(IS_SOAK)('finds nothing in a rollout, a scale-down and a deletion', () => {
    const labels = { app: 'web' }
    const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'nginx:1' }] } }
    const spec = { replicas: 2, selector: { matchLabels: labels }, template }
    const systemUnderTest = scenario('rollout', { nodes: 1 }, ({ apply, kubectl, waitForReady }) => {
      apply({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec })
      waitForReady()
      kubectl.setImage('deployment/web', { web: 'nginx:2' })
      waitForReady()
      kubectl.scale('deployment/web', 1)
      waitForReady()
      kubectl.delete('deployment/web')
    })
    const verdict = search(systemUnderTest, ['concurrent-write'], {
      controllers: ['deployment', 'replicaset'],
      budget: 12,
    })
    expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')
    expect(verdict.coverage.singles.run).toBe(12)
  })
})
