/** An API that starts slowly is released and rolled back under traffic. */
import { type Cluster, createCluster, type Traffic } from 'kube-orrery'
import { type ModelTest, runModel } from 'kube-orrery/testing'
import { createMachine } from 'xstate'
import { type Application, type Mistake, plantMistake, runScript } from './application.ts'

const SOURCES = {
  manifests: `
apiVersion: apps/v1
kind: Deployment
metadata: { name: api }
spec:
  replicas: 2
  strategy: { type: RollingUpdate }
  selector: { matchLabels: { app: api } }
  template:
    metadata:
      labels: { app: api }
      annotations: { orrery.dev/behaviour: 'readyAfter: 15s; memory: 200Mi' }
    spec:
      terminationGracePeriodSeconds: 30
      containers:
        - name: api
          image: shop/api:1
          ports: [{ containerPort: 8080 }]
          resources: { limits: { memory: 256Mi } }
          readinessProbe: { httpGet: { port: 8080 } }
          livenessProbe: { httpGet: { port: 8080 }, initialDelaySeconds: 30 }
          lifecycle: { preStop: { sleep: { seconds: 5 } } }
---
apiVersion: v1
kind: Service
metadata: { name: api }
spec: { selector: { app: api }, ports: [{ port: 80, targetPort: 8080 }] }`,
  newProgram: '{ "image": "shop/api:2", "exitAfter": "never" }',
  release: 'set image deployment/api api=shop/api:2',
  rollBack: 'rollout undo deployment/api',
}

const machine = createMachine({
  id: 'release',
  initial: 'old',
  states: { old: { on: { release: 'new' } }, new: { on: { rollBack: 'old' } } },
})

function runsImage(cluster: Cluster, image: string): boolean {
  const { rolledOut, pods } = cluster.deployment('api')
  return rolledOut && pods.length === 2 && pods.every((pod) => pod.image === image)
}

function createModel(sources: typeof SOURCES): ModelTest<typeof machine, { cluster: Cluster; requests: Traffic }> {
  return {
    machine,
    setup() {
      const cluster = createCluster({ nodes: 1, images: [JSON.parse(sources.newProgram)] })
      cluster.apply(sources.manifests)
      cluster.waitForReady()
      return { cluster, requests: cluster.traffic('http://api', { perSecond: 2 }) }
    },
    events: {
      release: ({ cluster }) => runScript(cluster, sources.release),
      rollBack: ({ cluster }) => runScript(cluster, sources.rollBack),
    },
    states: {
      old: ({ cluster }) => runsImage(cluster, 'shop/api:1'),
      new: ({ cluster }) => runsImage(cluster, 'shop/api:2'),
    },
    always: { 'no request fails': ({ requests }) => requests.failed === 0 },
  }
}

const MISTAKES: readonly Mistake<keyof typeof SOURCES>[] = [
  {
    name: 'no readiness probe',
    edit: ['manifests', 'readinessProbe: { httpGet: { port: 8080 } }', ''],
    effect: 'Pods get requests while they start.',
    symptom: /no request fails/,
  },
  {
    name: 'no preStop hook',
    edit: ['manifests', 'lifecycle: { preStop: { sleep: { seconds: 5 } } }', ''],
    effect: 'Old pods stop while they still get requests.',
    symptom: /no request fails/,
  },
  {
    name: 'Recreate strategy',
    edit: ['manifests', 'RollingUpdate', 'Recreate'],
    effect: 'Each release is an outage.',
    symptom: /no request fails/,
  },
  {
    name: 'impatient liveness probe',
    edit: ['manifests', 'initialDelaySeconds: 30', 'periodSeconds: 3'],
    effect: 'The program is killed before it has started.',
    symptom: /liveness|CrashLoop/i,
  },
  {
    name: 'new version crashes after 20 minutes',
    edit: ['newProgram', '"never"', '"20m", "exitCode": 1'],
    effect: 'Requests fail long after the release.',
    symptom: /no request fails|crash/,
  },
  {
    name: 'new image was not pushed',
    edit: ['release', 'shop/api:2', 'example.test/missing/app:2'],
    effect: 'The rollout hangs in ImagePullBackOff.',
    symptom: /\bnew\b/,
  },
  {
    name: 'rollback only restarts',
    edit: ['rollBack', 'undo', 'restart'],
    effect: 'The new version stays.',
    symptom: /\bold\b/,
  },
  {
    name: 'rollback to a fixed revision',
    edit: ['rollBack', 'undo', 'undo --to-revision=1'],
    effect: 'The second rollback fails, because the first has renumbered revision 1.',
    symptom: /revision/,
  },
]

export const release: Application = {
  name: 'release',
  sources: SOURCES,
  mistakes: MISTAKES,
  run: (mistake) => runModel(createModel(plantMistake(SOURCES, mistake))),
}
