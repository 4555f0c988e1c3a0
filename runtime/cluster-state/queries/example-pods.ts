/** Makes up the pods that a workload without any would have if all were well. They are never stored. */

import type { Deployment, Job, Pod } from '#protocol/objects'
import type { ObjectReader } from './object-reader.ts'

/** Returns a ready pod on each node, and for a Job also a pod that has succeeded there. */
export function listExamplePods(reader: ObjectReader, workload: Deployment | Job): Pod[] {
  // On a real cluster, listing another resource would send requests.
  const nodes = reader.mirror === undefined ? reader.list('nodes') : []
  const nodeNames = nodes.length === 0 ? ['node-1'] : nodes.map(({ metadata }) => metadata.name)
  const phases = workload.kind === 'Job' ? (['Running', 'Succeeded'] as const) : (['Running'] as const)
  return nodeNames.flatMap((nodeName) => phases.map((phase) => createPod(workload, nodeName, phase)))
}

function createPod({ metadata, spec }: Deployment | Job, nodeName: string, phase: 'Running' | 'Succeeded'): Pod {
  const { template } = spec
  const ready = phase === 'Running'
  const state = ready ? { running: {} } : { terminated: { exitCode: 0, reason: 'Completed' } }
  const containerStatuses = template.spec?.containers.map(({ name, image }) => {
    return { name, image, imageID: '', ready, started: ready, restartCount: 0, state }
  })
  const conditions = [
    ...['PodScheduled', 'Initialized'].map((type) => ({ type, status: 'True' })),
    ...['ContainersReady', 'Ready'].map((type) => ({ type, status: ready ? 'True' : 'False' })),
  ]
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...template.metadata, name: `${metadata.name}-0`, namespace: metadata.namespace },
    spec: { ...template.spec, nodeName },
    status: { phase, podIP: '192.0.2.1', conditions, containerStatuses },
  } as Pod
}
