/** Runs pods on a single-node cluster and looks inside their containers. */

import type { core, Event, Pod } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { makePod } from '#test/support/make-pod'

let booted: Cluster | undefined
export const createSingleNodeCluster = (): Cluster => (booted ??= createCluster({ nodes: 1 })).fork()

/** Builds a pod whose container `c` ignores SIGTERM. */
export const makeSleepingPod = (
  name: string,
  container: Partial<core.Container> = {},
  spec: Partial<core.PodSpec> = {},
  behaviour?: string,
): Pod =>
  makePod(name, {
    metadata: behaviour === undefined ? {} : { annotations: { 'orrery.dev/behaviour': behaviour } },
    container: { name: 'c', image: 'busybox:1.36', command: ['sleep', '1000000'], ...container },
    spec,
  })

export const getPodStatus = (cluster: Cluster, name: string): core.PodStatus => cluster.pod(name).object?.status ?? {}

export const listEvents = (cluster: Cluster, reason: string): readonly Event[] =>
  cluster.events().filter((event) => event.reason === reason)

/** Returns the output of a script in the pod's first container. */
export function execScript(cluster: Cluster, pod: string, script: string): string {
  const { stdout, stderr } = cluster.exec(pod, script)
  return stdout + stderr
}
