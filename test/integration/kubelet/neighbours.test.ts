/** What one container's declared usage does to the others on a node of 4 cores and 8Gi. */
import { expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createSingleNodeCluster, getPodStatus, listEvents, makeSleepingPod } from './helpers.ts'

const ONCE = { restartPolicy: 'Never' } as const
const explain = (cluster: Cluster, name: string) =>
  cluster
    .why(`pod/${name}`)
    .lines.map(({ text }) => text)
    .join('\n')
const listKilled = (cluster: Cluster) =>
  ['api', 'agent'].filter((name) => {
    const { state, lastState } = getPodStatus(cluster, name).containerStatuses?.[0] ?? {}
    const exit = state?.terminated ?? lastState?.terminated
    return exit?.reason === 'OOMKilled' && exit.exitCode === 137
  })

function deployInTurn(...pods: ReturnType<typeof makeSleepingPod>[]): Cluster {
  const cluster = createSingleNodeCluster()
  for (const pod of pods) {
    cluster.apply([pod])
    cluster.run('20s')
  }
  return cluster
}

const REQUESTED = { resources: { requests: { memory: '5Gi' } } }

test.each([
  [{}, {}, 'api', 'agent needed 6Gi', false],
  [REQUESTED, {}, 'agent', 'api needed 4Gi', false],
  [REQUESTED, { priorityClassName: 'system-node-critical' }, 'api', 'agent needed 6Gi', true],
])(
  'of an api with %j and an agent with %j, the kernel kills the %s',
  (container, spec, victim, neighbour, isAssumed) => {
    const cluster = deployInTurn(
      makeSleepingPod('api', container, ONCE, 'memory: 4Gi'),
      makeSleepingPod('agent', {}, { ...ONCE, ...spec }, 'memory: 6Gi'),
    )
    expect(listKilled(cluster)).toEqual([victim])
    expect(listEvents(cluster, 'SystemOOM')).toMatchObject([{ type: 'Warning', involvedObject: { name: 'node-1' } }])
    expect(listEvents(cluster, 'Evicted')).toEqual([])
    expect(explain(cluster, victim)).toContain(`ran out of memory while container c of Pod default/${neighbour}`)
    expect(cluster.assumptions.some(({ feature }) => feature === 'oom-victim')).toBe(isAssumed)
  },
)

test.each([
  ['15s', [], 1],
  ['10ms', ['api'], 0],
] as const)('growth by 60Mi every %s kills %j and evicts %i pods', (interval, killed, evictions) => {
  const cluster = deployInTurn(
    makeSleepingPod('api', {}, ONCE, 'memory: 5Gi'),
    makeSleepingPod('agent', {}, ONCE, 'memory: 2900Mi'),
  )
  cluster.run('3s')
  for (let i = 0; i < 4; i++) {
    cluster.faults.inject({ kind: 'consume-memory', pods: 'pod/agent', quantity: '60Mi' })
    cluster.run(interval)
  }
  cluster.run('20s')
  expect([listKilled(cluster), listEvents(cluster, 'Evicted').length]).toEqual([killed, evictions])
})

test('what the host used before the first container counts, and is blamed', () => {
  const cluster = createSingleNodeCluster()
  cluster.faults.inject({ kind: 'consume-memory', host: 'node-1', quantity: '7Gi' })
  cluster.apply([makeSleepingPod('api', {}, {}, 'memory: 2Gi')])
  cluster.run('8s')
  expect(explain(cluster, 'api')).toMatch(/fault: consume 7Gi.*processes outside pods needed 7Gi/s)
})

const createServer = (cpu: string) =>
  makeSleepingPod(
    'api',
    { image: 'nginx', command: ['nginx'], resources: { requests: { cpu } } },
    {},
    'cpuPerRequest: 50ms',
  )
const getUrl = (cluster: Cluster) => `http://${getPodStatus(cluster, 'api').podIP}`
const timeRequest = (cluster: Cluster) => cluster.request(getUrl(cluster), { timeout: '1m' }).durationMs

