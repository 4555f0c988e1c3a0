import { describe, expect, test } from 'vitest'
import {
  addResourceAmounts,
  computeNonZeroPodRequests,
  computePodRequests,
  parseResourceAmounts,
  subtractResourceAmounts,
  ZERO_RESOURCES,
} from '#machines/control-plane/kube-scheduler/framework/resources'
import { makePodWithRequests } from '#test/support/fixtures/scheduler'

const container = (cpu?: string, overrides: object = {}) => ({
  name: 'c',
  resources: cpu === undefined ? {} : { requests: { cpu } },
  ...overrides,
})
const getCpuRequest = (spec: object) => computePodRequests(makePodWithRequests('web', { spec } as object)).milliCpu
const SIDECAR = { restartPolicy: 'Always' }

describe('pod requests', () => {
  test.each([
    ['containers run together', { containers: [container('1'), container('500m')] }, 1_500],
    [
      'init containers run one after another',
      { containers: [container('1')], initContainers: [container('2'), container('3')] },
      3_000,
    ],
    [
      'a sidecar runs beside the containers',
      { containers: [container('1')], initContainers: [container('2', SIDECAR)] },
      3_000,
    ],
    [
      'a sidecar runs alongside later init containers',
      { containers: [container('1')], initContainers: [container('2', SIDECAR), container('3')] },
      5_000,
    ],
    ['overhead is added', { containers: [container('1')], overhead: { cpu: '250m' } }, 1_250],
  ])('%s', (_, spec, milliCpu) => {
    expect(getCpuRequest(spec)).toBe(milliCpu)
  })
  test('missing CPU and memory requests get defaults for scoring', () => {
    const spec = { containers: [container('1'), container()] }
    expect(computeNonZeroPodRequests(makePodWithRequests('web', { spec } as object))).toMatchObject({
      milliCpu: 1_100,
      memoryBytes: 400 * 2 ** 20,
    })
  })
  test('an explicit request of 0 gets no default', () => {
    expect(
      computeNonZeroPodRequests(makePodWithRequests('web', { spec: { containers: [container('0')] } } as object))
        .milliCpu,
    ).toBe(0)
  })
})

test('extended resources and huge pages are parsed as scalar resources; unknown native ones are ignored', () => {
  const { scalar } = parseResourceAmounts({
    'example.com/gpu': '2',
    'hugepages-2Mi': '4Mi',
    pods: '10',
    storage: '1Gi',
  })
  expect(scalar).toEqual({ 'example.com/gpu': 2, 'hugepages-2Mi': 4 * 2 ** 20 })
  expect(parseResourceAmounts({ 'ephemeral-storage': '1Ki' }).ephemeralStorageBytes).toBe(1_024)
})
test('adds and subtracts resource amounts', () => {
  const two = parseResourceAmounts({ cpu: '2', 'example.com/gpu': '1' })
  expect(subtractResourceAmounts(addResourceAmounts(two, two), two)).toEqual(two)
  expect(addResourceAmounts(ZERO_RESOURCES, ZERO_RESOURCES)).toEqual(ZERO_RESOURCES)
})
