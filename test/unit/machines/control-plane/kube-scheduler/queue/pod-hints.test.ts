import { expect, test } from 'vitest'
import { EMPTY_SCHEDULER_CACHE } from '#machines/control-plane/kube-scheduler/cache/cache'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import { podQueueingHints } from '#machines/control-plane/kube-scheduler/queue/pod-hints'
import { makePodWithRequests } from '#test/support/fixtures/scheduler'

const terms = (app: string, overrides: object = {}) => ({
  requiredDuringSchedulingIgnoredDuringExecution: [
    { topologyKey: 'zone', labelSelector: { matchLabels: { app } }, ...overrides },
  ],
})
const without = (key: string) => ({ matchExpressions: [{ key, operator: 'DoesNotExist' }] })
const spread = (overrides: object = {}) => [
  {
    maxSkew: 1,
    topologyKey: 'zone',
    whenUnsatisfiable: 'DoNotSchedule',
    labelSelector: { matchLabels: { app: 'db' } },
    ...overrides,
  },
]
const otherPod = (app: string, spec: object = {}, overrides: object = {}) =>
  toPodInfo(
    makePodWithRequests('other', {
      metadata: { labels: { app }, ...overrides },
      spec: { nodeName: 'n', ...spec },
    } as object),
  )
const podWithRequests = (requests: object) => otherPod('x', { containers: [{ name: 'c', resources: { requests } }] })
const withHostPort = (hostPort: number, hostIP?: string) => ({
  containers: [{ name: 'c', ports: [{ containerPort: 1, hostPort, ...(hostIP === undefined ? {} : { hostIP }) }] }],
})
const withToleration = (key: string) => ({ tolerations: [{ key, operator: 'Exists' }] })
const pendingPod = (spec: object = {}) => toPodInfo(makePodWithRequests('web', { spec } as object))
const allResources = { cpu: '1', memory: '1Gi', 'ephemeral-storage': '1', 'example.com/gpu': '1' }
const requestsAllResources = { containers: [{ name: 'c', resources: { requests: allResources } }] }

type OptionalPodInfo = ReturnType<typeof toPodInfo> | undefined
const rows: readonly (readonly [string, string, object, OptionalPodInfo, OptionalPodInfo, boolean])[] = [
  [
    'NodePorts',
    'a pod with the same port is deleted',
    withHostPort(80),
    otherPod('x', withHostPort(80)),
    undefined,
    true,
  ],
  [
    'NodePorts',
    'a pod with the port on another IP is deleted',
    withHostPort(80, '10.0.0.1'),
    otherPod('x', withHostPort(80, '10.0.0.2')),
    undefined,
    false,
  ],
  ['NodeResourcesFit', 'a pod is deleted', {}, otherPod('x'), undefined, true],
  [
    'NodeResourcesFit',
    'a CPU request decreases',
    {},
    podWithRequests({ cpu: '2' }),
    podWithRequests({ cpu: '1' }),
    true,
  ],
  [
    'NodeResourcesFit',
    'a memory request decreases',
    requestsAllResources,
    podWithRequests({ memory: '2' }),
    podWithRequests({ memory: '1' }),
    true,
  ],
  [
    'NodeResourcesFit',
    'a storage request decreases',
    requestsAllResources,
    podWithRequests({ 'ephemeral-storage': '2' }),
    podWithRequests({}),
    true,
  ],
  [
    'NodeResourcesFit',
    'a device request decreases',
    requestsAllResources,
    podWithRequests({ 'example.com/gpu': '2' }),
    podWithRequests({}),
    true,
  ],
  [
    'NodeResourcesFit',
    'a request increases',
    requestsAllResources,
    podWithRequests({ cpu: '1' }),
    podWithRequests({ cpu: '2' }),
    false,
  ],
  [
    'InterPodAffinity',
    'a matching pod is added',
    { affinity: { podAffinity: terms('db') } },
    undefined,
    otherPod('db'),
    true,
  ],
  [
    'InterPodAffinity',
    'an unrelated pod is added',
    { affinity: { podAffinity: terms('db') } },
    undefined,
    otherPod('x'),
    false,
  ],
  [
    'InterPodAffinity',
    'a pod matching the anti-affinity is deleted',
    { affinity: { podAntiAffinity: terms('db') } },
    otherPod('db'),
    undefined,
    true,
  ],
  [
    'InterPodAffinity',
    'an unrelated pod is deleted',
    { affinity: { podAntiAffinity: terms('db') } },
    otherPod('x'),
    undefined,
    false,
  ],
  [
    'InterPodAffinity',
    'a matching pod is not bound to a node',
    { affinity: { podAffinity: terms('db') } },
    otherPod('x', { nodeName: '' }),
    otherPod('db', { nodeName: '' }),
    false,
  ],
  [
    'InterPodAffinity',
    'a matching pod is added and the namespace selector matches empty labels',
    { affinity: { podAffinity: terms('db', { namespaceSelector: without('team') }) } },
    undefined,
    otherPod('db', {}, { namespace: 'n' }),
    true,
  ],
  [
    'NodeVolumeLimits',
    'a pod with a disk is deleted',
    {},
    otherPod('x', { volumes: [{ name: 'v', azureDisk: {} }] }),
    undefined,
    true,
  ],
  ['NodeVolumeLimits', 'a pod without disks is deleted', {}, otherPod('x'), undefined, false],
  [
    'PodTopologySpread',
    'a pod now matches another constraint',
    { topologySpreadConstraints: [...spread(), ...spread({ labelSelector: { matchLabels: { app: 'web' } } })] },
    otherPod('db'),
    otherPod('web'),
    true,
  ],
  [
    'PodTopologySpread',
    'a matching pod is added',
    { topologySpreadConstraints: spread() },
    undefined,
    otherPod('db'),
    true,
  ],
  [
    'PodTopologySpread',
    'an unrelated pod is added',
    { topologySpreadConstraints: spread() },
    undefined,
    otherPod('x'),
    false,
  ],
  [
    'PodTopologySpread',
    'a pod is added in another namespace',
    { topologySpreadConstraints: spread() },
    undefined,
    otherPod('db', {}, { namespace: 'n' }),
    false,
  ],
  [
    'PodTopologySpread',
    'the pod gains a toleration',
    { topologySpreadConstraints: spread({ nodeTaintsPolicy: 'Honor' }) },
    pendingPod(),
    pendingPod(withToleration('x')),
    true,
  ],
  ['TaintToleration', 'the pod gains a toleration', {}, pendingPod(), pendingPod(withToleration('x')), true],
  ['TaintToleration', 'another pod gains a toleration', {}, otherPod('x'), otherPod('x', withToleration('x')), false],
  [
    'NodeUnschedulable',
    'the pod now tolerates cordoned nodes',
    {},
    pendingPod(),
    pendingPod(withToleration('node.kubernetes.io/unschedulable')),
    true,
  ],
  [
    'NodeUnschedulable',
    'the pod gains an unrelated toleration',
    {},
    pendingPod(),
    pendingPod(withToleration('x')),
    false,
  ],
]
test.each(rows)('%s, %s', (plugin, _, spec, previous, current, shouldRequeue) => {
  expect(
    podQueueingHints[plugin]?.(
      toPodInfo(makePodWithRequests('web', { spec } as object)),
      previous,
      current,
      EMPTY_SCHEDULER_CACHE,
    ),
  ).toBe(shouldRequeue)
})
