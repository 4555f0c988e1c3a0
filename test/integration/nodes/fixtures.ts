import type { Pod } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { makePod } from '#test/support/make-pod'

export const createScriptPod = (name: string, script: string): Pod =>
  makePod(name, {
    container: { image: 'busybox:1.36', command: ['sh', '-c', script] },
    spec: { restartPolicy: 'Never' },
  })

export const getContainerStatus = (cluster: Cluster, pod: string, namespace = 'default') =>
  cluster.pod(pod, { namespace }).object?.status?.containerStatuses?.[0]
