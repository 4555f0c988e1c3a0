import { describe, expect, test } from 'vitest'
import { resolveFeatures } from '#api/versions/features'
import { createNamespaceDeletionMachine } from '#machines/control-plane/kube-controller-manager/controllers/namespace/namespace-deletion'
import type { ApiObject } from '#protocol/objects'
import {
  makeCaches,
  makeCrd,
  makeObject,
  makeRunningPod,
  NOW_MS,
  objectInput,
  syncRequestedEvent,
  WIDGETS,
} from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import {
  callLostEvent,
  errorResponse,
  listResponse,
  okResponse,
} from '#test/unit/machines/shared/client/response-fixtures'

const core = { group: '', version: 'v1', apiVersions: ['v1'], hasScale: false, namespaced: true }
const machine = createNamespaceDeletionMachine([
  { ...core, resource: 'pods', kind: 'Pod' },
  { ...core, resource: 'configmaps', kind: 'ConfigMap' },
])
const namespace = (phase: string, finalizers: readonly string[] = ['kubernetes'], deletion = true, conditions = {}) =>
  makeObject('v1', 'Namespace', 'team', {
    metadata: deletion ? { deletionTimestamp: '2026-01-01T00:00:00Z' } : {},
    spec: { finalizers },
    status: { phase, ...conditions },
  })
const terminating = namespace('Terminating')
const delivery = { at: NOW_MS + 5_000, environment: resolveFeatures({ kubernetesVersion: '1.32' }) }
const reading = () =>
  startMachine(machine, objectInput('team'), 'x/h', delivery).on(
    syncRequestedEvent(makeCaches({ namespaces: [terminating] })),
    delivery,
  )
const outcome = (outcomes: string) => [{ event: { type: 'sync.finished', outcome: outcomes } }]
const emptyList = listResponse([], '5')
/** Runs the machine through discovery, which returns the given CRDs. */
const discovered = (...crds: readonly ApiObject[]) =>
  reading().on(okResponse(terminating), delivery).on(listResponse(crds, '5'), delivery)
const withFinalizer: ApiObject = makeObject('v1', 'ConfigMap', 'c', {
  metadata: { namespace: 'team', finalizers: ['x'] },
})
/** Runs the machine through deleting and relisting pods and ConfigMaps; the arguments are what remains. */
const emptied = (pods: readonly ApiObject[] = [], configMaps: readonly ApiObject[] = []) =>
  discovered()
    .on(listResponse(pods, '5'))
    .on(okResponse())
    .on(listResponse(pods, '5'))
    .on(okResponse())
    .on(listResponse(configMaps, '5'))

