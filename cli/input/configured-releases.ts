/** Makes a Helm release of each chart in the config file's `manifests`, for the tests that get those manifests. */

import { hash } from 'node:crypto'
import { CRD_RESOURCE } from '#api/crd/crd'
import type { ApiProfile } from '#api/schema/schema'
import type { LocatedManifest } from '#manifests/problems'
import { getManifestId } from '#manifests/source-position'
import type { ReleasePlan } from '#runtime/cluster/helm/chart-release'
import { planChartRelease } from '../helm/release-plan.ts'
import { getReleaseName } from '../helm/render.ts'
import { getOutputRedactor } from '../output/filter.ts'
import { reportSkipped } from '../output/skipped-files.ts'
import type { ConfigFlag } from './config.ts'
import { withConfiguredManifests } from './configured-manifests.ts'
import { canBeReadAgain, expandInputPaths, type InputFlags, type ManifestInput } from './manifests.ts'

/** The chart of a Flux or Argo CD application is left to that tool. */
const findOwnChart = ({ source }: LocatedManifest): string | undefined =>
  source?.application === undefined ? source?.chart : undefined

/**
 * Adds the plan of each release, and gives each of its objects the key of that plan. The objects of a chart that Helm
 * could not install are still applied, with a notice.
 *
 * @param input What `loadNamedOrConfiguredManifests` has returned for these flags, without named manifests.
 */
export function withConfiguredReleases(
  input: ManifestInput,
  profile: ApiProfile,
  givenFlags: InputFlags & ConfigFlag,
): ManifestInput {
  const rendered = new Set(input.manifests.flatMap((each) => findOwnChart(each) ?? []))
  if (rendered.size === 0) return input
  const { paths, flags } = withConfiguredManifests([], givenFlags)
  const roots = [...expandInputPaths(paths)].filter(([chart]) => rendered.has(chart))
  const charts = roots.map(([chart]) => chart)
  const releasePlans: Record<string, ReleasePlan> = {}
  let { manifests } = input
  for (const [chart, root] of roots) {
    const plan = findObstacle(chart, charts, flags) ?? planChartRelease(chart, root, manifests, profile, flags)
    if ('problem' in plan) {
      const problem = getOutputRedactor().redactText(plan.problem)
      reportSkipped(`the Helm release of ${chart}`, `its objects are applied, but helm will not find them. ${problem}`)
      continue
    }
    const kept = flags.loadedConfig?.values.check?.apply === 'client' ? withClientSideApply(plan) : plan
    const key = digestPlan(kept)
    releasePlans[key] = kept
    manifests = manifests.map((each) => (isInRelease(each, chart, plan) ? { ...each, release: key } : each))
  }
  return { ...input, manifests, releasePlans }
}

/** Helm 4 keeps the method of a release's first revision, so the upgrades of a test use it too. */
const withClientSideApply = (plan: ReleasePlan): ReleasePlan => ({
  ...plan,
  release: { ...plan.release, apply_method: 'csa' },
})

function findObstacle(
  chart: string,
  charts: readonly string[],
  { release, values = [] }: InputFlags,
): { readonly problem: string } | undefined {
  const getName = (each: string): string => release ?? getReleaseName(each)
  const namesake = charts.find((other) => other !== chart && getName(other) === getName(chart))
  if (namesake !== undefined)
    return {
      problem: `${namesake} has the same release name, "${getName(chart)}". Without "release", each chart is named after its folder.`,
    }
  const pipe = values.find((file) => !canBeReadAgain(file))
  return pipe === undefined ? undefined : { problem: `The values in ${pipe} can be read only once. Pass a file.` }
}

/** The CRDs of the folder `crds/` belong to no release, so `helm uninstall` leaves them. */
const isInRelease = (manifest: LocatedManifest, chart: string, { templates }: ReleasePlan): boolean =>
  findOwnChart(manifest) === chart && (manifest.resource !== CRD_RESOURCE || getManifestId(manifest) in templates)

/** Helm 4 records when each file of the chart was modified, which differs between checkouts. */
function digestPlan(plan: ReleasePlan): string {
  const text = JSON.stringify(plan, (key, value) => (key.endsWith('modtime') ? undefined : value))
  return `${plan.release.name}-${hash('sha256', text).slice(0, 12)}`
}
