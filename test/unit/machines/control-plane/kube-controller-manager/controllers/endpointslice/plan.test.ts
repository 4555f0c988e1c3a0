import { describe, expect, test } from 'vitest'
import {
  type EndpointSlicePlan,
  planEndpointSlices,
} from '#machines/control-plane/kube-controller-manager/controllers/endpointslice/plan'
import {
  type EndpointSliceDraft,
  newEndpointSlice,
  serializeEndpointSliceDraft,
} from '#machines/control-plane/kube-controller-manager/controllers/endpointslice/slice'
import type { EndpointSlice, Node, Pod, Service } from '#protocol/objects'
import { makeNode, makeRunningPod, makeService } from '#test/support/fixtures/controllers'

const getNode = (name: string): Node | undefined => (name === 'node-1' ? makeNode('node-1') : undefined)
const stored = (slice: EndpointSliceDraft, name: string): EndpointSlice =>
  serializeEndpointSliceDraft({ ...slice, metadata: { ...slice.metadata, name } }) as EndpointSlice
const plan = (
  targetService: Service,
  pods: readonly Pod[],
  existing: readonly EndpointSlice[] = [],
): EndpointSlicePlan =>
  planEndpointSlices(targetService, pods, existing, { getNode, getZoneCpuRatios: () => undefined })
/** Returns the slices that exist after the plan is applied. */
const applyPlan = ({ create, update }: EndpointSlicePlan, existing: readonly EndpointSlice[] = []) => {
  const touched = new Set(update.map(({ metadata }) => metadata.name))
  return [
    ...existing.filter(({ metadata }) => !touched.has(metadata.name)),
    ...update.map((slice) => serializeEndpointSliceDraft(slice) as EndpointSlice),
    ...create.map((slice, i) => stored(slice, `new-${i}`)),
  ]
}
const web = makeService('web')

