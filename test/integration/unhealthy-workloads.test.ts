/** What controllers do about unready, failed and finished pods. The expected values are those of a real 1.34.3. */
import { expect, test } from 'vitest'
import { type EndpointSlice, isTerminating, type Job, type Pod } from '#protocol/objects'
import { createCluster } from '#runtime/cluster/create'

const base = createCluster({ nodes: 2, kubernetesVersion: '1.34' })
const CONTAINER = `name: c, image: 'busybox:1.36',
  command: [sh, -c, 'trap "sleep 2; exit 1" TERM; touch /tmp/ok; sleep 100000 & wait']`
const formatJob = (spec: string) => `{apiVersion: batch/v1, kind: Job, metadata: {name: task},
  spec: {${spec}, template: {spec: {restartPolicy: Never, containers: [{${CONTAINER}}]}}}}`

// A number is a deleted ordinal, and `+` joins pods that terminate together. Whenever the set is stuck, the next of
// the unready pods becomes ready.
test.each([
  ['OrderedReady', [0], 'ready 0, 3, 2, 1'],
  ['OrderedReady', [1], '3, 2, 1'],
  ['OrderedReady', [3], '3, 2, 1'],
  ['OrderedReady', [2, 3], 'ready 2, 3, 2, 1'],
  ['OrderedReady', [3, 2], 'ready 3, 3, 2, 1'],
  ['OrderedReady', [1, 3], 'ready 1, 3, 2, 1'],
  ['OrderedReady', [1, 2], '3, ready 1, 2, 1'],
  ['OrderedReady', [3, 0], 'ready 3, ready 0, 3, 2, 1'],
  ['OrderedReady', [1, 2, 3], 'ready 1, ready 2, 3, 2, 1'],
  ['Parallel', [0], '1+2+3'],
  ['Parallel', [2, 3], '1+2+3'],
  ['Parallel', [0, 1, 2, 3], '1+2+3'],
])('a StatefulSet with %s and the unready pods %j shrinks from 4 to 1: %s', (policy, unready, expected) => {
  const cluster = base.fork()
  cluster.apply(`{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db},
    spec: {replicas: 4, podManagementPolicy: ${policy}, selector: {matchLabels: {app: db}},
      template: {metadata: {labels: {app: db}}, spec: {containers: [{${CONTAINER},
        readinessProbe: {exec: {command: [cat, /tmp/ok]}, periodSeconds: 3, failureThreshold: 1}}]}}}}`)
  cluster.kubectl('rollout status statefulset/db')
  for (const ordinal of unready) cluster.exec(`db-${ordinal}`, 'rm /tmp/ok')
  cluster.run('5s')

  const steps: string[] = []
  const deleted = new Set<string>()
  const recordDeletions = () => {
    for (let second = 0; second < 15; second++) {
      cluster.run('1s')
      const terminating = cluster.get<Pod>('pods', { namespace: 'default' }).filter(isTerminating)
      const ordinals = terminating.map(({ metadata }) => metadata.name.slice(-1))
      if (ordinals.some((ordinal) => !deleted.has(ordinal))) steps.push(ordinals.join('+'))
      for (const ordinal of ordinals) deleted.add(ordinal)
    }
  }
  cluster.kubectl('scale statefulset/db --replicas=1')
  recordDeletions()
  for (const ordinal of unready) {
    if (deleted.size === 3) break
    steps.push(`ready ${ordinal}`)
    cluster.exec(`db-${ordinal}`, 'touch /tmp/ok')
    recordDeletions()
  }
  expect(steps.join(', ')).toBe(expected)
})

test('a Job replaces one of two pods after 10 s, although its status is refused until then', () => {
  const cluster = base.fork()
  const listPods = () => cluster.get<Pod>('pods', { namespace: 'default' }).filter((pod) => !isTerminating(pod))
  cluster.apply(formatJob('parallelism: 2'))
  cluster.run('15s')
  cluster.kubectl(`delete pod ${listPods()[0]?.metadata.name} --wait=false`)
  // The container takes 2 s to exit.
  cluster.run('10s')
  expect(listPods()).toHaveLength(1)
  cluster.run('3s')
  expect(listPods()).toHaveLength(2)
})

test('a Job whose pods are refused fails at its deadline, and not at its next retry', () => {
  const cluster = base.fork()
  const getReason = () => cluster.get<Job>('jobs', { namespace: 'default' })[0]?.status?.conditions?.[0]?.reason
  cluster.kubectl('create quota none --hard=pods=0')
  cluster.run('2s')
  cluster.apply(formatJob('activeDeadlineSeconds: 20'))
  cluster.run('18s')
  expect(getReason()).toBeUndefined()
  cluster.run('4s')
  expect(getReason()).toBe('DeadlineExceeded')
})

test('a finished pod stays an unready endpoint until its Service is synced again', () => {
  const cluster = base.fork()
  const listEndpoints = () =>
    cluster
      .get<EndpointSlice>('endpointslices', { namespace: 'default' })
      .flatMap(({ endpoints }) => endpoints ?? [])
      .filter(({ targetRef }) => targetRef?.name === 'p')
  cluster.kubectl('run p --image=busybox:1.36 --restart=Never -- sleep 10')
  cluster.kubectl('expose pod p --port=80')
  cluster.run('1m')
  expect(cluster.pod('p').object?.status?.phase).toBe('Succeeded')
  expect(listEndpoints()).toMatchObject([{ conditions: { ready: false } }])
  cluster.kubectl('label service p changed=true')
  cluster.run('2s')
  expect(listEndpoints()).toEqual([])
})
