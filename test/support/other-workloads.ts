/** Workloads that give work to the controllers which the shop example does not use. */
import type { Cluster } from '#runtime/cluster/cluster'

const REPLICATION_CONTROLLER = `
apiVersion: v1
kind: ReplicationController
metadata: { name: old-fashioned }
spec:
  replicas: 2
  template:
    metadata: { labels: { app: old-fashioned } }
    spec: { containers: [{ name: main, image: nginx:1.27 }] }
`

/** The HPA first scales its target up to `minReplicas` and then queries metrics. */
const AUTOSCALER = `
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: old-fashioned }
spec:
  minReplicas: 3
  maxReplicas: 4
  scaleTargetRef: { apiVersion: v1, kind: ReplicationController, name: old-fashioned }
  metrics: [{ type: Resource, resource: { name: cpu, target: { type: AverageValue, averageValue: 100m } } }]
`

const STATEFUL_SET = `
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  replicas: 2
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec: { containers: [{ name: main, image: nginx:1.27 }] }
`

const DAEMON_SET = `
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: everywhere }
spec:
  selector: { matchLabels: { app: everywhere } }
  template:
    metadata: { labels: { app: everywhere } }
    spec: { containers: [{ name: main, image: nginx:1.27 }] }
`

/** A Job that never completes, an empty Job with a short TTL, and a CronJob that replaces its Job every minute. */
const JOBS = `
apiVersion: batch/v1
kind: Job
metadata: { name: endless }
spec:
  template:
    spec: { restartPolicy: Never, containers: [{ name: main, image: nginx:1.27 }] }
---
apiVersion: batch/v1
kind: Job
metadata: { name: nothing }
spec:
  completions: 0
  ttlSecondsAfterFinished: 1
  template:
    spec: { restartPolicy: Never, containers: [{ name: main, image: nginx:1.27 }] }
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: cleaning }
spec:
  schedule: '* * * * *'
  concurrencyPolicy: Replace
  jobTemplate:
    spec:
      template:
        spec: { restartPolicy: Never, containers: [{ name: main, image: nginx:1.27 }] }
`

/** Adds a ReplicationController with an autoscaler, a StatefulSet and a DaemonSet to the default namespace, and Jobs. */
export function addOtherWorkloads(cluster: Cluster, { jobNamespace = 'default' } = {}): void {
  for (const manifest of [REPLICATION_CONTROLLER, AUTOSCALER, STATEFUL_SET, DAEMON_SET]) cluster.apply(manifest)
  cluster.apply(JOBS, { namespace: jobNamespace })
}

/** Fills each node with a low-priority Pod, so that the high-priority Pod must preempt one. */
const FILLER_DEPLOYMENT = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: filler }
spec:
  replicas: 3
  selector: { matchLabels: { app: filler } }
  template:
    metadata: { labels: { app: filler } }
    spec: { containers: [{ name: main, image: nginx:1.27, resources: { requests: { cpu: '2.5' } } }] }
`

const HIGH_PRIORITY_POD = `
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: { name: urgent }
value: 1000
---
apiVersion: v1
kind: Pod
metadata: { name: urgent }
spec:
  priorityClassName: urgent
  containers: [{ name: main, image: nginx:1.27, resources: { requests: { cpu: '2' } } }]
`

/** Fills three nodes and then creates a high-priority Pod. */
export function triggerPreemption(cluster: Cluster): void {
  cluster.apply(FILLER_DEPLOYMENT)
  cluster.run('10s')
  cluster.apply(HIGH_PRIORITY_POD)
  cluster.run('10s')
}
