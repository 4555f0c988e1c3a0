/** Ordinary things that users do. Each story gets a cluster with two nodes and a metrics server. */
import type { Story } from './types.ts'

export const makeWorkload = (name: string, container = {}, spec = {}, pod = {}, kind = 'Deployment') => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name },
  spec: {
    selector: { matchLabels: { app: name } },
    ...spec,
    template: {
      metadata: { labels: { app: name } },
      spec: { containers: [{ name: 'app', image: 'nginx:1.26', ...container }], ...pod },
    },
  },
})

export const runScript = (script: string) => ({ image: 'busybox', command: ['sh', '-c', script] })

export const makeJob = (name: string, script: string, spec: object) => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name },
  spec: {
    ...spec,
    template: { spec: { restartPolicy: 'Never', containers: [{ name: 'app', ...runScript(script) }] } },
  },
})

/** Returns a story of steps. A step is an object to apply, a duration to wait, or the arguments of kubectl. */
export function play(...steps: readonly (string | object)[]): Story {
  return (cluster) => {
    for (const step of steps) {
      if (typeof step !== 'string') cluster.apply(JSON.stringify(step))
      else if (/^\d/.test(step)) cluster.run(step as Parameters<typeof cluster.run>[0])
      else cluster.kubectl(step)
    }
  }
}

