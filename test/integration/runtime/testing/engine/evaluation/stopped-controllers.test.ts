import { describe, expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { getObjectCondition } from '#runtime/cluster-state/queries/status-conditions'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { webDeployment } from '../fixtures.ts'

const workload = (kind: string, name: string): string =>
  webDeployment().replace('Deployment', kind).replace('replicas: 1,', '').replaceAll('web', name)

const base = createCluster({ nodes: 1, images: [{ image: 'worker', exitAfter: '1h' }] })
base.apply(webDeployment())
base.apply(workload('StatefulSet', 'db'))
base.apply(workload('DaemonSet', 'agent'))
base.apply(
  workload('ReplicationController', 'old').replace('apps/v1', 'v1').replace('{matchLabels: {app: old}}', '{app: old}'),
)
base.apply(
  '{apiVersion: v1, kind: PersistentVolume, metadata: {name: data}, spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /data}}}',
)
base.apply(
  '{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, spec: {storageClassName: "", accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}',
)
for (const command of [
  'expose deployment web --port=80',
  'create pdb web --selector=app=web --min-available=1',
  'autoscale statefulset db --max=3',
  'create quota all --hard=pods=20',
  'create job work --image=worker',
  'create cronjob report --image=worker --schedule="1 0 * * *"',
])
  base.kubectl(command)
base.run('100s')

type Check = (cluster: Cluster) => boolean
const isAvailable: Check = (c) => c.deployment('web').available
const remove = (app: string): string => `delete pods -l app=${app} --force`

/** Stops a controller, runs the command on a node that takes no new pod, and checks two seconds later. */
function report(controller: string, command: string | undefined, check: ScenarioBody): string {
  const body: ScenarioBody = (t) => {
    t.faults.stop(controller)
    t.kubectl('cordon node-1')
    if (command !== undefined) t.kubectl(command)
    t.run('2s')
    check(t)
  }
  const options = { cluster: base.fork(), lookAhead: 0, stableFor: '2s', within: '3s' } as const
  return formatDiagnostics(runScenario(scenario('test', {}, body), options))
}

describe.each<[string, string, string, Check]>([
  ['a Deployment', 'replicaset-controller', remove('web'), isAvailable],
  ['a Deployment with a Pending pod', 'deployment-controller', remove('web'), isAvailable],
  [
    'a status condition',
    'deployment-controller',
    remove('web'),
    (c) => getObjectCondition(c.deployment('web'), 'Available')?.status === 'True',
  ],
  [
    'updated replicas',
    'deployment-controller',
    'set image deploy/web web=redis',
    (c) => c.deployment('web').updatedReplicas === 1,
  ],
  ['a list', 'replicaset-controller', remove('web'), (c) => c.get('rs').some(({ status }) => status?.replicas === 1)],
  [
    'a ReplicationController',
    'replicationcontroller-controller',
    remove('old'),
    (c) => c.get('rc', 'old')?.status?.readyReplicas === 1,
  ],
  ['a StatefulSet', 'statefulset-controller', remove('db'), (c) => c.statefulSet('db').rolledOut],
  ['a DaemonSet', 'daemonset-controller', remove('agent'), (c) => c.daemonSet('agent').rolledOut],
  ['a Job', 'job-controller', 'delete pods -l job-name=work --wait=false', (c) => c.job('work').active === 1],
  ['a CronJob', 'cronjob-controller', 'delete jobs --all --wait=false', (c) => c.cronJob('report').active === 1],
  ['a budget', 'disruption-controller', remove('web'), (c) => c.get('pdb', 'web')?.status?.currentHealthy === 1],
  [
    'an autoscaler',
    'horizontal-pod-autoscaler-controller',
    'scale sts/db --replicas=2',
    (c) => c.get('hpa', 'db')?.status?.currentReplicas === 1,
  ],
  [
    'a quota',
    'resourcequota-controller',
    'scale sts/db --replicas=0',
    (c) => c.get('quota', 'all')?.status?.used?.['pods'] === '6',
  ],
  ['a Service', 'endpointslice-controller', remove('web'), (c) => c.service('web').endpoints.length === 1],
  [
    'an EndpointSlice',
    'endpointslice-controller',
    remove('web'),
    (c) => c.get('endpointslices', { namespace: 'default' }).every(({ endpoints }) => endpoints?.length === 1),
  ],
  ['Endpoints', 'endpoints-controller', remove('web'), (c) => c.get('endpoints', 'web')?.subsets?.length === 1],
  ['a volume', 'persistentvolume-controller', 'delete pvc data', (c) => c.get('pv', 'data')?.status?.phase === 'Bound'],
])('%s without %s', (_, controller, command, check) => {
  const asserting: ScenarioBody = (t) => t.assert(check(t.cluster))
  const waiting: ScenarioBody = (t) => t.eventually('x', check)

  test('is trusted while it is accurate', () => {
    const both: ScenarioBody = (t) => {
      waiting(t)
      asserting(t)
    }
    expect(report(controller, undefined, both)).toBe('')
  })

  test('is stale once it is wrong', () => {
    const problem = `${controller} is not running, so the status is stale`
    expect(report(controller, command, asserting)).toMatch(new RegExp(`An assertion .*${problem}.*\\[stale-status]`))
    expect(report(controller, command, waiting)).toContain(`eventually: x (${problem}`)
  })
})

test('a stopped controller manager makes a wrong status stale at once', () => {
  expect(report('controller-manager', remove('web'), (t) => t.assert(isAvailable(t.cluster)))).toContain(
    '`available` of Deployment/default/web is true, but would be false',
  )
})

test('an accurate status is trusted however long its controller is stopped', () => {
  const check: ScenarioBody = (t) => {
    t.always('a', isAvailable)
    t.run('1m')
    t.eventually('e', isAvailable, { stableFor: '1m' })
  }
  expect(report('replicaset-controller', undefined, check)).toBe('')
})

test('an always is warned of an outage that it has missed, although the controller has started again', () => {
  const check: ScenarioBody = (t) => {
    t.always('x', isAvailable)
    t.kubectl('uncordon node-1')
    t.run('20s')
    t.faults.start('deployment-controller')
  }
  expect(report('deployment-controller', remove('web'), check)).toContain('[stale-status:x]')
})

test('an eventually waits until the status is accurate again', () => {
  const check: ScenarioBody = (t) => {
    t.kubectl('uncordon node-1')
    t.eventually('x', isAvailable, { within: '1m', stableFor: 0 })
    t.assert(t.deployment('web').activePods[0]?.ready)
  }
  expect(report('deployment-controller', remove('web'), check)).toBe('')
})

const isFrozen: Check = (c) => isAvailable(c) && c.deployment('web').pods.length === 0

test.each<[string, string, ScenarioBody]>([
  ['another controller is stopped', 'job-controller', (t) => t.assert(!isAvailable(t.cluster))],
  ['an assertion compares the status with the pods', 'replicaset-controller', (t) => t.assert(isFrozen(t.cluster))],
  ['a condition compares the status with the pods', 'replicaset-controller', (t) => t.eventually('x', isFrozen)],
  ['only the spec is read', 'replicaset-controller', (t) => t.assert(t.get('deploy', 'web')?.spec.replicas === 1)],
  ['the field is accurate', 'deployment-controller', (t) => t.assert(t.deployment('web').replicas === 1)],
  [
    'the actual value would do as well',
    'replicaset-controller',
    (t) => t.eventually('x', (c) => c.deployment('web').replicas < 2),
  ],
])('a test is quiet if %s', (_, controller, check) => {
  expect(report(controller, remove('web'), check)).toBe('')
})