describe('a Service', () => {
  test('without pods gets one placeholder slice and then needs no changes', () => {
    const first = plan(web, [])
    expect(first.create).toMatchObject([{ endpoints: [], ports: [] }])
    expect(plan(web, [], applyPlan(first))).toEqual({ create: [], update: [], remove: [] })
  })

  test('reuses its placeholder slice for its first pods, and the reverse', () => {
    const [placeholder] = applyPlan(plan(web, []))
    const filled = plan(web, [makeRunningPod('a')], [placeholder as EndpointSlice])
    expect(filled).toMatchObject({ create: [], remove: [], update: [{ metadata: { name: 'new-0' } }] })
    expect(filled.update[0]?.ports).toEqual([{ name: '', port: 8080, protocol: 'TCP' }])
    const [full] = applyPlan(filled)
    const emptied = plan(web, [], [full as EndpointSlice])
    expect(emptied).toMatchObject({ create: [], remove: [], update: [{ endpoints: [], ports: [] }] })
  })

  test('gets one slice per set of resolved ports', () => {
    const named = makeService('web', { ports: [{ port: 80, targetPort: 'http' }] })
    const podWithPort = (name: string, containerPort: number) =>
      makeRunningPod(name, { spec: { containers: [{ name: 'c', ports: [{ name: 'http', containerPort }] }] } })
    const { create } = plan(named, [podWithPort('a', 1), podWithPort('b', 2), podWithPort('c', 1)])
    expect(create.map(({ ports, endpoints }) => [ports[0]?.port, endpoints.length])).toEqual([
      [1, 2],
      [2, 1],
    ])
  })

  test('that is headless gets a slice even without ports', () => {
    const headless = makeService('web', { clusterIP: 'None', ports: undefined })
    const first = plan(headless, [makeRunningPod('a')])
    expect(first.create).toMatchObject([{ ports: [], endpoints: [{ addresses: ['10.244.0.2'] }] }])
    const again = plan(headless, [makeRunningPod('a')], applyPlan(first))
    expect(again, 'its slice is written with every sync').toMatchObject({ create: [], remove: [] })
    expect(again.update).toMatchObject([{ metadata: { name: 'new-0' }, endpoints: first.create[0]?.endpoints }])
  })

  test('skips a pod on an unknown node with an error, unless publishNotReadyAddresses is set', () => {
    const lost = makeRunningPod('a', { spec: { nodeName: 'gone' } })
    const { create, error } = plan(web, [lost])
    expect(create).toMatchObject([{ endpoints: [] }])
    expect(error).toBe('skipping Pod a for Service default/web: Node gone Not Found')
    const published = plan(makeService('web', { publishNotReadyAddresses: true }), [lost])
    expect(published.error).toBeUndefined()
    expect(published.create).toMatchObject([{ endpoints: [{ nodeName: 'gone' }] }])
  })

  test('replaces the slices of a previous Service with the same name, and gets none while terminating', () => {
    const foreign = stored(newEndpointSlice(makeService('web', {}, { uid: 'old' }), 'IPv4', []), 'web-old')
    const next = plan(web, [makeRunningPod('a')], [foreign])
    expect(next.remove).toMatchObject([{ metadata: { name: 'web-old' } }])
    expect(next.create).toHaveLength(1)
    const terminating = makeService('web', {}, { deletionTimestamp: '2026-01-01T00:00:01Z' })
    expect(plan(terminating, [makeRunningPod('a')])).toMatchObject({ create: [], update: [], remove: [] })
  })

  test('deletes slices of an IP family that it no longer has', () => {
    const ipv6Slice = stored(newEndpointSlice(web, 'IPv6', []), 'six')
    expect(plan(web, [], [ipv6Slice]).remove).toMatchObject([{ metadata: { name: 'six' } }])
  })

  test('with PreferClose gets hints even on otherwise unchanged slices', () => {
    const zoned = () => makeNode('node-1', 'True', { metadata: { labels: { 'topology.kubernetes.io/zone': 'za' } } })
    const preferCloseService = makeService('web', { trafficDistribution: 'PreferClose' })
    const nodes = { getNode: zoned, getZoneCpuRatios: () => undefined }
    const [plainSlice] = applyPlan(planEndpointSlices(web, [makeRunningPod('a')], [], nodes))
    const { update } = planEndpointSlices(
      preferCloseService,
      [makeRunningPod('a')],
      [plainSlice as EndpointSlice],
      nodes,
    )
    expect(update).toMatchObject([{ endpoints: [{ hints: { forZones: [{ name: 'za' }] } }] }])
    const aware = makeService('web', {}, { annotations: { 'service.kubernetes.io/topology-mode': 'Auto' } })
    expect(planEndpointSlices(aware, [makeRunningPod('a')], [], nodes).hintsStatus).toMatchObject({
      reason: /^Insufficient Node information/,
    })
  })
})

test('an unchanged pod keeps its endpoints, until its node or the Service changes', () => {
  const pod = makeRunningPod('a', { ready: false, status: { podIPs: [{ ip: '10.244.0.2' }, { ip: 'fd00::2' }] } })
  const inZone = (zone: string) =>
    makeNode('node-1', 'True', { metadata: { labels: { 'topology.kubernetes.io/zone': zone } } })
  const listEndpoints = (service: Service, node: Node) => {
    const { create } = planEndpointSlices(service, [pod], [], {
      getNode: () => node,
      getZoneCpuRatios: () => undefined,
    })
    return create.flatMap(({ endpoints }) => endpoints)
  }
  const dualStack = makeService('web', { ipFamilies: ['IPv4', 'IPv6'] })
  const node = inZone('a')
  const first = listEndpoints(dualStack, node)
  expect(first).toMatchObject([{ addresses: ['10.244.0.2'], conditions: { ready: false } }, { addresses: ['fd00::2'] }])
  expect(listEndpoints(dualStack, node)[0]).toBe(first[0])
  expect(listEndpoints(dualStack, inZone('b'))).toMatchObject([{ zone: 'b' }, { zone: 'b' }])
  const publishing = makeService('web', { publishNotReadyAddresses: true })
  expect(listEndpoints(publishing, node)).toMatchObject([{ zone: 'a', conditions: { ready: true } }])
})
