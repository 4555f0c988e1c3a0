/** Resolves the references of Flux objects: to sources, and to ConfigMaps and Secrets. */
import { posix } from 'node:path'
import * as v from 'valibot'
import { isEncryptedValue } from '#manifests/sops'
import { UnavailableSourceError } from '../../common/run-tool.ts'
import { listOf, optional, readSpec, scalarSchema } from './definitions.ts'
import {
  type GitSource,
  isGitRemoteOfCheckout,
  isOtherRepository,
  matchWorkingTree,
  normalizeUrl,
} from './git-source.ts'
import { findRepositoryPath, type RepositoryPath } from './repository.ts'
import type { Definition, RenderContext } from './types.ts'

export const referenceSchema = v.object({ kind: v.string(), name: v.string(), namespace: optional(v.string()) })
export type Reference = v.InferOutput<typeof referenceSchema>

export const sourceSchema = v.object({
  url: v.string(),
  ref: v.nullish(
    v.object({
      branch: optional(scalarSchema),
      name: optional(v.string()),
      commit: optional(scalarSchema),
      tag: optional(scalarSchema),
      semver: optional(scalarSchema),
      digest: optional(v.string()),
    }),
    {},
  ),
})

const artifactGeneratorSchema = v.object({
  sources: listOf(v.object({ ...referenceSchema.entries, alias: v.string() })),
  artifacts: listOf(v.object({ name: v.string(), copy: listOf(v.object({ from: v.string(), to: v.string() })) })),
})

/** The name that `flux bootstrap` gives to the source of the repository itself. */
const BOOTSTRAP_SOURCE = 'flux-system'

export const getReferenceId = ({ kind, name, namespace }: Reference, from: Definition): string =>
  `${kind}/${namespace ?? from.namespace}/${name}`

export const findReferencedObject = (reference: Reference, from: Definition, { definitions }: RenderContext) =>
  definitions.find(({ id }) => id === getReferenceId(reference, from))

/** Maps a path in an ExternalArtifact back to the Git folder that its ArtifactGenerator copies. */
function findArtifactPath(artifact: Reference, path: string, from: Definition, context: RenderContext): RepositoryPath {
  const generators = context.definitions.filter(({ type }) => type === 'ArtifactGenerator.source.extensions.fluxcd.io')
  for (const generator of generators) {
    const { sources, artifacts } = readSpec(generator, artifactGeneratorSchema)
    for (const copy of artifacts.find(({ name }) => name === artifact.name)?.copy ?? []) {
      const [, alias, folder = ''] = /^@([^/]+)\/([^*]*)(?:\*\*)?$/.exec(copy.from) ?? []
      const source = sources.find((each) => each.alias === alias)
      const rest = posix.relative(posix.join('/', copy.to.replace(/^@artifact/, '')), posix.join('/', path))
      if (source === undefined || rest.startsWith('..')) continue
      return findGitPath(source, posix.join(folder, rest), generator, context)
    }
  }
  throw new UnavailableSourceError(`its source ${getReferenceId(artifact, from)} is not in this repository`)
}

function readGitSource(source: Definition): GitSource {
  const { url, ref } = readSpec(source, sourceSchema)
  const tag = ref.name?.startsWith('refs/tags/') ? ref.name : ref.tag
  return { url, branch: ref.name ?? ref.branch, pin: ref.commit ?? ref.digest ?? ref.semver ?? tag }
}

/**
 * Treats the `flux-system` source as this checkout. If the source is pinned or seems to be another repository, returns
 * its description, to be reported as an assumption.
 */
function matchBootstrapSource(source: Definition | undefined, { file }: Definition): string[] {
  if (source === undefined || source.type.startsWith('Bucket.')) return []
  const { url, pin } = readGitSource(source)
  if (pin !== undefined) return [`${pin} of ${url}`]
  return isOtherRepository(file, url) ? [url] : []
}

/** Checks that the working tree can replace a Flux source. Returns the sources for which that is only assumed. */
function matchSourceToWorkingTree(
  reference: Reference,
  path: string,
  from: Definition,
  context: RenderContext,
): string[] {
  const source = findReferencedObject(reference, from, context)
  if (reference.name === BOOTSTRAP_SOURCE) return matchBootstrapSource(source, from)
  const id = getReferenceId(reference, from)
  // The root path exists in every repository, so only a subfolder suggests that the source is this one.
  const isPlausible = reference.kind === 'GitRepository' && posix.join('/', path) !== '/'
  if (source === undefined) {
    if (isPlausible) return [id]
    throw new UnavailableSourceError(`its source ${id} is not in your manifests`)
  }
  if (reference.kind === 'Bucket') throw new UnavailableSourceError(`its source ${id} is not this repository`)
  const own = readGitSource(source)
  const found = context.definitions.find(({ type, name }) => type === source.type && name === BOOTSTRAP_SOURCE)
  const bootstrap = found && readGitSource(found)
  const hasSameUrl = bootstrap !== undefined && normalizeUrl(bootstrap.url) === normalizeUrl(own.url)
  if (hasSameUrl && own.branch === bootstrap.branch && own.pin === bootstrap.pin)
    return matchBootstrapSource(found, from)
  if (hasSameUrl || isGitRemoteOfCheckout(from.file, own.url)) return matchWorkingTree(from.file, own, true)
  if (bootstrap === undefined && isPlausible) return matchWorkingTree(from.file, own)
  throw new UnavailableSourceError(`its source ${own.url} is not this repository`)
}

function findGitPath(reference: Reference, path: string, from: Definition, context: RenderContext): RepositoryPath {
  const assumedSources = matchSourceToWorkingTree(reference, path, from, context)
  const isRequired = reference.kind === 'GitRepository' && assumedSources.length === 0
  return { ...findRepositoryPath(from.file, path, isRequired), assumedSources }
}

/** @throws {UnavailableSourceError} When the source is another repository. */
export const findSourcePath = (reference: Reference, path: string, from: Definition, context: RenderContext) =>
  (reference.kind === 'ExternalArtifact' ? findArtifactPath : findGitPath)(reference, path, from, context)

/** Returns the entries of a ConfigMap or Secret. An encrypted value is undefined. */
export function readData({ type, object }: Definition): ReadonlyMap<string, string | undefined> {
  const { data, stringData } = object as { readonly data?: object; readonly stringData?: object }
  const read = (entries: object | undefined, isEncoded: boolean) =>
    Object.entries(entries ?? {}).map(([key, value]) => {
      const text =
        isEncoded && !isEncryptedValue(value) ? Buffer.from(String(value), 'base64').toString() : String(value)
      // A generator may have put a whole encrypted file into the Secret.
      return [key, isEncryptedValue(text) || /^sops:$/m.test(text) ? undefined : text] as const
    })
  return new Map([...read(data, type === 'Secret'), ...read(stringData, false)])
}
