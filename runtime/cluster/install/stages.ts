/** Divides an input into the stages that are installed one after another, each between its own pre and post hooks. */

import { isHook } from '#manifests/hooks'
import type { LocatedManifest } from '#manifests/problems'

export interface Stage {
  /** The chart or GitOps application that begins the stage. Undefined for what precedes all of those. */
  readonly owner: string | undefined
  /** Its objects and hooks, in the order of the input. */
  readonly manifests: readonly LocatedManifest[]
}

/** Identifies the GitOps application or the chart that an object belongs to, if any. */
export const findOwner = ({ source, release }: LocatedManifest): string | undefined =>
  source?.application ?? release ?? source?.chart

/**
 * Each chart with hooks begins a stage, so that its hooks find the objects of earlier paths. That stage also takes the
 * objects that follow, up to the next such chart. The GitOps applications with hooks come last, each in its own stage.
 * The first stage has no owner, and may be empty.
 */
export function listStages(manifests: readonly LocatedManifest[]): Stage[] {
  const hooks = manifests.filter(isHook)
  const withHooks = new Set(hooks.map(findOwner))
  const applications = new Set(hooks.flatMap(({ source }) => source?.application ?? []))
  const charts = new Set<string>()
  let lastChart: string | undefined
  const byOwner = Map.groupBy(manifests, (manifest) => {
    const owner = findOwner(manifest)
    if (owner === undefined || !withHooks.has(owner)) return lastChart
    if (!applications.has(owner) && !charts.has(owner)) {
      charts.add(owner)
      lastChart = owner
    }
    return owner
  })
  return [undefined, ...charts, ...applications].map((owner) => ({ owner, manifests: byOwner.get(owner) ?? [] }))
}
