import { expect, test } from 'vitest'
import { cpuSchedulerMachine } from '#machines/container/cpu/cpu-scheduler'
import { detectOverload, detectSlowdown } from '#machines/container/cpu/overload'
import { addJob, createRunQueue, type NodeCpu, planInterval, runQueues } from '#machines/container/cpu/run-queues'
import type { CpuSettings } from '#machines/container/cpu/types'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const settings: CpuSettings = {
  name: 'other',
  steadyMillis: 0,
  podUid: 'pod',
  requestMillis: 0,
  limitMillis: 0,
  podLimitMillis: 0,
  isSingleThreaded: false,
  isPaused: false,
}
type Container = Partial<CpuSettings> & { readonly jobsMs: readonly number[] }

function createNode(cores: number, containers: readonly Container[]): NodeCpu {
  let id = 0
  const queues = containers.map(({ jobsMs, ...own }, i) =>
    jobsMs.reduce(
      (queue, cpuMs) => addJob(queue, 'owner', id++, cpuMs),
      createRunQueue(`c${i}`, { ...settings, ...own }),
    ),
  )
  return { cores, queues, periods: {} }
}

test.each<[string, number, Container[], number[]]>([
  ['a request within the quota is not slowed', 4, [{ limitMillis: 100, jobsMs: [10] }], [10]],
  ['a request beyond the quota waits for the next period', 4, [{ limitMillis: 100, jobsMs: [11, 39] }], [101, 410]],
  ['the smallest quota is 1 ms', 4, [{ limitMillis: 1, jobsMs: [2] }], [101]],
  ['a request uses at most one core', 2, [{ jobsMs: [50, 50, 50] }], [50, 50, 100]],
  ['a program uses at most one core', 4, [{ isSingleThreaded: true, jobsMs: [50, 50] }], [50, 100]],
  ['two threads use up a quota together', 4, [{ limitMillis: 1_500, jobsMs: [80, 80] }], [105, 105]],
  ['a probe waits for a free thread', 2, [{ jobsMs: [30, 50, 0] }], [30, 50, 30]],
  [
    'CPU requests divide a node',
    1,
    [
      { requestMillis: 750, jobsMs: [30] },
      { requestMillis: 250, jobsMs: [30] },
    ],
    [40, 60],
  ],
  ['no CPU request is the minimum weight', 1, [{ requestMillis: 125, jobsMs: [640] }, { jobsMs: [1] }], [641, 65]],
  [
    'an unused share goes to the others',
    2,
    [{ jobsMs: [20, 20] }, { requestMillis: 1_900, jobsMs: [90] }],
    [40, 40, 90],
  ],
  [
    'an unused share goes to the others, whichever container comes first',
    2,
    [{ requestMillis: 1_900, jobsMs: [90] }, { jobsMs: [20, 20] }],
    [90, 40, 40],
  ],
  ['a thread that ends early leaves its share to the other', 2, [{ jobsMs: [10, 30] }, { jobsMs: [90] }], [20, 40, 90]],
  [
    'containers share the limit of their pod',
    4,
    [
      { podLimitMillis: 200, jobsMs: [15] },
      { podLimitMillis: 200, jobsMs: [15] },
    ],
    [105, 105],
  ],
  [
    'pods do not share their limits',
    4,
    [
      { podLimitMillis: 200, jobsMs: [15] },
      { podUid: 'b', podLimitMillis: 200, jobsMs: [15] },
    ],
    [15, 15],
  ],
  ['steady usage that fits slows nothing', 2, [{ jobsMs: [10] }, { steadyMillis: 1_000, jobsMs: [] }], [10]],
  ['steady usage takes no more than it needs', 1, [{ jobsMs: [40] }, { steadyMillis: 200, jobsMs: [] }], [50]],
  [
    'steady usage competes by weight',
    1,
    [
      { requestMillis: 250, jobsMs: [10] },
      { requestMillis: 750, steadyMillis: 4_000, jobsMs: [] },
    ],
    [40],
  ],
  [
    'a limit restrains steady usage',
    1,
    [{ jobsMs: [40] }, { limitMillis: 200, steadyMillis: 4_000, jobsMs: [] }],
    [50],
  ],
  ['paused steady usage takes nothing', 1, [{ jobsMs: [10] }, { isPaused: true, steadyMillis: 900, jobsMs: [] }], [10]],
  ['steady usage takes from its own quota', 4, [{ limitMillis: 100, steadyMillis: 20, jobsMs: [9] }], [101]],
  ['a request has the weight of one steady thread', 1, [{ steadyMillis: 3_000, jobsMs: [10] }], [40]],
  [
    'steady usage leaves a request its part of the quota',
    4,
    [{ limitMillis: 400, steadyMillis: 3_000, jobsMs: [11] }],
    [101],
  ],
  [
    'steady usage takes from the quota of its pod',
    4,
    [
      { podLimitMillis: 200, jobsMs: [11] },
      { podLimitMillis: 200, steadyMillis: 1_000, jobsMs: [] },
    ],
    [101],
  ],
  ['a paused container uses nothing', 1, [{ jobsMs: [10] }, { isPaused: true, jobsMs: [10] }], [10]],
])('%s', (_, cores, containers, endsMs) => {
  const hasEnded = (id: number, atMs: number) =>
    runQueues(createNode(cores, containers), atMs)[1].some((job) => job.id === id)
  expect(endsMs.map((endMs, id) => [hasEnded(id, endMs - 0.01), hasEnded(id, endMs)])).toEqual(
    endsMs.map(() => [false, true]),
  )
})

