import { describe, expect, test } from 'vitest'
import { omitPostFilterMessage } from '#api/scheduling/fit-error'
import { createCluster } from '#runtime/cluster/create'
import { listWorkloads } from '#runtime/cluster/waits/readiness'
import { formatExplanation } from '#runtime/inspection/explanations/format'
import { observeSymptoms } from '#runtime/manifest-check/observation/symptoms'
import { deploy, podYaml } from './pod-helpers.ts'

const TAINTED_NODE =
  '{apiVersion: v1, kind: Node, metadata: {name: node-1}, spec: {taints: [{key: gpu, value: large, effect: NoSchedule}]}}'
const POD = '{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {containers: [{name: web, image: nginx}]}}'

describe.each([
  ['1.32', 'untolerated taint {gpu: large}', 'untolerated taint {gpu: large}'],
  ['1.34', 'untolerated taint(s). no new claims to deallocate, preemption:', 'does not tolerate gpu=large:NoSchedule'],
] as const)('a pod that a taint keeps Pending in %s', (kubernetesVersion, schedulerText, explanationText) => {
  const cluster = createCluster({ kubernetesVersion, nodes: 1 })
  cluster.apply(TAINTED_NODE)
  cluster.apply(POD)
  cluster.run('2s')

  test('has the message of that release', () => {
    expect(cluster.get('pods', 'web')?.status?.conditions?.[0]?.message).toContain(schedulerText)
  })

  test('is explained with the name of the taint', () => {
    const workload = listWorkloads(cluster).find(({ object }) => object.metadata.name === 'web')
    const { evidence = [] } = observeSymptoms(cluster, workload as NonNullable<typeof workload>)
    for (const text of [formatExplanation(cluster.why('pod/web')), evidence.join('\n')]) {
      expect(text).toContain(explanationText)
      expect(text).not.toContain('deallocate')
    }
    expect(JSON.stringify(cluster.explainScheduling('default/pod/web').nodes)).toContain('{gpu: large}')
    expect(() => cluster.waitForReady({ within: '1s' })).toThrow(explanationText)
  })
})

test('an explanation omits the error of the DynamicResources plugin, but not a missing claim', () => {
  const message = '0/1 nodes are available: persistentvolumeclaim "data" not found.'
  expect(omitPostFilterMessage(`${message} not found`)).toBe(message)
  expect(omitPostFilterMessage(message)).toBe(message)
})

const TERMS = 'nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [node-2]}]}]'

test.each([
  `affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {${TERMS}}}}`,
  'nodeSelector: {kubernetes.io/hostname: node-2}',
])('a taint is not blamed on a node that the pod does not select (%#)', (selection) => {
  const cluster = createCluster({ nodes: 2 })
  cluster.apply(TAINTED_NODE)
  cluster.apply(`{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {
    ${selection},
    containers: [{name: web, image: nginx, resources: {requests: {cpu: "500"}}}]}}`)
  cluster.run('2s')
  const text = formatExplanation(cluster.why('pod/web'))
  expect(text).toContain('Insufficient cpu')
  expect(text).not.toContain('does not tolerate')
})

const NGINX = 'containers: [{name: a, image: nginx}]'
const avoid = (...labels: string[]) => {
  const terms = labels.map((label) => `{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {${label}}}}`)
  return `affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [${terms.join()}]}}`
}
const webPodYaml = (spec: string, name: string) =>
  podYaml(spec, name).replace('metadata: {', 'metadata: {labels: {app: web}, ')

