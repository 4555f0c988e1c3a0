/**
 * Asks the real Helm for what a release holds besides its objects: the chart, the merged values, the notes and the tests.
 * `helm template` prints none of these, so this is a dry run of `helm install` against an empty cluster.
 */

import { resolve } from 'node:path'
import type { ApiProfile } from '#api/schema/schema'
import { readUnvalidatedManifests } from '#manifests/manifests'
import { getManifestId } from '#manifests/source-position'
import type { ManifestObject } from '#protocol/kubectl'
import type { ReleasePlan } from '#runtime/cluster/helm/chart-release'
import { omitDryRunWarning } from '#runtime/cluster/helm/log'
import type { Release } from '#runtime/cluster/helm/storage'
import { listFolder } from '../common/confine.ts'
import { hasExternalSchemaReference } from './chart-schemas.ts'
import { readIgnoreRules } from './ignore.ts'
import { openPlanFolder } from './plan-folder.ts'
import { runHelm } from './process.ts'
import { getReleaseName, type HelmOptions, withSafeChart } from './render.ts'
import { withKindsOf } from './served-kinds.ts'
import { answerViewRequest } from './view.ts'

/**
 * @param root The folder that the user named, which the chart's links must not leave.
 * @param manifests All objects that are installed with the chart, whose kinds the cluster will serve.
 */
export function planChartRelease(
  chart: string,
  root: string,
  manifests: readonly ManifestObject[],
  served: ApiProfile,
  options: HelmOptions,
): ReleasePlan | { readonly problem: string } {
  const { namespace = 'default', values = [], set = [], release: name = getReleaseName(chart) } = options
  const listing = listFolder(chart, root, readIgnoreRules(chart))
  const flags = [
    '--dry-run=server',
    '--output=json',
    // The values and the objects have been validated when the chart was rendered.
    '--disable-openapi-validation',
    ...(listing.files.some(hasExternalSchemaReference) ? ['--skip-schema-validation'] : []),
    `--namespace=${namespace}`,
    ...values.map((file) => `--values=${file}`),
    ...set.map((value) => `--set=${value}`),
  ]
  const profile = withKindsOf(manifests, served, options.apiVersions)
  const reader = { profile, nowMs: 0, revision: 1, find: () => undefined, list: () => [] }
  const run = (location: string) =>
    runHelm(['install', ...flags, '--', name, resolve(location)], (request) =>
      answerViewRequest({ reader, options: { epoch: 0 } }, request),
    )
  const { exitCode, stdout, stderr } = withSafeChart(chart, listing, run, { quiet: true, parent: openPlanFolder() })
  if (exitCode !== 0) return { problem: omitDryRunWarning(stderr).trim() }
  return toReleasePlan(JSON.parse(stdout), profile)
}

function toReleasePlan({ manifest = '', hooks = [], info, ...rest }: Release, profile: ApiProfile): ReleasePlan {
  const documents = [
    ...manifest.split(/^---\n(?=# Source: )/m),
    ...hooks.map((each) => `# Source: ${each.path}\n${each.manifest}`),
  ]
  const templates = documents.flatMap((text) => {
    const path = /^# Source: (.*)/.exec(text)?.[1]
    if (path === undefined) return []
    return readUnvalidatedManifests(text, profile, rest.namespace).map((each) => [getManifestId(each), path])
  })
  const tests = hooks.filter(({ events }) => events?.every((event) => event === 'test'))
  // The times of the dry run come from the wall clock.
  const release = { ...rest, hooks: tests, info: { ...info, first_deployed: '', last_deployed: '' } }
  return { release, templates: Object.fromEntries(templates) }
}
