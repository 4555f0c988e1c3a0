import { expect, onTestFinished, test, vi } from 'vitest'
import { createMachine } from 'xstate'
import { createRealModelRunner } from '#cli/real-cluster/run-model'
import { RealClusterSession } from '#cli/real-cluster/session'
import { enableSimulationNotice } from '#cli/real-cluster/simulation-notice'
import type { Cluster } from '#cluster/cluster'
import { createCluster } from '#cluster/create'
import { RealClusterError } from '#cluster/real/connection'
import { ScriptedConnection } from '#test/support/scripted-connection'
import type { TestModelOptions } from '#testing/model/test-model'
import { planModelTest } from '#testing/model/test-plan'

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
  const verdict = await confirm({ timeoutMs: 1, events: { a() {}, b: hang }, teardown })
  expect(verdict).toMatchObject({ failures: [], inconclusive: [{ message: expect.stringContaining('never settles') }] })
  expect(teardown).toHaveBeenCalledTimes(2)
  expect(server.status).toBe('broken')
})

test.each(['setup', 'teardown'])('timeoutMs limits %s', async (name) => {
  expect((await confirm({ timeoutMs: 1, [name]: hang })).inconclusive[0]?.message).toContain('within 1 ms')
})

test.each([0, 400])('a wait that blocks does not exceed a timeoutMs of %i', async (timeoutMs) => {
  const block = async () => {
    await pause()
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 600)
    await pause()
  }
  expect(await confirm({ timeoutMs, events: { a: block, b() {} } })).toMatchObject({ ok: true, coverage: { runs: 2 } })
})

test('paths that have no connection are not counted as runs', async () => {
  connect.mockImplementationOnce(() => {
    throw new RealClusterError('no such context')
  })
  expect(await confirm()).toMatchObject({ status: 'inconclusive', coverage: { runs: 0, paths: 2 } })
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
