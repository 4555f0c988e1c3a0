/** Finds the registered features that a stored object uses. */

import type { ApiObject } from '#protocol/objects'
import type { CrdVersion } from '../crd/crd.ts'
import { formatObjectId, type SimulationGapOccurrence } from './assumption.ts'
import type { SimulationGapId } from './features.ts'
import { isCreatedFromTemplate, POD_SPEC_PATHS } from './origin.ts'

interface Rule {
  readonly feature: SimulationGapId
  /** Field names; `*` stands for each item of a list. */
  readonly path: readonly string[]
  /** Restricts the rule to some values. Without it, any value counts. */
  readonly when: ((value: unknown) => boolean) | undefined
}
const rule = (feature: SimulationGapId, path: string, when?: Rule['when']): Rule => ({
  feature,
  path: path.split('.'),
  when,
})

/** These sources are attached through CSI in a PersistentVolume, but not inline in a pod. */
const CLOUD_DISK_SOURCES = ['awsElasticBlockStore', 'azureDisk', 'cinder', 'gcePersistentDisk']
const ATTACHED_SOURCES = 'fc flexVolume iscsi portworxVolume rbd vsphereVolume'.split(' ')
const REMOTE_SOURCES =
  'nfs azureFile cephfs flocker gitRepo glusterfs photonPersistentDisk quobyte scaleIO storageos'.split(' ')

const volumeRules = (path: string): readonly Rule[] => [
  ...ATTACHED_SOURCES.map((source) => rule('attached-volume', `${path}.${source}`)),
  ...REMOTE_SOURCES.map((source) => rule('remote-volume', `${path}.${source}`)),
]

const IGNORED_LOAD_BALANCER_ANNOTATION =
  /^(service\.beta\.kubernetes\.io\/(aws|azure)-load-balancer-(?!(type|internal|ipv4|health-probe-request-path)=)|networking\.gke\.io\/(?!load-balancer-type=))/
/** The pattern is matched against `key=value`. */
const hasAnnotation = (pattern: RegExp) => (annotations: unknown) =>
  Object.entries(annotations as object).some(([key, value]) => pattern.test(`${key}=${value}`))

/** These select a regional disk, which is modelled, or only affect speed, encryption and billing. */
const KNOWN_STORAGE_PARAMETER =
  /^(type|replication-type|skuname|storageaccounttype|kind|cachingmode|labels)$|^tag|fstype|iops|throughput|encrypt|kms/i
const hasUnknownStorageParameter = (parameters: unknown): boolean =>
  Object.keys(parameters as object).some((key) => !KNOWN_STORAGE_PARAMETER.test(key))

function podRules(kind: string): readonly Rule[] {
  const spec = POD_SPEC_PATHS.get(kind) ?? 'spec'
  return [
    ...volumeRules(`${spec}.volumes.*`),
    ...CLOUD_DISK_SOURCES.map((source) => rule('attached-volume', `${spec}.volumes.*.${source}`)),
    rule('remote-volume', `${spec}.volumes.*.csi`),
    rule('device-allocation', `${spec}.resourceClaims.*`),
  ]
}

const isPlaceholder = (reason: string) => (metadata: unknown) =>
  (metadata as ApiObject['metadata']).annotations?.['orrery.dev/placeholder'] === reason
const PLACEHOLDER_RULE = rule('placeholder', 'metadata', isPlaceholder('assumed'))
const ENCRYPTED_RULE = rule('encrypted-value', 'metadata', isPlaceholder('encrypted'))

const UNKNOWN_VALUES_RULE = rule(
  'unknown-value',
  'metadata.annotations',
  hasAnnotation(/^orrery\.dev\/unknown-values=/),
)
const WORKING_TREE_RULE = rule('working-tree', 'metadata.annotations', hasAnnotation(/^orrery\.dev\/assumed-sources=/))

function hasConvertedSelectableFields(spec: unknown): boolean {
  const { conversion, versions } = spec as { conversion?: { strategy?: string }; versions: readonly CrdVersion[] }
  return (
    conversion?.strategy === 'Webhook' &&
    versions.some(({ storage, selectableFields }) => !storage && selectableFields?.length)
  )
}