describe('a terminating namespace', () => {
  test('has its content deleted, its conditions updated and its finalizer removed', () => {
    const estimating = discovered()
    expect(estimating.state).toBe('working.deletingContent.estimating')
    const deleting = estimating.on(emptyList)
    expect(deleting.effectsOfType('call')[0]?.event).toMatchObject({
      verb: 'deletecollection',
      resource: 'pods',
      namespace: 'team',
      options: { propagationPolicy: 'Background' },
    })
    const reporting = emptied()
    expect(reporting.effectsOfType('call')[0]?.event).toMatchObject({ verb: 'update', subresource: 'status' })
    const finalizing = reporting.on(okResponse(terminating))
    expect(finalizing.effectsOfType('call')[0]?.event).toMatchObject({
      subresource: 'finalize',
      body: { spec: { finalizers: [] } },
    })
    expect(finalizing.on(okResponse(terminating)).effectsOfType('send')).toMatchObject(outcome('done'))
    expect(finalizing.on(errorResponse(404, 'NotFound')).effectsOfType('send')).toMatchObject(outcome('done'))
    expect(finalizing.on(errorResponse(409, 'Conflict')).effectsOfType('send')).toMatchObject(outcome('failed'))
    expect(reporting.on(errorResponse(409, 'Conflict')).effectsOfType('send')).toMatchObject(outcome('failed'))
  })

  test('with terminating pods is requeued after half their grace period', () => {
    const slow = makeRunningPod('a', { spec: { terminationGracePeriodSeconds: 30 } })
    const finished = emptied([slow]).on(okResponse(terminating))
    expect(finished.effectsOfType('send')).toMatchObject([{ event: { outcome: 'done', requeueAfterMs: 16_000 } }])
  })

  test('keeps its other content while pods remain, since 1.33', () => {
    const slow = makeRunningPod('a', { spec: { terminationGracePeriodSeconds: 30 } })
    const afterPods = (remaining: readonly ApiObject[]) =>
      discovered()
        .on(listResponse([slow], '5'), { environment: resolveFeatures({ kubernetesVersion: '1.33' }) })
        .on(okResponse())
        .on(listResponse(remaining, '5'))
    expect(afterPods([]).effectsOfType('call')[0]?.event).toMatchObject({ resource: 'configmaps' })
    expect(afterPods([slow]).effectsOfType('call')[0]?.event).toMatchObject({ resource: 'namespaces' })
    expect(afterPods([slow]).on(okResponse(terminating)).effectsOfType('send')).toMatchObject([
      { event: { outcome: 'done', requeueAfterMs: 16_000 } },
    ])
  })

  test('with content held by finalizers is requeued after 8 s without rewriting its conditions', () => {
    const reporting = emptied([], [withFinalizer])
    const body = (reporting.effectsOfType('call')[0]?.event as { body?: { status?: { conditions?: unknown } } }).body
    const withConditions = namespace('Terminating', ['kubernetes'], true, { conditions: body?.status?.conditions })
    const again = reading()
      .on(okResponse(withConditions), delivery)
      .on(emptyList, delivery)
      .on(emptyList)
      .on(okResponse())
      .on(emptyList)
      .on(okResponse())
      .on(listResponse([withFinalizer], '5'))
    expect(again.effectsOfType('call')).toEqual([])
    expect(again.effectsOfType('send')).toMatchObject([{ event: { requeueAfterMs: 8_000 } }])
  })

  test('has all kinds processed despite errors before the sync fails', () => {
    const refusedAll = discovered()
      .on(errorResponse(500, 'InternalError', 'one'))
      .on(errorResponse(500, 'InternalError', 'two'))
    expect(refusedAll.effectsOfType('call')[0]?.event).toMatchObject({
      body: {
        status: { conditions: expect.arrayContaining([expect.objectContaining({ reason: 'ContentDeletionFailed' })]) },
      },
    })
    expect(refusedAll.on(okResponse(terminating)).effectsOfType('send')).toMatchObject(outcome('failed'))
    const unlisted = discovered()
      .on(emptyList)
      .on(errorResponse(405, 'MethodNotAllowed'))
      .on(okResponse())
      .on(errorResponse(500, 'x'))
    expect(unlisted.state).toBe('working.updatingConditions')
  })

  test('also has its namespaced custom resources deleted', () => {
    const cluster = { ...WIDGETS, resource: 'lamps.example.com', kind: 'Lamp', namespaced: false }
    const discovering = reading().on(okResponse(terminating))
    expect(discovering.effectsOfType('call')[0]?.event).toMatchObject({
      verb: 'list',
      resource: 'customresourcedefinitions.apiextensions.k8s.io',
    })
    const { pendingKinds } = discovered(makeCrd(cluster), makeCrd(WIDGETS)).context
    expect(pendingKinds.map(({ resource }) => resource)).toEqual(['pods', 'configmaps', 'widgets.example.com'])
  })

  test('keeps its content and fails the sync if discovery fails', () => {
    const reporting = reading()
      .on(okResponse(terminating))
      .on(errorResponse(503, 'ServiceUnavailable', 'not now'))
    expect(reporting.effectsOfType('call')[0]?.event).toMatchObject({
      body: {
        status: { conditions: expect.arrayContaining([expect.objectContaining({ reason: 'DiscoveryFailed' })]) },
      },
    })
    expect(reporting.on(okResponse(terminating)).effectsOfType('send')).toMatchObject(outcome('failed'))
  })

  test('first has its phase set to Terminating', () => {
    const marking = reading().on(okResponse(namespace('Active')))
    expect(marking.effectsOfType('call')[0]?.event).toMatchObject({ body: { status: { phase: 'Terminating' } } })
    expect(marking.on(okResponse(terminating)).state).toBe('working.discovering')
    expect(marking.on(errorResponse(409, 'Conflict')).effectsOfType('send')).toMatchObject(outcome('failed'))
  })
})

describe('no content is deleted', () => {
  test.each([
    ['when the live namespace is not being deleted', okResponse(namespace('Active', ['kubernetes'], false)), 'done'],
    ['when the namespace is finalized', okResponse(namespace('Terminating', [])), 'done'],
    ['when the namespace is not found', errorResponse(404, 'NotFound'), 'done'],
    ['when the namespace cannot be read', errorResponse(500, 'InternalError'), 'failed'],
  ])('%s', (_, reply, expected) => {
    const finished = reading().on(reply)
    expect([finished.state, finished.effectsOfType('send')]).toMatchObject(['idle', outcome(expected)])
  })

  test('when the connection breaks or the request times out', () => {
    expect(reading().on(callLostEvent()).effectsOfType('send')).toMatchObject(outcome('failed'))
    const timedOut = reading().after('request timeout')
    expect([timedOut.effectsOfType('closeChannel').length, timedOut.effectsOfType('send')]).toMatchObject([
      1,
      outcome('failed'),
    ])
  })

  test('and the actor stops when the namespace leaves the cache', () => {
    const gone = startMachine(machine, objectInput('team')).on(syncRequestedEvent(makeCaches({ namespaces: [] })))
    expect([gone.done, gone.effectsOfType('send')]).toMatchObject([true, outcome('gone')])
  })
})

expectFullCoverage(machine)
