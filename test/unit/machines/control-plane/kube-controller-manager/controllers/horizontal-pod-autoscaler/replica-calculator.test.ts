import { describe, expect, test } from 'vitest'
import {
  computeReplicasByAverageValue,
  computeReplicasByUtilization,
  type ReplicaCalculatorInput,
} from '#machines/control-plane/kube-controller-manager/controllers/horizontal-pod-autoscaler/replica-calculator'
import { parsePodMetrics } from '#machines/control-plane/kube-controller-manager/controllers/horizontal-pod-autoscaler/samples'
import type { Pod } from '#protocol/objects'
import { errorResponse, listResponse } from '#test/unit/machines/shared/client/response-fixtures'
import { makeMetricsResponse, makePodMetrics, makeWorkerPod, makeWorkerPods, NOON } from './fixtures.ts'

const makeInput = (pods: readonly Pod[], ...amounts: readonly string[]): ReplicaCalculatorInput => ({
  ...{ pods, resource: 'cpu', replicas: pods.length, at: NOON },
  samples: parsePodMetrics(makeMetricsResponse(...amounts), 'cpu').value ?? new Map(),
})
/** Returns the desired replicas, or the error, for a target utilization of 50%. */
const computeDesired = (pods: readonly Pod[], ...amounts: readonly string[]) => {
  const result = computeReplicasByUtilization(makeInput(pods, ...amounts), 50)
  return result.value?.replicas ?? result.error
}
const [PENDING, FAILED] = [{ phase: 'Pending' }, { phase: 'Failed' }]
const makeNeverReadyPod = (name: string) => makeWorkerPod(name, { conditions: [] })
const readySince = (lastTransitionTime: string, startTime: string, status = 'True') => ({
  startTime,
  conditions: [{ type: 'Ready', status, lastTransitionTime }],
})

describe('desired replicas from CPU utilization', () => {
  test.each<[string, readonly Pod[], readonly string[], number | string]>([
    ['scales up to reach the target', makeWorkerPods(3), ['100m', '100m', '100m'], 6],
    ['scales down when usage is low', makeWorkerPods(4), ['10m', '10m', '10m', '10m'], 1],
    ['does not scale within the 10% tolerance', makeWorkerPods(3), ['54m', '55m', '54m'], 3],
    ['proposes zero replicas for zero usage', makeWorkerPods(2), ['0', '0'], 0],
    ['pods without metrics count as idle when scaling up', makeWorkerPods(4), ['100m', '100m'], 4],
    ['pods without metrics never reverse the direction', makeWorkerPods(4), ['60m', '60m'], 4],
    ['pods without metrics count as fully used when scaling down', makeWorkerPods(4), ['10m', '10m', '10m'], 3],
    [
      'a pending pod counts as idle when scaling up',
      [...makeWorkerPods(2), makeWorkerPod('new', PENDING)],
      ['200m', '200m'],
      8,
    ],
    [
      'a pending pod is ignored when scaling down',
      [...makeWorkerPods(2), makeWorkerPod('new', PENDING)],
      ['10m', '10m'],
      1,
    ],
    ['failed pods are ignored', [...makeWorkerPods(2), makeWorkerPod('web-2', FAILED)], ['100m', '100m', '900m'], 4],
    ['fails without pods', [], [], 'no pods returned by selector while calculating replica count'],
    [
      'fails if no pod is ready',
      [makeNeverReadyPod('web-0')],
      ['100m'],
      'did not receive metrics for targeted pods (pods might be unready)',
    ],
    [
      'fails if a container has no request',
      [makeWorkerPod('web-0', {}, null)],
      ['100m'],
      'missing request for cpu in container c of Pod web-0',
    ],
    [
      'fails if all requests are zero',
      [makeWorkerPod('web-0', {}, '0')],
      ['100m'],
      'no metrics returned matched known pods',
    ],
  ])('%s', (_, pods, amounts, replicas) => {
    expect(computeDesired(pods, ...amounts)).toBe(replicas)
  })

  test.each<[string, object, boolean]>([
    [
      'counts during initialization if the pod was ready for the whole window',
      readySince('2026-01-01T11:59:30Z', '2026-01-01T11:59:00Z'),
      true,
    ],
    [
      'is skipped during initialization if the pod became ready within the window',
      readySince('2026-01-01T11:59:40Z', '2026-01-01T11:59:00Z'),
      false,
    ],
    [
      'is skipped during initialization if the pod is unready',
      readySince('2026-01-01T11:59:00Z', '2026-01-01T11:59:00Z', 'False'),
      false,
    ],
    [
      'counts after initialization even if the pod is unready',
      readySince('2026-01-01T11:00:00Z', '2026-01-01T10:00:00Z', 'False'),
      true,
    ],
    [
      'is skipped after initialization if the pod was never ready',
      readySince('2026-01-01T10:00:20Z', '2026-01-01T10:00:00Z', 'False'),
      false,
    ],
  ])('a CPU sample %s', (_, status, counts) => {
    expect(
      computeReplicasByUtilization(makeInput([makeWorkerPod('web-0', status)], '100m'), 50).value !== undefined,
    ).toBe(counts)
  })

  test('requests include sidecars but not other init containers', () => {
    const [basePod] = makeWorkerPods(1) as [Pod]
    const init = (restartPolicy?: string) => ({ name: 'i', resources: { requests: { cpu: '300m' } }, restartPolicy })
    const withInitContainers = (...initContainers: readonly object[]) =>
      ({ ...basePod, spec: { ...basePod.spec, initContainers } }) as unknown as Pod
    expect(computeDesired([withInitContainers(init())], '200m')).toBe(4)
    expect(computeDesired([withInitContainers(init(), init('Always'))], '200m')).toBe(1)
  })
})

test('an AverageValue target does not need resource requests', () => {
  const pods = [makeWorkerPod('web-0', {}, null), makeWorkerPod('web-1', {}, null)]
  expect(computeReplicasByAverageValue(makeInput(pods, '100m', '201m'), 100)).toEqual({
    value: { replicas: 3, average: 150 },
  })
  expect(
    computeReplicasByAverageValue(makeInput([...pods, makeWorkerPod('web-2')], '10m', '10m'), 100).value?.replicas,
  ).toBe(2)
  expect(computeReplicasByAverageValue(makeInput([], '10m'), 100).error).toMatch(/^no pods/)
})

test('metrics are summed per pod or taken from one container', () => {
  const twoContainers = {
    ...makePodMetrics('a', { cpu: '100m' }),
    containers: [
      { name: 'c', usage: { cpu: '1' } },
      { name: 'd', usage: {} },
    ],
  }
  const response = listResponse([twoContainers, makePodMetrics('b', { cpu: '20m', history: '1Ki' })], '1')
  expect([...(parsePodMetrics(response, 'cpu').value ?? [])].map(([name, { amount }]) => [name, amount])).toEqual([
    ['b', 20],
  ])
  expect(parsePodMetrics(response, 'cpu', 'c').value?.get('a')).toMatchObject({ amount: 1_000, windowMs: 15_000 })
  expect(parsePodMetrics(response, 'cpu', 'd').error).toBe(
    'failed to get container metrics: container d not present in metrics for pod default/b',
  )
  expect(parsePodMetrics(listResponse([], '1'), 'cpu').error).toBe('no metrics returned from resource metrics API')
  expect(parsePodMetrics(errorResponse(403, 'Forbidden', 'no'), 'cpu').error).toBe(
    'unable to fetch metrics from resource metrics API: no',
  )
})
