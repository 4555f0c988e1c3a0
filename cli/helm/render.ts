/** Renders Helm charts, and traces each object to its template. */

import { hash } from 'node:crypto'
import { cpSync, existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { basename, join, relative, resolve, sep } from 'node:path'
import { isMap, isSeq, LineCounter } from 'yaml'
import { tryCall } from '#actor-model/base/try-call'
import type { ApiProfile } from '#api/schema/schema'
import { getGitVersion } from '#api/versions/releases'
import { memoize } from '#base/collections/memoize'
import { parseYamlDocument } from '#base/encoding/go-yaml'
import type { ManifestText } from '#manifests/manifests'
import { getYamlNodeOffset, getYamlString, type ManifestSource } from '#manifests/problems'
import type { ManifestObject } from '#protocol/kubectl'
import { redactHelmLine } from '#runtime/cluster/helm/credentials'
import { listFileCredentials } from '#runtime/inspection/redaction/credential-values'
import { type FolderListing, isFile, isInside, listFolder } from '../common/confine.ts'
import { readDecodedFile } from '../common/encoding.ts'
import { InvalidInputError } from '../common/errors.ts'
import { noteInputFiles } from '../common/input-files.ts'
import { type InputPermissions, runTool, withTemporaryFolder } from '../common/run-tool.ts'
import { getOutputRedactor } from '../output/filter.ts'
import { reportSkipped } from '../output/skipped-files.ts'
import { listServedApis, reportTemplateCapabilities } from './capabilities.ts'
import { listDefaultCredentials } from './chart-files.ts'
import { hasExternalSchemaReference } from './chart-schemas.ts'
import { readIgnoreRules } from './ignore.ts'
import { getHelmVersion } from './process.ts'
import {
  type CapabilityOverrides,
  copyChart,
  escapeSetValue,
  type ReleaseSettings,
  writeValues,
} from './release-settings.ts'
import { indexTemplate } from './template-lines.ts'
import { planChartUpgrade } from './upgrade-plan.ts'
import { createVariationDetector } from './varying-templates.ts'

export interface HelmOptions extends InputPermissions {
  /** The namespace of objects that name none, and of a Helm release. It is created if necessary. Default `'default'`. */
  readonly namespace?: string | undefined
  /** Helm values files; later ones take precedence. */
  readonly values?: readonly string[] | undefined
  /** Helm values such as `replicaCount=3`, which take precedence over the files. */
  readonly set?: readonly string[] | undefined
  /** The name of the Helm release. Default: the name of the chart's folder or archive. */
  readonly release?: string | undefined
  /**
   * The APIs of your cluster's add-ons, for a chart's `.Capabilities.APIVersions`, such as `cert-manager.io/v1` or
   * `cert-manager.io/v1/Certificate`. They are added to those that the simulated cluster serves.
   */
  readonly apiVersions?: readonly string[] | undefined
  /** Sets `.Release.IsUpgrade` in a chart's templates. Default false. */
  readonly isUpgrade?: boolean | undefined
  /** A folder with the charts that Flux and Argo CD objects name, as `NAME-VERSION.tgz`. Default: Helm's repository cache. */
  readonly chartCache?: string | undefined
  /**
   * Caches Helm's output, so that an unchanged chart with random values is equal in both versions. @internal
   */
  readonly renderedCharts?: Map<string, string> | undefined
  /** With `isUpgrade`, the objects that the cluster has, which `lookup` then finds. @internal */
  readonly installed?: readonly ManifestObject[]
  /** Receives the command that fetches the missing chart of a Flux or Argo CD object, by its ID. @internal */
  readonly missingCharts?: Map<string, string>
  /** Refuses a chart with an unsafe link instead of skipping the link, so that no test passes on a part of it. @internal */
  readonly needsWholeChart?: boolean
}

export const isChart = (path: string): boolean => path.endsWith('.tgz') || existsSync(join(path, 'Chart.yaml'))

/** Whether the folder is a library chart, which cannot be installed by itself. */
export const isLibraryChart = (folder: string): boolean =>
  isFile(join(folder, 'Chart.yaml')) && /^type: *["']?library/m.test(readDecodedFile(join(folder, 'Chart.yaml')))

export const getReleaseName = (chart: string): string =>
  toReleaseName(basename(resolve(chart)).replace(/(-v?\d+\.\d+.*)?\.tgz$/, ''))

/** Returns a release name from the `name` in `Chart.yaml`. An archive is already named after its chart. */
export function getReleaseNameFromMetadata(chart: string): string {
  const file = join(chart, 'Chart.yaml')
  const name = isFile(file) ? /^name: *["']?([\w.-]+)/m.exec(readDecodedFile(file))?.[1] : undefined
  return name === undefined ? getReleaseName(chart) : toReleaseName(name)
}

const toReleaseName = (text: string): string =>
  (
    text
      .toLowerCase()
      .slice(0, 53)
      .match(/[a-z\d]+/g) ?? ['release']
  ).join('-')

/**
 * @param root The folder that the user named, which the chart's links must not leave.
 * @param quiet Prints no notes, for a chart that has been rendered before.
 */
export function renderChart(
  chart: string,
  root: string,
  profile: ApiProfile,
  options: HelmOptions,
  { quiet = false, ...settings }: ReleaseSettings & { readonly quiet?: boolean } = {},
): readonly ManifestText[] {
  const whole = listFolder(chart, root, readIgnoreRules(chart))
  const listing = { ...whole, files: whole.files.filter((file) => !settings.isExcluded?.(file)) }
  const { files } = listing
  noteInputFiles(chart, join(chart, '.helmignore'), ...listing.folders, ...files, ...(options.values ?? []))
  const problem = options.needsWholeChart ? describeRefusedPath(chart, listing) : undefined
  if (problem !== undefined) throw new InvalidInputError(problem)
  const schema =
    options.allowRemote || settings.skipSchemaValidation ? undefined : files.find(hasExternalSchemaReference)
  if (schema !== undefined && !quiet)
    reportSkipped(
      schema,
      "the chart's values are not validated, because its schema refers to another document; to fetch that document, pass --allow-remote",
    )
  const capabilities = getHelmCapabilities(profile, options, settings.capabilities)
  if (!quiet) reportTemplateCapabilities(chart, files, profile, capabilities.apiVersions.split(','))
  const flags = [
    `--kube-version=${capabilities.kubeVersion}`,
    `--api-versions=${capabilities.apiVersions}`,
    ...(settings.skipCrds ? [] : ['--include-crds']),
    ...(settings.skipTests ? ['--skip-tests'] : []),
    ...(schema !== undefined || settings.skipSchemaValidation ? ['--skip-schema-validation'] : []),
  ]
  // A chart is rendered again only to try made-up values.
  const secretValues = quiet ? [] : [...listDefaultCredentials(files), ...listGivenCredentials(options, settings)]
  for (const value of secretValues) getOutputRedactor().learnValue(value)
  const run = (location: string, valuesFlags: readonly string[] = []) => {
    const { renderedCharts, values = [], set, namespace = 'default', release = getReleaseName(chart) } = options
    const installed = options.isUpgrade ? options.installed : undefined
    const isUpgrade = options.isUpgrade === true && installed === undefined
    const names = files.map((file) => relative(chart, file))
    const digests = renderedCharts && [...files, ...values].map((file) => hash('sha256', readFileSync(file)))
    const key = JSON.stringify([names, digests, set, flags, namespace, release, isUpgrade, settings])
    const args = [...toReleaseFlags(options), ...valuesFlags, '--', release, resolve(location)]
    const templateArgs = [...(isUpgrade ? ['--is-upgrade'] : []), ...flags, ...args]
    const installation = renderedCharts?.get(key) ?? runHelmTemplate(chart, templateArgs, options)
    renderedCharts?.set(key, installation)
    const upgrade = { chart, files, name: release, namespace, args, installation, apiVersions: options.apiVersions }
    const output = installed ? planChartUpgrade({ ...upgrade, installed }, profile, settings) : installation
    const isServerSide = tryCall(getHelmVersion)?.major === 4
    const facts = { ...(secretValues.length > 0 && { secretValues }), ...(isServerSide && { isServerSide }) }
    return splitOutput(chart, files, output, facts).filter(({ text }) => !isOnlyTest(text))
  }
  if (Object.keys(settings).length === 0) return withSafeChart(chart, listing, run, { quiet })
  return withTemporaryFolder((folder) => {
    const valuesFlags = writeValues(settings, folder)
    const isChanged = settings.defaults !== undefined || files.length < whole.files.length
    if (!isChanged) return withSafeChart(chart, listing, (location) => run(location, valuesFlags), { quiet })
    reportUnsafePaths(listing)
    return run(copyChart(chart, files, settings, folder), valuesFlags)
  })
}

/** Says why a test cannot use a chart, if Helm would read a path that must not be read. */
export function describeRefusedPath(chart: string, listing: FolderListing): string | undefined {
  // A chart at the root of a repository is rendered without Git's data.
  const unsafe = listing.unsafe.find(({ path }) => basename(path) !== '.git')
  if (unsafe === undefined) return undefined
  return `${unsafe.path} is refused, because it is ${unsafe.reason}. ${adviseOnUnsafePath(chart, unsafe.path)}`
}

function adviseOnUnsafePath(chart: string, path: string): string {
  // Helm resolves a link before it applies `.helmignore`, so it fails on a broken one in any case.
  if (!existsSync(path)) return 'Repair or remove it.'
  const advice = 'Replace it with a copy, or run "helm package" and pass the archive.'
  const ignoreFile = join(chart, '.helmignore')
  if (path === ignoreFile) return advice
  const rule = `/${relative(chart, path).replaceAll(sep, '/')}`
  return `${advice} If the release does not need it, add the line "${rule}" to ${ignoreFile}.`
}

/** Lists the credentials among the values that a release gets in addition to its chart's defaults. */
export function listGivenCredentials({ values = [], set = [] }: HelmOptions, settings: ReleaseSettings): string[] {
  const { valuesTexts = [], setString = [], setFile = [], defaults = '' } = settings
  // Helm reports a missing or invalid file, and a pipe can be read only once.
  const texts = [...values.filter(isFile).map(readDecodedFile), ...valuesTexts, defaults]
  const assignments = [
    ...set,
    ...setString,
    ...setFile.map(({ name, content }) => `${name}=${escapeSetValue(content)}`),
  ]
  return [
    ...texts.flatMap((text) => listFileCredentials(text)),
    ...redactHelmLine(assignments.map((each) => `--set=${each}`)).credentials,
  ]
}

/** Calls `run` with the chart's path, or with that of a copy without the unsafe links, because Helm follows every link. */
export function withSafeChart<T>(
  chart: string,
  listing: FolderListing,
  run: (location: string) => T,
  { quiet = false, parent }: { readonly quiet?: boolean; readonly parent?: string } = {},
): T {
  if (listing.unsafe.length === 0) return run(chart)
  return withTemporaryFolder((copy) => run(copySafeChart(chart, listing, copy, { quiet })), parent)
}

/** Copies a chart without its unsafe links into the folder `copy`, and returns that path. */
export function copySafeChart(chart: string, listing: FolderListing, copy: string, { quiet = false } = {}): string {
  if (!quiet) reportUnsafePaths(listing)
  // In early releases of Node.js 26, the option `dereference` does not copy the file behind a link.
  for (const file of listing.files) cpSync(realpathSync(file), join(copy, relative(chart, file)))
  return copy
}

function reportUnsafePaths({ unsafe }: FolderListing): void {
  for (const { path, reason } of unsafe) if (basename(path) !== '.git') reportSkipped(path, reason)
}

/** Returns the values for Helm's `--kube-version` and `--api-versions`. Helm adds its built-in API versions to them. */
export const getHelmCapabilities = (
  profile: ApiProfile,
  options: HelmOptions,
  overrides: CapabilityOverrides = {},
) => ({
  kubeVersion: overrides.kubeVersion || getGitVersion(profile.features.release),
  apiVersions: overrides.apiVersions?.join() || [...listServedApis(profile), ...(options.apiVersions ?? [])].join(),
})

const toReleaseFlags = ({ namespace = 'default', values = [], set = [] }: HelmOptions): string[] => [
  `--namespace=${namespace}`,
  ...values.map((file) => `--values=${file}`),
  ...set.map((value) => `--set=${value}`),
]

function runHelmTemplate(chart: string, args: readonly string[], options: HelmOptions): string {
  const output = runTool(chart, 'helm', ['template', ...args], options)
  if (output !== undefined) return output
  throw new InvalidInputError(
    `${chart}: this is a Helm chart, but helm is not on the PATH. Install it (https://helm.sh), or pass the rendered manifests.`,
  )
}

/** Whether only `helm test` creates the object. Helm's `--skip-tests` would also drop a hook of `pre-install,test`. */
function isOnlyTest(text: string): boolean {
  if (!text.includes('helm.sh/hook')) return false
  const events = parseYamlDocument(text).getIn(['metadata', 'annotations', 'helm.sh/hook'])
  return typeof events === 'string' && events.split(',').every((event) => /^test(-success)?$/i.test(event.trim()))
}

/** @param facts What holds for the source of every object. */
function splitOutput(
  chart: string,
  files: readonly string[],
  output: string,
  facts: Pick<ManifestSource, 'secretValues' | 'isServerSide'>,
): readonly ManifestText[] {
  const locate = memoize((template: string) => createLocator(chart, template))
  const varies = createVariationDetector(files)
  let template = ''
  return output.split(/^---[ \t\r]*$/m).map((text) => {
    // Of the documents in a `crds/` file, only the first has a `# Source` comment, so the last one seen is kept.
    template = /^# Source: [^/\n]+\/(.+)$/m.exec(text)?.[1] ?? template
    const { file, line } = locate(template)(text)
    const variesByRevision = text.includes('hook-delete-policy') && varies(file)
    return {
      text,
      file,
      rendered: { renderedBy: 'helm', chart, line, ...facts, ...(variesByRevision && { variesByRevision }) },
    }
  })
}

/**
 * Returns a function that finds the file and line of an object which a template has rendered. For a packed subchart,
 * that is its entry in `Chart.yaml`.
 */
function createLocator(chart: string, template: string): (output: string) => { file: string; line: number } {
  if (isFile(chart)) return () => ({ file: chart, line: 1 })
  const file = join(chart, template)
  if (isInside(chart, file) && isFile(file)) {
    const findLine = indexTemplate(readDecodedFile(file))
    return (output) => ({ file, line: findLine(output) })
  }
  const metadata = join(chart, 'Chart.yaml')
  const [, alias, rest = ''] = /^charts\/([^/]+)\/(.+)$/.exec(template) ?? []
  const dependency = listDependencies(metadata).find((each) => (each.alias ?? each.name) === alias)
  if (dependency === undefined) return () => ({ file: metadata, line: 1 })
  const local = /^file:\/\/([^/].*)/.exec(dependency.repository ?? '')?.[1]
  const folder = [join('charts', basename(dependency.name ?? '')), ...(local ? [local] : [])]
    .map((path) => join(chart, path))
    .find((path) => isFile(join(path, 'Chart.yaml')))
  return folder === undefined ? () => ({ file: metadata, line: dependency.line }) : createLocator(folder, rest)
}

/** Names the dependencies that `helm dependency build` has yet to put into a chart's folder. */
export function listMissingDependencies(chart: string): string[] {
  const folder = join(chart, 'charts')
  const present = existsSync(folder) && statSync(folder).isDirectory() ? readdirSync(folder) : []
  return listDependencies(join(chart, 'Chart.yaml'))
    .flatMap(({ name }) => name ?? [])
    .filter((name) => !present.some((entry) => entry === name || entry.startsWith(`${name}-`)))
}

/** Reads the dependencies of a `Chart.yaml` or a `Chart.lock`, with their lines. */
export function listDependencies(file: string) {
  const lineCounter = new LineCounter()
  const list =
    isFile(file) && parseYamlDocument(readDecodedFile(file), { dialect: 'strings', lineCounter }).get('dependencies')
  return (isSeq(list) ? list.items : []).filter(isMap).map((node) => ({
    name: getYamlString(node, 'name'),
    version: getYamlString(node, 'version'),
    alias: getYamlString(node, 'alias'),
    repository: getYamlString(node, 'repository'),
    line: lineCounter.linePos(getYamlNodeOffset(node)).line,
  }))
}
