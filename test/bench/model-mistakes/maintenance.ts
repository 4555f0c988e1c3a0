/** Two nodes are drained in turn, while a web server serves and a log agent runs on each. */
import { type Cluster, createCluster, type Traffic } from 'kube-orrery'
import { type ModelTest, runModel } from 'kube-orrery/testing'
import { assign, setup } from 'xstate'
import { type Application, type Mistake, plantMistake, runScript } from './application.ts'

const SOURCES = {
  manifests: `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      nodeSelector: { kubernetes.io/os: linux }
      containers:
        - name: web
          image: shop/web:1
          resources: { requests: { memory: 1Gi } }
          readinessProbe: { httpGet: { port: 80 } }
          lifecycle: { preStop: { sleep: { seconds: 5 } } }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80 }] }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: web }
spec: { minAvailable: 1, selector: { matchLabels: { app: web } } }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: logs }
spec:
  selector: { matchLabels: { app: logs } }
  template:
    metadata: { labels: { app: logs } }
    spec: { containers: [{ name: logs, image: shop/logs }] }`,
  drain: 'drain NODE --ignore-daemonsets --timeout=3m',
  restore: 'uncordon NODE',
}

const machine = setup({
  types: { context: {} as { node: string }, events: {} as { type: 'drain'; node: string } | { type: 'restore' } },
}).createMachine({
  id: 'maintenance',
  context: { node: 'node-1' },
  initial: 'normal',
  states: {
    normal: { on: { drain: { target: 'drained', actions: assign({ node: ({ event }) => event.node }) } } },
    drained: { on: { restore: 'normal' } },
  },
})

function createModel(sources: typeof SOURCES): ModelTest<typeof machine, { cluster: Cluster; requests: Traffic }> {
  return {
    machine,
    payloads: { drain: [{ node: 'node-1' }, { node: 'node-2' }] },
    setup() {
      const cluster = createCluster({ nodes: 2, images: [{ image: 'shop/web', readyAfter: '10s' }] })
      cluster.apply(sources.manifests)
      cluster.waitForReady()
      return { cluster, requests: cluster.traffic('http://web', { perSecond: 1 }) }
    },
    events: {
      drain: ({ cluster }, { node }) => runScript(cluster, sources.drain.replace('NODE', node)),
      restore: ({ cluster }, _event, { context }) => runScript(cluster, sources.restore.replace('NODE', context.node)),
    },
    states: {
      '*': ({ cluster }) =>
        cluster.deployment('web').readyReplicas === 2 && cluster.daemonSet('logs').readyReplicas === 2,
      normal: ({ cluster }) => cluster.get('nodes').every((node) => !node.spec?.unschedulable),
      drained: ({ cluster }, { context }) =>
        cluster.node(context.node).object?.spec?.unschedulable === true &&
        cluster.deployment('web').pods.every((pod) => pod.nodeName !== context.node),
    },
    always: { 'no request fails': ({ requests }) => requests.failed === 0 },
  }
}

const MISTAKES: readonly Mistake<keyof typeof SOURCES>[] = [
  {
    name: 'budget allows no eviction',
    edit: ['manifests', 'minAvailable: 1', 'minAvailable: 2'],
    effect: 'The drain times out.',
    symptom: /budget/i,
  },
  {
    name: 'budget selects nothing',
    edit: ['manifests', '1, selector: { matchLabels: { app: web', '1, selector: { matchLabels: { app: www'],
    effect: 'Draining the second node evicts both pods at once.',
    symptom: /no request fails/,
  },
  {
    name: 'pods pinned to one node',
    edit: ['manifests', 'kubernetes.io/os: linux', 'kubernetes.io/hostname: node-2'],
    effect: 'A replacement stays pending, so the budget blocks the drain.',
    symptom: /budget|selector/i,
  },
  {
    name: 'no spare capacity',
    edit: ['manifests', 'memory: 1Gi', 'memory: 5Gi'],
    effect: 'The evicted pod does not fit on the other node.',
    symptom: /drained|\*|Insufficient/,
  },
  {
    name: 'node-local Service',
    edit: ['manifests', 'ports:', 'internalTrafficPolicy: Local, ports:'],
    effect: 'Clients on a node without a web pod get no answer.',
    symptom: /no request fails/,
  },
  {
    name: 'cordon in place of drain',
    edit: ['drain', SOURCES.drain, 'cordon NODE'],
    effect: 'The pods stay on the node.',
    symptom: /drained/,
  },
  {
    name: 'drain without --ignore-daemonsets',
    edit: ['drain', ' --ignore-daemonsets', ''],
    effect: 'kubectl refuses to drain.',
    symptom: /DaemonSet/,
  },
  {
    name: 'fixed node name',
    edit: ['restore', 'NODE', 'node-1'],
    effect: 'The second node stays cordoned.',
    symptom: /normal/,
  },
]

export const maintenance: Application = {
  name: 'maintenance',
  sources: SOURCES,
  mistakes: MISTAKES,
  run: (mistake) => runModel(createModel(plantMistake(SOURCES, mistake))),
}