// Without a queueing hint, a rejected pod waits five minutes for its next attempt.
describe('a rejected pod is tried again at once', () => {
  const AVOIDER = podYaml(`${avoid('app: web')}, ${NGINX}`)
  const WEB = webPodYaml(NGINX, 'waiting')
  const TWO_TERMS = podYaml(`${avoid('app: web', 'app: db')}, ${NGINX}`, 'waiting')
  const PRIORITY = '{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: high}, value: 10}'
  const withPorts = (ports: readonly number[], fields = '') =>
    `containers: [{name: a, image: nginx, ports: [${ports.map((port) => `{containerPort: ${port}, hostPort: ${port}}`)}], ${fields}}]`
  // The victim outlasts the test, so the preemptor stays nominated.
  const SLOW_STOP = 'lifecycle: {preStop: {sleep: {seconds: 900}}}'
  const NOMINATION = [
    PRIORITY,
    podYaml(`terminationGracePeriodSeconds: 900, ${withPorts([80], SLOW_STOP)}`, 'victim'),
    webPodYaml(`priorityClassName: high, ${withPorts([80, 81])}`, 'a'),
  ]
  const NEEDS_PORT = podYaml(withPorts([81]), 'waiting')
  const AVOIDS_WEB = podYaml(`${avoid('app: web')}, ${NGINX}`, 'waiting')
  const URGENT = {
    priorityClassName: 'system-cluster-critical',
    containers: [{ name: 'a', image: 'nginx', ports: [{ containerPort: 80, hostPort: 80 }] }],
  }
  const RUN_URGENT_POD = `run urgent --image=nginx --overrides='${JSON.stringify({ spec: URGENT })}'`

  test.each([
    ['a pod that avoided it is deleted', '1.35', '1.36', [AVOIDER, WEB], 'delete pod a'],
    ['it loses the label that another pod avoids', '1.35', '1.36', [AVOIDER, WEB], 'label pod waiting app-'],
    [
      'a pod that one of its terms avoids is deleted',
      '1.36',
      '1.37',
      [webPodYaml(NGINX, 'a'), TWO_TERMS],
      'delete pod a',
    ],
    ['a nominated pod is deleted', '1.32', '1.33', [...NOMINATION, NEEDS_PORT], 'delete pod a'],
    ['a nominated pod that it avoids is deleted', '1.35', '1.36', [...NOMINATION, AVOIDS_WEB], 'delete pod a'],
    ['a nomination gives way to a higher priority', '1.32', '1.33', [...NOMINATION, NEEDS_PORT], RUN_URGENT_POD],
  ] as const)('if %s: not in %s, but in %s', (_, before, since, manifests, command) => {
    const getNodeAfterCommand = (release: typeof before | typeof since) => {
      const cluster = deploy(release)
      for (const manifest of manifests) {
        cluster.apply(manifest)
        cluster.run('15s')
      }
      expect(cluster.get('pods', 'waiting')?.spec.nodeName).toBeUndefined()
      cluster.kubectl(command)
      cluster.run('20s')
      return cluster.get('pods', 'waiting')?.spec.nodeName
    }
    expect([getNodeAfterCommand(before), getNodeAfterCommand(since)]).toEqual([undefined, 'node-1'])
  })
})

test.each([
  ['1.33', 'node-1'],
  ['1.34', undefined],
] as const)("in %s, a second pod with a sidecar's host port gets the node %s", (release, node) => {
  const spec = `initContainers: [{name: s, image: nginx, restartPolicy: Always, ports: [{containerPort: 80, hostPort: 80}]}], ${NGINX}`
  const cluster = deploy(release, podYaml(spec, 'a'), podYaml(spec, 'b'))
  expect(cluster.get('pods', 'b')?.spec.nodeName).toBe(node)
})

// The node's balance falls from 100 to 75 with a pod that requests half of its CPU and no memory.
test.each([
  ['1.32', 0, 100],
  ['1.33', 0, undefined],
  ['1.35', 0.5, 75],
  ['1.36', 0.5, 62],
] as const)('in %s, a pod that requests %d of a node has the balance score %s', (kubernetesVersion, share, score) => {
  const cluster = createCluster({ kubernetesVersion, nodes: 2 })
  const cpu = Number(cluster.get('nodes', 'node-1')?.status?.allocatable?.cpu) * share
  cluster.apply(podYaml(`containers: [{name: a, image: nginx, resources: {requests: {cpu: ${cpu}}}}]`))
  cluster.run('1s')
  expect(cluster.explainScheduling('pod/a').nodes[0]?.scores.NodeResourcesBalancedAllocation?.raw).toBe(score)
})
