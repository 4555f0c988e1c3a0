import { describe, expect, test } from 'vitest'
import { createMetricsApiResources } from '#machines/addons/metrics-server/kinds'
import { metricsServerMachine } from '#machines/addons/metrics-server/metrics-server'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import type { NodeMetrics, PodMetrics } from '#protocol/metrics'
import type { ApiObject, Pod } from '#protocol/objects'
import type { ImageProfile } from '#protocol/workload'
import { cacheFilledEvent, makeNode, makeObject, makeRunningPod, NOW_MS } from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const images: readonly ImageProfile[] = [{ image: 'shop/*', cpuMillis: 20, memoryBytes: 2 ** 26 }]
const kwokNode = makeNode('fake', 'True', { metadata: { annotations: { 'kwok.x-k8s.io/node': 'fake' } } })
const web = (name: string, container: object = {}, metadata: Record<string, unknown> = {}, ready = true): Pod =>
  makeRunningPod(name, { ready, metadata, spec: { containers: [{ name: 'c', image: 'shop/web:1', ...container }] } })
const deploymentWithLoad = (annotation: string): ApiObject =>
  makeObject('apps/v1', 'Deployment', 'web', {
    metadata: { namespace: 'default', annotations: { 'orrery.dev/load': annotation } },
    spec: { selector: { matchLabels: { app: 'web' } } },
  })

type Harness = ReturnType<typeof start>
const start = () =>
  startMachine(metricsServerMachine, { apiserver: 'kube-apiserver/cp-1', images }, 'metrics-server/cp-1', {
    at: NOW_MS,
  })
const startScraping = (pods: readonly Pod[], workloads: readonly ApiObject[] = [], nodes = [makeNode('node-1')]) =>
  start()
    .on(cacheFilledEvent('nodes', nodes))
    .on(cacheFilledEvent('pods', pods))
    .on(cacheFilledEvent('deployments.apps', workloads))
    .on(cacheFilledEvent('statefulsets.apps', []))
    .on(cacheFilledEvent('replicasets.apps', []))
    .on(cacheFilledEvent('replicationcontrollers', []))
/** Builds a ListContainers response with one container per pod. */
const running = (pods: readonly Pod[], startedAt = NOW_MS - 60_000, state = 'RUNNING') => ({
  type: 'cri.response',
  reply: {
    containers: pods.map(({ metadata: { name, namespace } }) => ({
      ...{ id: name, pod: { name, namespace }, metadata: { name: 'c' }, state, startedAt },
    })),
  },
})
const nextScrape = (actor: Harness, round = 1): Harness =>
  actor.after('time until next scrape', { at: NOW_MS + round * 15_000 })
const scrapeTwice = (pods: readonly Pod[], workloads: readonly ApiObject[] = []): Harness =>
  nextScrape(startScraping(pods, workloads).on(running(pods), { channel: 'node-1' })).on(running(pods), {
    channel: 'node-1',
  })

const request = (resource: string, rest: Partial<ApiRequest> = {}): ApiRequest => ({
  ...{ type: 'api.request', user: { name: 'u', groups: [] }, verb: 'list', resource: `${resource}.metrics.k8s.io` },
  ...rest,
})
const query = (actor: Harness, resource: string, rest?: Partial<ApiRequest>): ApiResponse =>
  actor.on(request(resource, rest), { from: 'request/cp-1/1', call: 1 }).effectsOfType('respond')[0]
    ?.event as ApiResponse
const formatUsages = (response: ApiResponse) =>
  ((response.list?.objects.values() ?? []) as unknown as readonly PodMetrics[]).map(({ metadata, containers }) =>
    [metadata.name, ...containers.map(({ usage }) => `${usage['cpu']} ${usage['memory']}`)].join(' '),
  )

