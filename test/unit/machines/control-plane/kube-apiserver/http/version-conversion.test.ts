/** A resource served in two versions or groups is backed by the same stored objects. */
import { describe, expect, test } from 'vitest'
import { ApiServerHttpHarness } from '#test/support/api-server/http-harness'

const CORE_PATH = '/api/v1/namespaces/default/events'
const EVENTS_V1_PATH = '/apis/events.k8s.io/v1/namespaces/default/events'
const pod = { kind: 'Pod', namespace: 'default', name: 'p' }
const coreEvent = { metadata: { name: 'a' }, involvedObject: pod, message: 'm', source: { component: 'c' }, count: 3 }
const eventsV1Event = {
  metadata: { name: 'b' },
  regarding: { ...pod, name: 'q' },
  note: 'n',
  reason: 'R',
  action: 'Do',
  type: 'Normal',
  eventTime: '2020-01-01T00:00:00.000000Z',
  reportingController: 'e.com/c',
  reportingInstance: 'i',
}

function createServerWithEvents() {
  const client = new ApiServerHttpHarness()
  const request = (method: string, path: string, body?: unknown, media = 'application/json') => {
    const headers = { 'content-type': media }
    const { code, body: text } = client.send({ method, path, body, headers })
    return { code, ...JSON.parse(text) }
  }
  expect(request('POST', CORE_PATH, coreEvent).code).toBe(201)
  expect(request('POST', EVENTS_V1_PATH, eventsV1Event).code).toBe(201)
  return { client, request }
}

