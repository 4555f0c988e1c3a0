/** The indexes and caches of a trace must give the same answers as a search of the whole trace. */
import { beforeAll, expect, test } from 'vitest'
import { createSampleManifest } from '#cli/inspector/sample-manifest'
import type { Pod } from '#protocol/objects'
import { createCluster } from '#runtime/cluster/create'
import { describePodState } from '#runtime/cluster-state/queries/pod-state'
import { summarizeApplication } from '#runtime/inspection/application/application'
import { isSystemKey } from '#runtime/inspection/application/ownership'
import { findPodVersion } from '#runtime/inspection/application/pod-versions'
import { TraceRecorder } from '#runtime/inspection/recording/recorder'
import { summarizeHosts } from '#runtime/inspection/summaries/hosts'
import { parseRevision } from '#runtime/inspection/trace/objects'
import { ClusterTrace, type TraceChunk } from '#runtime/inspection/trace/trace'

const chunks: TraceChunk[] = []
const assemble = (parts: readonly TraceChunk[]) => parts.reduce((trace, part) => trace.append(part), new ClusterTrace())

/** Lists about 20 steps, from the first to the last. */
function sampleSteps({ steps }: ClusterTrace): number[] {
  const distance = Math.ceil(steps.length / 20)
  return [...steps.keys()].filter((step) => step % distance === 0 || step === steps.length - 1)
}

beforeAll(() => {
  const cluster = createCluster({ nodes: 2 })
  const recorder = new TraceRecorder(cluster)
  const actions = [
    () => cluster.apply(createSampleManifest(2)),
    () => cluster.faults.crash('kube-scheduler/cp-1'),
    () => cluster.kubectl('set image deployment/web web=nginx:1.28'),
  ]
  for (const act of actions) {
    act()
    cluster.run('30s')
    // The second chunk is empty, as when a live inspector polls a paused cluster.
    chunks.push(recorder.takeChunk(), recorder.takeChunk())
  }
})

test('each step has the details that its chunk gave it', () => {
  const trace = assemble(chunks)
  const details = trace.steps.map((_, step) => JSON.stringify(trace.getDetails(step)))
  expect(details).toEqual(chunks.flatMap((chunk) => chunk.details))
  expect([trace.getDetails(-1), trace.getDetails(trace.steps.length)]).toEqual([{}, {}])
})

test.each(['kube-scheduler/cp-1', 'kubelet/node-1', 'unknown'])('findActor agrees with a search for %s', (address) => {
  const trace = assemble(chunks)
  const first = trace.actors.findIndex((actor) => actor.address === address)
  for (const step of [-1, ...sampleSteps(trace)]) {
    const latest = trace.actors.findLastIndex((actor) => actor.address === address && actor.firstStep <= step)
    expect(trace.findActor(address, step)).toBe(Math.max(first, latest))
  }
})

test.each(['pods', 'pods/default', 'pod', 'nodes'])('listObjects agrees with a search for %s', (resource) => {
  const trace = assemble(chunks)
  const histories = [...trace.objects].filter(([key]) => key.startsWith(`${resource}/`))
  for (const step of sampleSteps(trace)) {
    const latest = histories.map(([, revisions]) => revisions.findLast((revision) => revision.step <= step))
    expect(trace.listObjects(resource, step)).toEqual(latest.filter((revision) => revision?.json !== undefined))
  }
})

test("a pod's summary describes its revision at the step", () => {
  const trace = assemble(chunks)
  for (const step of sampleSteps(trace)) {
    const expected = trace.listObjects('pods', step).map((revision) => ({
      key: revision.key,
      ...describePodState(parseRevision(revision) as Pod),
      isSystem: isSystemKey(revision.key),
      version: findPodVersion(trace, revision.key, step),
    }))
    expect(new Set(summarizeHosts(trace, step).flatMap(({ pods }) => pods))).toEqual(new Set(expected))
  }
})

test('a trace that was read while it grew has the summaries of one that is read for the first time', () => {
  const summarize = (trace: ClusterTrace, step: number) => [
    summarizeHosts(trace, step),
    summarizeApplication(trace, step),
  ]
  const growing = new ClusterTrace()
  for (const [i, chunk] of chunks.entries()) {
    growing.append(chunk)
    // The rollout in the last chunks gives a letter to the pods of the earlier ones.
    for (const step of sampleSteps(growing))
      expect(summarize(growing, step)).toEqual(summarize(assemble(chunks.slice(0, i + 1)), step))
  }
})
