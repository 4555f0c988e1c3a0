/** Finds the custom resources that ask for pods, such as Argo's Rollout, and that no controller has acted on. */
import { findOperatedKind } from '#api/assumptions/operated-kinds'
import type { ApiObject, core } from '#protocol/objects'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { ResolvedClusterOptions } from '../options/options.ts'
import { hasControllerForCrd } from './assumptions.ts'
import type { ObjectReader } from './object-reader.ts'
import { getId } from './pod-templates.ts'
import { isProvided } from './provided-objects.ts'
import { WORKLOAD_RESOURCES } from './workloads.ts'

/** Nothing has validated these fields. */
interface CustomWorkload extends ApiObject {
  readonly spec?: {
    readonly replicas?: unknown
    readonly template?: core.PodTemplateSpec
    readonly workloadRef?: unknown
  }
}

export const hasStatus = ({ status }: ApiObject & { readonly status?: object }): boolean =>
  Object.keys(status ?? {}).length > 0

/** Whether a custom resource describes pods, by a template or as a well-known kind, wants some, and has no status. */
export function isAwaitingPods(object: ApiObject): boolean {
  const { spec } = object as CustomWorkload
  const hasTemplate = Array.isArray(spec?.template?.spec?.containers) || Boolean(spec?.workloadRef)
  const describesPods = hasTemplate || findOperatedKind(object)?.role === 'workload'
  return describesPods && spec?.replicas !== 0 && !hasStatus(object)
}

/** A custom resource that the option `provided` lists counts as ready. */
export function listUnrunWorkloads(cluster: {
  readonly reader: ObjectReader
  readonly system: Pick<ActorSystem, 'notes'>
  readonly options: ResolvedClusterOptions
}): ApiObject[] {
  const { reader, system, options } = cluster
  // A real cluster has its own controllers.
  if (reader.mirror !== undefined) return []
  const waiting = reader.profile.resources
    .filter(
      ({ custom, name }) => custom && !hasControllerForCrd(options.controllers, `CustomResourceDefinition/${name}`),
    )
    .flatMap((resource) => reader.list(resource))
    .filter((object) => isAwaitingPods(object) && !isProvided(system, getId(object)))
  if (waiting.length === 0) return []
  // An operator that runs as a program or outside the simulation shows itself only through what it writes.
  const references = WORKLOAD_RESOURCES.flatMap((resource) => reader.list(resource)).flatMap(
    ({ metadata }) => metadata.ownerReferences ?? [],
  )
  const owners = new Set<string | undefined>(references.map(({ uid }) => uid))
  return [...new Set(waiting)].filter(({ metadata }) => !owners.has(metadata.uid))
}
