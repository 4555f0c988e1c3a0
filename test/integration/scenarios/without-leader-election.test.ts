import { expect, test } from 'vitest'
import { createCluster } from '#cluster/create'
import { formatExplanation } from '#inspection/explanations/format'
import { web } from '#test/integration/explanations/questions'
import { formatDiagnostics } from '#testing/engine/verdict'
import { runScenario, scenario } from '#testing/scenario/scenario'

const OPTIONS = { nodes: 2, leaderElect: false }
const MANAGER = 'kube-controller-manager/cp-1'
const booted = createCluster(OPTIONS)

test('no component holds a Lease', () => {
  const cluster = createCluster({ ...OPTIONS, cloud: 'aws' })
  cluster.apply(web())
  cluster.runUntil((c) => c.deployment('web').available)
  const listLeases = (namespace: string) => cluster.get('leases', namespace).map(({ metadata }) => metadata.name)
  expect(listLeases('kube-system').filter((name) => !name?.startsWith('apiserver-'))).toEqual([])
  expect(listLeases('kube-node-lease')).toEqual(['node-1', 'node-2'])
})

test.each([
  ['crash', 'passed'],
  ['stop', 'inconclusive'],
  ['pause', 'inconclusive'],
] as const)('after a %s of the controller manager, a condition on a status is %s', (kind, status) => {
  const faulty = scenario(kind, OPTIONS, ({ apply, waitForReady, faults, eventually }) => {
    apply(web())
    waitForReady({ stableFor: 0 })
    faults.inject({ kind, process: MANAGER })
    eventually('web is available', (c) => c.deployment('web').available, { within: '2m' })
  })
  const verdict = runScenario(faulty, { cluster: booted.fork() })
  expect(verdict.status, formatDiagnostics(verdict)).toBe(status)
})

test.each([true, false])(
  'failed requests of the controller manager make a status stale (election: %s)',
  (leaderElect) => {
    const faulty = scenario('failing', { ...OPTIONS, leaderElect }, ({ apply, waitForReady, faults, eventually }) => {
      apply(web())
      waitForReady({ stableFor: 0 })
      faults.inject({ kind: 'fail-request', user: 'system:kube-controller-manager', code: 500 })
      eventually('web is available', (c) => c.deployment('web').available, { within: '2m' })
    })
    expect(runScenario(faulty).status).toBe('inconclusive')
  },
)

test('why blames an outage of the scheduler only until it has had time to recover', () => {
  const cluster = booted.fork()
  const explain = () => formatExplanation(cluster.why('deploy/web'))
  cluster.faults.crash('kube-scheduler/cp-1')
  const restarting = cluster.fork()
  restarting.apply(web())
  restarting.run('500ms')
  expect(formatExplanation(restarting.why('deploy/web'))).toContain('crashed')
  cluster.run('2m')
  cluster.faults.inject({ kind: 'hold-watch', resource: 'pods', user: 'system:kube-scheduler' })
  cluster.apply(web())
  cluster.run('5s')
  expect(explain()).toContain('hold watch')
  expect(explain()).not.toContain('crashed')
})