test.each([
  ['125m', {}, 200],
  ['125m', { cpu: '3' }, 50],
  ['1', {}, 50],
])('with a request of %s, beside stress with the limits %j, a response takes %i ms', (cpu, limits, durationMs) => {
  const command = ['stress', '--cpu', '8', '--timeout', '60s']
  const stress = { image: 'polinux/stress', command, resources: { requests: { cpu: '1875m' }, limits } }
  const cluster = deployInTurn(makeSleepingPod('agent', stress, ONCE), createServer(cpu))
  expect(timeRequest(cluster)).toBeCloseTo(durationMs, -1)
  cluster.run('30s')
  expect(timeRequest(cluster)).toBeCloseTo(50, -1)
})

test.each(['stress --cpu 4', 'stress-ng --vm 4'])('`%s` in a shell goes on slowing its neighbour', (script) => {
  const stress = { image: 'shop/tools', command: ['sh', '-c', script], resources: { requests: { cpu: '1875m' } } }
  expect(timeRequest(deployInTurn(makeSleepingPod('agent', stress, ONCE), createServer('125m')))).toBeCloseTo(200, -1)
})

test('the neighbour that starves a container is named, and the harm ends with its fault', () => {
  const cluster = deployInTurn(
    createServer('125m'),
    makeSleepingPod('agent', { resources: { requests: { cpu: '1875m' } } }),
  )
  cluster.faults.inject({ kind: 'consume-cpu', pods: 'pod/agent', quantity: '4', duration: '5s' })
  cluster.traffic(getUrl(cluster), { perSecond: 10, requests: 30 })
  cluster.run('3s')
  expect(explain(cluster, 'api')).toContain('is 250m, while container c of Pod default/agent uses 3750m')
  cluster.run('5s')
  expect(timeRequest(cluster)).toBeCloseTo(50, -1)
})

const limitTo = (memory: string) => ({ requests: { memory: '3Gi' }, limits: { memory } })

test.each([
  ['tail /dev/zero', {}, '5Gi', ['api', 'agent']],
  ['tail /dev/zero', {}, '3Gi', ['agent']],
  ['tail /dev/zero', { requests: { memory: '3Gi' } }, '3Gi', ['api', 'agent']],
  ['tail /dev/zero', limitTo('5Gi'), '3Gi', ['agent']],
  ['tail /dev/zero', limitTo('6Gi'), '3Gi', ['api', 'agent']],
  ['stress --vm 1 --vm-bytes 9G', limitTo('6Gi'), '3Gi', ['api', 'agent']],
])('`%s` with %j, beside an api that uses %s, kills %j', (command, resources, memory, killed) => {
  const cluster = deployInTurn(
    makeSleepingPod('api', {}, ONCE, `memory: ${memory}`),
    makeSleepingPod('agent', { image: 'shop/tools', command: command.split(' '), resources }, ONCE),
  )
  expect(listKilled(cluster)).toEqual(killed)
  expect(explain(cluster, 'api').includes('while container c of Pod default/agent needed')).toBe(killed.includes('api'))
})

test.each([
  'tail -c 1 /dev/zero',
  'tail -n +2 /dev/zero',
  'tail < /dev/zero',
  'head -c 9000m /dev/zero | tail',
  'sort /dev/zero',
])('`%s` is reported as not simulated', (script) => {
  const cluster = deployInTurn(makeSleepingPod('agent', { command: ['sh', '-c', script] }, ONCE))
  expect(listKilled(cluster)).toEqual([])
  expect(cluster.assumptions.map(({ feature }) => feature)).toEqual([expect.stringMatching(/shell-syntax|image-file/)])
})

test.each([
  ['stress-ng --cpu 1', '', []],
  ['stress-ng --matrix 1', '', ['CPU and memory']],
  ['stress-ng --cpu 0', 'memory: 1Gi', ['CPU']],
  ['stress-ng --cpu 0', 'cpu: 1', []],
  ['stress-ng --vm 1 --vm-bytes 80%', 'cpu: 1', ['memory']],
])('`%s` with the annotation %j reports %j as not counted', (command, annotation, kinds) => {
  const container = { image: 'shop/tools', command: command.split(' ') }
  const { assumptions } = deployInTurn(makeSleepingPod('agent', container, ONCE, annotation))
  expect(assumptions.flatMap(({ detail = '' }) => /whose (.*) usage/.exec(detail)?.[1] ?? [])).toEqual(kinds)
})
