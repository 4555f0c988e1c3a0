/** The manifests of the system pods, with the names, labels, images and requests of kubeadm 1.32 and each add-on. */
import { getGitVersion, type KubernetesVersion } from '#api/versions/releases'
import { PROCESS_ANNOTATION_PREFIX } from '#protocol/host'
import type { ApiObject, core, DaemonSet, Deployment, Pod, Service } from '#protocol/objects'
import { CLUSTER_DNS_IP } from '#protocol/packet'
import type { ImageProfile } from '#protocol/workload'

export interface SystemComponent {
  readonly kind: 'Pod' | 'DaemonSet' | 'Deployment'
  /** The process is `<role>/<node>`. */
  readonly role: string
  /** The name of the workload and its container. Default: the role. */
  readonly name?: string
  readonly image: string
  readonly healthPort: number
  readonly requests?: Readonly<Record<string, string>>
}

/** Without a tag, which `listSystemComponents` adds. */
const getKubernetesImage = (name: string): string => `registry.k8s.io/${name}`
const defineStaticPod = (role: string, healthPort: number, cpu: string): SystemComponent => ({
  kind: 'Pod',
  role,
  image: getKubernetesImage(role),
  healthPort,
  requests: { cpu },
})

const SYSTEM_COMPONENTS: readonly SystemComponent[] = [
  {
    kind: 'Pod',
    role: 'etcd',
    image: 'registry.k8s.io/etcd:3.5.16-0',
    healthPort: 2_381,
    requests: { cpu: '100m', memory: '100Mi' },
  },
  defineStaticPod('kube-apiserver', 6_443, '250m'),
  defineStaticPod('kube-controller-manager', 10_257, '200m'),
  defineStaticPod('kube-scheduler', 10_259, '100m'),
  defineStaticPod('cloud-controller-manager', 10_258, '200m'),
  { kind: 'DaemonSet', role: 'kube-proxy', image: getKubernetesImage('kube-proxy'), healthPort: 10_249 },
  {
    kind: 'DaemonSet',
    role: 'flanneld',
    name: 'kube-flannel-ds',
    image: 'ghcr.io/flannel-io/flannel:v0.26.7',
    healthPort: 8_471,
    requests: { cpu: '100m', memory: '50Mi' },
  },
  {
    kind: 'DaemonSet',
    role: 'calico-node',
    image: 'docker.io/calico/node:v3.29.3',
    healthPort: 9_099,
    requests: { cpu: '250m' },
  },
  {
    kind: 'DaemonSet',
    role: 'log-agent',
    name: 'fluent-bit',
    image: 'cr.fluentbit.io/fluent/fluent-bit:3.2.10',
    healthPort: 2_020,
  },
  {
    kind: 'Deployment',
    role: 'coredns',
    image: 'registry.k8s.io/coredns/coredns:v1.11.3',
    healthPort: 8_181,
    requests: { cpu: '100m', memory: '70Mi' },
  },
]

export const listSystemComponents = (release: KubernetesVersion): readonly SystemComponent[] =>
  SYSTEM_COMPONENTS.map((component) =>
    component.image.includes(':') ? component : { ...component, image: `${component.image}:${getGitVersion(release)}` },
  )

/** The images are on every node. */
export const listSystemImages = (release: KubernetesVersion): readonly ImageProfile[] =>
  listSystemComponents(release).map(({ image }) => ({
    image,
    preloaded: true,
  }))

export const CONTROL_PLANE_ROLE = 'node-role.kubernetes.io/control-plane'
const COREDNS_REPLICAS = 2
const namespace = 'kube-system'
const DNS_LABELS = { 'k8s-app': 'kube-dns' }
const DNS_PORTS = [
  { name: 'dns', port: 53, protocol: 'UDP' },
  { name: 'dns-tcp', port: 53, protocol: 'TCP' },
  { name: 'metrics', port: 9_153, protocol: 'TCP' },
]
/** Fake nodes run no processes. */
const nodeAffinity: core.NodeAffinity = {
  requiredDuringSchedulingIgnoredDuringExecution: {
    nodeSelectorTerms: [{ matchExpressions: [{ key: 'type', operator: 'NotIn', values: ['kwok'] }] }],
  },
}