const RULES: ReadonlyMap<string, readonly Rule[]> = new Map(
  Object.entries({
    pods: podRules('Pod'),
    replicationcontrollers: podRules('ReplicationController'),
    'deployments.apps': podRules('Deployment'),
    'replicasets.apps': podRules('ReplicaSet'),
    'statefulsets.apps': podRules('StatefulSet'),
    'daemonsets.apps': podRules('DaemonSet'),
    'jobs.batch': podRules('Job'),
    'cronjobs.batch': podRules('CronJob'),
    services: [
      rule('service-address', 'metadata.annotations', hasAnnotation(/^orrery\.dev\/original-addresses=/)),
      rule('load-balancer', 'spec.type', (type) => type === 'LoadBalancer'),
      rule('load-balancer-controller', 'spec.loadBalancerClass'),
      rule(
        'load-balancer-controller',
        'metadata.annotations',
        hasAnnotation(/\/aws-load-balancer-type=(external|nlb-ip)$/),
      ),
      rule('load-balancer-annotation', 'metadata.annotations', hasAnnotation(IGNORED_LOAD_BALANCER_ANNOTATION)),
    ],
    persistentvolumes: volumeRules('spec'),
    persistentvolumeclaims: [PLACEHOLDER_RULE, rule('volume-data-source', 'spec.dataSourceRef')],
    'certificatesigningrequests.certificates.k8s.io': [rule('issued-credential', 'status.certificate')],
    namespaces: [PLACEHOLDER_RULE],
    serviceaccounts: [PLACEHOLDER_RULE],
    'priorityclasses.scheduling.k8s.io': [PLACEHOLDER_RULE],
    'runtimeclasses.node.k8s.io': [PLACEHOLDER_RULE],
    configmaps: [PLACEHOLDER_RULE, ENCRYPTED_RULE],
    secrets: [PLACEHOLDER_RULE, ENCRYPTED_RULE, rule('issued-credential', 'data.usage-bootstrap-authentication')],
    'storageclasses.storage.k8s.io': [
      PLACEHOLDER_RULE,
      rule('storage-parameter', 'parameters', hasUnknownStorageParameter),
    ],
    'csidrivers.storage.k8s.io': [rule('csi-driver', 'spec.attachRequired', (required) => required === false)],
    'networkpolicies.networking.k8s.io': [rule('network-policy', 'spec')],
    'servicecidrs.networking.k8s.io': [rule('service-cidr', 'metadata.name', (name) => name !== 'kubernetes')],
    resourcequotas: [
      rule('device-allocation', 'spec.hard', (hard) =>
        Object.keys(hard as object).some((name) => name.endsWith('.deviceclass.resource.k8s.io/devices')),
      ),
    ],
    'ipaddresses.networking.k8s.io': [rule('service-cidr', 'spec')],
    'kustomizations.kustomize.toolkit.fluxcd.io': [UNKNOWN_VALUES_RULE, WORKING_TREE_RULE],
    'helmreleases.helm.toolkit.fluxcd.io': [UNKNOWN_VALUES_RULE, WORKING_TREE_RULE],
    'applications.argoproj.io': [WORKING_TREE_RULE],
    'horizontalpodautoscalers.autoscaling': [
      rule('resource-metrics', 'spec.metrics.*.resource'),
      rule('resource-metrics', 'spec.metrics.*.containerResource'),
    ],
    'ingresses.networking.k8s.io': [rule('ingress', 'spec')],
    'apiservices.apiregistration.k8s.io': [rule('api-service', 'spec.service')],
    'customresourcedefinitions.apiextensions.k8s.io': [
      rule('missing-crd', 'metadata', isPlaceholder('assumed')),
      rule('operator', 'spec'),
      rule('converted-field-selector', 'spec', hasConvertedSelectableFields),
    ],
  }),
)

/** Whether any object of this resource can use a registered feature. */
export const hasSimulationGapRules = (resource: string): boolean => RULES.has(resource)

/** Objects created from a workload's template yield nothing, because the workload itself is reported. */
export function detectSimulationGaps(resource: string, object: ApiObject): readonly SimulationGapOccurrence[] {
  const { kind = '', metadata } = object
  if (isCreatedFromTemplate(object)) return []
  const uses: SimulationGapOccurrence[] = []
  const visit = (rule: Rule, value: unknown, depth: number, field: string): void => {
    if (value === undefined || value === null) return
    const name = rule.path[depth]
    if (name === undefined) {
      if (rule.when?.(value) !== false)
        uses.push({ feature: rule.feature, object: formatObjectId(kind, metadata), field: field.slice(1) })
    } else if (name !== '*') visit(rule, (value as Record<string, unknown>)[name], depth + 1, `${field}.${name}`)
    else if (Array.isArray(value))
      for (const [i, item] of value.entries()) visit(rule, item, depth + 1, `${field}[${i}]`)
  }
  for (const rule of RULES.get(resource) ?? []) visit(rule, object, 0, '')
  return uses
}
