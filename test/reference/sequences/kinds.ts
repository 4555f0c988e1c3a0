/** The kinds that sequences use, by the short names that operations and recordings give them. */
import type { ObjectRequestTarget } from '#client/requests'

function namespaced(apiVersion: string, plural: string, kind: string) {
  const resource = apiVersion === 'v1' ? plural : [plural, apiVersion.split('/')[0]].join('.')
  return { typeMeta: { apiVersion, kind }, resource, isNamespaced: true }
}
const clusterScoped: typeof namespaced = (...names) => ({ ...namespaced(...names), isNamespaced: false })

export const KINDS = {
  ns: clusterScoped('v1', 'namespaces', 'Namespace'),
  node: clusterScoped('v1', 'nodes', 'Node'),
  pv: clusterScoped('v1', 'persistentvolumes', 'PersistentVolume'),
  pod: namespaced('v1', 'pods', 'Pod'),
  pvc: namespaced('v1', 'persistentvolumeclaims', 'PersistentVolumeClaim'),
  svc: namespaced('v1', 'services', 'Service'),
  ep: namespaced('v1', 'endpoints', 'Endpoints'),
  cm: namespaced('v1', 'configmaps', 'ConfigMap'),
  sa: namespaced('v1', 'serviceaccounts', 'ServiceAccount'),
  quota: namespaced('v1', 'resourcequotas', 'ResourceQuota'),
  limits: namespaced('v1', 'limitranges', 'LimitRange'),
  deploy: namespaced('apps/v1', 'deployments', 'Deployment'),
  rs: namespaced('apps/v1', 'replicasets', 'ReplicaSet'),
  sts: namespaced('apps/v1', 'statefulsets', 'StatefulSet'),
  ds: namespaced('apps/v1', 'daemonsets', 'DaemonSet'),
  rev: namespaced('apps/v1', 'controllerrevisions', 'ControllerRevision'),
  job: namespaced('batch/v1', 'jobs', 'Job'),
  pdb: namespaced('policy/v1', 'poddisruptionbudgets', 'PodDisruptionBudget'),
  slice: namespaced('discovery.k8s.io/v1', 'endpointslices', 'EndpointSlice'),
  sc: clusterScoped('storage.k8s.io/v1', 'storageclasses', 'StorageClass'),
  driver: clusterScoped('storage.k8s.io/v1', 'csidrivers', 'CSIDriver'),
  priority: clusterScoped('scheduling.k8s.io/v1', 'priorityclasses', 'PriorityClass'),
  lease: namespaced('coordination.k8s.io/v1', 'leases', 'Lease'),
  cron: namespaced('batch/v1', 'cronjobs', 'CronJob'),
  hpa: namespaced('autoscaling/v2', 'horizontalpodautoscalers', 'HorizontalPodAutoscaler'),
  hook: clusterScoped(
    'admissionregistration.k8s.io/v1',
    'validatingwebhookconfigurations',
    'ValidatingWebhookConfiguration',
  ),
  role: clusterScoped('rbac.authorization.k8s.io/v1', 'clusterroles', 'ClusterRole'),
  crd: clusterScoped('apiextensions.k8s.io/v1', 'customresourcedefinitions', 'CustomResourceDefinition'),
  widget: namespaced('example.com/v1', 'widgets', 'Widget'),
}
export type Kind = keyof typeof KINDS

const SETUP_KINDS: readonly Kind[] = ['crd', 'driver', 'lease']
export const COMPARED_KINDS = (Object.keys(KINDS) as Kind[]).filter((kind) => !SETUP_KINDS.includes(kind))

export interface ObjectName {
  readonly name: string
  readonly namespace?: string | undefined
}

/** Ignores the namespace if the kind is cluster-scoped. */
export function toTarget(kind: Kind, { name, namespace }: ObjectName): ObjectRequestTarget {
  const { resource, isNamespaced } = KINDS[kind]
  return { resource, name, namespace: isNamespaced ? namespace : undefined }
}
