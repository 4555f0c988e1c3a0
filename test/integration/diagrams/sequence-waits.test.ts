/** A sequence diagram says what each wait was for, and shows the health checks of a load balancer. */
import { expect, test } from 'vitest'
import { defineController } from '#runtime/cluster/controller-runtime/define-controller'
import { createCluster } from '#runtime/cluster/create'
import type { SequenceMessage } from '#runtime/diagrams/sequence'
import { selectSequence } from '#runtime/inspection/pictures/sequence'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { listRouteTargets } from '#runtime/inspection/summaries/route-targets'
import type { ClusterTrace } from '#runtime/inspection/trace/trace'
import { findWrongRows, openFolds } from '#test/support/picture-oracle/sequence-rows'
import { makeWorkload, play } from '#test/support/picture-oracle/stories'
import type { Story } from '#test/support/picture-oracle/types'
import { WAIT_STORIES } from '#test/support/wait-stories'

const traces = new Map<string, ClusterTrace>()

function record(name: string): ClusterTrace {
  const story = WAIT_STORIES[name] as (typeof WAIT_STORIES)[string]
  if (!traces.has(name)) traces.set(name, recordRun(story.options, story.play))
  return traces.get(name) as ClusterTrace
}

const formatRow = ({ label, sublabel }: SequenceMessage): string => (sublabel ? `${label} (${sublabel})` : label)

test.each(Object.entries(WAIT_STORIES))('the waits of the story %s have their reasons', (name, { waits }) => {
  const trace = record(name)
  const diagram = selectSequence(trace)
  const text = diagram.messages.map(formatRow).join('\n')
  for (const wait of waits) expect(text).toContain(wait)
  expect(findWrongRows(trace, diagram)).toEqual([])
})

test('a wait before a fault has no reason', () => {
  const rows = selectSequence(record('loadBalancer')).messages
  expect(rows[rows.findIndex(({ kind }) => kind === 'fault') - 1]?.label).toMatch(/^\d+s later$/)
})

const listLines = (trace: ClusterTrace): string[] => openFolds(selectSequence(trace).messages).map(formatRow)

test('after a restart, the wait for readiness is that for the startup probe', () => {
  const lines = listLines(record('restartWithStartupProbe'))
  expect(lines[lines.findIndex((line) => line.startsWith('start slow-A1 again')) + 1]).toMatch(
    /later: the first startup probe that passes$/,
  )
})

test('a drain shows the recovery between two evictions, and no probes that fail during a start', () => {
  const text = listLines(record('drain')).join('\n')
  expect(text.match(/\d\/3 ready/g)?.slice(-4)).toEqual(['2/3 ready', '3/3 ready', '2/3 ready', '3/3 ready'])
  expect(text).not.toContain('probe failed')
})

function recordRun(options: Parameters<typeof createCluster>[0], story: Story): ClusterTrace {
  const cluster = createCluster(options)
  return recordTrace(cluster, () => story(cluster))
}

test('a container that never becomes ready shows the error of its probe, and crosses no threshold', () => {
  const web = makeWorkload('web', { readinessProbe: { httpGet: { port: 81 }, periodSeconds: 5 } })
  const text = listLines(recordRun({ nodes: 1 }, play(web, '30s'))).join('\n')
  expect(text).toMatch(/readiness probe failed \(still not ready\).*connection refused/)
  expect(text).not.toContain('in a row')
})

