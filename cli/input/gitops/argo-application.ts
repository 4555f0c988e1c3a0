/** Renders an Argo CD Application, as argocd-repo-server does. */
import { existsSync } from 'node:fs'
import { extname, join, posix, relative, sep } from 'node:path'
import validRange from 'semver/ranges/valid.js'
import * as v from 'valibot'
import { applyJsonMergePatch } from '#api/patch/merge'
import { parseYamlDocument } from '#base/encoding/go-yaml'
import { matchesWildcard } from '#base/wildcard'
import type { ManifestText } from '#manifests/manifests'
import { InvalidInputError } from '../../common/errors.ts'
import { UnavailableSourceError } from '../../common/run-tool.ts'
import { isChart } from '../../helm/render.ts'
import { buildOverlay, collectIncludedPaths } from '../kustomize.ts'
import { findKustomization } from '../kustomize-audit.ts'
import { type Release, renderLocalChart, renderRemoteChart } from './charts.ts'
import { anyObjectSchema, listOf, optional, patchSchema, readSpec, scalarSchema } from './definitions.ts'
import { isCloneOf, isGitRemoteOfCheckout, matchWorkingTree, normalizeUrl } from './git-source.ts'
import {
  findRepositoryPath,
  hasRepositoryPath,
  listEntries,
  listRepositoryRoots,
  type RepositoryPath,
  readManifestFiles,
  readRepositoryFile,
  resolveInRepository,
} from './repository.ts'
import type { Definition, RenderContext, Renderer } from './types.ts'

const helmSchema = v.object({
  releaseName: optional(v.string()),
  valueFiles: listOf(v.string()),
  ignoreMissingValueFiles: optional(v.boolean()),
  values: optional(v.string()),
  valuesObject: optional(anyObjectSchema),
  parameters: listOf(
    v.object({ name: v.string(), value: v.nullish(scalarSchema, ''), forceString: optional(v.boolean()) }),
  ),
})
const kustomizeSchema = v.object({
  namespace: optional(v.string()),
  namePrefix: optional(v.string()),
  nameSuffix: optional(v.string()),
  commonLabels: optional(anyObjectSchema),
  labelWithoutSelector: optional(v.boolean()),
  commonAnnotations: optional(anyObjectSchema),
  images: listOf(v.string()),
  replicas: listOf(v.object({ name: v.string(), count: v.pipe(scalarSchema, v.transform(Number)) })),
  patches: listOf(patchSchema),
  components: listOf(v.string()),
})
const sourceSchema = v.object({
  repoURL: v.string(),
  path: optional(v.string()),
  chart: optional(v.string()),
  targetRevision: v.nullish(scalarSchema, ''),
  plugin: optional(v.unknown()),
  helm: v.nullish(helmSchema, {}),
  kustomize: v.nullish(kustomizeSchema, {}),
  directory: v.nullish(
    v.object({ recurse: optional(v.boolean()), include: optional(v.string()), exclude: optional(v.string()) }),
    {},
  ),
})
const specSchema = v.object({
  source: optional(sourceSchema),
  sources: listOf(sourceSchema),
  destination: v.object({ namespace: optional(v.string()) }),
  syncPolicy: optional(v.object({ syncOptions: listOf(v.string()) })),
})
type Source = v.InferOutput<typeof sourceSchema>

function listSources(application: Definition): readonly Source[] {
  const { source, sources } = readSpec(application, specSchema)
  const all = sources.length > 0 || source === undefined ? sources : [source]
  if (all.length === 0) throw new UnavailableSourceError('it has no spec.source')
  return all
}

const isRoot = (path: string): boolean => posix.join('/', path) === '/'

/** Whether another Application uses this URL with a subfolder that exists here, which suggests the same repository. */
function isUrlUsedForLocalFolder(url: string, { definitions }: RenderContext): boolean {
  return definitions.some(({ type, object, file }) => {
    const spec = type === 'Application.argoproj.io' ? v.safeParse(specSchema, object.spec) : undefined
    return (spec?.success ? [spec.output.source ?? [], spec.output.sources].flat() : []).some(
      ({ repoURL, path = '' }) =>
        normalizeUrl(repoURL) === normalizeUrl(url) && !isRoot(path) && hasRepositoryPath(file, path),
    )
  })
}

