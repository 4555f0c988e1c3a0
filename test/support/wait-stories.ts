/** Runs that wait for the timers of Kubernetes, each with the waits that its sequence diagram has to name. */
import { setup } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { defineController } from '#runtime/cluster/controller-runtime/define-controller'
import { fromClient } from '#runtime/cluster/controller-runtime/from-client'
import type { createCluster } from '#runtime/cluster/create'
import { makeJob, makeWorkload, play, runScript } from './picture-oracle/stories.ts'
import type { Story } from './picture-oracle/types.ts'

interface WaitStory {
  readonly options: Parameters<typeof createCluster>[0]
  readonly play: Story
  /** Each is part of a wait or of a fold. */
  readonly waits: readonly string[]
}

const probe = (fields: object) => ({ httpGet: { port: 80 }, periodSeconds: 5, ...fields })
const getLeader = (cluster: Cluster): string =>
  cluster.kubectl('get lease kube-scheduler -n kube-system -o jsonpath={.spec.holderIdentity}').split('_')[0] ?? ''

const writer = setup({
  delays: { 'cooling time': 6_000, soaking: 8_000 },
  actors: {
    create: fromClient((client, name: string) =>
      client.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace: 'default' } }),
    ),
  },
}).createMachine({
  id: 'writer',
  meta: { waits: { soaking: 'the beans to soak' } },
  initial: 'heating',
  states: {
    heating: { after: { 5000: 'first' } },
    first: { invoke: { src: 'create', input: 'first', onDone: 'cooling' } },
    cooling: { after: { 'cooling time': 'second' } },
    second: { invoke: { src: 'create', input: 'second', onDone: 'soaking' } },
    soaking: { after: { soaking: 'third' } },
    third: { invoke: { src: 'create', input: 'third' } },
  },
})

const counter = defineController({
  name: 'counter',
  for: 'configmaps',
  reconcile({ metadata }, { client }) {
    if (metadata.name !== 'clock') return undefined
    client.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'tick', namespace: 'default' } })
    return { requeueAfter: '20s' }
  },
})