test('requests succeed again only after the dead pod has left the rules, even after a lucky streak', () => {
  const trace = recordRun({ nodes: 2, cloud: 'gcp' }, (cluster) => {
    play(
      makeWorkload('web', {}, { replicas: 2 }),
      'expose deployment web --port=80 --type=LoadBalancer',
      '65s',
    )(cluster)
    cluster.traffic('http://web', { from: 'outside', perSecond: 2 })
    cluster.run('5s')
    cluster.faults.powerOff('node-2')
    cluster.run('80s')
  })
  // Few seeds give such a streak, so the results are arranged: every other request fails, and then six succeed.
  const cureStep = trace.activities.findLast(({ type }) => type === 'rules')?.step ?? 0
  const cureIndex = trace.trafficResults.findIndex(({ step }) => step > cureStep)
  for (const [i, result] of trace.trafficResults.entries())
    Object.assign(result, { counter: i > 10 && i < cureIndex - 6 && i % 2 === 0 ? 'failed' : 'succeeded' })
  const text = listLines(trace).join('\n')
  expect(text).toMatch(/the node's grace period.*Ready=Unknown.*route Service web.*requests to web succeed again/s)
  expect(text).not.toContain("the client's next requests")
})

test("the interval of a client's requests is not the reason for a long wait", () => {
  const trace = recordRun({ nodes: 1 }, (cluster) => {
    play(makeWorkload('web'), 'expose deployment web --port=80', '15s')(cluster)
    const traffic = cluster.traffic('http://web', { perSecond: 1 })
    cluster.run('20s')
    traffic.stop()
    play('5s', 'scale deployment/web --replicas=2', '5s')(cluster)
  })
  expect(listLines(trace).join('\n')).toMatch(/\d+s later\na client stops its traffic/)
})

test('a failed reconcile names the request that has no row', () => {
  const stale = defineController({
    name: 'stale',
    for: 'configmaps',
    reconcile(object, { client }) {
      if (object.metadata.name !== 'old') return
      client.update({ ...object, metadata: { ...object.metadata, resourceVersion: '1' } })
    },
  })
  const trace = recordRun({ nodes: 0, controllers: [stale] }, play('create configmap old', '1s'))
  expect(listLines(trace).join('\n')).toContain('its request "update configmaps old" got the response 409')
})

test("a load balancer's health checks take a node out and back in, and its details agree", () => {
  const trace = record('loadBalancer')
  const rows = selectSequence(trace).messages.filter(({ from, kind }) => from === 'cloud-load-balancer' && !kind)
  expect(rows.map(formatRow)).toEqual([
    'Service web: take node-1 out (3 health checks of port 10256 failed, 8s apart)',
    'Service web: take node-1 back in (a health check of port 10256 passed)',
  ])
  const listHealth = (selected: string, step: number): string[] =>
    listRouteTargets(trace, selected, step).map(({ name, state }) => `${name} ${state}`)
  const address = trace.actors.find(({ machine }) => machine === 'cloud-load-balancer')?.address ?? ''
  const [out = 0, back = 0] = rows.map(({ step }) => step)
  expect(listHealth(address, out - 1)).toEqual(['node-1 healthy', 'node-2 healthy'])
  expect(listHealth(address, out)).toEqual(['node-1 unhealthy', 'node-2 healthy'])
  expect(listHealth('services/default/web', back)).toEqual(['node-1 healthy', 'node-2 healthy'])
})

test.each([
  ['a missing health check', 'node-1 out', undefined, /no row says that node-1 becomes unhealthy/],
  ['a wrong node', 'node-1 out', 'Service web: take node-2 out', /is no change of a node's health/],
  ['a wrong direction', 'back in', 'Service web: take node-1 out', /no row says that node-1 becomes healthy/],
  ['a wait without a reason', 'grace period', '30s later', /has no reason/],
  ['the name of an event', 'grace period', '30s later: key.due', /names an event/],
])('the oracle finds %s', (_name, text, label, problem) => {
  const trace = record('loadBalancer')
  const diagram = selectSequence(trace)
  const messages = diagram.messages.flatMap((row) => {
    if (!row.label.includes(text)) return row
    return label === undefined ? [] : { ...row, label }
  })
  expect(findWrongRows(trace, { ...diagram, messages }).join('\n')).toMatch(problem)
})

test('the rules for a load balancer say if the policy Local restricts them', () => {
  const cluster = createCluster({ nodes: 2, cloud: 'gcp' })
  cluster.kubectl('create deployment web --image=nginx')
  const trace = recordTrace(cluster, () => {
    const spec = {
      type: 'LoadBalancer',
      externalTrafficPolicy: 'Local',
      selector: { app: 'web' },
      ports: [{ port: 80 }],
    }
    cluster.apply({ apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec })
    cluster.run('1m')
  })
  expect(selectSequence(trace).messages.map(formatRow).join('\n')).toMatch(/also at [\d.]+, but from outside only/)
})