/** Calls `matchWorkingTree` for an Argo CD source. A revision that looks like a commit or version counts as pinned. */
function matchSourceToWorkingTree(
  { repoURL: url, chart, targetRevision: revision }: Source,
  { file }: Definition,
): string[] {
  if (chart !== undefined) return []
  const isPinned = /^[\da-f]{7,64}$|^refs\/tags\//.test(revision) || (revision !== '' && validRange(revision))
  return matchWorkingTree(file, isPinned ? { url, pin: revision } : { url, branch: revision })
}

/**
 * Finds a source's folder in the checkout. Returns undefined for a Helm repository or a source of only values files.
 */
function findFolder(source: Source, application: Definition, context: RenderContext) {
  const { repoURL, path, chart, plugin } = source
  const { file } = application
  const isCertain = matchSourceToWorkingTree(source, application).length === 0
  if (plugin !== undefined) throw new UnavailableSourceError('it needs a config management plugin')
  if (chart !== undefined || path === undefined) return undefined
  if (isCertain) return findRepositoryPath(file, path, true)
  const isLocal = isRoot(path)
    ? isGitRemoteOfCheckout(file, repoURL) || isUrlUsedForLocalFolder(repoURL, context) || isCloneOf(file, repoURL)
    : hasRepositoryPath(file, path)
  if (!isLocal) throw new UnavailableSourceError(`${path} of ${repoURL} is not in this repository`)
  return findRepositoryPath(file, path)
}

function readValueFile(path: string, source: Source, application: Definition, chart?: RepositoryPath): string[] {
  const referenced = /^\$[^/]+\/(.*)$/.exec(path)?.[1]
  const { ignoreMissingValueFiles } = source.helm
  if (referenced !== undefined) {
    if (ignoreMissingValueFiles && !hasRepositoryPath(application.file, referenced)) return []
    const isRequired = listSources(application).every(
      (each) => matchSourceToWorkingTree(each, application).length === 0,
    )
    const found = findRepositoryPath(application.file, referenced, isRequired)
    return [readRepositoryFile(found.root, found.path)]
  }
  if (chart === undefined && path === 'values.yaml') return []
  if (chart === undefined || path.includes('://'))
    throw new UnavailableSourceError(`its values file ${path} is not in this repository`)
  const file = join(path.startsWith('/') ? chart.root : chart.path, path)
  return ignoreMissingValueFiles && !existsSync(file) ? [] : [readRepositoryFile(chart.root, file)]
}

function buildHelmRelease(source: Source, application: Definition, namespace: string, chart?: RepositoryPath): Release {
  const { releaseName = application.name, valueFiles, values = '', valuesObject, parameters } = source.helm
  const files = valueFiles.flatMap((path) => readValueFile(path, source, application, chart))
  const toAssignments = (isString: boolean) =>
    parameters
      .filter(({ forceString = false }) => forceString === isString)
      .map(({ name, value }) => `${name}=${value.startsWith('{') ? value : value.replaceAll(/(?<!\\),/g, '\\,')}`)
  return {
    name: releaseName,
    namespace,
    values: [...files, valuesObject ? JSON.stringify(valuesObject) : values],
    set: toAssignments(false),
    setString: toAssignments(true),
  }
}

/** Parses `[name=]image[:tag][@digest]`, as `kustomize edit set image` does. */
function parseImage(text: string) {
  const [, name, newName, newTag, digest] = /^(?:([^=]+)=)?(.+?)(?::([\w.-]+))?(?:@(.+))?$/.exec(text) ?? []
  return { name: name ?? newName, newName, newTag, digest }
}

function renderKustomize(
  { root, path }: RepositoryPath,
  source: Source,
  application: Definition,
  context: RenderContext,
) {
  const { components, images, commonLabels, labelWithoutSelector, ...others } = source.kustomize
  const labels = commonLabels && [{ pairs: commonLabels, includeSelectors: !labelWithoutSelector }]
  const overlay = {
    root,
    folders: [path],
    components: components.map((component) => resolveInRepository(root, path, component)),
    settings: { ...others, labels, images: images.map(parseImage) },
  }
  return buildOverlay(overlay, application, context.profile, context.options)
}

