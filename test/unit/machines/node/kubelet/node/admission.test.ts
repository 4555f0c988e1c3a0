import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  addResourceUsage,
  checkPodAdmission,
  computePodResourceUsage,
  EMPTY_RESOURCE_USAGE,
  subtractResourceUsage,
} from '#machines/node/kubelet/node/admission'
import type { core, Node, Pod } from '#protocol/objects'
import { makePendingPod } from '#test/support/fixtures/kubelet'

const NODE: Node = {
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: 'n', labels: { zone: 'a' } },
  spec: {
    taints: [
      { key: 'out', effect: 'NoExecute' },
      { key: 'full', effect: 'NoSchedule' },
    ],
  },
  status: { allocatable: { cpu: '2', memory: '1Gi', pods: '3' } },
}
const tolerations: core.Toleration[] = [{ operator: 'Exists' }]
const podWithRequests = (requests: Record<string, string>, spec: Partial<core.PodSpec> = {}) =>
  makePendingPod({ tolerations, containers: [{ name: 'c', resources: { requests } }], ...spec })

test('reports the first insufficient resource in its native unit', () => {
  expect(checkPodAdmission(podWithRequests({ memory: '2Gi', cpu: '2500m' }), EMPTY_RESOURCE_USAGE, NODE)).toEqual({
    reason: 'OutOfcpu',
    message: "Node didn't have enough resource: cpu, requested: 2500, used: 0, capacity: 2000",
  })
  const used = computePodResourceUsage(podWithRequests({ memory: '1Gi' }))
  expect(checkPodAdmission(podWithRequests({ memory: '1Ki' }), used, NODE)?.message).toContain(
    'requested: 1024, used: 1073741824',
  )
  expect(checkPodAdmission(podWithRequests({ 'x/gpu': '5' }), EMPTY_RESOURCE_USAGE, NODE)).toBeUndefined()
  const three = { amounts: { pods: 3 }, ports: [] }
  expect(checkPodAdmission(podWithRequests({}), three, NODE)?.reason).toBe('OutOfpods')
})
test('rejects pods for node selectors, host port conflicts and taints', () => {
  expect(checkPodAdmission(podWithRequests({}, { nodeSelector: { zone: 'b' } }), EMPTY_RESOURCE_USAGE, NODE)).toEqual({
    reason: 'NodeAffinity',
    message: "Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector",
  })
  const hostPortPod = podWithRequests({}, { containers: [{ name: 'c', ports: [{ containerPort: 1, hostPort: 80 }] }] })
  expect(checkPodAdmission(hostPortPod, computePodResourceUsage(hostPortPod), NODE)?.reason).toBe('NodePorts')
  expect(checkPodAdmission(hostPortPod, EMPTY_RESOURCE_USAGE, NODE)).toBeUndefined()
  expect(
    checkPodAdmission(
      podWithRequests({}, { tolerations: [{ key: 'out', operator: 'Equal', value: 'x' }] }),
      EMPTY_RESOURCE_USAGE,
      NODE,
    )?.reason,
  ).toBe('TaintToleration')
  const term = { matchExpressions: [{ key: 'zone', operator: 'In', values: ['b'] }] }
  const affinity = { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [term] } } }
  expect(checkPodAdmission(podWithRequests({}, { affinity }), EMPTY_RESOURCE_USAGE, NODE)?.reason).toBe('NodeAffinity')
})
test('rejects pods with an unsupported OS or unsafe sysctls', () => {
  expect(checkPodAdmission(podWithRequests({}, { os: { name: 'windows' } }), EMPTY_RESOURCE_USAGE, NODE)?.reason).toBe(
    'PodOSNotSupported',
  )
  expect(
    checkPodAdmission(
      podWithRequests({}, { securityContext: { sysctls: [{ name: 'net.core.somaxconn', value: '1' }] } }),
      EMPTY_RESOURCE_USAGE,
      NODE,
    )?.message,
  ).toBe('forbidden sysctl: "net.core.somaxconn" not allowlisted')
})
const getRejectionReason = (pod: Pod) => checkPodAdmission(pod, EMPTY_RESOURCE_USAGE, NODE)?.reason
test("the OS check reads the pod's label, and its node selector is ordinary affinity", () => {
  const pod = podWithRequests({})
  const withOsLabel = (os: string) => ({ ...pod, metadata: { ...pod.metadata, labels: { 'kubernetes.io/os': os } } })
  expect(getRejectionReason(withOsLabel('windows'))).toBe('PodOSSelectorNodeLabelDoesNotMatch')
  expect(getRejectionReason(withOsLabel('linux'))).toBeUndefined()
  expect(getRejectionReason(podWithRequests({}, { nodeSelector: { 'kubernetes.io/os': 'windows' } }))).toBe(
    'NodeAffinity',
  )
})
test.each([
  ['kernel/shm_rmid_forced', undefined],
  ['net/ipv4.tcp_syncookies', 'forbidden sysctl: "net.ipv4/tcp_syncookies" not allowlisted'],
  ['net.ipv4/tcp_syncookies', 'forbidden sysctl: "net.ipv4/tcp_syncookies" not allowlisted'],
])('the first separator of the sysctl %s decides how it is read', (name, message) => {
  const pod = podWithRequests({}, { securityContext: { sysctls: [{ name, value: '1' }] } })
  expect(checkPodAdmission(pod, EMPTY_RESOURCE_USAGE, NODE)?.message).toBe(message)
})
test('a static pod needs no toleration', () => {
  const pod = podWithRequests({}, { tolerations: [] })
  const annotations = { 'kubernetes.io/config.source': 'file' }
  expect(getRejectionReason(pod)).toBe('TaintToleration')
  expect(getRejectionReason({ ...pod, metadata: { ...pod.metadata, annotations } })).toBeUndefined()
})
test('a node has no huge pages of a size that it does not list', () => {
  expect(getRejectionReason(podWithRequests({ 'hugepages-32Mi': '32Mi' }))).toBe('OutOfhugepages-32Mi')
})
test('counts the largest init container plus the sidecars that precede it', () => {
  const cpu = (name: string, amount: string, restartPolicy?: string) => ({
    name,
    resources: { requests: { cpu: amount } },
    ...(restartPolicy ? { restartPolicy } : {}),
  })
  const initPod = podWithRequests(
    { cpu: '1' },
    { initContainers: [cpu('i', '3'), cpu('s', '1', 'Always'), cpu('j', '4')], overhead: { cpu: '100m' } },
  )
  expect(computePodResourceUsage(initPod).amounts['cpu']).toBe(5_100)
})
test('subtracting usage reverses adding it', async () => {
  const amount = fc.record({ cpu: fc.nat(9).map(String), memory: fc.nat(9).map(String) })
  await fc.assert(
    fc.property(fc.array(amount, { maxLength: 5 }), (requests) => {
      const usages = requests.map((request) => computePodResourceUsage(podWithRequests(request)))
      const remaining = usages.reduce(subtractResourceUsage, usages.reduce(addResourceUsage, EMPTY_RESOURCE_USAGE))
      expect(Object.values(remaining.amounts).every((value) => value === 0)).toBe(true)
    }),
    { numRuns: 50 },
  )
})
