/** A scenario that creates and deletes a Pod with a generic ephemeral volume. */
import type { Cluster } from '#runtime/public-api/index'

const POD_MANIFEST = `
apiVersion: v1
kind: Pod
metadata: { name: sorting, namespace: default }
spec:
  containers: [{ name: main, image: nginx:1.27, volumeMounts: [{ name: scratch, mountPath: /scratch }] }]
  volumes:
    - name: scratch
      ephemeral:
        volumeClaimTemplate:
          spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
`

export function runEphemeralVolumeScenario(cluster: Cluster): void {
  cluster.apply(POD_MANIFEST)
  cluster.run('10s')
  cluster.kubectl.delete('pod/sorting')
  cluster.run('10s')
}
