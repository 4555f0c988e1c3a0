import { expect } from 'vitest'
import { passes } from '#runtime/testing/engine/evaluation/passes'
import { type Body, type IntentCase, once } from './case.ts'
import { budget, configMap, deployment, gracefulStop, job, onNode, service } from './manifests.ts'

const rolloutUnderTraffic =
  (options: Parameters<typeof deployment>[2]): Body =>
  ({ apply, waitForReady, traffic, kubectl, always }) => {
    apply([deployment('web', 2, options), service('web')])
    waitForReady()
    const requests = traffic('http://web', { perSecond: 2 })
    always('no request fails', () => requests.failed === 0)
    kubectl.setImage('deployment/web', { web: 'nginx:1.27' })
  }

export const cases: IntentCase[] = [
  once(
    'A deleted Deployment does not count as fully available.',
    'not-passed',
    { nodes: 1 },
    ({ apply, waitForReady, kubectl, eventually }) => {
      apply(deployment('web', 2))
      waitForReady()
      kubectl.delete('deployment/web')
      eventually(
        'all replicas are available',
        (c) => c.deployment('web').availableReplicas === c.deployment('web').desiredReplicas,
      )
    },
  ),
  once('An invariant names a Job that does not exist.', 'warned', { nodes: 1 }, ({ apply, always, run }) => {
    apply(job('migrate', 'exit 1', { backoffLimit: 0 }))
    always('the migration does not fail', (c) => !c.get('jobs', 'migration')?.status?.failed)
    run('1m')
  }),
  once(
    'An invariant over pods filters by a label that no pod has.',
    'warned',
    { nodes: 1 },
    ({ apply, always, run }) => {
      apply(deployment('worker', 1, { script: 'sleep 5; exit 1' }))
      always('no worker restarts', (c) =>
        c
          .get('pods')
          .filter((p) => p.metadata.labels?.app === 'workers')
          .every((p) => !p.status?.containerStatuses?.[0]?.restartCount),
      )
      run('1m')
    },
  ),
  once(
    'Deleting a Deployment removes its pods.',
    'passed',
    { nodes: 1 },
    ({ apply, waitForReady, kubectl, eventually }) => {
      apply(deployment('web', 2))
      waitForReady()
      kubectl.delete('deployment/web')
      eventually('everything is gone', (c) => !c.exists('deployments', 'web') && c.get('pods').length === 0)
    },
  ),
  once(
    'A finalizer that nothing removes blocks a deletion.',
    'not-passed',
    { nodes: 1 },
    ({ apply, kubectl, cluster }) => {
      apply(configMap('settings', {}, { finalizers: ['example.com/cleanup'] }))
      kubectl.delete('configmap/settings')
      expect(cluster.get('nodes')).toHaveLength(1)
    },
  ),
  once(
    'An invariant reads a number that was saved before the outage.',
    'warned',
    { nodes: 2 },
    ({ apply, waitForReady, cluster, always, faults, run }) => {
      apply(deployment('web', 1, { pod: onNode('node-1') }))
      waitForReady()
      const { availableReplicas } = cluster.deployment('web')
      always('a replica is available', () => availableReplicas >= 1)
      faults.powerOff('node-1')
      run('2m')
    },
  ),
  once(
    'A recovery check mixes a live node with a stale copy of the Deployment.',
    'warned',
    { nodes: 2 },
    ({ apply, waitForReady, cluster, eventually, faults }) => {
      apply(deployment('web', 1, { pod: onNode('node-1') }))
      waitForReady()
      const web = cluster.get('deployments', 'web')
      faults.powerOff('node-1')
      eventually('web runs without node-1', (c) => !c.node('node-1').ready && web?.status?.availableReplicas === 1)
    },
  ),
  once(
    'A recovery check is true only because the lost node has not been noticed yet.',
    'failed',
    { nodes: 2 },
    ({ apply, waitForReady, faults, eventually }) => {
      apply(deployment('web', 1, { pod: onNode('node-1') }))
      waitForReady()
      faults.powerOff('node-1')
      eventually('web recovers', (c) => c.deployment('web').availableReplicas === 1)
    },
  ),
  once(
    'A Deployment moves to the other node after a loss of power.',
    'passed',
    { nodes: 2 },
    ({ apply, waitForReady, cluster, faults, eventually }) => {
      apply(deployment('web', 1))
      waitForReady()
      faults.powerOff(cluster.get('pods')[0]!.spec!.nodeName!)
      eventually('web recovers', (c) => c.deployment('web').availableReplicas === 1)
    },
  ),
  once(
    'A recovery that is promised within two minutes takes six.',
    'failed',
    { nodes: 2 },
    ({ apply, waitForReady, cluster, faults, eventually }) => {
      apply(deployment('web', 1))
      waitForReady()
      faults.powerOff(cluster.get('pods')[0]!.spec!.nodeName!)
      eventually('web recovers', (c) => c.deployment('web').availableReplicas === 1, { within: '2m' })
    },
  ),
  once(
    'An expectation inside a wait is retried until the Deployment has scaled.',
    'passed',
    { nodes: 2 },
    ({ apply, waitForReady, kubectl, eventually }) => {
      apply(deployment('web', 1))
      waitForReady()
      kubectl.scale('deployment/web', 3)
      eventually(
        'three replicas are available',
        passes((c) => {
          expect(c.deployment('web').availableReplicas).toBe(3)
        }),
      )
      kubectl.scale('deployment/web', 1)
      eventually(
        'one replica is left',
        passes((c) => {
          expect(c.get('pods')).toHaveLength(1)
        }),
      )
    },
  ),
  once('A condition in braces forgets to return its result.', 'not-passed', { nodes: 1 }, ({ apply, always, run }) => {
    apply(deployment('web', 1, { pod: { nodeSelector: { disk: 'ssd' } } }))
    always('a replica is available', (c) => {
      void (c.deployment('web').availableReplicas >= 1)
    })
    run('1m')
  }),
  once(
    'A wait throws on every attempt because the pod never gets a container.',
    'not-passed',
    { nodes: 1 },
    ({ apply, eventually }) => {
      apply(deployment('web', 1, { pod: { nodeSelector: { disk: 'ssd' } } }))
      eventually('the container is ready', (c) => c.get('pods')[0]!.status!.containerStatuses![0]!.ready)
    },
  ),
  once('An expectation inside a wait lacks its matcher.', 'warned', { nodes: 1 }, ({ apply, eventually }) => {
    apply(deployment('web', 1, { pod: { nodeSelector: { disk: 'ssd' } } }))
    eventually(
      'a replica is available',
      passes((c) => {
        expect(c.deployment('web').availableReplicas === 1)
      }),
    )
  }),
  once(
    'A rollout that recreates all pods drops requests after the script ends.',
    'failed',
    { nodes: 2 },
    rolloutUnderTraffic({ spec: { strategy: { type: 'Recreate' } } }),
  ),
  once(
    'A rolling update with a pause before stopping drops no requests.',
    'passed',
    { nodes: 2 },
    rolloutUnderTraffic({ container: gracefulStop }),
  ),
  once(
    'Failed requests are counted before any request was sent.',
    'warned',
    { nodes: 1 },
    ({ apply, waitForReady, traffic }) => {
      apply([deployment('web', 1), service('web', 'frontend')])
      waitForReady()
      const requests = traffic('http://web', { perSecond: 2 })
      expect(requests.failed).toBe(0)
    },
  ),
  once(
    'Requests fail while the test checks only the number of replicas.',
    'warned',
    { nodes: 1 },
    ({ apply, waitForReady, traffic, always, run }) => {
      apply([deployment('web', 1), service('web', 'frontend')])
      waitForReady()
      traffic('http://web', { perSecond: 2 })
      always('a replica is available', (c) => c.deployment('web').availableReplicas >= 1)
      run('1m')
    },
  ),
  once(
    'Requests fail when the only server is evicted ten minutes after its node is tainted.',
    'failed',
    { nodes: 1 },
    ({ apply, waitForReady, traffic, always, kubectl, run }) => {
      const container = { readinessProbe: { httpGet: { path: '/', port: 80 }, initialDelaySeconds: 20 } }
      apply([
        deployment('web', 1, {
          container,
          pod: {
            tolerations: [{ key: 'maintenance', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 600 }],
          },
        }),
        service('web'),
      ])
      waitForReady()
      const requests = traffic('http://web', { perSecond: 2 })
      always('no request fails', () => requests.failed === 0)
      kubectl.patch('node/node-1', { spec: { taints: [{ key: 'maintenance', effect: 'NoExecute' }] } })
      run('30s')
    },
  ),
  once(
    'A disruption budget that allows no eviction blocks a drain.',
    'not-passed',
    { nodes: 2 },
    ({ apply, waitForReady, kubectl, cluster, always }) => {
      apply([deployment('web', 1), budget('web', 1)])
      waitForReady()
      always('a replica is available', (c) => c.deployment('web').availableReplicas >= 1)
      kubectl.drain(cluster.get('pods')[0]!.spec!.nodeName!)
    },
  ),
]
