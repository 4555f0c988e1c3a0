/** Workload defaults that depend on other fields (pkg/apis/apps/v1 and batch/v1). */

import { type Features, isEnabled } from '../versions/features.ts'

type Json = Readonly<Record<string, unknown>>

/** Defaults to a rolling update with 25% surge and 25% unavailable (`SetDefaults_Deployment`). */
export const applyDeploymentStrategyDefaults = (strategy: Json): Json =>
  defaultRollingUpdate(strategy, { maxUnavailable: '25%', maxSurge: '25%' })
/** Defaults to a rolling update of one pod at a time (`SetDefaults_DaemonSet`). */
export const applyDaemonSetStrategyDefaults = (strategy: Json): Json =>
  defaultRollingUpdate(strategy, { maxUnavailable: 1, maxSurge: 0 })

function defaultRollingUpdate(strategy: Json, defaults: Json): Json {
  const type = strategy.type ?? 'RollingUpdate'
  const rollingUpdate = strategy.rollingUpdate as Json | undefined
  if (type !== 'RollingUpdate') return strategy.type === undefined ? { ...strategy, type } : strategy
  const complete = rollingUpdate !== undefined && Object.keys(defaults).every((key) => rollingUpdate[key] !== undefined)
  return complete && strategy.type !== undefined
    ? strategy
    : { ...strategy, type, rollingUpdate: { ...defaults, ...rollingUpdate } }
}

const DEFAULT_PVC_RETENTION_POLICY: Json = { whenDeleted: 'Retain', whenScaled: 'Retain' }

export function applyStatefulSetDefaults(spec: Json, features: Features): Json {
  const { updateStrategy = {} } = spec as { updateStrategy?: Json }
  const retention = spec.persistentVolumeClaimRetentionPolicy as Json | undefined
  return {
    ...spec,
    podManagementPolicy: spec.podManagementPolicy ?? 'OrderedReady',
    updateStrategy: defaultStatefulSetStrategy(updateStrategy, features),
    persistentVolumeClaimRetentionPolicy: { ...DEFAULT_PVC_RETENTION_POLICY, ...retention },
    replicas: spec.replicas ?? 1,
    revisionHistoryLimit: spec.revisionHistoryLimit ?? 10,
    ...(Array.isArray(spec.volumeClaimTemplates)
      ? { volumeClaimTemplates: spec.volumeClaimTemplates.map(withPvcTypeMeta) }
      : {}),
  }
}
const withPvcTypeMeta = (claim: Json): Json => ({ ...claim, apiVersion: 'v1', kind: 'PersistentVolumeClaim' })

function defaultStatefulSetStrategy(strategy: Json, features: Features): Json {
  const type = strategy.type ?? 'RollingUpdate'
  const { rollingUpdate = strategy.type === undefined ? {} : undefined } = strategy as { rollingUpdate?: Json }
  if (type !== 'RollingUpdate' || rollingUpdate === undefined) return { ...strategy, type }
  const limit = isEnabled(features, 'MaxUnavailableStatefulSet') ? { maxUnavailable: 1 } : {}
  return { ...strategy, type, rollingUpdate: { partition: 0, ...limit, ...rollingUpdate } }
}

export function applyJobDefaults(job: Json): Json {
  const spec = (job.spec ?? {}) as Json
  const labels = getTemplateLabels(spec.template)
  const defaultedSpec = {
    ...(spec.completions === undefined && spec.parallelism === undefined ? { completions: 1 } : {}),
    parallelism: 1,
    backoffLimit: spec.backoffLimitPerIndex === undefined ? 6 : 2_147_483_647,
    completionMode: 'NonIndexed',
    suspend: false,
    podReplacementPolicy: spec.podFailurePolicy === undefined ? 'TerminatingOrFailed' : 'Failed',
    manualSelector: false,
    ...spec,
  }
  return withDefaultLabels({ ...job, spec: defaultedSpec }, labels)
}

export function applyReplicationControllerDefaults(controller: Json): Json {
  const spec = (controller.spec ?? {}) as Json
  const labels = getTemplateLabels(spec.template)
  const selector = spec.selector ?? labels
  const defaultedSpec = { ...spec, ...(selector === undefined ? {} : { selector }), replicas: spec.replicas ?? 1 }
  return withDefaultLabels({ ...controller, spec: defaultedSpec }, labels)
}

const getTemplateLabels = (template: unknown): Json | undefined =>
  (template as { metadata?: { labels?: Json } } | undefined)?.metadata?.labels

/** A workload without labels inherits the labels of its pod template. */
function withDefaultLabels(object: Json, labels: Json | undefined): Json {
  const metadata = (object.metadata ?? {}) as Json
  const hasLabels = Object.keys((metadata.labels ?? {}) as Json).length > 0
  return hasLabels || labels === undefined ? object : { ...object, metadata: { ...metadata, labels } }
}
