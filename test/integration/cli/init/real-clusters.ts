/** The objects of clusters as `kubectl get -o yaml` shows them, with the labels, taints and classes of their platforms. */
import { stringify } from 'yaml'

interface NodeFields {
  readonly labels?: Readonly<Record<string, string>>
  readonly taints?: readonly object[]
  readonly providerID?: string
  readonly version?: string
  readonly room?: Readonly<Record<string, string>>
}

export const createNode = (name: string, { labels, taints, providerID, version, room }: NodeFields = {}) => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: {
    name,
    annotations: { 'example.com/owner': 'private-annotation' },
    labels: {
      'beta.kubernetes.io/arch': 'amd64',
      'kubernetes.io/arch': 'amd64',
      'kubernetes.io/hostname': name,
      'kubernetes.io/os': 'linux',
      ...labels,
    },
  },
  spec: { providerID, taints },
  status: {
    addresses: [{ type: 'InternalIP', address: '10.7.7.7' }],
    capacity: { cpu: '2', memory: '7903336Ki', pods: '29', 'ephemeral-storage': '20893676Ki', ...room },
    allocatable: { cpu: '1930m', memory: '7213160Ki', pods: '29', 'hugepages-2Mi': '0', ...room },
    nodeInfo: { kubeletVersion: version ?? 'v1.34.3' },
  },
})

export const createEksNode = (index: number, pool: string, fields: NodeFields = {}) => {
  const zone = `us-east-1${'ab'[index % 2]}`
  return createNode(`ip-10-7-7-${index}.ec2.internal`, {
    providerID: `aws:///${zone}/i-0private`,
    version: 'v1.33.5-eks-113cf36',
    ...fields,
    labels: {
      'eks.amazonaws.com/nodegroup': pool,
      'eks.amazonaws.com/nodegroup-image': 'ami-0private',
      'k8s.io/cloud-provider-aws': 'private',
      'node.kubernetes.io/instance-type': 'm5.large',
      'topology.ebs.csi.aws.com/zone': zone,
      'topology.kubernetes.io/region': 'us-east-1',
      'topology.kubernetes.io/zone': zone,
      ...fields.labels,
    },
  })
}

export const createStorageClass = (name: string, provisioner: string, isDefault: boolean, fields: object = {}) => ({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name, annotations: { 'storageclass.kubernetes.io/is-default-class': String(isDefault) } },
  provisioner,
  reclaimPolicy: 'Delete',
  volumeBindingMode: 'WaitForFirstConsumer',
  ...fields,
})

const createPriorityClass = (name: string, value: number) => ({
  apiVersion: 'scheduling.k8s.io/v1',
  kind: 'PriorityClass',
  metadata: { name },
  preemptionPolicy: 'PreemptLowerPriority',
  value,
})

const createCrd = (plural: string, group: string) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `${plural}.${group}` },
  spec: {
    versions: [
      { name: 'v1', schema: { openAPIV3Schema: { description: 'One.\n\nTwo.\n', type: 'object' } }, served: true },
    ],
    group,
  },
})

export const K3S = [
  createNode('home', {
    providerID: 'k3s://home',
    version: 'v1.34.1+k3s1',
    labels: { 'node-role.kubernetes.io/control-plane': 'true', 'node.kubernetes.io/instance-type': 'k3s' },
  }),
  {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'IngressClass',
    metadata: { name: 'traefik', annotations: { 'ingressclass.kubernetes.io/is-default-class': 'true' } },
    spec: { controller: 'traefik.io/ingress-controller' },
  },
  createStorageClass('local-path', 'rancher.io/local-path', true),
  createPriorityClass('system-node-critical', 2_000_001_000),
  createPriorityClass('batch', -10),
  {
    apiVersion: 'gateway.networking.k8s.io/v1',
    kind: 'GatewayClass',
    metadata: { name: 'public' },
    spec: { controllerName: 'traefik.io/gateway-controller' },
  },
  createCrd('gateways', 'gateway.networking.k8s.io'),
  createCrd('middlewares', 'traefik.io'),
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'collector', namespace: 'observability' },
    spec: { clusterIP: '10.7.7.7' },
  },
  { apiVersion: 'v1', kind: 'Service', metadata: { name: 'private-neighbour', namespace: 'observability' } },
  { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'private', namespace: 'shop' }, stringData: { a: 'private' } },
]

export const toList = (items: readonly object[]) => ({ apiVersion: 'v1', items, kind: 'List', metadata: {} })

export const toKubectlYaml = (items: readonly object[]): string =>
  stringify(toList(items), { indentSeq: false, aliasDuplicateObjects: false })
