/** Clock skew changes the timestamps of a container, but not the time that has elapsed in it. */
import { expect, test } from 'vitest'
import type { core } from '#protocol/objects'
import { createCluster } from '#runtime/cluster/create'

const PROBE = { httpGet: { port: 80 } }

function startPod(behaviour: string, container: Partial<core.Container>) {
  const cluster = createCluster({ nodes: 1 })
  cluster.apply({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'p', annotations: behaviour === '' ? {} : { 'orrery.dev/behaviour': behaviour } },
    spec: { containers: [{ name: 'c', image: 'nginx', ...container }] },
  })
  cluster.run('20s')
  const getStatus = () => cluster.get('pods', 'p')?.status?.containerStatuses?.[0]
  expect(getStatus()?.ready).toBe(true)
  return { cluster, getStatus }
}

test.for(['-10m', '10m'] as const)('probes notice a failure on time after a skew of %s has ended', (offset) => {
  const { cluster, getStatus } = startPod('failsAfter: 60s', { readinessProbe: PROBE })
  cluster.faults.inject({ kind: 'skew', host: 'node-1', offset, duration: '20s' })
  cluster.run('55s')
  expect(getStatus()?.ready).toBe(true)
  cluster.run('25s')
  expect(getStatus()?.ready).toBe(false)
})

test.for(['-10m', '1h'] as const)('a skew of %s does not change the age of a container', (offset) => {
  const { cluster, getStatus } = startPod('failsAfter: 30m', { livenessProbe: PROBE })
  cluster.faults.inject({ kind: 'skew', host: 'node-1', offset })
  cluster.run('1m')
  expect(cluster.events().filter(({ reason }) => reason === 'Unhealthy')).toEqual([])
  expect(getStatus()?.restartCount).toBe(0)
})

test.for([-600, 600])('sleep ignores a skew of %i s, and date shows it', (seconds) => {
  const { cluster } = startPod('', { image: 'busybox', command: ['sh', '-c', 'while :; do date +%s; sleep 30; done'] })
  cluster.faults.inject({ kind: 'skew', host: 'node-1', offset: seconds * 1_000 })
  cluster.run('20s')
  const [first = 0, ...rest] = String(cluster.logs('p')).trim().split('\n').map(Number)
  expect(rest).toEqual([first + 30 + seconds])
})
