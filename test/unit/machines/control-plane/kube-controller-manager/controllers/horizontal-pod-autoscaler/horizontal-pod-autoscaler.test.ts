import { describe, expect, test } from 'vitest'
import { resolveFeatures } from '#api/versions/features'
import { createHpaMachine } from '#machines/control-plane/kube-controller-manager/controllers/horizontal-pod-autoscaler/horizontal-pod-autoscaler'
import { horizontalPodAutoscalerController } from '#machines/control-plane/kube-controller-manager/controllers/horizontal-pod-autoscaler/index'
import type { ApiResponse } from '#protocol/api'
import type { ApiObject, autoscaling, HorizontalPodAutoscaler, Pod } from '#protocol/objects'
import {
  makeCaches,
  makeCrd,
  makeObject,
  objectInput,
  syncRequestedEvent,
  WIDGETS,
} from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { asEvent, callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'
import {
  HPA_RESOURCE,
  makeCpuMetric,
  makeHpa,
  makeMetricsResponse,
  makeScale,
  makeWorkerPods,
  NOON,
} from './fixtures.ts'

const machine = createHpaMachine([])
type Harness = ReturnType<typeof startIdle>
type UntypedEvent = Record<string, unknown>
const startIdle = () => startMachine(machine, objectInput('default/web'), 'autoscaler/web', { at: NOON })
const DEFINITIONS = 'customresourcedefinitions.apiextensions.k8s.io'
const startSync = (hpa: HorizontalPodAutoscaler, ...others: readonly HorizontalPodAutoscaler[]) =>
  startIdle().on(
    syncRequestedEvent(makeCaches({ [HPA_RESOURCE]: [hpa, ...others], [DEFINITIONS]: [makeCrd(WIDGETS)] })),
  )
/** Builds a reflector's response to a cache request. */
const cacheResponse = (resource: string, objects: readonly ApiObject[]) => {
  const cache = makeCaches({ [resource]: objects })[resource]
  return asEvent({ type: 'cache.response', resource, cache })
}
const syncWithMetrics = (hpa: HorizontalPodAutoscaler, replicas: number, metrics: ApiResponse, pods: readonly Pod[]) =>
  startSync(hpa)
    .on(okResponse(makeScale(replicas)))
    .on(metrics)
    .on(cacheResponse('pods', pods))

const requests = (actor: Harness) => actor.effectsOfType('call').map(({ event }) => event as unknown as UntypedEvent)
const sentEvents = (actor: Harness) => actor.effectsOfType('send').map(({ event }) => event as unknown as UntypedEvent)
const reasons = (actor: Harness) => sentEvents(actor).map(({ reason, outcome }) => reason ?? outcome)
const messages = (actor: Harness) => sentEvents(actor).map(({ message }) => message)
const writtenStatus = (actor: Harness) => (requests(actor)[0]?.['body'] as HorizontalPodAutoscaler | undefined)?.status
const writtenConditions = (actor: Harness) =>
  writtenStatus(actor)?.conditions?.map(({ type, status, reason }) => `${type}=${status} ${reason}`)
const writtenScaleSpec = (actor: Harness) =>
  (requests(actor)[0]?.['body'] as { readonly spec?: object } | undefined)?.spec
const NO_API = errorResponse(404, 'NotFound', 'the server could not find the requested resource')
const noMetricsApi = { ...NO_API, status: { ...NO_API.status, details: {} } } as ApiResponse

describe('an autoscaler', () => {
  test('reads the scale and pod metrics, rescales the target and reports it', () => {
    const reading = startSync(makeHpa())
    expect(requests(reading)).toMatchObject([
      { verb: 'get', resource: 'deployments.apps', name: 'web', subresource: 'scale' },
    ])
    const measuring = reading.on(okResponse(makeScale(2)))
    expect(requests(measuring)).toMatchObject([
      { verb: 'list', resource: 'pods.metrics.k8s.io', namespace: 'default', options: { labelSelector: 'app=web' } },
    ])
    const scaling = measuring.on(makeMetricsResponse('100m', '100m')).on(cacheResponse('pods', makeWorkerPods(2)))
    expect([requests(scaling)[0]?.['verb'], writtenScaleSpec(scaling)]).toEqual(['update', { replicas: 4 }])
    const reporting = scaling.on(okResponse())
    expect(messages(reporting)).toEqual([
      'New size: 4; reason: cpu resource utilization (percentage of request) above target',
    ])
    expect(writtenStatus(reporting)).toMatchObject({
      ...{ currentReplicas: 2, desiredReplicas: 4, lastScaleTime: '2026-01-01T12:00:00Z' },
      currentMetrics: [{ resource: { current: { averageUtilization: 100, averageValue: '100m' } } }],
    })
    expect(writtenConditions(reporting)).toEqual([
      'AbleToScale=True SucceededRescale',
      'ScalingActive=True ValidMetricFound',
      'ScalingLimited=False DesiredWithinRange',
    ])
    expect(sentEvents(reporting.on(okResponse()))).toMatchObject([{ outcome: 'done', requeueAfterMs: 15_000 }])
    expect(reasons(reporting.on(errorResponse(409, 'Conflict', 'changed')))).toEqual(['FailedUpdateStatus', 'done'])
  })

  test('writes nothing when nothing has changed', () => {
    const first = syncWithMetrics(makeHpa(), 2, makeMetricsResponse('50m', '50m'), makeWorkerPods(2))
    const { status } = requests(first)[0]?.['body'] as HorizontalPodAutoscaler
    expect(writtenConditions(first)?.[0]).toBe('AbleToScale=True ReadyForNewScale')
    const again = syncWithMetrics(makeHpa({}, status), 2, makeMetricsResponse('50m', '50m'), makeWorkerPods(2))
    expect([requests(again), reasons(again)]).toEqual([[], ['done']])
  })

  test('applies the stabilization windows and scaling policies', () => {
    const holding = syncWithMetrics(makeHpa(), 4, makeMetricsResponse('5m', '5m', '5m', '5m'), makeWorkerPods(4))
    expect(writtenConditions(holding)?.[0]).toBe('AbleToScale=True ScaleDownStabilized')
    const behavior = {
      scaleDown: { policies: [{ type: 'Pods', value: 2, periodSeconds: 60 }], stabilizationWindowSeconds: 0 },
    }
    const scaling = syncWithMetrics(
      makeHpa({ behavior }),
      4,
      makeMetricsResponse('5m', '5m', '5m', '5m'),
      makeWorkerPods(4),
    )
    expect(writtenScaleSpec(scaling)).toEqual({ replicas: 2 })
    const reporting = scaling.on(okResponse())
    expect(reporting.context.history.scaleDownEvents).toEqual([{ replicaChange: 2, at: NOON }])
    expect(messages(reporting)).toEqual(['New size: 2; reason: All metrics below target'])
    const scaleUp = { stabilizationWindowSeconds: 60, policies: [] }
    const waiting = syncWithMetrics(
      makeHpa({ behavior: { scaleUp } }),
      1,
      makeMetricsResponse('100m'),
      makeWorkerPods(1),
    )
    expect(writtenConditions(waiting)?.[0]).toBe('AbleToScale=True ScaleUpStabilized')
  })

  test('clamps the replicas to min and max unless the target is scaled to zero', () => {
    const above = startSync(makeHpa({ maxReplicas: 5 })).on(okResponse(makeScale(8)))
    expect(writtenScaleSpec(above)).toEqual({ replicas: 5 })
    expect(messages(above.on(okResponse()))).toEqual([
      'New size: 5; reason: Current number of replicas above Spec.MaxReplicas',
    ])
    const below = startSync(makeHpa({ minReplicas: 3 })).on(okResponse(makeScale(1)))
    const failing = below.on(errorResponse(500, '', 'no'))
    expect(messages(failing)).toEqual([
      'New size: 3; reason: Current number of replicas below Spec.MinReplicas; error: no',
    ])
    expect(writtenConditions(failing)).toEqual(['AbleToScale=False FailedUpdateScale'])
    const off = startSync(makeHpa()).on(okResponse(makeScale(0)))
    expect(writtenConditions(off)).toEqual([
      'AbleToScale=True SucceededGetScale',
      'ScalingActive=False ScalingDisabled',
    ])
  })
})

describe('HPA errors and special cases', () => {
  const withTarget = (apiVersion: string, kind: string) =>
    makeHpa({ scaleTargetRef: { apiVersion, kind, name: 'web' } })
  test.each([
    ['apps/v1', 'Foo', 'no matches for kind "Foo" in group "apps"'],
    ['v1', 'Deployment', 'no matches for kind "Deployment" in group ""'],
    ['a/b/c', 'Deployment', 'unexpected GroupVersion string: a/b/c'],
  ])('reports the unresolvable target kind %s %s', (apiVersion, kind, reason) => {
    const actor = startSync(withTarget(apiVersion, kind))
    expect(messages(actor)).toEqual([reason])
    expect(writtenStatus(actor)?.conditions).toMatchObject([
      {
        reason: 'FailedGetScale',
        message: `the HPA controller was unable to get the target's current scale: ${reason}`,
      },
    ])
  })

  test('resolves kinds defined by CRDs and reports a missing target', () => {
    const reading = startSync(withTarget('example.com/v1', 'Widget'))
    expect(requests(reading)).toMatchObject([{ resource: 'widgets.example.com', subresource: 'scale' }])
    expect(reasons(reading.on(errorResponse(404, 'NotFound')))).toEqual(['FailedGetScale'])
  })

  test('requires a valid selector', () => {
    const reading = startSync(makeHpa())
    expect(reasons(reading.on(okResponse(makeScale(1, ''))))).toEqual([
      'SelectorRequired',
      'FailedComputeMetricsReplicas',
    ])
    const invalid = reading.on(okResponse(makeScale(1, '=')))
    expect(messages(invalid)[0]).toMatch(
      /^couldn't convert selector into a corresponding internal selector object: found/,
    )
    expect(writtenConditions(invalid)?.[1]).toBe('ScalingActive=False InvalidSelector')
  })

  test('reports a missing metrics API with the upstream message', () => {
    const actor = syncWithMetrics(makeHpa(), 1, noMetricsApi, makeWorkerPods(1))
    const reason =
      'failed to get cpu utilization: unable to get metrics for resource cpu: unable to fetch metrics from resource metrics API: the server could not find the requested resource (get pods.metrics.k8s.io)'
    expect(messages(actor)).toEqual([
      reason,
      `invalid metrics (1 invalid out of 1), first error is: failed to get cpu resource metric value: ${reason}`,
    ])
    expect(writtenStatus(actor)).toMatchObject({ currentMetrics: [{ type: '' }], currentReplicas: 1 })
  })

  const selector = { matchLabels: { q: 'jobs' }, matchExpressions: [{ key: 'a', operator: 'In', values: ['b', 'c'] }] }
  const describedObject = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', name: 'main' }
  const [average, value] = [
    { type: 'AverageValue', averageValue: '30' },
    { type: 'Value', value: '30' },
  ]
  const noCustomApi =
    'unable to fetch metrics from custom metrics API: no custom metrics API (custom.metrics.k8s.io) registered'
  const externalError = (selectorText: string) =>
    `unable to get external metric default/queue/${selectorText}: unable to fetch metrics from external metrics API: the server could not find the requested resource (get queue.external.metrics.k8s.io)`
  test.each<[Omit<autoscaling.MetricSpec, 'type'>, string, string, string]>([
    [
      { pods: { metric: { name: 'rps' }, target: average } },
      'FailedGetPodsMetric',
      `unable to get metric rps: ${noCustomApi}`,
      'failed to get pods metric value: ',
    ],
    [
      { object: { describedObject, metric: { name: 'rps' }, target: value } },
      'FailedGetObjectMetric',
      `unable to get metric rps: Ingress on default main/${noCustomApi}`,
      'failed to get object metric value: ',
    ],
    [
      { object: { describedObject, metric: { name: 'rps' }, target: average } },
      'FailedGetObjectMetric',
      `unable to get metric rps: Ingress on default main/${noCustomApi}`,
      'failed to get object metric value: failed to get rps object metric: ',
    ],
    [
      { external: { metric: { name: 'queue' }, target: value } },
      'FailedGetExternalMetric',
      externalError('nil'),
      'failed to get queue external metric value: failed to get external metric queue: ',
    ],
    [
      { external: { metric: { name: 'queue', selector }, target: average } },
      'FailedGetExternalMetric',
      externalError(
        '&LabelSelector{MatchLabels:map[string]string{q: jobs,},MatchExpressions:[]LabelSelectorRequirement{LabelSelectorRequirement{Key:a,Operator:In,Values:[b c],},},}',
      ),
      'failed to get queue external metric value: failed to get queue external metric: ',
    ],
  ])('reports that no API serves the metric %j', (metric, reason, message, summary) => {
    const actor = startSync(makeHpa({ metrics: [{ type: '', ...metric }] }))
      .on(okResponse(makeScale(1)))
      .on(cacheResponse('pods', makeWorkerPods(1)))
    expect(reasons(actor)).toEqual([reason, 'FailedComputeMetricsReplicas'])
    expect(messages(actor)).toEqual([
      message,
      `invalid metrics (1 invalid out of 1), first error is: ${summary}${message}`,
    ])
  })

  test('scales up but not down while one metric is unavailable', () => {
    const metrics = [makeCpuMetric(), { type: 'Resource', resource: { name: 'memory', target: average } }]
    const after = (amount: string) => {
      const reading = startSync(makeHpa({ metrics })).on(okResponse(makeScale(1)))
      return reading
        .on(makeMetricsResponse(amount))
        .on(noMetricsApi)
        .on(cacheResponse('pods', makeWorkerPods(1)))
    }
    expect(writtenScaleSpec(after('100m'))).toEqual({ replicas: 2 })
    expect(reasons(after('0'))).toEqual(['FailedGetResourceMetric', 'FailedComputeMetricsReplicas'])
  })

  test('supports a ContainerResource metric with an AverageValue target', () => {
    const target = { type: 'AverageValue', averageValue: '50m' }
    const metrics = [{ type: 'ContainerResource', containerResource: { name: 'cpu', container: 'c', target } }]
    const actor = syncWithMetrics(makeHpa({ metrics }), 1, makeMetricsResponse('100m'), makeWorkerPods(1)).on(
      okResponse(),
    )
    expect(messages(actor)).toEqual(['New size: 2; reason: cpu resource above target'])
    expect(writtenStatus(actor)?.currentMetrics).toEqual([
      {
        type: 'ContainerResource',
        containerResource: { name: 'cpu', container: 'c', current: { averageValue: '100m' } },
      },
    ])
    expect(reasons(syncWithMetrics(makeHpa({ metrics }), 1, noMetricsApi, makeWorkerPods(1)))[0]).toBe(
      'FailedGetContainerResourceMetric',
    )
  })

  test('does not scale pods that another HPA also selects', () => {
    const able = { conditions: [{ type: 'AbleToScale', status: 'True' }] }
    const set = { apiVersion: 'v1', kind: 'ReplicationController', name: 'set' }
    const others = [
      makeHpa({}, able, 'a'),
      makeHpa({}, {}, 'new'),
      makeHpa({ scaleTargetRef: set }, able, 'b'),
      makeHpa({ scaleTargetRef: { ...set, kind: 'Foo' } }, able, 'c'),
    ]
    const readingCaches = startSync(makeHpa(), ...others)
      .on(okResponse(makeScale(1)))
      .on(makeMetricsResponse('100m'))
    expect(readingCaches.effectsOfType('call').map(({ to }) => to.slice(to.lastIndexOf('/') + 1))).toEqual([
      'pods',
      'deployments.apps',
      'replicationcontrollers',
    ])
    const makeWorkload = (kind: string, name: string, selector: object) =>
      makeObject('v1', kind, name, { metadata: { namespace: 'default' }, spec: { selector } })
    const actor = readingCaches
      .on(cacheResponse('pods', makeWorkerPods(1)))
      .on(cacheResponse('deployments.apps', [makeWorkload('Deployment', 'web', { matchLabels: { app: 'web' } })]))
      .on(cacheResponse('replicationcontrollers', [makeWorkload('ReplicationController', 'set', { app: 'web' })]))
    expect(messages(actor)[0]).toBe(
      'pods by selector app=web are controlled by multiple HPAs: [default/a default/b default/web]',
    )
    expect(writtenConditions(actor)?.[1]).toBe('ScalingActive=False AmbiguousSelector')
  })
})

test('a timeout or lost connection finishes the sync without backoff, and deletion stops the actor', () => {
  const reading = startSync(makeHpa())
  const measuring = reading.on(okResponse(makeScale(2)))
  const scaling = measuring.on(makeMetricsResponse('100m', '100m')).on(cacheResponse('pods', makeWorkerPods(2)))
  for (const actor of [reading, measuring, scaling, scaling.on(okResponse())]) {
    expect(reasons(actor.after('request timeout'))).toEqual(['done'])
    expect(reasons(actor.on(callLostEvent()))).toEqual(['done'])
  }
  const gone = startIdle().on(syncRequestedEvent(makeCaches({ [HPA_RESOURCE]: [] })))
  expect([gone.done, reasons(gone)]).toEqual([true, ['gone']])
})

describe('the queue of HPAs', () => {
  const { mapToKeys } = horizontalPodAutoscalerController
  const withGeneration = (generation: number) => ({ ...makeHpa(), metadata: { ...makeHpa().metadata, generation } })
  const added = { key: 'default/web', previous: undefined, current: withGeneration(1) }
  const delayed = [{ key: 'default/web', afterMs: 15_000 }]

  test('gets only an added or updated HPA, one sync period later', () => {
    expect(mapToKeys(HPA_RESOURCE, added, makeCaches({}))).toEqual(delayed)
    expect(mapToKeys(HPA_RESOURCE, { ...added, current: undefined }, makeCaches({}))).toEqual([])
    expect(mapToKeys('pods', added, makeCaches({}))).toEqual([])
  })

  test.each([
    ['a new HPA at once', undefined, ['default/web']],
    ['a new spec at once', withGeneration(0), ['default/web']],
    ['a new status one sync period later', withGeneration(1), delayed],
  ])('gets %s from 1.37', (_, previous, keys) => {
    const features = resolveFeatures({ kubernetesVersion: '1.37' })
    expect(mapToKeys(HPA_RESOURCE, { ...added, previous }, makeCaches({}), features)).toEqual(keys)
  })
})

expectFullCoverage(machine)
