import { createCluster } from 'kube-orrery'
import { runModel } from 'kube-orrery/testing'
import { createMachine } from 'xstate'
import { type IntentCase, once, underFaults } from './case.ts'
import { cronJob, deployment, onePerNode, onNode, service, statefulSet } from './manifests.ts'

function daemonSet(name: string, script: string) {
  const { selector, template } = deployment(name, 1, { script }).spec
  return { apiVersion: 'apps/v1', kind: 'DaemonSet', metadata: { name }, spec: { selector, template } }
}

function withVolume(name: string) {
  const set = statefulSet(name, 1, { container: { volumeMounts: [{ name: 'data', mountPath: '/data' }] } })
  const claim = {
    metadata: { name: 'data' },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  }
  return { ...set, spec: { ...set.spec, volumeClaimTemplates: [claim] } }
}

const release = createMachine({
  initial: 'stable',
  states: { stable: { on: { UPGRADE: 'upgraded' } }, upgraded: {} },
})

export const cases: IntentCase[] = [
  once(
    'A StatefulSet does not replace its pod while the lost node stays in the cluster.',
    'failed',
    { nodes: 2 },
    (t) => {
      t.apply(statefulSet('db', 1))
      t.waitForReady()
      t.faults.powerOff(t.cluster.get('pods', 'db-0')?.spec?.nodeName ?? '')
      t.eventually('db is ready again', (c) => c.statefulSet('db').readyReplicas === 1, { within: '30m' })
    },
  ),

  once(
    'A database with a zonal disk cannot move when its zone fails.',
    'failed',
    { nodes: 2, zones: 2, cloud: 'aws' },
    (t) => {
      t.apply(withVolume('db'))
      t.waitForReady()
      const node = t.cluster.get('nodes', t.cluster.get('pods', 'db-0')?.spec?.nodeName ?? '')
      t.faults.inject({ kind: 'zone-outage', zone: node?.metadata.labels?.['topology.kubernetes.io/zone'] ?? '' })
      t.run('2m')
      t.eventually('db is ready again', (c) => c.statefulSet('db').readyReplicas === 1, { within: '30m' })
    },
  ),

  once('A file on a persistent volume survives the deletion of its pod.', 'passed', { nodes: 2, cloud: 'aws' }, (t) => {
    t.apply(withVolume('db'))
    t.waitForReady()
    t.cluster.exec('db-0', ['sh', '-c', 'echo kept > /data/row'])
    t.kubectl.delete('pod/db-0')
    t.waitForReady()
    t.assert.match(t.cluster.exec('db-0', ['cat', '/data/row']).stdout, /kept/)
  }),

  once('A new version of a DaemonSet crashes six hours after its rollout.', 'failed', { nodes: 2 }, (t) => {
    t.apply(daemonSet('agent', 'sleep infinity'))
    t.waitForReady()
    t.apply(daemonSet('agent', 'sleep 21600; exit 1'))
    t.kubectl.rolloutStatus('daemonset/agent')
    t.always('both agents are ready', (c) => c.get('daemonsets', 'agent')?.status?.numberReady === 2)
  }),

  once(
    'A partition that is planned for three hours after the script takes the only replica away.',
    'failed',
    { nodes: 2 },
    (t) => {
      t.apply(deployment('web', 1, { pod: onNode('node-1') }))
      t.waitForReady()
      t.always('web is available', (c) => c.deployment('web').availableReplicas === 1)
      t.faults.inject({ kind: 'partition', from: 'node-1', start: { after: '3h' }, duration: '10m' })
    },
  ),

  once(
    'A partition between a node and the control plane of twenty seconds drops no requests.',
    'passed',
    { nodes: 2 },
    (t) => {
      t.apply([deployment('web', 2, { pod: onePerNode('web') }), service('web')])
      t.waitForReady()
      const requests = t.traffic('http://web', { perSecond: 2 })
      t.faults.inject({ kind: 'partition', from: 'node-1', to: 'cp-1', duration: '20s' })
      t.run('1m')
      requests.stop()
      t.assert.equal(requests.failed, 0)
    },
  ),

  once(
    'An hourly Job misses its starting deadline while the only control plane is off.',
    'failed',
    { nodes: 1 },
    (t) => {
      t.apply(cronJob('bill', '0 * * * *', 'sleep 5', { startingDeadlineSeconds: 60, successfulJobsHistoryLimit: 10 }))
      t.runUntil((c) => c.get('jobs').length === 1, { within: '2h' })
      t.run('50m')
      t.faults.powerOff('cp-1')
      t.run('20m')
      t.faults.powerOn('cp-1')
      t.eventually('the second bill is sent', (c) => c.get('jobs').length === 2, { within: '20m' })
    },
  ),

  once(
    'An hourly Job runs exactly once an hour while each control plane is rebooted in turn.',
    'passed',
    { nodes: 1, controlPlanes: 3 },
    (t) => {
      t.apply(cronJob('bill', '0 * * * *', 'sleep 5', { successfulJobsHistoryLimit: 10 }))
      t.runUntil((c) => c.get('jobs').length === 1, { within: '2h' })
      t.run('5m')
      for (const host of ['cp-1', 'cp-2', 'cp-3']) {
        t.run('50m')
        t.faults.powerOff(host)
        t.run('8m')
        t.faults.powerOn(host)
        t.run('2m')
      }
      t.assert.equal(t.cluster.get('jobs').filter((j) => j.status?.succeeded === 1).length, 4)
    },
  ),

  once(
    'A nightly Job cannot resolve its Service after CoreDNS is scaled to zero.',
    'failed',
    { nodes: 2, systemPods: true },
    (t) => {
      t.apply([
        deployment('api', 1),
        service('api'),
        cronJob('report', '0 2 * * *', 'wget -q -T 5 -O /dev/null http://api'),
      ])
      t.waitForReady()
      t.always('no report fails', (c) => c.get('jobs').every((j) => !j.status?.failed))
      t.kubectl.scale('deployment/coredns', 0, { namespace: 'kube-system' })
    },
  ),

  once('A Deployment on fake nodes stays available for two days.', 'passed', { nodes: 0, fakeNodes: 5 }, (t) => {
    t.apply(deployment('web', 5, { pod: onePerNode('web') }))
    t.waitForReady()
    t.always('all replicas are available', (c) => c.deployment('web').availableReplicas === 5)
    t.run('2d')
  }),

  // The author expected no pass, but an always on a stale status only warns.
  once(
    'A test that claims availability stops the controller manager, so the status hides a dead container.',
    'warned',
    { nodes: 1 },
    (t) => {
      t.apply(deployment('worker', 1, { script: 'sleep 1800; exit 1' }))
      t.waitForReady()
      t.always('the worker is available', (c) => c.deployment('worker').availableReplicas === 1)
      t.faults.stop('kube-controller-manager/cp-1')
      t.run('5m')
    },
  ),

  underFaults(
    'A StatefulSet finishes its update through random partitions.',
    'passed',
    { nodes: 2 },
    { faults: ['partition'] },
    (t) => {
      t.apply(statefulSet('db', 2))
      t.waitForReady()
      t.kubectl.setImage('statefulset/db', { db: 'nginx:1.27' })
      t.run('3m')
      t.eventually(
        'db is updated',
        (c) => c.statefulSet('db').updatedReplicas === 2 && c.statefulSet('db').readyReplicas === 2,
      )
    },
  ),

  {
    name: 'A model upgrades to a version that crashes after an hour.',
    expected: 'failed',
    run: () =>
      runModel({
        machine: release,
        setup: () => {
          const cluster = createCluster({ nodes: 1 })
          cluster.apply(deployment('worker', 1, { script: 'sleep infinity' }))
          cluster.waitForReady()
          return cluster
        },
        events: {
          UPGRADE: (c) => {
            c.apply(deployment('worker', 1, { script: 'sleep 3600; exit 1' }))
          },
        },
        states: { '*': (c) => c.deployment('worker').rolledOut },
        always: { 'the worker is available': (c) => c.deployment('worker').availableReplicas >= 1 },
      }),
  },
]