/** Whether an object is a system pod or the workload of one. */
export function isSystemWorkload(object: ApiObject): boolean {
  if (object.metadata.namespace !== namespace) return false
  const { annotations = {} } = (object as Deployment).spec?.template?.metadata ?? object.metadata
  return Object.keys(annotations).some((key) => key.startsWith(PROCESS_ANNOTATION_PREFIX))
}

function buildPodTemplate(
  { role, name = role, image, healthPort, requests }: SystemComponent,
  labels: Record<string, string>,
  spec: Partial<core.PodSpec>,
  ports: core.ContainerPort[] = [],
) {
  // CoreDNS keeps answering for its `lameduck` period after SIGTERM.
  const behaviour = `serves: ${healthPort}${role === 'coredns' ? ' 53 9153; termAfter: 5s' : ''}`
  const container = {
    name,
    image,
    resources: requests === undefined ? {} : { requests },
    ...(ports.length === 0 ? {} : { ports }),
    readinessProbe: { tcpSocket: { port: healthPort } },
  }
  return {
    metadata: {
      labels,
      annotations: { [PROCESS_ANNOTATION_PREFIX + name]: role, [`orrery.dev/behaviour.${name}`]: behaviour },
    },
    spec: { containers: [container], priorityClassName: 'system-node-critical', ...spec },
  }
}

export function buildControlPlanePod(component: SystemComponent): Pod {
  const labels = { component: component.role, tier: 'control-plane' }
  const { metadata, spec } = buildPodTemplate(component, labels, { hostNetwork: true, priority: 2_000_001_000 })
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name: component.role, namespace, ...metadata }, spec }
}

/** Returns the objects to create for a component, each with its resource. */
export function buildAddonObjects(component: SystemComponent): readonly (readonly [resource: string, ApiObject])[] {
  const { kind, role, name = role } = component
  if (kind === 'Pod') return []
  const account = [
    'serviceaccounts',
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name, namespace } },
  ] as const
  if (kind === 'DaemonSet') return [account, ['daemonsets.apps', buildDaemonSet(component)]]
  return [['services', DNS_SERVICE], account, ['deployments.apps', buildCorednsDeployment(component)]]
}

function buildDaemonSet(component: SystemComponent): DaemonSet {
  const { role, name = role } = component
  const labels = { 'k8s-app': role === 'flanneld' ? 'flannel' : name }
  const template = buildPodTemplate(component, labels, {
    hostNetwork: true,
    serviceAccountName: name,
    tolerations: [{ operator: 'Exists' }],
    affinity: { nodeAffinity },
  })
  return {
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: { name, namespace, labels },
    spec: { selector: { matchLabels: labels }, template },
  }
}

function buildCorednsDeployment(component: SystemComponent): Deployment {
  const selector = { matchLabels: DNS_LABELS }
  const spread = { weight: 100, podAffinityTerm: { labelSelector: selector, topologyKey: 'kubernetes.io/hostname' } }
  const spec = {
    dnsPolicy: 'Default',
    serviceAccountName: 'coredns',
    priorityClassName: 'system-cluster-critical',
    tolerations: [
      { key: 'CriticalAddonsOnly', operator: 'Exists' },
      { key: CONTROL_PLANE_ROLE, effect: 'NoSchedule' },
    ],
    affinity: { nodeAffinity, podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [spread] } },
  }
  const ports = DNS_PORTS.map(({ port, ...rest }) => ({ ...rest, containerPort: port }))
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'coredns', namespace, labels: DNS_LABELS },
    spec: {
      replicas: COREDNS_REPLICAS,
      selector,
      strategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 1 } },
      template: buildPodTemplate(component, DNS_LABELS, spec, ports),
    },
  }
}

const DNS_SERVICE: Service = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'kube-dns', namespace, labels: { ...DNS_LABELS, 'kubernetes.io/name': 'CoreDNS' } },
  spec: { clusterIP: CLUSTER_DNS_IP, selector: DNS_LABELS, ports: DNS_PORTS },
}
