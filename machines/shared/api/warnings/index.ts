/** API server warnings for accepted writes (the registry strategies' `WarningsOnCreate` and `WarningsOnUpdate`). */

import type { ApiObject, batch, core, ResourceName } from '#protocol/objects'
import { validateDns1123Label } from '../validation/common/formats.ts'
import type { Features } from '../versions/features.ts'
import { isEnabled } from '../versions/features.ts'
import { getPodAddressWarnings } from './networking.ts'
import { getNonWorkloadWarnings } from './non-workload.ts'
import { getPodSpecWarnings } from './pod-spec.ts'
import { getPvcSpecWarnings, type PvcSpecResources } from './volumes.ts'

type Spec = Readonly<Record<string, unknown>> & { readonly template?: core.PodTemplateSpec }
type ObjectWithSpec = ApiObject & { readonly spec?: Spec }

/** The path of the Pod template in each workload resource. */
const POD_TEMPLATE_PATHS: Readonly<Record<ResourceName, readonly string[]>> = {
  'deployments.apps': ['spec', 'template'],
  'replicasets.apps': ['spec', 'template'],
  'daemonsets.apps': ['spec', 'template'],
  'statefulsets.apps': ['spec', 'template'],
  replicationcontrollers: ['spec', 'template'],
  'jobs.batch': ['spec', 'template'],
  'cronjobs.batch': ['spec', 'jobTemplate', 'spec', 'template'],
  podtemplates: ['template'],
}

/** StatefulSet names must already be DNS labels. Upstream has no name warning for the other two resources. */
const RESOURCES_WITHOUT_NAME_WARNING: ReadonlySet<ResourceName> = new Set([
  'statefulsets.apps',
  'daemonsets.apps',
  'podtemplates',
])

const WARN_ON_EVERY_UPDATE: ReadonlySet<ResourceName> = new Set([
  'services',
  'endpoints',
  'nodes',
  'persistentvolumes',
  'persistentvolumeclaims',
])

/**
 * Returns the warnings for a create or update. Most updates that do not change `generation` produce none.
 *
 * @param previous The stored object, or undefined on create.
 */
export function getWarningsForObject(
  resource: ResourceName,
  object: ApiObject,
  previous: ApiObject | undefined,
  features: Features,
): readonly string[] {
  const isNew = previous === undefined
  const hasSameGeneration = object.metadata.generation === previous?.metadata.generation
  if (!isNew && (resource === 'pods' || (hasSameGeneration && !WARN_ON_EVERY_UPDATE.has(resource)))) return []
  const spec = (object as ObjectWithSpec).spec ?? {}
  if (resource === 'pods')
    return [
      ...getNameWarnings(object, "the Pod's hostname"),
      ...getPodSpecWarnings('spec', spec as never, features, object.metadata.annotations),
      ...getPodAddressWarnings('spec', spec as never, features),
    ]
  const path = POD_TEMPLATE_PATHS[resource]
  if (path === undefined) return getNonWorkloadWarnings(resource, object, spec, features)
  const template = path.reduce<unknown>((part, name) => (part as Spec | undefined)?.[name], object) as Spec | undefined
  const nameWarnings =
    isNew && !RESOURCES_WITHOUT_NAME_WARNING.has(resource) ? getNameWarnings(object, 'Pod names and hostnames') : []
  const { annotations } = (template?.['metadata'] ?? {}) as ApiObject['metadata']
  const claims = resource === 'statefulsets.apps' ? ((spec['volumeClaimTemplates'] ?? []) as ClaimTemplates) : []
  return [
    ...nameWarnings,
    ...(resource.endsWith('.batch') ? getJobSpecWarnings(path.slice(0, -1).join('.'), getJobSpec(spec)) : []),
    ...getPodSpecWarnings(`${path.join('.')}.spec`, template?.['spec'] as core.PodSpec, features, annotations),
    ...getPodAddressWarnings(`${path.join('.')}.spec`, template?.['spec'] as core.PodSpec, features),
    ...(resource === 'statefulsets.apps' &&
    Number(spec['revisionHistoryLimit']) < 0 &&
    isEnabled(features, 'ValidateStatefulSetClaims')
      ? [NEGATIVE_HISTORY_WARNING]
      : []),
    ...claims.flatMap((claim, i) => getPvcSpecWarnings(`spec.volumeClaimTemplates[${i}]`, claim.spec)),
  ]
}

const NEGATIVE_HISTORY_WARNING =
  'spec.revisionHistoryLimit: a negative value retains all historical revisions; a value >= 0 is recommended'

type ClaimTemplates = readonly { readonly spec?: PvcSpecResources }[]

type JobSpec = Partial<batch.JobSpec>
const getJobSpec = (spec: Spec): JobSpec =>
  ((spec['jobTemplate'] as { readonly spec?: JobSpec } | undefined)?.spec ?? spec) as JobSpec

/** Ports upstream's `WarningsForJobSpec`. */
const getJobSpecWarnings = (field: string, { completionMode, completions = 0, parallelism = 0 }: JobSpec) =>
  completionMode === 'Indexed' && completions > 100_000 && parallelism > 10_000
    ? [`${field}: ${LARGE_INDEXED_JOB_WARNING}`]
    : []
const LARGE_INDEXED_JOB_WARNING =
  'In Indexed Jobs with a number of completions higher than 10^5 and a parallelism higher than 10^4, Kubernetes might not be able to track completedIndexes when a big number of indexes fail'

function getNameWarnings({ metadata }: ApiObject, usage: string): readonly string[] {
  const messages = validateDns1123Label(metadata.name)
  if (messages.length === 0) return []
  const advice = 'which can result in surprising behavior; a DNS label is recommended'
  return [`metadata.name: this is used in ${usage}, ${advice}: [${messages.join(' ')}]`]
}
