/** Under a quota, a Job adds workers for an import, and a CronJob for reports is paused and resumed. */
import { type Cluster, createCluster } from 'kube-orrery'
import { type ModelTest, runModel } from 'kube-orrery/testing'
import { createMachine } from 'xstate'
import { type Application, type Mistake, plantMistake, runScript } from './application.ts'

const SOURCES = {
  manifests: `
apiVersion: v1
kind: ResourceQuota
metadata: { name: batch }
spec: { hard: { pods: '8' } }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: scaler }
rules: [{ apiGroups: [apps], resources: [deployments, deployments/scale], verbs: [get, patch, update] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: scaler }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: scaler }
subjects: [{ kind: ServiceAccount, name: default, namespace: default }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: worker }
spec:
  selector: { matchLabels: { app: worker } }
  template:
    metadata:
      labels: { app: worker }
      annotations: { orrery.dev/behaviour: 'memory: 100Mi' }
    spec: { containers: [{ name: worker, image: shop/worker, resources: { limits: { memory: 128Mi } } }] }
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: report }
spec:
  schedule: '*/5 * * * *'
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      template:
        spec:
          restartPolicy: Never
          containers: [{ name: report, image: busybox, command: [sh, -c, 'sleep 10'] }]`,
  startImport: 'create job scale-up --image=bitnami/kubectl -- kubectl scale deployment/worker --replicas=3',
  endImport: 'scale deployment/worker --replicas=1\ndelete job scale-up',
  pause: `patch cronjob report -p '{"spec":{"suspend":true}}'`,
  resume: `patch cronjob report -p '{"spec":{"suspend":false}}'`,
}

const machine = createMachine({
  id: 'batch',
  type: 'parallel',
  states: {
    workers: {
      initial: 'idle',
      states: { idle: { on: { startImport: 'importing' } }, importing: { on: { endImport: 'idle' } } },
    },
    reports: {
      initial: 'scheduled',
      states: { scheduled: { on: { pause: 'paused' } }, paused: { on: { resume: 'scheduled' } } },
    },
  },
})

function createModel(sources: typeof SOURCES): ModelTest<typeof machine, Cluster> {
  return {
    machine,
    setup() {
      const cluster = createCluster({ nodes: 1 })
      cluster.apply(sources.manifests)
      return cluster
    },
    events: {
      startImport: (cluster) => runScript(cluster, sources.startImport),
      endImport: (cluster) => runScript(cluster, sources.endImport),
      pause: (cluster) => runScript(cluster, sources.pause),
      resume: (cluster) => runScript(cluster, sources.resume),
    },
    states: {
      'workers.idle': (cluster) => cluster.deployment('worker').readyReplicas === 1,
      'workers.importing': (cluster) => cluster.deployment('worker').readyReplicas === 3,
      'reports.scheduled': (cluster) => {
        const { object } = cluster.cronJob('report')
        return !object?.spec?.suspend && object?.status?.lastSuccessfulTime !== undefined
      },
      'reports.paused': (cluster) => {
        const { object, active } = cluster.cronJob('report')
        return object?.spec?.suspend === true && active === 0
      },
    },
    always: { 'reports never overlap': (cluster) => cluster.cronJob('report').active <= 1 },
  }
}

const MISTAKES: readonly Mistake<keyof typeof SOURCES>[] = [
  {
    name: 'Role lacks the scale subresource',
    edit: ['manifests', ', deployments/scale', ''],
    effect: 'The Job is forbidden to add workers.',
    symptom: /importing/,
  },
  {
    name: 'quota leaves no room for reports',
    edit: ['manifests', "pods: '8'", "pods: '3'"],
    effect: 'No report runs during an import.',
    symptom: /quota|reports\./,
  },
  {
    name: 'schedule in the wrong field',
    edit: ['manifests', '*/5 * * * *', '0 */5 * * *'],
    effect: 'Reports run every five hours.',
    symptom: /scheduled/,
  },
  {
    name: 'bash in a BusyBox image',
    edit: ['manifests', '[sh,', '[bash,'],
    effect: 'No report succeeds.',
    symptom: /scheduled/,
  },
  {
    name: 'worker leaks memory',
    edit: ['manifests', 'memory: 100Mi', 'oomAfter: 30m'],
    effect: 'Each worker is killed every half hour.',
    symptom: /OOM|crash|workers\./,
  },
  {
    name: 'finished Job is not deleted',
    edit: ['endImport', 'delete job scale-up', ''],
    effect: 'The second import cannot create its Job.',
    symptom: /already exists/,
  },
  {
    name: 'import ends with no workers',
    edit: ['endImport', 'replicas=1', 'replicas=0'],
    effect: 'No worker is left.',
    symptom: /idle/,
  },
  {
    name: 'misspelt field',
    edit: ['pause', 'suspend', 'suspended'],
    effect: 'The field is dropped, and reports go on.',
    symptom: /paused|suspended/,
  },
]

export const batch: Application = {
  name: 'batch',
  sources: SOURCES,
  mistakes: MISTAKES,
  run: (mistake) => runModel(createModel(plantMistake(SOURCES, mistake))),
}
