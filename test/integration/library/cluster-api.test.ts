import { filter, take } from 'rxjs'
import { expect, expectTypeOf, test } from 'vitest'
import { createCluster, type Pod } from '#runtime/public-api/index'

const template = (app: string) => ({
  metadata: { labels: { app } },
  spec: { containers: [{ name: 'c', image: 'busybox', command: ['sh', '-c', 'echo started; sleep 9999'] }] },
})
const workload = (kind: string, name: string) => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name },
  spec: { selector: { matchLabels: { app: name } }, template: template(name) },
})
const base = createCluster({ nodes: 1, controlPlanes: 3 })

test.each([
  ['deployment', 'Deployment'],
  ['statefulSet', 'StatefulSet'],
  ['daemonSet', 'DaemonSet'],
] as const)('%s gives plain numbers, pods and an actor', (view, kind) => {
  const cluster = base.fork()
  expect(cluster[view]('web')).toMatchObject({
    availableReplicas: 0,
    replicas: 0,
    available: false,
    rolledOut: false,
    pods: [],
  })
  cluster.apply(workload(kind, 'web'))
  expect(cluster[view]('web')).toMatchObject({ availableReplicas: 0, available: false })
  cluster.runUntil((c) => c[view]('web').rolledOut)
  expect(cluster[view]('web')).toMatchObject({
    desiredReplicas: 1,
    readyReplicas: 1,
    updatedReplicas: 1,
    pods: [{ object: { kind: 'Pod' } }],
  })
  expect(cluster[view]('web').actor.getSnapshot().status).toBe('active')
})

test("a Deployment's actor follows the leader", () => {
  const cluster = base.fork()
  const { actor } = cluster.deployment('web')
  const hosts = new Set<string>()
  const subscribe = () => actor.subscribe((snapshot) => snapshot.matches('rolling') && hosts.add(actor.host))
  subscribe()
  cluster.apply(workload('Deployment', 'web'))
  cluster.run('20s')
  cluster.faults.stop(`kube-controller-manager/${actor.host}`)
  cluster.runUntil(() => !hosts.has(actor.host) && actor.getSnapshot().status === 'active')
  subscribe()
  cluster.kubectl.rolloutRestart('deployment/web')
  cluster.runUntil(() => hosts.size === 2)
})

test('exec, logs, events, watch$, trace$ and rewind', () => {
  const cluster = base.fork()
  const changes: string[] = []
  const receivers: string[] = []
  cluster.watch$('pods').subscribe(({ type, object }) => changes.push(`${type} ${object.status?.phase}`))
  cluster.trace$
    .pipe(
      filter(({ machine }) => machine === 'pod-worker'),
      take(1),
    )
    .subscribe(({ to }) => receivers.push(to))
  cluster.apply(workload('StatefulSet', 'db'))
  cluster.run('20s')
  expect(receivers).toEqual([cluster.pod('db-0').actor.id])
  expect(cluster.logs('sts/db')).toBe('started\n')
  expect(cluster.exec('db-0', 'hostname; exit 3')).toEqual({ exitCode: 3, stdout: 'db-0\n', stderr: '' })
  expect(() => cluster.logs('db-0', { container: 'other' })).toThrow(/other is not valid/)
  expect(cluster.events('pod/db-0').map(({ reason }) => reason)).toEqual([
    'Scheduled',
    'Pulling',
    'Pulled',
    'Created',
    'Started',
  ])
  cluster.run('1s')
  const [then, pods] = [cluster.now, cluster.get('pods')]
  cluster.kubectl.patch('sts/db', { spec: { replicas: 0 } })
  cluster.run('1m')
  expect([changes[0], changes.at(-1)]).toEqual(['ADDED Pending', 'DELETED Failed'])
  expect(cluster.rewind(then).get('pods')).toEqual(pods)
  expect(cluster.get('pods')).toEqual([])
  expect(() => cluster.rewind('1h')).toThrow(/out of range/)
})

test('TypeScript checks manifests and durations', () => {
  const cluster = base.fork()
  const metadata = { name: 'a' }
  expectTypeOf(cluster.get('pods')).toEqualTypeOf<(Pod & Required<Pick<Pod, 'spec' | 'status'>>)[]>()
  cluster.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { a: 'b' } })
  for (const duration of ['5ms', '1.5s', '0h0m1s'] as const) cluster.run(duration)
  // @ts-expect-error Unknown field.
  expect(() => cluster.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata, date: {} })).toThrow(/unknown field/)
  // @ts-expect-error Wrong type.
  expect(() => cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers: 1 } })).toThrow(
    /containers/,
  )
  // @ts-expect-error Unknown unit.
  expect(() => cluster.run('5 minutes')).toThrow(/not a valid duration/)
})
