import { devNull } from 'node:os'
import { expect, onTestFinished, test, vi } from 'vitest'
import { createMachine } from 'xstate'
import { createRealModelRunner } from '#cli/testing/real-cluster/run-model'
import { RealClusterSession } from '#cli/testing/real-cluster/session'
import { enableSimulationNotice } from '#cli/testing/real-cluster/simulation-notice'
import { formatRealCluster } from '#cli/testing/runs/verdict'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { RealClusterError } from '#runtime/cluster/real-connection/connection'
import { planModelTest } from '#runtime/testing/model/planning/test-plan'
import type { TestModelOptions } from '#runtime/testing/model/test-model'
import { ScriptedConnection } from '#test/support/scripted-connection'

let server: ScriptedConnection
const connect = vi.fn(() => (server = new ScriptedConnection()))

const machine = createMachine({ initial: 'idle', states: { idle: { on: { a: 'idle', b: 'idle' } } } })
const hang = () => new Promise<never>(() => undefined)
const pause = () => new Promise((resolve) => setTimeout(resolve, 1))

async function confirm(options: Partial<TestModelOptions<typeof machine, Cluster>> = {}) {
  const plan = planModelTest<typeof machine, Cluster>({
    machine,
    setup: () => createCluster(),
    events: { a() {}, b() {} },
    states: { idle: (c) => c.get('pods').length === 0 },
    paths: [[{ type: 'a' }], [{ type: 'b' }]],
    stableFor: 0,
    ...options,
  })
  return (await createRealModelRunner(plan, new RealClusterSession('scripted', connect)).judgeModel()).verdict
}

test('a promise that never settles ends its path, which is still cleaned up', async () => {
  const teardown = vi.fn()
  const verdict = await confirm({ realTimeout: '1ms', events: { a() {}, b: hang }, teardown })
  expect(verdict).toMatchObject({ failures: [], inconclusive: [{ message: expect.stringContaining('never settles') }] })
  expect(teardown).toHaveBeenCalledTimes(2)
  expect(server.status).toBe('broken')
})

test('a model whose setup creates no cluster is inconclusive', async () => {
  const verdict = await confirm({ setup: () => ({}) as Cluster, states: { idle: () => true } })
  expect(verdict.status).toBe('inconclusive')
  expect(verdict.inconclusive[0]?.message).toContain('Its setup must call createCluster()')
})

test.each(['setup', 'teardown'])('realTimeout limits %s', async (name) => {
  expect((await confirm({ realTimeout: 1, [name]: hang })).inconclusive[0]?.message).toContain('within 1 ms')
})

test.each([0, 400])('a wait that blocks does not exceed a realTimeout of %i', async (realTimeout) => {
  const block = async () => {
    await pause()
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 600)
    await pause()
  }
  expect(await confirm({ realTimeout, events: { a: block, b() {} } })).toMatchObject({
    ok: true,
    coverage: { runs: 2 },
  })
})

test.each(['user/kubeconfig', undefined])(
  'only the connection sees a KUBECONFIG of %s during a run',
  async (original) => {
    vi.stubEnv('KUBECONFIG', original)
    onTestFinished(() => void vi.unstubAllEnvs())
    const seen: (string | undefined)[] = []
    const record = (): void => void seen.push(process.env['KUBECONFIG'])
    connect.mockImplementationOnce(() => {
      record()
      return new ScriptedConnection()
    })
    const setup = (): Cluster => {
      record()
      return createCluster()
    }
    await confirm({ setup, paths: [[{ type: 'a' }]], events: { a: record, b() {} }, teardown: record })
    record()
    expect(seen).toEqual([devNull, original, '/sandbox/kubeconfig', '/sandbox/kubeconfig', original])
  },
)

test('paths that have no connection are not counted as runs', async () => {
  connect.mockImplementationOnce(() => {
    throw new RealClusterError('no such context')
  })
  expect(await confirm()).toMatchObject({ status: 'inconclusive', coverage: { runs: 0, paths: 2 } })
})

test.each<[string, boolean, (cluster: Cluster) => void]>([
  ['a pass', true, () => undefined],
  ['a failure', false, () => undefined],
  ['a timeout in setup', true, (c) => c.runUntil(() => false, { within: '1s' })],
])('a dead scheduler prevents %s', async (_, holds, prepare) => {
  const setup = () => {
    const cluster = createCluster()
    server.hasLeaders = false
    prepare(cluster)
    return cluster
  }
  const verdict = await confirm({ setup, states: { idle: () => holds }, within: '1s' })
  expect(verdict.status).toBe('inconclusive')
  expect(verdict.inconclusive[0]?.message).toContain('kube-scheduler')
})

test('a timeout in setup is an error only if the connection works', async () => {
  const setupWith = (status: ScriptedConnection['status']) => () => {
    const cluster = createCluster()
    server.status = status
    cluster.runUntil(() => false, { within: '1s' })
    return cluster
  }
  await expect(confirm({ setup: setupWith('connected') })).rejects.toThrow('not within 1s')
  expect((await confirm({ setup: setupWith('silent') })).inconclusive[0]?.message).toContain('was interrupted')
})

test("a gap in a watch leaves a model's timer unjudged", async () => {
  const hasNote = (c: Cluster) => c.exists('configmaps', 'note')
  const plan = planModelTest({
    machine: createMachine({ initial: 'absent', states: { absent: { after: { 20000: 'present' } }, present: {} } }),
    setup() {
      const cluster = createCluster()
      server.at(40_000, () => {
        server.status = 'silent'
        server.write({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'note', namespace: 'default' } })
        server.status = 'connected'
        server.relist('ConfigMap')
      })
      return cluster
    },
    events: {},
    states: { absent: (c: Cluster) => !hasNote(c), present: hasNote },
    stableFor: 0,
  })
  const { verdict } = await createRealModelRunner(plan, new RealClusterSession('scripted', connect)).judgeModel()
  expect(verdict.status).toBe('inconclusive')
  expect(verdict.inconclusive[0]?.message).toContain('could not resume')
})

test('the result says for how long its paths were watched', async () => {
  const verdict = await confirm({ events: { a: (c) => c.run('1m'), b: (c) => c.run('5s') } })
  expect(formatRealCluster(verdict)[0]).toMatch(/, watched for 1m5s$/)
})

test('each path names its own refusal', async () => {
  const { inconclusive } = await confirm({ events: { a: (c) => void c.fork(), b: (c) => void c.actors() } })
  expect(inconclusive.map(({ message }) => message.split(' ')[0])).toEqual(['cluster.fork', 'cluster.actors'])
})

test('one warning says that a cluster is simulated although ORRERY_CONTEXT is set', async () => {
  const simulate = () => createCluster({ nodes: 1, ready: false })
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined)
  onTestFinished(() => warn.mockRestore())
  enableSimulationNotice()
  simulate()
  vi.stubEnv('ORRERY_CONTEXT', 'scripted')
  onTestFinished(() => void vi.unstubAllEnvs())
  await confirm()
  expect(warn).not.toHaveBeenCalled()
  simulate()
  simulate()
  expect(warn).toHaveBeenCalledOnce()
})
