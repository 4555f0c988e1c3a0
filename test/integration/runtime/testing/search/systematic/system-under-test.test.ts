import { expect, test } from 'vitest'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { runTaskSync } from '#runtime/testing/engine/task'
import { scenario } from '#runtime/testing/scenario/scenario'
import { diffClusterStates } from '#runtime/testing/search/normalized-state'
import { createScenarioUnderTest } from '#runtime/testing/search/systematic/system-under-test'

const MANIFESTS = `
apiVersion: v1
kind: Service
metadata: {name: db}
spec: {type: LoadBalancer, selector: {app: db}, ports: [{port: 80}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db
  selector: {matchLabels: {app: db}}
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
  template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: nginx, volumeMounts: [{name: data, mountPath: /data}]}]}}
`
const KINDS = [
  'Node',
  'Pod',
  'Service',
  'Endpoints',
  'EndpointSlice',
  'PersistentVolume',
  'PersistentVolumeClaim',
  'VolumeAttachment',
]

test.each<ClusterOptions>([{ localVolumes: true }, { cloud: 'aws', zones: 2 }])(
  'final states that differ only in placement and allocations are equal with %j',
  (options) => {
    const deploy = scenario('', { nodes: 2, ...options }, ({ apply, runUntil, run }) => {
      apply(MANIFESTS)
      runUntil((c) => c.pod('db-0').ready)
      run('1m')
    })
    const systemUnderTest = createScenarioUnderTest(deploy, 42)
    const runWithout = (node: string, delayMs: number) => {
      const { cluster, result } = runTaskSync(
        systemUnderTest.run({
          before: ({ cluster: c }) => {
            c.run(delayMs)
            c.kubectl.cordon(node)
          },
        }),
      )
      expect(result.failures).toEqual([])
      return systemUnderTest.normalize(cluster, KINDS)
    }
    expect(diffClusterStates(runWithout('node-1', 0), runWithout('node-2', 7_000))).toEqual([])
  },
)
