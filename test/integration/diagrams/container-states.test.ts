/** The pictures of containers and finished pods agree with what a kubelet reports. */
import { expect, test } from 'vitest'
import { initialTransition, transition } from 'xstate'
import type { core, Pod } from '#protocol/objects'
import { createCluster } from '#runtime/cluster/create'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import { summarizeObject } from '#runtime/inspection/application/ownership'
import { containerLifecycleMachine as machine } from '#runtime/inspection/lifecycle/machines'
import { listPodLanes } from '#runtime/inspection/pictures/object-lanes'
import { selectSequence } from '#runtime/inspection/pictures/sequence'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { summarizeHosts } from '#runtime/inspection/summaries/hosts'
import { parseRevision } from '#runtime/inspection/trace/objects'

const container = (image: string, fields = {}) => ({ name: image, image, ...fields })
const SPECS = {
  succeeds: { restartPolicy: 'Never', containers: [container('short')] },
  staggered: { restartPolicy: 'OnFailure', containers: [container('short'), container('long')] },
  sidecar: {
    restartPolicy: 'Never',
    initContainers: [container('nginx', { restartPolicy: 'Always' })],
    containers: [container('short')],
  },
  'sidecar-fails': {
    restartPolicy: 'Never',
    initContainers: [container('failing-later', { restartPolicy: 'Always' })],
    containers: [container('short'), container('nginx')],
  },
  deleted: { restartPolicy: 'Never', containers: [container('short'), container('nginx')] },
  fails: { restartPolicy: 'Never', containers: [container('short'), container('broken')] },
  crashes: { containers: [container('broken')] },
  restarts: { containers: [container('short')] },
  leaks: {
    containers: [
      container('busybox', {
        command: ['sh', '-c', 'sleep 5; tail /dev/zero'],
        resources: { limits: { memory: '64Mi' } },
      }),
    ],
  },
  unpulled: { containers: [container('private')] },
  unconfigured: { containers: [container('nginx', { envFrom: [{ configMapRef: { name: 'late' } }] })] },
}
const cluster = createCluster({
  nodes: 1,
  images: [
    { image: 'short', exitAfter: '20s' },
    { image: 'long', exitAfter: '40s' },
    { image: 'broken', exitAfter: '5s', exitCode: 1 },
    { image: 'failing-later', exitAfter: '1m40s', exitCode: 1 },
    { image: 'private', pull: 'denied' },
  ],
})
const trace = recordTrace(cluster, () => {
  for (const [name, spec] of Object.entries(SPECS))
    cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec })
  cluster.run('90s')
  cluster.kubectl('create configmap late')
  cluster.run('4m')
  cluster.kubectl('delete pod succeeds deleted')
})
const listRevisions = (name: string) => trace.objects.get(`pods/default/${name}`)?.filter(({ json }) => json) ?? []

function toStatePath({ waiting, terminated }: core.ContainerState): string {
  if (waiting !== undefined) return `Waiting.${waiting.reason?.replace('PodInitializing', 'ContainerCreating')}`
  return terminated === undefined ? 'Running' : `Terminated.${terminated.reason}`
}

test('containers take every transition of container-lifecycle, and no other', () => {
  const taken = new Set<string>()
  for (const name of Object.keys(SPECS)) {
    let [snapshot] = initialTransition(machine)
    for (const revision of listRevisions(name)) {
      const state = (parseRevision(revision) as Pod).status?.containerStatuses?.[0]?.state
      if (state === undefined) continue
      const path = toStatePath(state) as never
      if (snapshot.matches(path)) continue
      const type =
        machine.events.find((each) => transition(machine, snapshot, { type: each })[0].matches(path)) ??
        expect.unreachable(`${name} went from ${JSON.stringify(snapshot.value)} to ${path}`)
      taken.add(type)
      snapshot = transition(machine, snapshot, { type })[0]
    }
  }
  expect([...taken].sort()).toEqual(
    describeStatechart(machine)
      .transitions.map(({ trigger }) => trigger)
      .sort(),
  )
})

test.each([
  ['succeeds', false],
  ['staggered', false],
  ['sidecar', false],
  ['fails', true],
  ['restarts', true],
])('whether each view shows the pod "%s" as failing is %s', (name, isFailing) => {
  const afterExit = listRevisions(name).filter((revision) =>
    (parseRevision(revision) as Pod).status?.containerStatuses?.some(({ state }) => state?.terminated),
  )
  const onMap = afterExit.flatMap(({ key, step }) =>
    summarizeHosts(trace, step).flatMap(({ pods }) => pods.filter((pod) => pod.key === key)),
  )
  const lane = listPodLanes(trace).find(({ label }) => label === name)
  expect(afterExit).not.toEqual([])
  expect({
    timeline: lane?.segments.some(({ tone }) => tone === 'failed'),
    objects: afterExit.some((revision) => !summarizeObject(trace, revision, revision.step).isHealthy),
    sequence: selectSequence(trace, { object: `pod/${name}` }).messages.some(({ isFailure }) => isFailure),
  }).toEqual({ timeline: isFailing, objects: isFailing, sequence: isFailing })
  if (!isFailing) expect(onMap.filter(({ severity }) => severity !== 'completed')).toEqual([])
})

test.each([
  ['sidecar-fails', (pod: Pod) => pod.status?.initContainerStatuses?.[0]?.state?.terminated],
  ['deleted', (pod: Pod) => pod.metadata.deletionTimestamp],
])('a container that has completed does not hide what happens to the pod "%s"', (name, findTrouble) => {
  const revisions = listRevisions(name)
  const start = revisions.findIndex((revision) => findTrouble(parseRevision(revision) as Pod))
  const summaries = revisions.map((revision) => summarizeObject(trace, revision, revision.step))
  expect(summaries[start - 1]).toMatchObject({ text: 'NotReady (partly completed)', isHealthy: true })
  expect(summaries[start]?.isHealthy).toBe(false)
})
