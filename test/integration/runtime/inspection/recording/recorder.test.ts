import { createInspector, type StatelyInspectionEvent } from '@statelyai/inspect'
import { expect, test } from 'vitest'
import { createSampleManifest } from '#cli/inspector/sample-manifest'
import { createCluster } from '#runtime/cluster/create'
import { listActiveStatePaths } from '#runtime/diagrams/statechart/model'
import { selectSequence } from '#runtime/inspection/pictures/sequence'
import { recordTrace, TraceRecorder } from '#runtime/inspection/recording/recorder'
import { summarizeHosts } from '#runtime/inspection/summaries/hosts'
import { getActorState } from '#runtime/inspection/trace/actor-state'
import { parseRevision } from '#runtime/inspection/trace/objects'
import { crd } from '#test/support/fixtures/manifest-check'

test.each([1, 3])('a one-pod Deployment is a short causal sequence with %i control planes', (controlPlanes) => {
  const cluster = createCluster({ nodes: 1, controlPlanes })
  const trace = recordTrace(cluster, () => {
    cluster.apply(createSampleManifest(1))
    cluster.run('15s')
  })
  const { lanes, messages } = selectSequence(trace, { object: 'deployment/web', messages: true })
  expect(lanes.join(' ')).toBe(
    'kubectl etcd kube-apiserver deployment-controller replicaset-controller kube-scheduler kubelet/node-1 containerd/node-1 container',
  )
  expect(messages.length).toBeLessThanOrEqual(60)
  expect(messages.map(({ label }) => label).join('\n')).toMatch(
    /^create deployments.*create replicasets.*create pods.*binding.*ADDED Pod.*PullImage.*StartContainer.*deployments\/status/s,
  )
  const hasHeartbeats = (background: boolean) =>
    selectSequence(trace, { messages: true, background, limit: Infinity }).messages.some(({ label }) =>
      /^Msg|leases/.test(label),
    )
  expect([hasHeartbeats(false), hasHeartbeats(true)]).toEqual([false, true])
  expect(selectSequence(trace, { object: 'deploy/web', messages: true, since: '8s' }).messages).toEqual(
    messages.filter(({ atMs }) => atMs >= 8_000),
  )
})

test('after faults, the trace agrees with the cluster on actors, states, timers and objects', () => {
  const cluster = createCluster({ nodes: 2 })
  const trace = recordTrace(cluster, () => {
    cluster.apply(createSampleManifest(3))
    cluster.run('10s')
    cluster.faults.crash('kube-scheduler/cp-1')
    cluster.kubectl.scale('deployment/web', 2)
    cluster.run('30s')
    cluster.faults.powerOff('node-2')
  })
  const last = trace.steps.length - 1
  const traced = trace.listRunningActors(last).map((id) => [
    trace.actors[id]?.address,
    [
      trace.getStates(id, last),
      getActorState(trace, id, last)
        .timers.map(({ key }) => key)
        .sort(),
    ],
  ])
  const actual = [...cluster.system.internals.actors].map(([address, { snapshot, timers }]) => [
    address,
    [listActiveStatePaths(snapshot.value), timers.map(({ key }) => key).sort()],
  ])
  expect(Object.fromEntries(traced)).toEqual(Object.fromEntries(actual))
  expect(new Set(trace.listObjects('pods', last).map(parseRevision))).toEqual(new Set(cluster.get('pods')))
  expect(getActorState(trace, trace.findActor('etcd/cp-1', last), last).context).toHaveProperty(
    'replica.store.revision',
    cluster.revision,
  )
  const getKubelet = (step: number) =>
    summarizeHosts(trace, step)
      .flatMap(({ processes }) => processes)
      .find(({ address }) => address === 'kubelet/node-2')
  expect([getKubelet(last - 1)?.health, getKubelet(last)?.health]).toEqual(['healthy', 'stopped'])
})

test('a trace contains no Secret value or token, even when a container prints it', () => {
  const cluster = createCluster({ nodes: 1 })
  const recorder = new TraceRecorder(cluster)
  const passwords = ['first-hunter2', 'second-"hunter2']
  for (const password of passwords) {
    cluster.apply(`
{ apiVersion: v1, kind: Secret, metadata: { name: db, annotations: { original: old-hunter2 } }, stringData: { USER: default, PASSWORD: '${password}' } }
---
{ apiVersion: v1, kind: Secret, type: kubernetes.io/service-account-token, metadata: { name: sa, annotations: { kubernetes.io/service-account.name: default } } }
---
apiVersion: v1
kind: Pod
metadata: { name: leak }
spec:
  containers:
    - { name: leak, image: busybox, envFrom: [{ secretRef: { name: db } }], command: [sh, -c, 'echo is $PASSWORD; echo is $PASSWORD > /dev/termination-log; exit 1'] }
`)
    cluster.run('40s')
  }
  expect(JSON.stringify(cluster.get('pods'))).toContain('hunter2')
  const text = JSON.stringify(recorder.takeChunk())
  expect(text.includes('<Pod default/leak @')).toBe(true)
  for (const secret of ['hunter2', ...passwords.map((password) => btoa(password)), 'eyJhbGci', btoa('eyJhbG')])
    expect(text.includes(secret) && text.slice(text.indexOf(secret) - 200, text.indexOf(secret) + 20)).toBe(false)
})

test('the Stately inspector receives running and new actors with their context', async () => {
  const events: StatelyInspectionEvent[] = []
  const { inspect } = createInspector({ send: (event) => void events.push(event) })
  const cluster = createCluster({ nodes: 1, inspect })
  const running = cluster.system.addresses
  cluster.apply(createSampleManifest(1))
  cluster.run('100ms')
  const address = 'deployment-controller/cp-1/default/web'
  await expect
    .poll(() => events.find(({ type, sessionId }) => type === '@xstate.snapshot' && sessionId === address), {
      timeout: 60_000,
    })
    .toMatchObject({ snapshot: { context: { key: 'default/web' } } })
  const actors = events.filter((event) => event.type === '@xstate.actor')
  expect(actors.map(({ sessionId }) => sessionId)).toEqual(expect.arrayContaining([...running]))
  expect(actors.find(({ sessionId }) => sessionId === address)).toMatchObject({
    parentId: 'deployment-controller/cp-1',
    definition: expect.stringContaining('"id":"deployment"'),
  })
})

test('a trace with a CustomResourceDefinition can be written as JSON', () => {
  const cluster = createCluster({ nodes: 0 })
  const trace = recordTrace(cluster, () => void cluster.apply(crd))
  expect(JSON.stringify([...trace.resources.values()])).toContain('CustomResourceDefinition')
})
