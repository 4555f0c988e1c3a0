import { expect, test } from 'vitest'
import {
  createKwokPodStageQueue,
  dequeueKwokPodStage,
  enqueueKwokPodStage,
  type KwokPodStageQueue,
  removePodFromKwokStageQueue,
  requeueKwokPodStage,
} from '#machines/addons/kwok/stage-queue'
import { makeKwokPod } from './fixtures.ts'

const NODE_NETWORK = { hostIP: '192.168.0.5', podCIDR: undefined }
const empty = (): KwokPodStageQueue => {
  const jobs = createKwokPodStageQueue('10.0.0.1/24')
  return { ...jobs, managedNodes: jobs.managedNodes.set('kwok-node-0', NODE_NETWORK) }
}
const next = (jobs: KwokPodStageQueue) => {
  const result = dequeueKwokPodStage(jobs, 0)
  if (result === undefined) throw new Error('Expected a queued stage, but the queue is empty')
  return result
}
const getPodIp = (status: object | undefined) => (status as { podIP: string }).podIP

test('dequeues pods in arrival order and allocates sequential IPs', () => {
  const [first, rest] = next(enqueueKwokPodStage(enqueueKwokPodStage(empty(), makeKwokPod('b')), makeKwokPod('a')))
  const [second, none] = next(rest)
  expect([first.key, second.key]).toEqual(['default/b', 'default/a'])
  expect([getPodIp(first.status), getPodIp(second.status)]).toEqual(['10.0.0.1', '10.0.0.2'])
  expect(dequeueKwokPodStage(none, 0)).toBeUndefined()
})

test('a newer pod version replaces the pending job, and the same version is not queued twice', () => {
  const newer = makeKwokPod('a', { metadata: { resourceVersion: '2', deletionTimestamp: 'now' } })
  const waiting = enqueueKwokPodStage(empty(), makeKwokPod('a'))
  expect(enqueueKwokPodStage(waiting, makeKwokPod('a'))).toBe(waiting)
  const [due, rest] = next(enqueueKwokPodStage(waiting, newer))
  expect(due.stage).toBe('pod-delete')
  expect(dequeueKwokPodStage(rest, 0)).toBeUndefined()
})

test('reuses a released IP for the next pod', () => {
  const [, inFlight] = next(enqueueKwokPodStage(empty(), makeKwokPod('a')))
  const ran = makeKwokPod('a', { status: { podIP: '10.0.0.1' } })
  const [due] = next(enqueueKwokPodStage(removePodFromKwokStageQueue(inFlight, ran), makeKwokPod('b')))
  expect(getPodIp(due.status)).toBe('10.0.0.1')
})

test('a hostNetwork pod gets the node IP and none from the pool', () => {
  const host = makeKwokPod('a', { spec: { hostNetwork: true } })
  const [due, rest] = next(enqueueKwokPodStage(empty(), host))
  expect(getPodIp(due.status)).toBe('192.168.0.5')
  expect(
    removePodFromKwokStageQueue(
      rest,
      makeKwokPod('a', { spec: { hostNetwork: true }, status: { podIP: '192.168.0.5' } }),
    ).pools.size,
  ).toBe(0)
})

test('reserves the existing IP of a Job pod', () => {
  const metadata = { ownerReferences: [{ kind: 'Job' }] }
  const ran = makeKwokPod('job', { metadata, status: { phase: 'Running', podIP: '10.0.0.1' } })
  const [due, rest] = next(enqueueKwokPodStage(empty(), ran))
  expect(due.stage).toBe('pod-complete')
  expect(getPodIp(next(enqueueKwokPodStage(rest, makeKwokPod('a')))[0].status)).toBe('10.0.0.2')
})

test('skips pods on a node that is no longer managed', () => {
  const waiting = enqueueKwokPodStage(empty(), makeKwokPod('a'))
  const withoutNode = { ...waiting, managedNodes: waiting.managedNodes.delete('kwok-node-0') }
  expect(dequeueKwokPodStage(withoutNode, 0)).toBeUndefined()
  expect(removePodFromKwokStageQueue(withoutNode, makeKwokPod('a'))).toBe(withoutNode)
  expect(enqueueKwokPodStage(withoutNode, makeKwokPod('b'))).toBe(withoutNode)
})

test('requeues a failed job unless a newer one is pending', () => {
  const job = { pod: makeKwokPod('a'), stage: 'pod-ready', retries: 1 } as const
  expect(requeueKwokPodStage(empty(), 'default/a', job).jobs.get('default/a')).toBe(job)
  const newer = enqueueKwokPodStage(empty(), makeKwokPod('a', { metadata: { resourceVersion: '2' } }))
  expect(requeueKwokPodStage(newer, 'default/a', job)).toBe(newer)
})