describe('a metrics-server', () => {
  test('scrapes every node and serves metrics after the second scrape', () => {
    const pods = [web('a')]
    const first = startScraping(pods)
    expect(first.effectsOfType('call')).toMatchObject([{ to: 'containerd/node-1', event: { call: 'ListContainers' } }])
    const idle = first.on(running(pods), { channel: 'node-1' })
    expect([idle.state, query(idle, 'pods').code]).toEqual(['idle', 503])
    const response = query(scrapeTwice(pods), 'pods')
    expect(response.list?.objects.get('default/a')).toMatchObject({
      ...{ kind: 'PodMetrics', timestamp: '2026-01-01T00:00:15Z', window: '15s' },
      metadata: { labels: { app: 'web' } },
    })
    expect(formatUsages(response)).toEqual(['a 20m 64Mi'])
  })

  test('divides the load of a workload among its ready pods, up to their CPU limits', () => {
    const limited = { resources: { limits: { cpu: '100m' } } }
    const pods = [web('a'), web('b', limited), web('c', {}, {}, false), web('d', {}, { labels: {} })]
    expect(formatUsages(query(scrapeTwice(pods, [deploymentWithLoad('cpu=1,memory=2Mi')]), 'pods'))).toEqual([
      'a 500m 1Mi',
      'b 100m 1Mi',
      'c 20m 64Mi',
      'd 20m 64Mi',
    ])
  })

  test.each([
    ['a load replaces only what it names, in all containers', 'cpu=900m', undefined, 'a 900m 64Mi 0 64Mi'],
    ['a load stays within the limit of the pod', 'cpu=900m', { cpu: '300m' }, 'a 300m 64Mi 0 64Mi'],
    ['the containers share the limit of the pod', 'memory=8Mi', { cpu: '30m' }, 'a 15m 8Mi 15m 0'],
    ['memory stays within the limit of the pod', 'memory=1Gi', { memory: '256Mi' }, 'a 20m 256Mi 20m 0'],
  ])('%s', (_, load, limits, expected) => {
    const containers = ['c', 'd'].map((name) => ({ name, image: 'shop/web:1' }))
    const pod = makeRunningPod('a', {
      ready: true,
      spec: { containers, ...(limits && { resources: { limits } }) },
    })
    const response = running([pod])
    const listed = containers.map(({ name }) => ({ ...response.reply.containers[0], id: name, metadata: { name } }))
    const scrape = (actor: Harness) => actor.on({ ...response, reply: { containers: listed } }, { channel: 'node-1' })
    const actor = scrape(nextScrape(scrape(startScraping([pod], [deploymentWithLoad(load)]))))
    expect(formatUsages(query(actor, 'pods'))).toEqual([expected])
  })

  test('adds what a fault uses, up to the CPU limit, until the fault ends', () => {
    const pods = [web('a', { resources: { limits: { cpu: '100m' } } })]
    const measure = (...faults: readonly object[]) => {
      const actor = faults.reduce<Harness>(
        (each, fault) => each.on({ type: 'container.fault', id: 'a', ...fault }),
        startScraping(pods).on(running(pods), { channel: 'node-1' }),
      )
      return formatUsages(query(nextScrape(actor).on(running(pods), { channel: 'node-1' }), 'pods'))
    }
    const cpu = { name: 'cpuMillis', value: 500 }
    expect(measure(cpu, { name: 'memoryBytes', value: 2 ** 20 })).toEqual(['a 100m 65Mi'])
    expect(measure(cpu, { name: 'cpuMillis', value: undefined })).toEqual(['a 20m 64Mi'])
  })

  test('spreads the CPU time of requests over the interval in which they arrived', () => {
    const pods = [web('a')]
    const request = { type: 'container.cpuUsed', id: 'a', cpuMs: 750 }
    const busy = startScraping(pods).on(running(pods), { channel: 'node-1' }).on(request).on(request)
    const second = nextScrape(busy).on(running(pods), { channel: 'node-1' })
    expect(formatUsages(query(second, 'pods'))).toEqual(['a 120m 64Mi'])
    const third = nextScrape(second).on(running(pods), { channel: 'node-1' })
    expect(formatUsages(query(third, 'pods'))).toEqual(['a 20m 64Mi'])
  })

  test('reads usage from pod annotations', () => {
    const withAnnotations = (annotations: object) => ({ annotations })
    const pods = [
      web('a', {}, withAnnotations({ 'orrery.dev/behaviour': 'cpu: 70m; memory: 1Mi' })),
      web(
        'b',
        { image: 'i' },
        withAnnotations({ 'kwok.x-k8s.io/usage-cpu': '30m', 'kwok.x-k8s.io/usage-memory': '3Mi' }),
      ),
      web('c', { image: 'i' }),
    ]
    expect(formatUsages(query(scrapeTwice(pods), 'pods'))).toEqual(['a 70m 1Mi', 'b 30m 3Mi', 'c 1m 1Mi'])
  })

  test('serves pods by name, label and namespace, and nodes by name', () => {
    const actor = scrapeTwice([web('a'), web('b', {}, { labels: { app: 'db' } })])
    expect(formatUsages(query(actor, 'pods', { options: { labelSelector: 'app=db' } }))).toEqual(['b 20m 64Mi'])
    expect(formatUsages(query(actor, 'pods', { namespace: 'elsewhere' }))).toEqual([])
    const getRequest = { verb: 'get', namespace: 'default' } as const
    expect(query(actor, 'pods', { ...getRequest, name: 'a' }).object?.metadata.name).toBe('a')
    expect(query(actor, 'pods', { ...getRequest, name: 'x' }).status?.message).toBe(
      'pods.metrics.k8s.io "default/x" not found',
    )
    const nodeMetrics = query(actor, 'nodes', { verb: 'get', name: 'node-1' }).object as NodeMetrics
    expect(nodeMetrics.usage).toEqual({ cpu: '40m', memory: '128Mi' })
    expect(query(actor, 'nodes', { verb: 'get', name: 'x' }).status?.message).toBe('nodes.metrics.k8s.io "x" not found')
  })

  test('reports a container after two scrapes, or after one if it is new and at least 10 s old', () => {
    const pods = [web('a')]
    const since = (startedAt: number) =>
      formatUsages(
        query(
          nextScrape(startScraping(pods).on(running([]), { channel: 'node-1' })).on(running(pods, startedAt), {
            channel: 'node-1',
          }),
          'pods',
        ),
      )
    expect([since(NOW_MS + 4_000), since(NOW_MS + 6_000), since(NOW_MS - 1)]).toEqual([['a 20m 64Mi'], [], []])
    const ended = nextScrape(startScraping(pods).on(running(pods), { channel: 'node-1' })).on(
      running(pods, NOW_MS, 'EXITED'),
      {
        channel: 'node-1',
      },
    )
    expect(formatUsages(query(ended, 'pods'))).toEqual([])
  })

  test('skips nodes that fail, disconnect or time out', () => {
    const first = startScraping([], [], [makeNode('node-1'), makeNode('node-2')])
    const failed = first.on({ type: 'cri.failed', code: 'Unknown', error: '' }, { channel: 'node-1' })
    expect([failed.state, failed.on({ type: 'call.lost', channel: 'node-2', reason: 'reset' }).state]).toEqual([
      'scraping',
      'idle',
    ])
    const timedOut = nextScrape(first.after('scrape timeout')).after('scrape timeout')
    expect(query(timedOut, 'nodes').list?.objects.size).toBe(0)
  })

  test('registers NodeMetrics and PodMetrics as resources that it serves', () => {
    const [nodes, pods] = createMetricsApiResources('metrics-server/cp-1')
    expect([nodes?.kind, pods?.kind, pods?.servedBy]).toEqual(['NodeMetrics', 'PodMetrics', 'metrics-server/cp-1'])
  })

  test('derives metrics for kwok nodes without querying them', () => {
    const kwokPod = (name: string, phase: string) =>
      makeRunningPod(name, { spec: { nodeName: 'fake' }, status: { phase, startTime: '2025-12-31T00:00:00Z' } })
    const idle = startScraping(
      [kwokPod('a', 'Running'), kwokPod('b', 'Pending')],
      [deploymentWithLoad('cpu=2')],
      [kwokNode],
    )
    expect([idle.effectsOfType('call'), idle.state]).toEqual([[], 'idle'])
    expect(formatUsages(query(nextScrape(idle), 'pods'))).toEqual(['a 1 1Mi'])
  })
})

expectFullCoverage(metricsServerMachine)
