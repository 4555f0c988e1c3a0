/** A scenario that takes pods, nodes, Jobs and claims through most of their states, for the fault soak. */
import {
  claimLifecycleMachine,
  jobLifecycleMachine,
  nodeLifecycleMachine,
  podLifecycleMachine,
} from '#runtime/inspection/lifecycle/machines'
import { scenario } from '#runtime/testing/scenario/scenario'

const createJob = (name: string, image: string, spec = '') => `
apiVersion: batch/v1
kind: Job
metadata: { name: ${name} }
spec: { ${spec} template: { spec: { restartPolicy: Never, containers: [{ name: main, image: ${image} }] } } }`

const createDatabase = (replicas: number) => `
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  replicas: ${replicas}
  podManagementPolicy: Parallel
  persistentVolumeClaimRetentionPolicy: { whenScaled: Delete }
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      tolerations: [{ operator: Exists, effect: NoExecute, tolerationSeconds: 5 }]
      initContainers: [{ name: init, image: succeeds }]
      containers: [{ name: db, image: postgres, env: [{ name: POSTGRES_PASSWORD, value: example }], volumeMounts: [{ name: data, mountPath: /data }] }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }`

export const lifecyclesScenario = scenario(
  'built-in objects follow their lifecycles',
  {
    nodes: 2,
    images: [
      { image: 'succeeds', exitAfter: '8s' },
      { image: 'fails', exitAfter: '8s', exitCode: 1 },
    ],
  },
  ({ conformsTo, apply, run, addNode, faults }) => {
    conformsTo('pods', podLifecycleMachine)
    conformsTo('nodes', nodeLifecycleMachine)
    conformsTo('jobs', jobLifecycleMachine)
    conformsTo('persistentvolumeclaims', claimLifecycleMachine)
    apply(createDatabase(2))
    apply(createJob('completes', 'succeeds', 'completions: 4, parallelism: 2, ttlSecondsAfterFinished: 10,'))
    apply(createJob('fails', 'fails', 'backoffLimit: 2, parallelism: 2,'))
    apply(createJob('expires', 'nginx', 'activeDeadlineSeconds: 45,'))
    apply(createJob('pauses', 'succeeds', 'completions: 4,'))
    run('15s')
    apply(createJob('pauses', 'succeeds', 'completions: 4, suspend: true,'))
    addNode()
    run('15s')
    apply(createJob('pauses', 'succeeds', 'completions: 4, suspend: false,'))
    faults.powerOff('node-1')
    run('70s')
    faults.powerOn('node-1')
    apply(createDatabase(1))
    run('30s')
  },
)
