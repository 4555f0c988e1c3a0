/** The expected values for 1.34 were observed on a real cluster of 1.34.3. */
import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { getPodStatus, makeSleepingPod } from './helpers.ts'

const CRASHING = { command: ['sh', '-c', 'sleep 2; exit 1'], resources: { requests: { cpu: '10m' } } }
const SIDECAR = { name: 's', image: 'busybox:1.36', command: ['sleep', '1000000'], restartPolicy: 'Always' }
const RESIZE = `patch pod p --subresource resize -p '{"spec":{"containers":[{"name":"c","resources":{"requests":{"cpu":"20m"}}}]}}'`

test.each([
  ['1.32', 'Pending'],
  ['1.33', 'Running'],
  ['1.34', 'Running'],
] as const)('in %s, a pod with a sidecar is %s during CrashLoopBackOff', (kubernetesVersion, phase) => {
  const cluster = createCluster({ nodes: 1, kubernetesVersion })
  cluster.apply(makeSleepingPod('p', CRASHING, { initContainers: [SIDECAR] }))
  cluster.runUntil(
    () => getPodStatus(cluster, 'p').containerStatuses?.[0]?.state?.waiting?.reason === 'CrashLoopBackOff',
  )
  expect(getPodStatus(cluster, 'p').phase).toBe(phase)
})

test.each([
  ['1.32', 'set image pod/p c=busybox:1.37', 4],
  ['1.34', 'set image pod/p c=busybox:1.37', 4],
  ['1.33', RESIZE, 4],
  ['1.34', RESIZE, 4],
] as const)('in %s, `%s` in the backoff after 3 restarts leads to %i', (kubernetesVersion, command, restarts) => {
  const cluster = createCluster({ nodes: 1, kubernetesVersion })
  const getContainer = () => getPodStatus(cluster, 'p').containerStatuses?.[0]
  cluster.apply(makeSleepingPod('p', CRASHING))
  cluster.runUntil(() => getContainer()?.state?.waiting?.message?.startsWith('back-off 40s') === true)
  cluster.kubectl(command)
  cluster.run('8s')
  expect(getContainer()?.restartCount).toBe(restarts)
})
