/** A database keeps its data while it is stopped and upgraded, and admits only its client. */

import assert from 'node:assert/strict'
import { type Cluster, createCluster } from 'kube-orrery'
import { type ModelTest, runModel } from 'kube-orrery/testing'
import { createMachine } from 'xstate'
import { type Application, type Mistake, plantMistake, runScript } from './application.ts'

const SOURCES = {
  manifests: `
apiVersion: v1
kind: Secret
metadata: { name: db }
stringData: { password: example }
---
apiVersion: v1
kind: Service
metadata: { name: db }
spec: { clusterIP: None, selector: { app: db }, ports: [{ port: 5432 }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  serviceName: db
  updateStrategy: { type: RollingUpdate }
  persistentVolumeClaimRetentionPolicy: { whenScaled: Retain }
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      containers:
        - name: postgres
          image: postgres:16.3
          env: [{ name: POSTGRES_PASSWORD, valueFrom: { secretKeyRef: { name: db, key: password } } }]
          readinessProbe: { tcpSocket: { port: 5432 } }
          volumeMounts: [{ name: data, mountPath: /var/lib/postgresql/data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: db }
spec:
  podSelector: { matchLabels: { app: db } }
  ingress: [{ from: [{ podSelector: { matchLabels: { app: client } } }], ports: [{ port: 5432 }] }]
---
apiVersion: v1
kind: Pod
metadata: { name: client, labels: { app: client } }
spec: { containers: [{ name: client, image: shop/client }] }`,
  stop: 'scale statefulset/db --replicas=0',
  start: 'scale statefulset/db --replicas=1',
  upgrade: 'set image statefulset/db postgres=postgres:16.4',
}
const DATA = '/var/lib/postgresql/data'
const ADDRESS = 'tcp://db-0.db:5432'

const machine = createMachine({
  id: 'database',
  initial: 'running',
  states: {
    running: {
      initial: 'original',
      states: { original: { on: { upgrade: 'upgraded', stop: '#database.stopped' } }, upgraded: {} },
    },
    stopped: { on: { start: 'running' } },
  },
})

const getImage = (cluster: Cluster) => cluster.pod('db-0').object?.spec.containers[0]?.image

function createModel(sources: typeof SOURCES): ModelTest<typeof machine, Cluster> {
  return {
    machine,
    setup() {
      const cluster = createCluster({ nodes: 1, cni: 'calico' })
      cluster.apply(sources.manifests)
      cluster.waitForReady()
      cluster.exec('db-0', `mkdir -p ${DATA} && echo saved > ${DATA}/orders`)
      return cluster
    },
    events: {
      stop: (cluster) => runScript(cluster, sources.stop),
      start: (cluster) => runScript(cluster, sources.start),
      upgrade: (cluster) => runScript(cluster, sources.upgrade),
    },
    states: {
      'running.original': (cluster) => cluster.pod('db-0').ready && getImage(cluster) === 'postgres:16.3',
      'running.upgraded': (cluster) => cluster.pod('db-0').ready && getImage(cluster) === 'postgres:16.4',
      stopped: (cluster) => cluster.statefulSet('db').pods.length === 0,
    },
    always: { 'there is at most one instance': (cluster) => cluster.statefulSet('db').pods.length <= 1 },
    assertions: {
      running(cluster) {
        assert.equal(cluster.exec('db-0', `cat ${DATA}/orders`).stdout, 'saved\n', 'The data is lost.')
        assert.equal(cluster.request(ADDRESS, { from: 'pod/client' }).failure?.reason, undefined)
        assert.equal(cluster.request(ADDRESS).failure?.hop, 'network-policy', 'A stranger can connect.')
      },
    },
  }
}

const MISTAKES: readonly Mistake<keyof typeof SOURCES>[] = [
  {
    name: 'volume at the wrong path',
    edit: ['manifests', DATA, '/var/lib/postgres/data'],
    effect: 'A new pod has no data.',
    symptom: /data is lost/,
  },
  {
    name: 'claims deleted on scale-down',
    edit: ['manifests', 'Retain', 'Delete'],
    effect: 'Stopping deletes the data.',
    symptom: /data is lost/,
  },
  {
    name: 'OnDelete strategy',
    edit: ['manifests', 'RollingUpdate', 'OnDelete'],
    effect: 'The pod keeps its old image.',
    symptom: /upgraded/,
  },
  {
    name: 'wrong serviceName',
    edit: ['manifests', 'serviceName: db', 'serviceName: postgres'],
    effect: 'The pod has no DNS name.',
    symptom: /no record/,
  },
  {
    name: 'wrong key of the Secret',
    edit: ['manifests', 'key: password', 'key: postgres-password'],
    effect: 'The container cannot be created.',
    symptom: /postgres-password|CreateContainerConfigError/,
  },
  {
    name: 'extra list item in the policy',
    edit: ['manifests', '}], ports:', '}] }, { ports:'],
    effect: 'Anyone can connect.',
    symptom: /stranger/,
  },
  {
    name: 'stop deletes the pod',
    edit: ['stop', SOURCES.stop, 'delete pod db-0'],
    effect: 'The pod comes back at once.',
    symptom: /stopped/,
  },
  {
    name: 'forced deletion in the upgrade',
    edit: ['upgrade', '16.4', '16.4\ndelete pod db-0 --force --grace-period=0'],
    effect: 'The old process may still write to the volume when the new one starts.',
    symptom: /at most one|force/,
  },
]

export const database: Application = {
  name: 'database',
  sources: SOURCES,
  mistakes: MISTAKES,
  run: (mistake) => runModel(createModel(plantMistake(SOURCES, mistake))),
}
