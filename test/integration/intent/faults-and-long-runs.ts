import { expect } from 'vitest'
import { type Body, type IntentCase, once, underFaults } from './case.ts'
import { cronJob, deployment, onePerNode, onNode, pod } from './manifests.ts'

const scalesWithout =
  (hosts: string[]): Body =>
  ({ apply, waitForReady, faults, kubectl, run, eventually }) => {
    apply(deployment('web', 1))
    waitForReady()
    for (const host of hosts) faults.powerOff(host)
    run('1m')
    kubectl.scale('deployment/web', 3)
    eventually('three replicas are available', (c) => c.deployment('web').availableReplicas === 3)
  }

const weekOfBackups =
  (schedule: string): Body =>
  ({ apply, run, cluster }) => {
    apply(cronJob('backup', schedule, 'sleep 60', { successfulJobsHistoryLimit: 10 }))
    run('7d')
    expect(cluster.get('jobs').length).toBeGreaterThanOrEqual(7)
  }

export const cases: IntentCase[] = [
  underFaults(
    'A single replica does not stay available through random losses of power.',
    'failed',
    { nodes: 1 },
    { faults: ['power'] },
    ({ apply, waitForReady, always, run }) => {
      apply(deployment('web', 1))
      waitForReady()
      always('a replica is available', (c) => c.deployment('web').availableReplicas >= 1)
      run('10m')
    },
  ),
  underFaults(
    'A rollout completes through random crashes.',
    'passed',
    { nodes: 2 },
    { faults: ['crash'] },
    ({ apply, waitForReady, kubectl, run, eventually }) => {
      apply(deployment('web', 2))
      waitForReady()
      run('1m')
      kubectl.setImage('deployment/web', { web: 'nginx:1.27' })
      run('1m')
      kubectl.scale('deployment/web', 3)
      eventually(
        'the rollout completes',
        (c) => c.deployment('web').rolledOut && c.deployment('web').availableReplicas === 3,
      )
    },
  ),
  underFaults(
    'A Deployment becomes ready although random losses of power interrupt the wait.',
    'passed',
    { nodes: 1 },
    { faults: ['power'] },
    ({ apply, waitForReady, cluster }) => {
      apply(deployment('web', 1))
      waitForReady()
      expect(cluster.deployment('web').availableReplicas).toBe(1)
    },
  ),
  once(
    'A partition is scheduled for long after the script ends.',
    'not-passed',
    { nodes: 2 },
    ({ apply, waitForReady, always, faults, run }) => {
      apply(deployment('web', 1, { pod: onNode('node-1') }))
      waitForReady()
      always('a replica is available', (c) => c.deployment('web').availableReplicas >= 1)
      faults.inject({ kind: 'partition', from: 'node-1', start: { after: '30m' }, duration: '5m' })
      run('1m')
    },
  ),
  once('A fault on API requests never matches a request.', 'warned', { nodes: 1 }, ({ apply, faults, eventually }) => {
    faults.inject({ kind: 'fail-request', verb: 'create', resource: 'statefulsets' })
    apply(deployment('web', 1))
    eventually('web is available', (c) => c.deployment('web').availableReplicas === 1)
  }),
  once(
    'A cluster with three control planes still scales without one of them.',
    'passed',
    { nodes: 2, controlPlanes: 3 },
    scalesWithout(['cp-1']),
  ),
  once(
    'A cluster with three control planes cannot scale without two of them.',
    'not-passed',
    { nodes: 2, controlPlanes: 3 },
    scalesWithout(['cp-1', 'cp-2']),
  ),
  once(
    'A bare pod is lost with its node while the control plane fails over.',
    'failed',
    { nodes: 2, controlPlanes: 3 },
    ({ apply, waitForReady, always, faults, run }) => {
      apply(pod('cache', { pod: onNode('node-1') }))
      waitForReady()
      always(
        'the cache is not evicted',
        (c) => c.exists('pods', 'cache') && !c.get('pods', 'cache')?.metadata.deletionTimestamp,
      )
      faults.powerOff('cp-1')
      faults.powerOff('node-1')
      run('10s')
    },
  ),
  once(
    'The status of a Deployment is frozen because its node and the only control plane are off.',
    'warned',
    { nodes: 1 },
    ({ apply, waitForReady, always, faults, run }) => {
      apply(deployment('web', 1))
      waitForReady()
      always('a replica is available', (c) => c.deployment('web').availableReplicas >= 1)
      faults.powerOff('cp-1')
      faults.powerOff('node-1')
      run('10m')
    },
  ),
  once(
    'Spread replicas stay available for three days with three control planes.',
    'passed',
    { nodes: 2, controlPlanes: 3 },
    ({ apply, waitForReady, always, faults, run }) => {
      apply(deployment('web', 2, { pod: onePerNode('web') }))
      waitForReady()
      always('a replica is available', (c) => c.deployment('web').availableReplicas >= 1)
      faults.inject({ kind: 'power', host: 'node-1', start: { after: '2d' }, duration: '10m' })
      run('3d')
    },
  ),
  once('A daily backup runs seven times in a week.', 'passed', { nodes: 1 }, weekOfBackups('30 2 * * *')),
  once(
    'A backup that is scheduled only on weekdays misses two days of a week.',
    'failed',
    { nodes: 1 },
    weekOfBackups('30 2 * * 1-5'),
  ),
]