describe('Events in core/v1 and events.k8s.io/v1', () => {
  test('an Event written in one group is readable in the other', () => {
    const { request } = createServerWithEvents()
    expect(request('GET', `${EVENTS_V1_PATH}/a`)).toMatchObject({
      apiVersion: 'events.k8s.io/v1',
      regarding: pod,
      note: 'm',
      deprecatedSource: { component: 'c' },
      deprecatedCount: 3,
    })
    expect(request('GET', `${CORE_PATH}/b`)).toMatchObject({
      apiVersion: 'v1',
      message: 'n',
      reportingComponent: 'e.com/c',
    })
    expect(request('GET', EVENTS_V1_PATH).items.map(({ note }: { note: string }) => note)).toEqual(['m', 'n'])
  })
  test('field selectors use the field names of the requested group', () => {
    const { request } = createServerWithEvents()
    const selectNames = (path: string, selector: string) =>
      request('GET', `${path}?fieldSelector=${selector}`).items?.map(
        ({ metadata }: { metadata: { name: string } }) => metadata.name,
      )
    expect(selectNames(EVENTS_V1_PATH, 'regarding.name=q')).toEqual(['b'])
    expect(selectNames(EVENTS_V1_PATH, 'reportingController=e.com/c')).toEqual(['b'])
    expect(selectNames(CORE_PATH, 'involvedObject.name=q')).toEqual(['b'])
    expect(selectNames(CORE_PATH, 'source=e.com/c')).toEqual(['b'])
    expect(request('GET', `${EVENTS_V1_PATH}?fieldSelector=involvedObject.name=q`)).toMatchObject({
      message: 'field label not supported: involvedObject.name',
    })
  })
  test('watches and Tables use the requested version', () => {
    const { client } = createServerWithEvents()
    const [first] = client.watch({ path: `${EVENTS_V1_PATH}?watch=1` })
    expect(first).toMatchObject({ type: 'ADDED', object: { apiVersion: 'events.k8s.io/v1', note: 'm' } })
    const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io'
    const table = client.send({ path: `${EVENTS_V1_PATH}?includeObject=Object`, headers: { accept } })
    expect(JSON.parse(table.body).rows[0]).toMatchObject({ object: { note: 'm' } })
    expect(JSON.parse(table.body).rows[0].cells).toContain('pod/p')
  })
  test('patches use the field names of the requested group', () => {
    const { request } = createServerWithEvents()
    const seriesPatch = { series: { count: 2, lastObservedTime: '2020-01-01T00:00:09.000000Z' } }
    expect(request('PATCH', `${EVENTS_V1_PATH}/b`, seriesPatch, 'application/merge-patch+json')).toMatchObject({
      code: 200,
      ...seriesPatch,
    })
    const notePatch = [{ op: 'replace', path: '/note', value: 'other' }]
    expect(request('PATCH', `${EVENTS_V1_PATH}/b`, notePatch, 'application/json-patch+json')).toMatchObject({
      code: 422,
      message: 'Event "b" is invalid: message: Invalid value: "other": field is immutable',
    })
    expect(request('PATCH', `${CORE_PATH}/b`, { message: 'other' }, 'application/merge-patch+json').message).toBe(
      'other',
    )
    expect(request('GET', `${EVENTS_V1_PATH}/b`).note).toBe('other')
  })
  test('update, apply and delete work through events.k8s.io', () => {
    const { request } = createServerWithEvents()
    const { code: _, ...b } = request('GET', `${EVENTS_V1_PATH}/b`)
    expect(
      request('PUT', `${EVENTS_V1_PATH}/b`, { ...b, metadata: { ...b.metadata, labels: { x: 'y' } } }),
    ).toMatchObject({
      code: 200,
      metadata: { labels: { x: 'y' } },
      note: 'n',
    })
    const applied = { apiVersion: 'events.k8s.io/v1', kind: 'Event', ...eventsV1Event, metadata: { name: 'c' } }
    expect(
      request('PATCH', `${EVENTS_V1_PATH}/c?fieldManager=m`, applied, 'application/apply-patch+yaml'),
    ).toMatchObject({
      code: 201,
      note: 'n',
      metadata: { managedFields: [{ apiVersion: 'events.k8s.io/v1', fieldsV1: { 'f:note': {} } }] },
    })
    expect(request('DELETE', `${EVENTS_V1_PATH}/b`)).toMatchObject({
      status: 'Success',
      details: { name: 'b', kind: 'events' },
    })
    expect(request('GET', `${CORE_PATH}/b`).message).toBe('events "b" not found')
  })
  test('rejects a body with the apiVersion of the other group', () => {
    expect(
      createServerWithEvents().request('POST', EVENTS_V1_PATH, { apiVersion: 'v1', kind: 'Event', ...coreEvent })
        .message,
    ).toBe('the API version in the data (v1) does not match the expected API version (events.k8s.io/v1)')
  })
  test('a Forbidden error names the requested group', () => {
    const { client } = createServerWithEvents()
    const response = client.send({ path: EVENTS_V1_PATH }, { name: 'eve', groups: ['system:authenticated'] })
    expect(JSON.parse(response.body).message).toMatch(
      /^events.events.k8s.io is forbidden: .* in API group "events.k8s.io"/,
    )
  })
})

test('an HPA patched through autoscaling/v1 keeps its v2 metrics', () => {
  const client = new ApiServerHttpHarness()
  const hpaPath = (version: string) => `/apis/autoscaling/${version}/namespaces/default/horizontalpodautoscalers`
  const send = (method: string, path: string, body: unknown, media = 'application/json') =>
    JSON.parse(client.send({ method, path, body, headers: { 'content-type': media } }).body)
  const external = { metric: { name: 'queue' }, target: { type: 'AverageValue', averageValue: '30' } }
  const scaleTargetRef = { kind: 'Deployment', name: 'web', apiVersion: 'apps/v1' }
  const spec = { scaleTargetRef, maxReplicas: 3, metrics: [{ type: 'External', external }] }
  send('POST', hpaPath('v2'), { metadata: { name: 'web' }, spec })
  const patch = { spec: { targetCPUUtilizationPercentage: 70 } }
  expect(send('PATCH', `${hpaPath('v1')}/web`, patch, 'application/merge-patch+json')).toMatchObject(patch)
  expect(send('GET', `${hpaPath('v2')}/web`, undefined).spec.metrics).toMatchObject([
    { external },
    { resource: { target: { averageUtilization: 70 } } },
  ])
})
