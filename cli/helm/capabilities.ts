/** Reports the tests of `.Capabilities.APIVersions` whose answers may differ from those of the user's cluster. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, sep } from 'node:path'
import { clearBetweenRuns } from '#actor-model/base/reruns'
import type { ApiProfile } from '#api/schema/schema'
import { isBuiltInGroup } from '#api/versions/other-releases'
import { isInRevisionFolder } from '../common/revision-folder.ts'
import { runTool, withTemporaryFolder } from '../common/run-tool.ts'
import { registerUntrustedText } from '../output/filter.ts'
import { printErrorLine } from '../output/terminal.ts'
import { visitArchive } from './chart-schemas.ts'

/** Matches the quoted `GROUP/VERSION` or `GROUP/VERSION/KIND` of a call, a pipe, or a helper such as Bitnami's. */
const API_CHECK =
  /(?<=APIVersions\.Has\s{1,20}|apiVersions\.has"\s{0,9}\(\s{0,9}dict\s{1,9}"version"\s{1,9})["`]([a-z\d.-]+\/v[a-z\d]+(?:\/\w+)?)["`]|["`]([a-z\d.-]+\/v[a-z\d]+(?:\/\w+)?)["`](?=[\s|]{1,20}[$\w.]{0,60}\.APIVersions\b)/g

interface ApiCheck {
  readonly file: string
  /** `GROUP/VERSION` or `GROUP/VERSION/KIND`. */
  readonly api: string
}

/** The notices that this process has printed. A test renders a chart many times. */
const printedNotices = clearBetweenRuns(new Set<string>())

/** Lists what a cluster serves, in both forms that a chart can ask for. */
export const listServedApis = ({ resources }: ApiProfile): string[] => [
  ...new Set(resources.flatMap(({ apiVersion, kind }) => [apiVersion, `${apiVersion}/${kind}`])),
]

/**
 * Reports the checks of a chart that `helm template` renders.
 *
 * @param files The files of the chart, or its archive.
 * @param supplied The option `apiVersions`.
 */
export function reportTemplateCapabilities(
  chart: string,
  files: readonly string[],
  profile: ApiProfile,
  supplied: readonly string[] = [],
): void {
  if (isInRevisionFolder(chart)) return
  const checks = listUnmetChecks(files, [...listServedApis(profile), ...supplied])
  reportUnservedVersions(chart, checks, profile)
  reportMissingAddons(chart, checks, 'name them with --api-versions (the option apiVersions of loadManifests)')
}

/**
 * Reports the checks of a chart that Helm installs or upgrades. Helm then asks the cluster for its APIs. Most checks
 * belong to features that the values leave off, and are not reported.
 *
 * @param listKinds Returns the API versions and kinds of the release on a cluster with the given APIs, if they are known.
 */
export function reportReleaseCapabilities(
  chart: string,
  files: readonly string[],
  profile: ApiProfile,
  listKinds: (apis: readonly string[]) => string | undefined,
): void {
  const served = listServedApis(profile)
  const checks = listUnmetChecks(files, served).filter(({ api }) => isAddonApi(api))
  if (checks.length === 0) return
  const kinds = listKinds(served)
  if (kinds !== undefined && kinds === listKinds([...served, ...checks.map(({ api }) => api)])) return
  reportMissingAddons(chart, checks, 'apply their CRDs before the chart')
}

/** Lists the APIs that a chart's templates ask for, as `GROUP/VERSION` or `GROUP/VERSION/KIND`. */
export const listCheckedApis = (files: readonly string[]): string[] => listUnmetChecks(files, []).map(({ api }) => api)

function reportMissingAddons(chart: string, checks: readonly ApiCheck[], cure: string): void {
  const apis = [...new Set(checks.map(({ api }) => api).filter(isAddonApi))].sort()
  if (apis.length === 0) return
  const notice = `${chart}: the chart checks for APIs that the simulated cluster lacks, and may leave objects out: ${apis.join(', ')}. If your cluster has them, ${cure}.`
  if (printedNotices.has(notice)) return
  printedNotices.add(notice)
  registerUntrustedText(chart)
  printErrorLine(notice)
}

/** The group of a CRD has a dot. A cluster of the same release lacks a built-in API as the simulated one does. */
function isAddonApi(api: string): boolean {
  const [group = ''] = api.split('/')
  return group.includes('.') && !isBuiltInGroup(group)
}

/** `helm template` claims to have the group versions of its own list, which names no kinds. */
function reportUnservedVersions(chart: string, checks: readonly ApiCheck[], profile: ApiProfile): void {
  const candidates = checks.filter(({ api }) => !isAddonApi(api) && api.split('/').length === 2)
  if (candidates.length === 0) return
  const builtIn = listBuiltInVersions(chart)
  for (const { file, api } of candidates.filter((check) => builtIn.includes(check.api))) {
    registerUntrustedText(file)
    printErrorLine(
      `${file}: Helm says that ${api} is available, but Kubernetes ${profile.features.release} does not serve it, so the chart may render differently on a real cluster; check for ${api}/KIND instead`,
    )
  }
}

const listUnmetChecks = (files: readonly string[], available: readonly string[]): ApiCheck[] =>
  files.flatMap((file) =>
    [...findCheckedApis(file)].filter((api) => !available.includes(api)).map((api) => ({ file, api })),
  )

function findCheckedApis(file: string): ReadonlySet<string> {
  const apis = new Set<string>()
  const search = (content: Buffer): void => {
    const text = content.toString()
    if (!/APIVersions|apiVersions\.has/.test(text)) return
    for (const [, argument, piped = ''] of text.matchAll(API_CHECK)) apis.add(argument ?? piped)
  }
  if (file.endsWith('.tgz')) visitArchive(file, search)
  else if (file.split(sep).includes('templates')) search(readFileSync(file))
  return apis
}

/** Lists the API versions that the installed Helm always reports, by rendering a temporary chart that prints them. */
function listBuiltInVersions(chart: string): readonly string[] {
  return withTemporaryFolder((probe) => {
    mkdirSync(join(probe, 'templates'))
    writeFileSync(join(probe, 'Chart.yaml'), 'apiVersion: v2\nname: probe\nversion: 1.0.0\n')
    writeFileSync(join(probe, 'templates', 'versions.yaml'), 'versions: {{ join " " .Capabilities.APIVersions }}\n')
    return runTool(chart, 'helm', ['template', 'probe', probe], {})?.split(/\s+/) ?? []
  })
}
