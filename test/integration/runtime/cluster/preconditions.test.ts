import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { UsageError } from '#actor-model/options/usage-error'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { Fault } from '#runtime/faults/kinds'
import { runTest, type TestRun } from '#runtime/testing/engine/run'
import { WEB_DEPLOYMENT_YAML } from '#test/support/cli'

const SERVICE =
  '{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: {app: web}, ports: [{port: 80}]}}'
const STATIC_POD = '{apiVersion: v1, kind: Pod, metadata: {name: s}, spec: {containers: [{name: s, image: nginx}]}}'
const OUTAGE: Fault = { kind: 'power', host: 'node-1', duration: '20s' }
const machine = createMachine({ id: 'idle' })

const base = createCluster({ nodes: 1 })
base.apply(WEB_DEPLOYMENT_YAML)
base.apply(SERVICE)
base.kubectl.rolloutStatus('deploy/web')

function forkWithOutage(owner: 'script' | 'generated'): Cluster {
  const cluster = base.fork()
  cluster.faults.inject(OUTAGE, { owner })
  cluster.run('1s')
  return cluster
}

test.each<[string, (cluster: Cluster) => unknown]>([
  ['traffic', (c) => c.traffic('http://web')],
  ['traffic from a workload', (c) => c.traffic('http://web', { from: 'deployment/web' })],
  ['request', (c) => c.request('http://web')],
  ['spawn', (c) => c.spawn(machine, { host: 'node-1' })],
  ['faults.crash', (c) => c.faults.crash('deployment/web')],
  ['faults.pause', (c) => c.faults.pause('deployment/web')],
  ['proxyRules', (c) => c.proxyRules('node-1')],
  ['staticPods.write', (c) => c.staticPods.write('node-1', STATIC_POD)],
])("%s waits for a node that a random fault has powered off, but not after the script's own fault", (_, call) => {
  const cluster = forkWithOutage('generated')
  call(cluster)
  expect(cluster.now - base.now).toBeGreaterThanOrEqual(20_000)
  expect(() => call(forkWithOutage('script'))).toThrow(UsageError)
})

test.each<[string, (cluster: Cluster) => unknown]>([
  ['exec', (c) => c.exec('deployment/web', 'true')],
  ['logs', (c) => c.logs('deployment/web')],
  ['kubectl exec', (c) => c.kubectl('exec deployment/web -- true')],
  ['request', (c) => c.request('http://web', { from: 'deployment/web' })],
])('%s waits for a container that a random fault has crashed or kept from starting', (_, call) => {
  const crashed = base.fork()
  crashed.faults.inject({ kind: 'crash', pods: 'deployment/web' }, { owner: 'generated' })
  crashed.run('100ms')
  expect(() => call(crashed)).not.toThrow()
  const unscheduled = base.fork()
  unscheduled.faults.inject({ kind: 'pause', process: 'kube-scheduler/cp-1', duration: '8s' }, { owner: 'generated' })
  for (const {
    object: { metadata },
  } of base.deployment('web').pods)
    unscheduled.kubectl.delete(`pod/${metadata.name}`, { force: true })
  expect(() => call(unscheduled)).not.toThrow()
})

const runDuringOutage = (script: (run: TestRun) => void) =>
  runTest(forkWithOutage('generated'), script, { lookAhead: 0 }).result

test('an invalid argument is still a usage error', () => {
  expect(() => runDuringOutage(({ cluster }) => cluster.traffic('http://web', { perSecond: 0 }))).toThrow(UsageError)
})

test('a target that does not come back makes the run inconclusive', () => {
  const { failures, inconclusive } = runTest(base.fork(), ({ cluster }) => {
    // A restarted container is a new actor.
    const { system } = cluster
    const id = system.addresses.find((address) => system.machineId(address) === 'container') ?? ''
    cluster.actor(id)
    cluster.faults.inject(OUTAGE, { owner: 'generated' })
    cluster.actor(id)
  }).result
  expect(failures).toEqual([])
  expect(inconclusive[0]?.message).toMatch(/no actor is running.*had injected faults.*node-1/)
})

test("actor waits for a process that a random fault has ended, but not after the script's own fault", () => {
  expect(forkWithOutage('generated').actor('kubelet/node-1').getSnapshot().status).toBe('active')
  expect(forkWithOutage('script').actor('kubelet/node-1').getSnapshot().status).toBe('stopped')
})

test('a lookup in a condition does not advance time', () => {
  const hasRules = (c: Cluster) => c.proxyRules('node-1') !== undefined
  expect(runDuringOutage((run) => run.conditions.always('x', hasRules)).inconclusive[0]?.atMs).toBe(base.now + 1_000)
  expect(runDuringOutage((run) => run.conditions.eventually('x', hasRules))).toMatchObject({
    failures: [],
    inconclusive: [],
  })
})

test('traffic can move to a node that was down when it began', () => {
  const cluster = createCluster({ nodes: 2 })
  cluster.faults.powerOff('node-1')
  const traffic = cluster.traffic('tcp://10.96.0.1:443', { perSecond: 1 })
  cluster.faults.powerOn('node-1')
  cluster.run('1m')
  cluster.faults.powerOff('node-2')
  cluster.run('10s')
  expect(traffic.lastResult?.failure?.hop).not.toBe('client')
})