test('an interval lasts until the first job ends, at the speed of its own thread', () => {
  const [cpu] = runQueues(createNode(2, [{ jobsMs: [30, 50] }]), 0)
  expect(planInterval(cpu).durationMs).toBe(30)
})

test('a container that is paused in the middle of a job leaves its share to the others', () => {
  const [cpu] = runQueues(createNode(1, [{ jobsMs: [10] }, { jobsMs: [10] }]), 0)
  const queues = cpu.queues.map((queue, i) => ({ ...queue, isPaused: i === 0 }))
  const [, finished] = runQueues({ ...cpu, queues }, 10)
  expect(finished.map(({ id }) => id)).toEqual([1])
})

test.each<[Container[], string | undefined]>([
  [[{ jobsMs: [5_000] }], undefined],
  [[{ limitMillis: 100, jobsMs: [900] }], '1 request needs CPU, and its limit is 100m'],
  [[{ podLimitMillis: 100, jobsMs: [900] }], '1 request needs CPU, and the limit of its pod is 100m'],
  [[{ isSingleThreaded: true, jobsMs: [900, 1] }], '2 requests need CPU, and its program uses only one core'],
  [[{ jobsMs: [900, 900, 1] }], '3 requests need CPU, and it uses all cores of its node'],
  [
    [{ jobsMs: [900] }, { requestMillis: 1_000, jobsMs: [900, 900] }],
    '1 request needs CPU, and its share of the busy node is 4m, while other uses 1996m',
  ],
  [
    [
      { jobsMs: [900] },
      { requestMillis: 500, steadyMillis: 100, jobsMs: [] },
      { name: 'hog', requestMillis: 1_000, steadyMillis: 2_000, jobsMs: [] },
    ],
    '1 request needs CPU, and its share of the busy node is 4m, while hog uses 1896m',
  ],
  [
    [
      { podLimitMillis: 100, jobsMs: [900] },
      { podLimitMillis: 100, steadyMillis: 30, jobsMs: [] },
    ],
    '1 request needs CPU, and the limit of its pod is 100m, while other uses 30m',
  ],
  [
    [{ limitMillis: 100, steadyMillis: 30, jobsMs: [900] }],
    '1 request needs CPU besides a steady 30m, and its limit is 100m',
  ],
])('the overload of %j is: %s', (containers, reason) => {
  const detect = (atMs: number) => {
    const [cpu] = runQueues(createNode(2, containers), atMs)
    return cpu.queues.map((queue) => detectOverload(cpu, queue))[0]
  }
  expect([detect(499), detect(600)]).toEqual([undefined, reason])
})

