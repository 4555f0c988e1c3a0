import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { computeEndpointSubsets } from '#machines/control-plane/kube-controller-manager/controllers/endpoints/subsets'
import { planEndpointSlices } from '#machines/control-plane/kube-controller-manager/controllers/endpointslice/plan'
import { createPodMapper } from '#machines/control-plane/kube-controller-manager/endpoint-tracking/pod-mapper'
import type { EndpointSlice, Pod } from '#protocol/objects'
import { makeNode, makeRunningPod, makeService } from '#test/support/fixtures/controllers'

test('only the pods that have changed since the last call are mapped again', () => {
  const [a, b, c, d, newB] = ['a', 'b', 'c', 'd', 'b'].map((name) => makeRunningPod(name)) as [Pod, Pod, Pod, Pod, Pod]
  const calls: string[] = []
  function create({ metadata: { name } }: Pod): string {
    calls.push(`create ${name}`)
    return name
  }
  const map = createPodMapper(create, (name) => calls.push(`discard ${name}`))
  map([b, c, d])
  calls.length = 0
  expect(map([a, newB, c])).toEqual(['a', 'b', 'c'])
  expect(calls).toEqual(['create a', 'discard b', 'create b', 'discard d'])
})

test('Endpoints and EndpointSlices do not depend on the pods of earlier syncs', async () => {
  const variants = [
    { ready: true, nodeName: 'node-1', port: 8080 },
    { ready: false, nodeName: 'node-1', port: 8080 },
    { ready: true, nodeName: 'node-1', port: 9090 },
    { ready: true, nodeName: 'absent', port: 8080 },
  ]
  const versions = ['a', 'b', 'c', 'd'].map((name, i) =>
    variants.map(({ ready, nodeName, port }): Pod => {
      const pod = makeRunningPod(name, { ip: `10.244.0.${11 - i}`, ready })
      const containers = [{ name: 'web', ports: [{ name: 'http', containerPort: port }] }]
      return { ...pod, spec: { ...pod.spec, nodeName, containers } }
    }),
  )
  const ports = [
    { name: 'http', port: 80, targetPort: 'http' },
    { name: 'metrics', port: 81 },
  ]
  const base = makeService('web')
  const service = { ...base, spec: { ...base.spec, ports } }
  const node = makeNode('node-1')
  const nodes = { getNode: (name: string) => (name === 'node-1' ? node : undefined), getZoneCpuRatios: () => undefined }
  const podLists = fc.tuple(...versions.map((each) => fc.subarray(each, { maxLength: 1 }))).map((lists) => lists.flat())
  await fc.assert(
    fc.property(podLists, podLists, (earlier, pods) => {
      const slices = planEndpointSlices(service, earlier, [], nodes).create.map(
        (slice, i) => ({ ...slice, metadata: { ...slice.metadata, name: `web-${i}` } }) as EndpointSlice,
      )
      computeEndpointSubsets(service, earlier)
      // A copy of the Service has no earlier sync.
      expect(planEndpointSlices(service, pods, slices, nodes)).toEqual(
        planEndpointSlices({ ...service }, pods, slices, nodes),
      )
      expect(computeEndpointSubsets(service, pods)).toEqual(computeEndpointSubsets({ ...service }, pods))
    }),
  )
})
