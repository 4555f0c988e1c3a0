/** Reads the pod template of a workload. */
import { formatObjectId } from '#api/assumptions/assumption'
import { matchesLabelSelector } from '#api/selectors/selector'
import type {
  ApiObject,
  CronJob,
  core,
  Deployment,
  LabelSelector,
  Pod,
  PodDisruptionBudget,
  Service,
} from '#protocol/objects'
import type { Workload } from './workloads.ts'

/** Removes null fields, as the API server does. Helm templates often render an empty list or map as null. */
export const dropNulls = (object: ApiObject): ApiObject =>
  JSON.parse(JSON.stringify(object), (_, value: unknown) =>
    Array.isArray(value) ? value.filter((item) => item !== undefined) : (value ?? undefined),
  )

export const getId = ({ kind, metadata }: ApiObject): string => formatObjectId(kind, metadata)

export const getNamespace = ({ metadata }: ApiObject) => ({ namespace: metadata.namespace ?? 'default' })

/** Returns a pod as the workload or CronJob would create it. */
export function getTemplatePod(object: ApiObject): Pod {
  if (object.kind === 'Pod') return object as Pod
  const { spec } = object.kind === 'CronJob' ? (object as CronJob).spec.jobTemplate : (object as Deployment)
  const metadata = { ...spec?.template?.metadata, name: object.metadata.name, ...getNamespace(object) }
  return { apiVersion: 'v1', kind: 'Pod', metadata, spec: spec?.template?.spec ?? { containers: [] } } as Pod
}

/** Returns the pod spec of a workload. It is empty for a Job that was deleted after its TTL. */
export const getPodSpec = ({ object }: Pick<Workload, 'object'>): core.PodSpec => getTemplatePod(object).spec
export const listContainers = ({ initContainers = [], containers }: core.PodSpec): core.Container[] => [
  ...initContainers,
  ...containers,
]
export const getArguments = ({ command = [], args = [] }: core.Container): string[] => [...command, ...args]

export function getPodSelector(owner: Service | PodDisruptionBudget): LabelSelector | undefined {
  if (owner.kind === 'PodDisruptionBudget') return (owner as PodDisruptionBudget).spec?.selector
  const { selector } = (owner as Service).spec
  return selector && { matchLabels: selector }
}

export const selectsPod = (owner: Service | PodDisruptionBudget, { metadata }: Pod): boolean =>
  owner.metadata.namespace === metadata.namespace && matchesLabelSelector(getPodSelector(owner), metadata.labels)

/** Estimates how long a preStop hook sleeps, in order to suggest a pause or a grace period. */
export function estimateSleepSeconds({ lifecycle }: core.Container): number {
  const { sleep, exec } = lifecycle?.preStop ?? {}
  const sleeps = [...(exec?.command ?? []).join(' ').matchAll(/\bsleep\s+(\d+)(m?)/g)]
  return sleep?.seconds ?? sleeps.reduce((sum, [, count, unit]) => sum + Number(count) * (unit ? 60 : 1), 0)
}