const hog = { name: 'hog', podUid: 'hog', requestMillis: 1_900, steadyMillis: 2_000, jobsMs: [] }
const BUSY_NODE = 'its busy node, where hog uses the most CPU'

test.each<[Container[], string | undefined]>([
  [[{ limitMillis: 150, jobsMs: [15] }], undefined],
  [[{ limitMillis: 150, jobsMs: [16] }], 'its CPU limit of 150m'],
  [[{ limitMillis: 890, jobsMs: [100] }], undefined],
  [[{ limitMillis: 880, jobsMs: [100] }], 'its CPU limit of 880m'],
  [[{ limitMillis: 1_000, jobsMs: [20, 20] }], 'its CPU limit of 1000m'],
  [[{ podLimitMillis: 1_000, jobsMs: [20, 20] }], "its pod's CPU limit of 1000m"],
  [[{ limitMillis: 150, podLimitMillis: 900, jobsMs: [60] }], 'its CPU limit of 150m'],
  [[{ limitMillis: 150, podLimitMillis: 150, jobsMs: [60] }], "its pod's CPU limit of 150m"],
  [
    [
      { limitMillis: 400, podLimitMillis: 500, jobsMs: [35] },
      { podLimitMillis: 500, steadyMillis: 250, jobsMs: [] },
    ],
    "its pod's CPU limit of 500m",
  ],
  [[{ limitMillis: 500, requestMillis: 100, jobsMs: [60] }, hog], BUSY_NODE],
  [[{ limitMillis: 50, requestMillis: 100, jobsMs: [60] }, hog], `its CPU limit of 50m and ${BUSY_NODE}`],
  [
    [{ limitMillis: 1_000, isSingleThreaded: true, jobsMs: [200, 20] }],
    'earlier requests, which occupy its only thread',
  ],
  [[{ limitMillis: 2_000, jobsMs: [200, 200, 20] }], 'earlier requests, which occupy all cores of its node'],
])('the last request of %j is slowed by: %s', (containers, slowdown) => {
  const [cpu, finished] = runQueues(createNode(2, containers), 5_000)
  const [queue] = cpu.queues
  expect(finished.slice(-1).map((job) => queue && detectSlowdown(cpu, queue, job))).toEqual([slowdown])
})

const container = { from: 'container/node-1/a', at: 0 }
const startWork = () =>
  startMachine(cpuSchedulerMachine, { cores: 1 }, 'cpu-scheduler/node-1', { at: 0 })
    .on({ type: 'cpu.configure', containerId: 'a', settings }, container)
    .on({ type: 'cpu.enqueue', containerId: 'a', id: 7, cpuMs: 20 }, container)

test('reports finished work to its owner and to metrics-server', () => {
  const done = startWork().after('time until next change', { at: 20 })
  expect([startWork().state, done.state]).toEqual(['busy', 'idle'])
  expect(done.effectsOfType('send').map(({ event }) => event)).toEqual([
    { type: 'cpu.done', id: 7 },
    { type: 'container.cpuUsed', id: 'a', cpuMs: 20 },
  ])
})

test.each([
  { type: 'cpu.remove', containerId: 'a' },
  { type: 'peer.lost', address: container.from, reason: 'ended' },
])('$type drops the work of a container', (event) => {
  const { state, context } = startWork().on(event, container)
  expect([state, context.queues]).toEqual(['idle', []])
})

test('steady usage alone sets no timer', () => {
  const event = { type: 'cpu.configure', containerId: 'a', settings: { ...settings, steadyMillis: 4_000 } }
  expect(startMachine(cpuSchedulerMachine, { cores: 1 }).on(event, container).state).toBe('idle')
})

expectFullCoverage(cpuSchedulerMachine)
