import { expect, test } from 'vitest'
import { computePodQosClass } from '#api/scheduling/quality-of-service'
import type { Pod } from '#protocol/objects'
import { makeApiObject } from '#test/unit/machines/control-plane/kube-apiserver/fixtures'

const cpuAndMemory = { cpu: '1', memory: '1Gi' }
test.each([
  ['no requests or limits', [{}], 'BestEffort'],
  ['zero requests', [{ requests: { cpu: '0' } }], 'BestEffort'],
  ['requests only', [{ requests: { cpu: '1' } }], 'Burstable'],
  ['CPU and memory limits', [{ limits: cpuAndMemory }], 'Guaranteed'],
  ['limits equal to requests', [{ limits: cpuAndMemory, requests: cpuAndMemory }], 'Guaranteed'],
  ['requests below limits', [{ limits: cpuAndMemory, requests: { cpu: '500m', memory: '1Gi' } }], 'Burstable'],
  ['one container without resources', [{ limits: cpuAndMemory }, {}], 'Burstable'],
  ['other resources only', [{ limits: { 'example.com/gpu': '1' } }], 'BestEffort'],
])('%s: %s', (_, containerResources, expected) => {
  const containers = containerResources.map((resources, i) => ({ name: `c${i}`, resources }))
  expect(computePodQosClass(makeApiObject('Pod', { spec: { containers } }) as Pod)).toBe(expected)
})
