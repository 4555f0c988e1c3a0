/** Runs pods on a single node of a chosen release. */

import type { KubernetesVersion } from '#api/versions/releases'
import type { core } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'

const booted = new Map<KubernetesVersion, Cluster>()

export function deploy(kubernetesVersion: KubernetesVersion, ...manifests: readonly string[]): Cluster {
  if (!booted.has(kubernetesVersion)) booted.set(kubernetesVersion, createCluster({ nodes: 1, kubernetesVersion }))
  const cluster = (booted.get(kubernetesVersion) as Cluster).fork()
  for (const manifest of manifests) cluster.apply(manifest)
  cluster.run('20s')
  return cluster
}

export const podYaml = (spec: string, name = 'a', behaviour = '') =>
  `{apiVersion: v1, kind: Pod, metadata: {name: ${name}, annotations: {orrery.dev/behaviour: "${behaviour}"}}, spec: {${spec}}}`

export const getCondition = (cluster: Cluster, type: string, pod = 'a'): core.PodCondition | undefined =>
  cluster.pod(pod).object?.status?.conditions?.find((condition) => condition.type === type)
