import { describe, expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import type { ScenarioContext } from '#runtime/testing/scenario/context'
import { listFindings, runOnFork, type Steps } from '../findings.ts'
import { deployed } from '../fixtures.ts'

const base = deployed.fork()
base.kubectl('expose deployment web --port=80')
base.kubectl('create pdb web --selector=app=web --min-available=1')
base.run('2s')

type Check = (cluster: Cluster) => boolean
const isAvailable: Check = (c) => c.deployment('web').available
const VOID = ['inconclusive: stale-status']
const find = (body: Steps): string[] => listFindings(runOnFork(base, body))

function assertAfter(faults: readonly Steps[], check: Check): string[] {
  return find((t) => {
    for (const fault of faults) fault(t)
    t.run('20s')
    t.assert(check(t.cluster))
  })
}
const loseNode: Steps = (t) => t.faults.powerOff('node-1')
const loseControlPlane: Steps = (t) => t.faults.powerOff('cp-1')

describe.each<[string, Steps]>([
  ['the control plane', loseControlPlane],
  ['etcd', (t) => t.faults.stop('etcd')],
  ['the node lifecycle controller', (t) => t.faults.stop('node-lifecycle-controller')],
])('without %s', (_, stop) => {
  test.each<[string, Check]>([
    ['a Deployment', isAvailable],
    ['a pod in a list', (c) => c.deployment('web').pods.every(({ ready }) => ready)],
    ['a Service', (c) => c.service('web').endpoints.length === 1],
    ['a budget', (c) => c.get('pdb', 'web')?.status?.currentHealthy === 1],
  ])('the status of %s is wrong only if the node is off too', (_, check) => {
    expect(assertAfter([stop], check)).toEqual([])
    expect(assertAfter([stop, loseNode], check)).toEqual(VOID)
  })
})

test('a node and its pods rightly look healthy for a while after a power cut', () => {
  const verdict = runOnFork(base, (t) => {
    loseNode(t)
    t.run('20s')
    t.assert(t.node('node-1').ready && isAvailable(t.cluster) && t.pods().every(({ ready }) => ready))
  })
  expect(listFindings(verdict)).toEqual([])
})

test.each<[string, Check]>([
  ['reads only the spec', (c) => c.deployment('web').desiredReplicas === 1],
  ['counts the pods', (c) => c.deployment('web').pods.length === 1],
  ['reads the pods beside the frozen status', (c) => isAvailable(c) && c.deployment('web').pods.length === 1],
])('an assertion is right with every machine off if it %s', (_, check) => {
  expect(assertAfter([loseControlPlane, loseNode], check)).toEqual([])
})

test('a wrong status that is read, but not asserted on at that time, is only a warning', () => {
  const print: Steps = (t) => void isAvailable(t.cluster)
  expect(assertAfter([loseControlPlane, loseNode, print], () => true)).toEqual(['warning: stale-status'])
})

test.each([
  ['1s', VOID],
  ['20s', []],
] as const)(
  '%s after a crash without etcd, `ready` is wrong only until the container runs again',
  (duration, expected) => {
    const findings = find((t) => {
      t.faults.stop('etcd')
      t.faults.crash('deployment/web')
      t.run(duration)
      t.assert(t.deployment('web').pods.every(({ ready }) => ready))
    })
    expect(findings).toEqual(expected)
  },
)

test('the pods of the cluster itself count as running', () => {
  const cluster = createCluster({ nodes: 1, systemPods: true })
  cluster.run('30s')
  const verdict = runOnFork(cluster, (t) => {
    t.faults.stop('node-lifecycle-controller')
    t.run('2s')
    const pods = t.pods({ namespace: 'kube-system' })
    t.assert(pods.length > 4 && pods.every(({ ready }) => ready))
  })
  expect(listFindings(verdict)).toEqual([])
})

describe('an always', () => {
  const watch = (check: Check, during: Steps): string[] =>
    find((t) => {
      const handle = t.always('x', check)
      during(t)
      handle.stop()
    })

  test('is void if its pods die while nothing is written, although the control plane is back at its end', () => {
    const outage: Steps = (t) => {
      t.faults.stop('etcd')
      t.run('2s')
      loseNode(t)
      t.run('2s')
      t.faults.start('etcd')
    }
    expect(watch(isAvailable, outage)).toEqual(VOID)
  })

  test('is void if the control plane stops while the status lags', () => {
    const stopAfter = (settle: (t: ScenarioContext) => void) =>
      watch(
        (c) => c.deployment('web').replicas < 3,
        (t) => {
          t.kubectl.scale('deployment/web', 3)
          t.runUntil((c) => c.pods().length === 3)
          settle(t)
          loseControlPlane(t)
          t.run('1s')
        },
      )
    expect(stopAfter(() => undefined)).toEqual(VOID)
    expect(stopAfter((t) => t.run('1s'))).toEqual([expect.stringContaining('failed: always: x')])
  })

  test('is right while the control plane is down and the pods run', () => {
    expect(watch(isAvailable, (t) => [loseControlPlane(t), t.run('1m')])).toEqual([])
  })

  test.each<[string, Check]>([
    ['counts pods', (c) => c.pods().length === 1],
    ['reads a status that is still right', isAvailable],
  ])('that %s gets only a warning if the test ends with the control plane down', (_, check) => {
    const verdict = runOnFork(base, (t) => [t.always('x', check), loseControlPlane(t)])
    expect(listFindings(verdict)).toEqual(['warning: stale-status'])
    expect(formatDiagnostics(verdict)).toContain('Fix: end the fault before the test ends, or end the condition')
  })
})