export const WAIT_STORIES: Readonly<Record<string, WaitStory>> = {
  failingJob: {
    options: { nodes: 1 },
    play: play(makeJob('report', 'sleep 5; exit 1', { backoffLimit: 3, ttlSecondsAfterFinished: 30 }), '150s'),
    waits: ["later: the Job's back-off", "waiting for the Job's back-off", "later: the Job's ttlSecondsAfterFinished"],
  },
  jobDeadline: {
    options: { nodes: 1 },
    play: play(makeJob('slow', 'sleep 600', { activeDeadlineSeconds: 20 }), '60s'),
    waits: ["later: the Job's activeDeadlineSeconds", "later: the pod's termination grace period"],
  },
  probes: {
    options: { nodes: 1, images: [{ image: 'shop/slow', readyAfter: '22s' }] },
    play: play(
      makeWorkload('slow', { image: 'shop/slow:1', readinessProbe: probe({}) }, { minReadySeconds: 10 }),
      '45s',
      makeWorkload('late', { readinessProbe: probe({ initialDelaySeconds: 15 }) }),
      '25s',
      makeWorkload('dead', { livenessProbe: { exec: { command: ['false'] }, periodSeconds: 5 } }),
      '20s',
    ),
    waits: [
      'later: the first readiness probe that passes',
      'later: the first readiness probe after its initial delay of 15s',
      'later: 3 failed liveness probes in a row',
    ],
  },
  restartWithStartupProbe: {
    options: { nodes: 1, images: [{ image: 'shop/slow', readyAfter: '12s' }] },
    play: (cluster) => {
      const probes = { startupProbe: probe({ failureThreshold: 9 }), livenessProbe: probe({ periodSeconds: 10 }) }
      play(makeWorkload('slow', { image: 'shop/slow:1', ...probes, readinessProbe: probe({}) }), '30s')(cluster)
      cluster.faults.inject({ kind: 'pause', pods: 'deployment/slow' })
      cluster.run('100s')
    },
    waits: ['later: the first startup probe that passes'],
  },
  lateFailure: {
    options: { nodes: 1 },
    play: play(
      makeWorkload('web', {
        ...runScript('touch /tmp/ok; sleep 90; rm /tmp/ok; sleep 600'),
        livenessProbe: { exec: { command: ['cat', '/tmp/ok'] }, periodSeconds: 5 },
      }),
      '2m',
    ),
    waits: ['later: the time for which the program passes its liveness probe'],
  },
  drain: {
    options: { nodes: 2, images: [{ image: 'shop/slow', readyAfter: '12s' }] },
    play: (cluster) => {
      const web = makeWorkload('web', { image: 'shop/slow:1', readinessProbe: probe({}) }, { replicas: 3 })
      play(web, 'create pdb web --selector=app=web --min-available=2', '30s')(cluster)
      const node = cluster.nodes().find(({ activePods }) => activePods.length === 2)
      play(`drain ${node?.name} --ignore-daemonsets`, '30s')(cluster)
    },
    waits: ['the first readiness probe that passes'],
  },
  slowRollout: {
    options: { nodes: 1 },
    play: play(
      makeWorkload(
        'web',
        { lifecycle: { preStop: { sleep: { seconds: 8 } } } },
        { minReadySeconds: 10, progressDeadlineSeconds: 40 },
      ),
      '20s',
      'rollout restart deployment/web',
      '30s',
      'set image deployment/web app=registry.invalid/web',
      '150s',
    ),
    waits: ["later: the pods' minReadySeconds", 'later: the preStop hook', 'the back-off before the next pull'],
  },
  crashLoop: {
    options: { nodes: 1 },
    play: play(makeWorkload('web', runScript('sleep 4; exit 1')), '100s'),
    waits: [
      "later: a sleep in the container's script",
      "later: the kubelet's retry after a failure\nweb-A1: CrashLoopBackOff",
      'the back-off before a restart',
    ],
  },
  loadBalancer: {
    options: { nodes: 2, cloud: 'gcp' },
    play: (cluster) => {
      play(
        makeWorkload('web', {}, { replicas: 2 }),
        'expose deployment web --port=80 --type=LoadBalancer',
        '90s',
      )(cluster)
      cluster.faults.powerOff('node-1')
      cluster.run('6m')
      cluster.faults.powerOn('node-1')
      cluster.run('1m')
    },
    waits: [
      "later: the load balancer's health checks",
      "later: the first check after the node's grace period (50s without a heartbeat)",
      "later: the pod's eviction after its toleration of 5m",
      "later: the cloud's provisioning of the load balancer",
    ],
  },
  rejectedKubelet: {
    options: { nodes: 1 },
    play: (cluster) => {
      cluster.faults.inject({ kind: 'fail-request', user: 'system:node:node-1', status: 500 })
      cluster.run('90s')
    },
    waits: ["later: the kubelet's next update of the node's status"],
  },
  autoscaledPool: {
    options: { cloud: 'aws', nodePools: [{ name: 'web', size: 1, minSize: 1, maxSize: 2 }] },
    play: play(
      makeWorkload('web', { resources: { requests: { cpu: '2500m' } } }),
      '10s',
      'scale deployment/web --replicas=2',
      '3m',
      'scale deployment/web --replicas=1',
      '12m',
    ),
    waits: [
      "later: the autoscaler's periodic scan",
      'later: the launch of the instance',
      'for which a node must be unneeded',
    ],
  },
  autoscaledPods: {
    options: { nodes: 1, metricsServer: true },
    play: (cluster) => {
      const web = makeWorkload('web', { resources: { requests: { cpu: '100m' } } })
      play(web, 'autoscale deployment web --min=1 --max=2 --cpu-percent=50', '45s')(cluster)
      cluster.faults.inject({ kind: 'consume-cpu', pods: 'deployment/web', quantity: '300m', duration: '1m' })
      cluster.run('8m')
    },
    waits: ["later: the HPA's periodic sync (every 15s)", "later: the HPA's stabilization window"],
  },
  forcedDetach: {
    options: { nodes: 2, cloud: 'aws', zones: 1 },
    play: (cluster) => {
      const storage = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
      const claims = { serviceName: 'db', volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: storage }] }
      const mounts = { volumeMounts: [{ name: 'data', mountPath: '/data' }] }
      play(makeWorkload('db', mounts, claims, {}, 'StatefulSet'), '40s')(cluster)
      cluster.faults.powerOff(cluster.pod('db-0').object?.spec.nodeName ?? '')
      play('70s', 'delete pod db-0 --force --grace-period=0', '7m')(cluster)
    },
    // The other node's report of its status makes the controller set this timer again.
    waits: ['later: the time limit for a node to unmount a volume'],
  },
  traffic: {
    options: { nodes: 1 },
    play: (cluster) => {
      play(makeWorkload('web'), 'expose deployment web --port=80', '15s')(cluster)
      cluster.traffic('http://web', { perSecond: 5, requests: 25 })
      play('6s', 'create cronjob tick --image=busybox --schedule="0 3 * * *" -- true', '4h')(cluster)
    },
    waits: ["later: the test's next action", "later: the CronJob's schedule (skipped"],
  },
  failover: {
    options: { nodes: 1, controlPlanes: 3 },
    play: (cluster) => {
      cluster.faults.powerOff(getLeader(cluster))
      cluster.run('30s')
    },
    waits: ["later: the expiry of the old leader's Lease"],
  },
  ownCode: {
    options: { nodes: 1, controllers: [counter] },
    play: (cluster) => {
      cluster.spawn(writer, { host: 'node-1' })
      play('25s', 'create configmap clock', '1s', 'delete secret tick', '25s')(cluster)
    },
    waits: [
      'later: the timer of the state "heating"',
      'later: the delay "cooling time"',
      'later: the beans to soak',
      "later: the counter controller's requeueAfter",
    ],
  },
}
