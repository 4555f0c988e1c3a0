/** Tests the `idleFor` of each built-in poll: how long its ticks may be skipped. */
import { describe, expect, test } from 'vitest'
import type { AnyStateMachine } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import { getDeclaredDelays } from '#actor-model/timer-class'
import { leaderElectorMachine } from '#client/leader-election/leader-elector'
import { cloudLoadBalancerMachine } from '#machines/cloud/provider/load-balancer'
import { loadBalancerMachine } from '#machines/control-plane/apiserver-load-balancer/load-balancer'
import { EMPTY_HPA_HISTORY } from '#machines/control-plane/kube-controller-manager/controllers/horizontal-pod-autoscaler/history'
import { getTimeToHistoryExpiryMs } from '#machines/control-plane/kube-controller-manager/controllers/horizontal-pod-autoscaler/stabilization'
import { nodeLifecycleControllerMachine } from '#machines/control-plane/kube-controller-manager/controllers/node-lifecycle/node-lifecycle'
import { podGarbageCollectorControllerMachine } from '#machines/control-plane/kube-controller-manager/controllers/pod-gc/pod-gc'
import { evictionManagerMachine } from '#machines/node/kubelet/eviction-manager'
import { probeWorkerMachine } from '#machines/node/kubelet/probe-worker'

const NOW_MS = 1_000_000

/** @param context The fields that the delay's declaration reads. */
function computeIdleForMs(machine: AnyStateMachine, delay: string, context: object): number | undefined {
  const [, declaration] = [...getDeclaredDelays(machine)].find(([key]) => key.includes(delay)) ?? []
  const idleFor = declaration?.class === 'periodic' ? declaration.idleForMs : undefined
  return typeof idleFor === 'function' ? idleFor(context, NOW_MS, 0) : idleFor
}

test.for([
  [11_000, 'True', Infinity],
  [11_001, 'True', 38_999],
  [50_000, 'False', 0],
  [60_000, 'Unknown', Infinity],
] as const)('node monitor: the last heartbeat was %i ms ago, and Ready is %s', ([ageMs, status, expected]) => {
  const node = { status: { conditions: [{ type: 'Ready', status }] } }
  const context = {
    nodes: SortedMap.of([['a', node]]),
    heartbeats: SortedMap.of([['a', { observedAt: NOW_MS - ageMs, status: '' }]]),
  }
  expect(computeIdleForMs(nodeLifecycleControllerMachine, 'node monitor period', context)).toBe(expected)
})

test.for([
  [0, Infinity],
  [1, 14_999],
] as const)('leader election: a candidate saw the last renewal %i ms ago', ([ageMs, expected]) => {
  const observedRecord = { at: NOW_MS - ageMs, lease: { spec: { leaseDurationSeconds: 15 } } }
  expect(computeIdleForMs(leaderElectorMachine, 'jittered retry period', { observedRecord })).toBe(expected)
})

test.for([
  [[], Infinity],
  [[40_000, 20_000], 20_000],
] as const)('pod GC: quarantines end in %j ms', ([remainingMs, expected]) => {
  const quarantine = SortedMap.of(remainingMs.map((ms, i) => [`node-${i}`, NOW_MS + ms] as const))
  expect(computeIdleForMs(podGarbageCollectorControllerMachine, 'check period', { quarantine })).toBe(expected)
})

test.for([
  ['the pressure lasts', {}, Infinity],
  ['the pressure has ended', { thresholds: [] }, 290_000],
  ['usage has changed', { usageChanged: true }, 0],
  ['a volume will be measured', { pods: [{ stats: { nextMeasurement: { at: NOW_MS + 45_000 } } }] }, 45_000],
] as const)('eviction manager: %s', ([, change, expected]) => {
  const context = {
    usageChanged: false,
    pods: [],
    pressure: ['DiskPressure'],
    thresholds: [{ condition: 'DiskPressure' }],
    lastObservedAt: { DiskPressure: NOW_MS - 10_000 },
    ...change,
  }
  expect(computeIdleForMs(evictionManagerMachine, 'monitoring interval', context)).toBe(expected)
})

test.for([
  ['passes', {}, Infinity],
  ['has not reached its success threshold', { consecutiveResults: 1 }, 0],
  ['has begun to fail', { lastResult: 'failure' }, 0],
  ['has not been reported', { reportedResult: 'failure' }, 0],
] as const)('probe worker: the probe %s', ([, change, expected]) => {
  const passing = { reportedResult: 'success', lastResult: 'success', consecutiveResults: 2 }
  const context = { kind: 'readiness', container: { readinessProbe: { successThreshold: 2 } }, ...passing, ...change }
  expect(computeIdleForMs(probeWorkerMachine, 'next probe tick', context)).toBe(expected)
})

test.for([
  [0, Infinity],
  [1, 0],
] as const)('load balancers: %i health checks have contradicted the health of a target', ([count, expected]) => {
  for (const delay of ['probe interval', 'probe timeout']) {
    const backends = { servers: [{ contraryProbes: 0 }, { contraryProbes: count }] }
    expect(computeIdleForMs(loadBalancerMachine, delay, { backends, unhealthySince: SortedMap.of() })).toBe(expected)
  }
  for (const delay of ['health check timeout', 'rest of the interval']) {
    const targets = [{ streak: 0 }, { streak: count }]
    expect(computeIdleForMs(cloudLoadBalancerMachine, delay, { targets })).toBe(expected)
  }
})

describe('autoscaler', () => {
  const behavior = {
    scaleUp: { stabilizationWindowSeconds: 120, policies: [{ type: 'Pods', value: 1, periodSeconds: 600 }] },
  }

  test.for([
    [2, 15_000, Infinity],
    [3, 15_000, 285_000],
    [3, 300_000, 0],
    [3, 300_001, Infinity],
    [1, 15_000, 105_000],
    [1, 120_001, Infinity],
  ] as const)('it recommends 2 replicas, and recommended %i of them %i ms ago', ([replicas, ageMs, expected]) => {
    const recommendations = [
      { replicas: 2, at: NOW_MS },
      { replicas, at: NOW_MS - ageMs },
    ]
    expect(getTimeToHistoryExpiryMs({ ...EMPTY_HPA_HISTORY, recommendations }, behavior, NOW_MS)).toBe(expected)
  })

  test.for([
    [15_000, 585_000],
    [600_001, Infinity],
  ] as const)('it scaled up %i ms ago', ([ageMs, expected]) => {
    const scaleUpEvents = [{ replicaChange: 1, at: NOW_MS - ageMs }]
    expect(getTimeToHistoryExpiryMs({ ...EMPTY_HPA_HISTORY, scaleUpEvents }, behavior, NOW_MS)).toBe(expected)
  })
})

test.for([
  ['a', 0],
  ['b', Infinity],
] as const)('the load balancer with an unhealthy server a, and a watch on %s', ([backend, expected]) => {
  const servers = ['a', 'b'].map((address) => ({ address, up: address === 'b', contraryProbes: 0 }))
  const watches = SortedMap.of([['1', { backend }]])
  const context = { backends: { servers }, watches, unhealthySince: SortedMap.of([['a', 0]]) }
  expect(computeIdleForMs(loadBalancerMachine, 'probe interval', context)).toBe(expected)
})