export const STORIES: Readonly<Record<string, Story>> = {
  rollout: play(
    makeWorkload('web', {}, { replicas: 3 }),
    'expose deployment web --port=80',
    '15s',
    'set image deployment/web app=nginx:1.27',
    '30s',
    'rollout undo deployment/web',
    '30s',
    'scale deployment/web --replicas=1',
    '10s',
    'delete deployment web',
    'delete service web',
    '10s',
  ),
  recreate: play(
    makeWorkload('web', {}, { replicas: 2, strategy: { type: 'Recreate' } }),
    '15s',
    'set image deployment/web app=nginx:1.27',
    '30s',
  ),
  applyBoth: play(
    makeWorkload('web', {}, { replicas: 2 }),
    '15s',
    makeWorkload('web', { image: 'nginx:1.27' }, { replicas: 4 }),
    '30s',
  ),
  manyFields: play(
    makeWorkload('web', { env: [{ name: 'DB', value: 'postgres://app:first-pass@db' }] }, { replicas: 4 }),
    '10s',
    makeWorkload(
      'web',
      {
        image: 'nginx:1.27',
        resources: { limits: { memory: '128Mi' } },
        env: [
          { name: 'DB', value: 'postgres://app:second-pass@db' },
          ...[...'ABCDEFGHIJKL'].map((letter) => ({ name: `FEATURE_${letter}`, value: 'on' })),
        ],
      },
      { replicas: 2, minReadySeconds: 1 },
    ),
    '15s',
  ),
  settings: play(
    'create configmap settings --from-literal=colour=red --from-literal=shape=round',
    `patch configmap settings -p '{"metadata":{"labels":{"tier":"a"}},"data":{"colour":"blue","shape":null,"size":"9"}}'`,
    'label configmap settings tier- team=shop',
    'annotate configmap settings contact=ops',
    'create secret generic login --from-literal=user=first-user --from-literal=phrase=first-phrase',
    `patch secret login -p '{"stringData":{"phrase":"second-phrase"}}'`,
    'taint node node-1 gpu=a:NoSchedule',
    'taint node node-1 gpu=b:NoSchedule --overwrite',
    `patch node node-1 -p '{"spec":{"unschedulable":true,"taints":[{"key":"spot","effect":"NoSchedule"}]}}'`,
    'create deployment web --image=nginx',
    'expose deployment web --port=80',
    '10s',
    `patch service web -p '{"spec":{"sessionAffinity":"ClientIP","ports":[{"port":80,"targetPort":81}]}}'`,
    '3s',
  ),
  customResource: play(
    {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: 'caches.example.com' },
      spec: {
        group: 'example.com',
        scope: 'Namespaced',
        names: { plural: 'caches', kind: 'Cache' },
        versions: [
          {
            name: 'v1',
            served: true,
            storage: true,
            schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
          },
        ],
      },
    },
    '2s',
    { apiVersion: 'example.com/v1', kind: 'Cache', metadata: { name: 'a' }, spec: { replicas: 1, paused: true } },
    {
      apiVersion: 'example.com/v1',
      kind: 'Cache',
      metadata: { name: 'a', finalizers: ['example.com/backup'] },
      spec: { replicas: 2, template: 'small', storage: { disk: { size: '2Gi' } } },
      status: { phase: 'Resizing', shards: 3 },
    },
    '1s',
  ),
  stateful: play(
    makeWorkload(
      'db',
      { volumeMounts: [{ name: 'data', mountPath: '/d' }] },
      {
        replicas: 2,
        serviceName: 'db',
        volumeClaimTemplates: [
          {
            metadata: { name: 'data' },
            spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
          },
        ],
      },
      {},
      'StatefulSet',
    ),
    '40s',
    'set image statefulset/db app=nginx:1.27',
    '30s',
    'delete statefulset db',
    'delete pvc --all',
    '20s',
  ),
  daemon: play(
    makeWorkload('agent', {}, {}, {}, 'DaemonSet'),
    '15s',
    'set image daemonset/agent app=nginx:1.27',
    '30s',
  ),
  jobs: play(
    makeJob('good', 'sleep 3', { completions: 3, parallelism: 2 }),
    makeJob('bad', 'sleep 2; exit 1', { backoffLimit: 1 }),
    '60s',
  ),
  cron: play('create cronjob tick --image=busybox --schedule="* * * * *" -- sleep 5', '5m'),
  drain: play(
    makeWorkload('web', {}, { replicas: 3 }),
    'create pdb web --selector=app=web --min-available=2',
    '15s',
    'drain node-1 --ignore-daemonsets',
    '15s',
    'uncordon node-1',
    '5s',
  ),
  crash: play(makeWorkload('web', runScript('sleep 5; exit 1')), '70s'),
  oom: (cluster) => {
    play(makeWorkload('web', { resources: { limits: { memory: '128Mi' } } }), '15s')(cluster)
    cluster.faults.inject({ kind: 'consume-memory', pods: 'deployment/web', quantity: '1Gi', duration: '50s' })
    cluster.run('90s')
  },
  init: play(
    makeWorkload(
      'web',
      {},
      {},
      {
        initContainers: [
          { name: 'one', ...runScript('sleep 10') },
          { name: 'two', ...runScript('sleep 10') },
        ],
      },
    ),
    '40s',
  ),
  initFails: play(
    makeWorkload('web', {}, {}, { initContainers: [{ name: 'migrate', ...runScript('sleep 3; exit 1') }] }),
    '50s',
  ),
  badImage: play(
    makeWorkload('web', { image: 'registry.invalid/web:2' }),
    makeWorkload('typo', { image: 'Web:${TAG}' }),
    '40s',
  ),
  initPull: play(
    makeWorkload('web', {}, {}, { initContainers: [{ name: 'one', image: 'registry.invalid/one' }] }),
    '30s',
  ),
  unscheduled: play(
    makeWorkload('gated', {}, {}, { schedulingGates: [{ name: 'example.com/gate' }] }),
    makeWorkload('large', { resources: { requests: { cpu: '500' } } }),
    '5s',
  ),
  barePods: play(
    'run done --image=busybox --restart=Never -- sleep 2',
    'run failed --image=busybox --restart=Never -- false',
    `patch pod failed -p '{"metadata":{"finalizers":["example.com/keep"]}}'`,
    '15s',
    'delete pod done failed --wait=false',
    '5s',
  ),
  twoContainers: play(
    makeWorkload(
      'web',
      {},
      {},
      {
        containers: [
          { name: 'app', ...runScript('sleep 4') },
          { name: 'proxy', ...runScript('sleep 9; exit 2') },
        ],
      },
    ),
    '40s',
  ),
  cronEdit: play(
    'create cronjob tick --image=busybox --schedule="* * * * *" -- sleep 5',
    '2m',
    'set image cronjob/tick tick=busybox:1.36',
    '2m',
  ),
  replicaSetEdit: play(
    makeWorkload('web', {}, {}, {}, 'ReplicaSet'),
    '10s',
    makeWorkload('web', { image: 'nginx:1.27' }, { replicas: 2 }, {}, 'ReplicaSet'),
    '10s',
    'delete replicaset web --cascade=orphan',
    '5s',
  ),
  partition: play(
    makeWorkload('db', {}, { replicas: 2, updateStrategy: { rollingUpdate: { partition: 1 } } }, {}, 'StatefulSet'),
    '15s',
    'set image statefulset/db app=nginx:1.27',
    '15s',
    'delete pod db-0 db-1',
    '15s',
    'rollout undo statefulset/db',
    '15s',
  ),
  manyRestarts: play(
    makeWorkload('web'),
    '8s',
    ...Array.from({ length: 5 }, () => ['rollout restart deployment/web', '5s']).flat(),
  ),
  slowStop: play(makeWorkload('web', runScript('sleep 3600')), '15s', 'rollout restart deployment/web', '50s'),
  nodeLoss: (cluster) => {
    play(makeWorkload('web', {}, { replicas: 2 }), '15s')(cluster)
    cluster.faults.powerOff('node-2')
    cluster.run('6m30s')
    cluster.faults.powerOn('node-2')
    cluster.run('30s')
  },
  disk: (cluster) => {
    play(makeWorkload('web', {}, { replicas: 2 }), '15s')(cluster)
    cluster.faults.inject({ kind: 'consume-disk', host: 'node-2', quantity: '95Gi' })
    cluster.run('60s')
  },
  hpa: (cluster) => {
    play(
      makeWorkload('web', { resources: { requests: { cpu: '100m' } } }),
      'autoscale deployment web --min=1 --max=3 --cpu-percent=50',
      '30s',
    )(cluster)
    cluster.faults.inject({ kind: 'consume-cpu', pods: 'deployment/web', count: 'all', quantity: '300m' })
    cluster.run('90s')
  },
  rolloutThenDrain: play(
    makeWorkload('web', {}, { replicas: 3 }),
    '15s',
    'set image deployment/web app=nginx:1.27',
    '30s',
    'drain node-1 --ignore-daemonsets',
    '15s',
  ),
  blueGreen: play(
    makeWorkload('blue'),
    makeWorkload('green'),
    'expose deployment blue --name=web --port=80',
    '15s',
    `patch service web -p '{"spec":{"selector":{"app":"green"}}}'`,
    '5s',
  ),
  namespace: play(
    'create namespace shop',
    'create quota q -n shop --hard=pods=2',
    'create deployment web -n shop --image=nginx --replicas=3',
    '15s',
    'delete namespace shop',
    '5s',
  ),
}