function readDirectory(folder: RepositoryPath, { directory: { recurse, include, exclude } }: Source): ManifestText[] {
  const matches = (patterns: string, file: string) =>
    patterns
      .replace(/^\{(.*)\}$/, '$1')
      .split(',')
      .some((pattern) => matchesWildcard(pattern.trim(), relative(folder.path, file).replaceAll(sep, '/')))
  const files = listEntries(folder, () => !recurse).filter(
    (file) => (!include || matches(include, file)) && !(exclude && matches(exclude, file)),
  )
  if (files.some((file) => extname(file) === '.jsonnet')) throw new UnavailableSourceError('Jsonnet is not supported')
  return readManifestFiles(
    folder.root,
    files.filter((file) => ['.yaml', '.yml', '.json'].includes(extname(file))),
  )
}

/** Merges the `.argocd-source` files of a folder into its source, as upstream's `mergeSourceParameters` does. */
function resolveSource(declared: Source, application: Definition, context: RenderContext) {
  const folder = findFolder(declared, application, context)
  if (folder === undefined) return { source: declared }
  // An Application outside Argo CD's own namespace is known as `NAMESPACE_NAME`.
  const names = ['', `-${application.name}`, `-${application.namespace}_${application.name}`]
  const files = names.map((name) => join(folder.path, `.argocd-source${name}.yaml`)).filter((file) => existsSync(file))
  const source = files.reduce((previous, file) => {
    const document = parseYamlDocument(readRepositoryFile(folder.root, file))
    const merged = document.errors.length === 0 && applyJsonMergePatch(previous, document.toJS() ?? {})
    const { success, output } = v.safeParse(sourceSchema, merged && 'value' in merged && merged.value)
    if (!success) throw new InvalidInputError(`${file}: expected YAML with the helm or kustomize fields of a source`)
    const { helm, kustomize, directory } = output
    return { ...previous, helm, kustomize, directory }
  }, declared)
  return { source, folder }
}

function renderSource(declared: Source, application: Definition, namespace: string, context: RenderContext) {
  const { source, folder } = resolveSource(declared, application, context)
  if (source.chart !== undefined) {
    const repository = source.repoURL.includes('://') ? source.repoURL : `oci://${source.repoURL}`
    const chart = { repository, name: source.chart, version: source.targetRevision || '*' }
    return renderRemoteChart(chart, buildHelmRelease(source, application, namespace), application, context)
  }
  if (folder === undefined) return []
  if (isChart(folder.path))
    return renderLocalChart(folder, buildHelmRelease(source, application, namespace, folder), context)
  return findKustomization(folder.path)
    ? renderKustomize(folder, source, application, context)
    : readDirectory(folder, source)
}

/** Lists the values files of a source. A change to them affects the Application even if its chart is unavailable. */
const listValueFiles = ({ helm }: Source, { file }: Definition, chart?: RepositoryPath): string[] =>
  helm.valueFiles
    .filter((path) => /\.ya?ml$/.test(path))
    .flatMap((path) => {
      if (path.startsWith('$')) return listRepositoryRoots(file).map((root) => join(root, path.replace(/^[^/]+/, '')))
      return chart === undefined ? [] : join(path.startsWith('/') ? chart.root : chart.path, path)
    })

const listPaths = (application: Definition, context: RenderContext): string[] =>
  listSources(application).flatMap((declared) => {
    const { source, folder } = resolveSource(declared, application, context)
    const valueFiles = listValueFiles(source, application, folder)
    if (folder === undefined) return valueFiles
    const { path } = folder
    if (isChart(path) || findKustomization(path)) return [path, ...collectIncludedPaths(path), ...valueFiles]
    return readDirectory(folder, source).map(({ file }) => file)
  })

export const argoApplication: Renderer = {
  listPaths,
  listPrerequisites: () => [],

  render(application, context) {
    const { destination, syncPolicy } = readSpec(application, specSchema)
    const namespace = destination.namespace || 'default'
    const assumedSources = listSources(application).flatMap((source) => matchSourceToWorkingTree(source, application))
    const texts = listSources(application).flatMap((source) => renderSource(source, application, namespace, context))
    return {
      texts: texts.map((text) => ({ ...text, namespace })),
      assumedSources,
      paths: listPaths(application, context),
      namespaces: syncPolicy?.syncOptions.includes('CreateNamespace=true') ? [namespace] : [],
    }
  },
}
