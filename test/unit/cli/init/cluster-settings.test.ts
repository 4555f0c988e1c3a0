import { expect, test } from 'vitest'
import { deriveClusterSettings } from '#cli/init/cluster-settings'
import type { ApiObject } from '#protocol/objects'
import {
  createApp,
  createAutoscaler,
  createClaim,
  createIngress,
  createObject,
  keepApart,
  requireNode,
  spreadOver,
} from '#test/support/applications'

const HOSTNAME = 'kubernetes.io/hostname'
const ZONE = 'topology.kubernetes.io/zone'
const select = (nodeSelector: object, name = 'web') => createApp({ name, pod: { nodeSelector } })
const request = (resources: object, replicas = 2) => createApp({ spec: { replicas }, container: { resources } })
const pool = (number: number, fields: object = {}) => ({ name: `pool-${number}`, size: 3, ...fields })
const annotate = (key: string) => createObject('v1', 'ServiceAccount', 'web', {}, { annotations: { [key]: 'x' } })
const { affinity } = requireNode(HOSTNAME, 'In', 'big')
const LOCAL_VOLUME = createObject('v1', 'PersistentVolume', 'disk', {
  spec: { nodeAffinity: { required: affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution } },
})

test.each<[string, ApiObject[], object]>([
  ['nothing special', [createApp()], {}],
  [
    'an image that is never pulled',
    ['a', 'b'].map((name) =>
      createApp({ name, container: { image: `localhost:5000/shop:${name}`, imagePullPolicy: 'Never' } }),
    ),
    { images: [{ image: 'localhost:5000/shop', preloaded: true }] },
  ],
  ['the labels that every node has', [select({ 'kubernetes.io/os': 'linux' })], {}],
  [
    'an affinity that allows amd64',
    [createApp({ pod: requireNode('kubernetes.io/arch', 'In', 'arm64', 'amd64') })],
    {},
  ],
  ['a forbidden label', [createApp({ pod: requireNode('spot', 'DoesNotExist') })], {}],
  [
    'selectors that one node can satisfy',
    [select({ team: 'shop' }), select({ disk: 'ssd' }, 'api')],
    { nodePools: [pool(1, { labels: { team: 'shop', disk: 'ssd' } })] },
  ],
  [
    'selectors that contradict each other',
    [select({ team: 'shop' }), select({ team: 'bank' }, 'api')],
    { nodePools: [pool(1, { labels: { team: 'shop' } }), pool(2, { labels: { team: 'bank' } })] },
  ],
  [
    'a label that another workload forbids',
    [createApp({ pod: requireNode('gpu', 'DoesNotExist') }), select({ gpu: 'true' }, 'api')],
    { nodePools: [pool(1), pool(2, { labels: { gpu: 'true' } })] },
  ],
  [
    'an instance type',
    [select({ 'node.kubernetes.io/instance-type': 'm5' })],
    { nodePools: [pool(1, { instanceType: 'm5' })] },
  ],
  [
    'a volume on one host',
    [select({ team: 'shop' }), LOCAL_VOLUME],
    {
      nodePools: [
        pool(1, { labels: { team: 'shop' } }),
        pool(2, { size: 1, labels: { team: 'shop', [HOSTNAME]: 'big' } }),
      ],
    },
  ],
  ['two pods that keep apart', [createApp({ pod: keepApart(HOSTNAME) })], {}],
  ['three pods that keep apart', [createApp({ spec: { replicas: 3 }, pod: keepApart(HOSTNAME) })], { nodes: 4 }],
  [
    'pods of an autoscaler that keep apart',
    [createApp({ pod: keepApart(HOSTNAME) }), createAutoscaler(5)],
    { nodes: 6 },
  ],
  [
    "pods that avoid another workload's",
    [createApp(), createApp({ name: 'api', pod: keepApart(HOSTNAME) })],
    { nodes: 5 },
  ],
  [
    'a host port',
    [createApp({ spec: { replicas: 3 }, container: { ports: [{ containerPort: 80, hostPort: 80 }] } })],
    { nodes: 4 },
  ],
  ['a preferred spread over zones', [createApp({ pod: spreadOver(ZONE, 'ScheduleAnyway') })], { zones: 3 }],
  ['a strict spread over zones', [createApp({ pod: spreadOver(ZONE) })], { zones: 3, nodes: 6 }],
  [
    'a strict spread over a label of its own',
    [createApp({ pod: spreadOver('rack') })],
    { nodePools: [pool(1, { labels: { rack: 'default' } })] },
  ],
  [
    'a label that must exist',
    [createApp({ pod: requireNode('role', 'Exists') })],
    { nodePools: [pool(1, { labels: { role: 'true' } })] },
  ],
  [
    'a label above a number',
    [createApp({ pod: requireNode('generation', 'Gt', '4') })],
    { nodePools: [pool(1, { labels: { generation: '5' } })] },
  ],
  [
    'arm64',
    [select({ 'kubernetes.io/arch': 'arm64' })],
    { nodePools: [pool(1, { labels: { 'kubernetes.io/arch': 'arm64' } })] },
  ],
  [
    'a node pool of GKE',
    [select({ 'cloud.google.com/gke-nodepool': 'web' })],
    { cloud: 'gcp', nodePools: [pool(1, { labels: { 'cloud.google.com/gke-nodepool': 'web' } })] },
  ],
  [
    'a DaemonSet',
    [createApp({ kind: 'DaemonSet', container: { resources: { requests: { cpu: '4' } } } })],
    { capacity: { cpu: '5' } },
  ],
  ['requests that just fit', [request({ requests: { cpu: '1500m' } })], {}],
  ['requests that do not fit', [request({ requests: { cpu: '1600m' } })], { capacity: { cpu: '5' } }],
  ['a limit without a request', [request({ limits: { memory: '8Gi' } })], { capacity: { memory: '17Gi' } }],
  ['a limit above a small request', [request({ limits: { memory: '8Gi' }, requests: { memory: '1Gi' } })], {}],
  ['a GPU', [request({ limits: { 'nvidia.com/gpu': 1 } })], { capacity: { 'nvidia.com/gpu': '2' } }],
  ['an annotation of EKS', [annotate('eks.amazonaws.com/role-arn')], { cloud: 'aws' }],
  ['a class of GKE', [createClaim({ storageClassName: 'premium-rwo' })], { cloud: 'gcp' }],
  ['an ingress class of Azure', [createIngress({ ingressClassName: 'azure-application-gateway' })], { cloud: 'azure' }],
  [
    'a driver of AWS',
    [createObject('storage.k8s.io/v1', 'StorageClass', 'fast', { provisioner: 'ebs.csi.aws.com' })],
    { cloud: 'aws' },
  ],
  [
    'a class of AWS in a claim template',
    [createApp({ kind: 'StatefulSet', spec: { volumeClaimTemplates: [{ spec: { storageClassName: 'gp3' } }] } })],
    { cloud: 'aws' },
  ],
  [
    'a Gateway of GKE',
    [createObject('gateway.networking.k8s.io/v1', 'Gateway', 'public', { spec: { gatewayClassName: 'gke-l7-rilb' } })],
    { cloud: 'gcp' },
  ],
  ['two clouds', [annotate('eks.amazonaws.com/role-arn'), annotate('iam.gke.io/gcp-service-account')], {}],
  ["a cloud's name in a ConfigMap", [createObject('v1', 'ConfigMap', 'web', { data: { disk: 'gp3' } })], {}],
  [
    'a zone that the simulated cloud lacks',
    [annotate('eks.amazonaws.com/role-arn'), select({ [ZONE]: 'us-east-1a' })],
    { nodePools: [pool(1, { labels: { [ZONE]: 'us-east-1a' } })] },
  ],
])('the cluster for %s', (_, objects, expected) => {
  const { nodePools, ...others } = deriveClusterSettings(objects)
  const values = Object.fromEntries(Object.entries(others).map(([key, each]) => [key, Object(each).value]))
  expect({ ...values, nodePools: nodePools?.map(({ value }) => value) }).toEqual(expected)
})
