import { describe, expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { type ControllerOptions, type CustomObject, createCluster, defineController } from '#runtime/public-api/index'
import { runTest } from '#runtime/testing/engine/run'
import { judge } from '#runtime/testing/engine/verdict'

type Thing = CustomObject<object, { count: number }>
type Reconcile = ControllerOptions<Thing>['reconcile']
const thing = (name = 'one') => ({ apiVersion: 'example.com/v1', kind: 'Thing', metadata: { name }, spec: {} })
const configMap = (name: string, count = 0) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name },
  data: { count: String(count) },
})

/** The function is replaced between tests, so that all can fork one booted cluster. */
let reconcile: Reconcile = () => undefined
const controller = defineController<Thing>({
  for: { group: 'example.com', kind: 'Thing' },
  owns: ['configmaps'],
  watches: { secrets: () => ['default/one'] },
  reconcile: (object, context) => reconcile(object, context),
})
const base = createCluster({ nodes: 0, controllers: [controller] })
base.run('5s')

function runScript(script: (cluster: Cluster) => void) {
  const { result, cluster } = runTest(base.fork(), (run) => {
    run.diagnostics.countCheck('assertions')
    script(run.cluster)
  })
  return { ...judge([result]), cluster }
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

describe('a controller that retriggers itself', () => {
  const countTo =
    (limit: number): Reconcile =>
    (object, { client }) => {
      const count = object.status?.count ?? 0
      if (count < limit) client.updateStatus({ ...object, status: { count: count + 1 } })
    }
  const hotLoop = [
    {
      kind: 'invariant',
      object: 'Thing/default/one',
      message: 'the thing controller retriggered itself 100 times in a row on Thing/default/one',
    },
  ]
  const readCount = ({ cluster }: { cluster: Cluster }) => cluster.get<Thing>('things', 'one')?.status?.count

  test('passes after 99 times and fails after 100', () => {
    const verdict = runController(countTo(99))
    expect([verdict.status, readCount(verdict)]).toEqual(['passed', 99])
    expect(runController(countTo(100)).failures).toMatchObject(hotLoop)
  })

  test.each<[string, Reconcile]>([
    [
      'writes to an owned object',
      (_, { client, setControllerReference }) => {
        const count = Number(client.get('configmaps', 'a')?.data?.count ?? 0)
        client.apply(setControllerReference(configMap('a', count + 1)))
      },
    ],
    [
      'deletes and creates an owned object',
      (_, { client, setControllerReference }) => {
        const existing = client.get('configmaps', 'a')
        if (existing === undefined) client.create(setControllerReference(configMap('a')))
        else client.delete(existing)
      },
    ],
    [
      'creates owned objects with generated names',
      (_, { client, setControllerReference }) => {
        client.create(setControllerReference({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { generateName: 'a-' } }))
      },
    ],
    [
      'has a conflict after each write',
      (object, context) => {
        countTo(Infinity)(object, context)
        countTo(Infinity)(object, context)
      },
    ],
    [
      'also asks for a requeue',
      (object, context) => {
        countTo(Infinity)(object, context)
        return { requeueAfter: '20ms' }
      },
    ],
  ])('fails if it %s', (_, body) => {
    expect(runController(body).failures).toMatchObject(hotLoop)
  })

  test('fails if each write succeeds only when it is retried after a conflict', () => {
    const firstAttemptsMs: number[] = []
    const { failures } = runController((object, context) => {
      const count = object.status?.count ?? 0
      firstAttemptsMs[count] ??= context.nowMs
      const outdated = { ...object, metadata: { ...object.metadata, resourceVersion: '1' } }
      countTo(110)(firstAttemptsMs[count] === context.nowMs ? outdated : object, context)
    })
    expect(failures).toMatchObject(hotLoop)
  })

  test('fails although the script catches the error, and on a fork', () => {
    const catching = (cluster: Cluster) => ignoreErrors(() => cluster.run('20s'))
    expect(runController(countTo(100), catching).failures).toMatchObject(hotLoop)
    const onFork = runScript((cluster) => {
      const fork = cluster.fork()
      fork.apply(thing())
      catching(fork)
    })
    expect(onFork.failures).toMatchObject(hotLoop)
  })

  test('passes if each write follows a timed requeue', () => {
    const verdict = runController(
      (object, { client, nowMs }) => {
        const count = Math.floor(nowMs / 200)
        if (object.status?.count !== count) client.updateStatus({ ...object, status: { count } })
        return { requeueAfter: '200ms' }
      },
      (cluster) => cluster.run('30s'),
    )
    expect(verdict.status).toBe('passed')
  })

  test('passes if another writer interrupts it', () => {
    const verdict = runController(countTo(150), (cluster) => {
      cluster.runUntil(() => (readCount({ cluster }) ?? 0) >= 75)
      cluster.kubectl.label('thing/one', { touched: 'yes' })
      cluster.run('20s')
    })
    expect([verdict.status, readCount(verdict)]).toEqual(['passed', 150])
  })

  test('passes if its writes change nothing while another writer keeps it busy', () => {
    const verdict = runController(
      (object, { client }) => void client.patch(object, {}),
      (cluster) => {
        for (let i = 0; i < 120; i++) cluster.kubectl.label('thing/one', { count: String(i) }, { overwrite: true })
      },
    )
    expect(verdict.status).toBe('passed')
  })

  test('passes if many objects each retrigger one object once', () => {
    const verdict = runController(
      ({ metadata: { name } }, { client }) => {
        if (name !== 'one') client.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name } })
      },
      (cluster) => {
        for (let i = 0; i < 120; i++) cluster.apply(thing(`other-${i}`))
      },
    )
    expect(verdict.status).toBe('passed')
  })
})
