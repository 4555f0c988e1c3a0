import { describe, expect, test } from 'vitest'
import { resolveFeatures } from '#api/versions/features'
import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { getObjectCondition } from '#runtime/cluster-state/queries/status-conditions'
import { SUMMARIZED_KINDS } from '#runtime/testing/engine/coverage/actual-status'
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

const LOSE_VOLUME = `patch pv data -p '{"spec": {"claimRef": {"name": "other", "uid": "other"}}}'`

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
  [
    'a claim',
    'persistentvolume-binder-controller',
    LOSE_VOLUME,
    (c) => c.get('pvc', 'data')?.status?.phase === 'Bound',
  ],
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
    expect(report(controller, command, asserting)).toMatch(new RegExp(`^INCONCLUSIVE  An assertion .*${problem}`))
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

test('an always is void after an outage that it has missed, although the controller has started again', () => {
  const check: ScenarioBody = (t) => {
    t.always('x', isAvailable)
    t.kubectl('uncordon node-1')
    t.run('20s')
    t.faults.start('deployment-controller')
  }
  expect(report('deployment-controller', remove('web'), check)).toContain(
    'INCONCLUSIVE  The `always` condition "x" read a status',
  )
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

test('a runUntil is void if it ends only because of a stale status', () => {
  const waiting = (check: Check, command?: string) => report('replicaset-controller', command, (t) => t.runUntil(check))
  expect(waiting(isAvailable, remove('web'))).toMatch(
    /^INCONCLUSIVE {2}The `runUntil` condition .* is true, but would be false/,
  )
  expect(waiting(isAvailable)).toBe('')
  expect(waiting(isFrozen, remove('web'))).toBe('')
  expect(waiting((c) => c.deployment('web').replicas < 2, remove('web'))).toBe('')
})

test.each<[string, string, Check]>([
  ['before', 'INCONCLUSIVE', (c) => c.statefulSet('db').pods.length === 1 && isAvailable(c)],
  // The status may only have been printed.
  ['after', 'WARN', (c) => isAvailable(c) && c.statefulSet('db').pods.length === 1],
])('the pods of another workload, read %s a stale status, do not excuse it', (_, level, check) => {
  expect(report('replicaset-controller', remove('web'), (t) => t.assert(check(t.cluster)))).toContain(
    `${level}  An assertion read a status`,
  )
  expect(report('replicaset-controller', remove('web'), (t) => t.eventually('x', check))).toContain('status is stale')
})

describe.each<[string, string, (cluster: Cluster) => number | undefined]>([
  ['a Service', 'endpointslice-controller', (c) => c.service('web').endpoints.length],
  [
    'an EndpointSlice',
    'endpointslice-controller',
    (c) => c.get('endpointslices', { labelSelector: 'kubernetes.io/service-name=web' })[0]?.endpoints?.length,
  ],
  ['Endpoints', 'endpoints-controller', (c) => c.get('endpoints', 'web')?.subsets?.[0]?.addresses?.length],
])('the addresses of %s', (_, controller, count) => {
  const reportAfter = (command: string, check: Check): string =>
    report(controller, undefined, (t) => {
      t.kubectl('uncordon node-1')
      t.kubectl(command)
      t.run('10s')
      t.eventually('x', check)
    })

  test('are stale after their pod has been replaced, although their number is right', () => {
    expect(reportAfter(remove('web'), (c) => count(c) === 1)).toContain('status is stale')
  })

  test('are trusted if those that still work are enough', () => {
    expect(reportAfter('scale deploy/web --replicas=2', (c) => (count(c) ?? 0) >= 1)).toBe('')
  })
})

test('Endpoints are not stale because the labels of their Service have changed', () => {
  const check: ScenarioBody = (t) => t.assert(t.get('endpoints', 'web')?.subsets?.length === 1)
  expect(report('endpoints-controller', 'label service web tier=front', check)).toBe('')
})

describe('an always that is evaluated many times between two writes', () => {
  /** Reads the clock, so that it is evaluated whenever time has passed. */
  const busy =
    (check: Check): Check =>
    (c) =>
      c.now >= 0 && check(c)

  test('is examined for a stale status once for each revision', () => {
    const evaluated: number[] = []
    const examined: number[] = []
    // Only an examination sees the actual number of replicas, which is 0.
    const logRevision: Check = (c) =>
      (c.deployment('web').replicas === 0 ? examined : evaluated).push(c.reader.readRevision) > 0
    const check: ScenarioBody = (t) => {
      const handle = t.always('x', busy(logRevision))
      t.run('10s')
      handle.stop()
    }
    report('replicaset-controller', remove('web'), check)
    expect(examined.length).toBeGreaterThan(1)
    expect(evaluated.length).toBeGreaterThan(2 * examined.length)
    // The end of the condition examines the last revision again.
    expect(examined).toEqual([...new Set(evaluated), evaluated.at(-1)])
  })

  test('is void after a status that becomes stale after earlier examinations, and is accurate again at the end', () => {
    const check: ScenarioBody = (t) => {
      t.always('x', busy(isAvailable))
      t.run('5s')
      t.kubectl(remove('web'))
      t.kubectl('uncordon node-1')
      t.run('10s')
      t.assert(t.deployment('web').activePods[0]?.ready)
    }
    expect(report('deployment-controller', undefined, check)).toContain(
      'INCONCLUSIVE  The `always` condition "x" read a status',
    )
  })
})

describe('the actual status agrees with the running controllers', () => {
  function compare({ reader, options, system }: Cluster, object: ApiObject) {
    const source = { reader, features: resolveFeatures(options), clockMs: system.options.epochMs + system.now }
    return SUMMARIZED_KINDS.get(object.kind)?.compare(object as never, source) ?? {}
  }

  /** Lists the fields that differ from their actual values, in the objects of every summarized kind. */
  const listDifferences = (cluster: Cluster): string[] =>
    [...SUMMARIZED_KINDS.keys()].flatMap((kind) => {
      const objects = cluster.reader.list(kind.toLowerCase())
      expect(objects, kind).not.toEqual([])
      return objects.flatMap((object) =>
        Object.entries(compare(cluster, object))
          .filter(([, { stored, actual }]) => stored !== actual)
          .map(([field, { actual }]) => `${kind}/${object.metadata.name} ${field}: ${JSON.stringify(actual)}`),
      )
    })

  const WORKLOADS = ['deploy/web', 'sts/db', 'ds/agent', 'rc/old']
  const patchAll = (spec: object): string[] => WORKLOADS.map((name) => `patch ${name} -p '${JSON.stringify({ spec })}'`)
  const STATES: readonly (readonly [string, readonly string[]])[] = [
    [
      'with more replicas, and budgets that depend on them or cannot be computed',
      [
        'create pdb share --selector=app=old --max-unavailable=50%',
        'create pdb unscalable --selector=app=agent --max-unavailable=1',
        'scale deploy/web rc/old sts/db --replicas=2',
        'create job manual --from=cronjob/report',
      ],
    ],
    ['with pods that are ready, but not yet available', patchAll({ minReadySeconds: 500 })],
    [
      'with pods that cannot finish terminating',
      [
        `patch pod db-1 -p '{"metadata": {"finalizers": ["example.com/hold"]}}'`,
        'delete pod db-1 --wait=false',
        'delete pods -l job-name=work --wait=false',
      ],
    ],
    [
      'during rollouts whose pods cannot be scheduled',
      ['cordon node-1', 'set image deploy/web sts/db ds/agent *=redis', remove('old')],
    ],
    ['with a suspended Job and a lost volume', [`patch job manual -p '{"spec": {"suspend": true}}'`, LOSE_VOLUME]],
  ]

  test('in each settled state', () => {
    const cluster = base.fork()
    expect(listDifferences(cluster)).toEqual([])
    for (const [state, commands] of STATES) {
      for (const command of commands) cluster.kubectl(command)
      cluster.run('40s')
      expect(listDifferences(cluster), state).toEqual([])
    }
  })

  test.each([
    ['disruption-controller', ['scale deploy/web --replicas=3'], 'pdb', 'web'],
    ['disruption-controller', ['scale rc/old --replicas=4'], 'pdb', 'share'],
    ['persistentvolume-controller', ['delete pvc data'], 'pv', 'data'],
    ['persistentvolume-binder-controller', [LOSE_VOLUME], 'pvc', 'data'],
    [
      'persistentvolume-binder-controller',
      ['delete pv data --wait=false', `patch pv data -p '{"metadata": {"finalizers": null}}'`],
      'pvc',
      'data',
    ],
  ])('in what %s writes when it starts again after %j', (controller, commands, resource, name) => {
    const cluster = base.fork()
    cluster.kubectl('create pdb share --selector=app=old --max-unavailable=1')
    cluster.run('1s')
    cluster.faults.stop(controller)
    for (const command of commands) cluster.kubectl(command)
    cluster.run('10s')
    const stale = cluster.reader.find(resource, name, 'default') as ApiObject & { status: object }
    const fields = Object.entries(compare(cluster, stale)).map(([field, { actual }]) => [field, actual])
    cluster.faults.start(controller)
    cluster.run('5s')
    const { status } = cluster.reader.find(resource, name, 'default') as typeof stale
    expect(stale.status).not.toMatchObject(Object.fromEntries(fields))
    expect(status).toMatchObject(Object.fromEntries(fields))
  })
})
