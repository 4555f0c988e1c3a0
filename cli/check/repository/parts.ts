/**
 * Loads the manifests of a whole repository for `orrery check`, either before or after a change. Each file,
 * kustomization, chart, or Flux or Argo CD application is a part. A part that cannot be loaded gets a `problem` instead
 * of throwing, so that one broken chart does not hide the other parts.
 */

import { dirname, join, relative, sep } from 'node:path'
import type { ApiProfile } from '#api/schema/schema'
import { type ManifestText, readManifestTexts } from '#manifests/manifests'
import { getPlaceholderReason } from '#manifests/placeholders'
import { formatManifestProblem, type LocatedManifest } from '#manifests/problems'
import { getManifestId } from '#manifests/source-position'
import { toRelativePath } from '../../common/confine.ts'
import { InvalidInputError } from '../../common/errors.ts'
import { addRenderingAnnotations, type InputPart, toRealPath } from '../../input/gitops/applications.ts'
import { findKustomization } from '../../input/kustomize-audit.ts'
import { expandInputPath, type InputFlags, isManifestFile, readApplicationTree } from '../../input/manifests.ts'
import { registerManifestWithFilter, registerUntrustedText } from '../../output/filter.ts'

/** A file, kustomization, chart, or Flux or Argo CD application. Its paths are relative to the repository's root. */
export interface LoadedPart extends Pick<InputPart, 'origin' | 'paths' | 'namespaces'> {
  /** Identifies the part both before and after the change. */
  readonly key: string
  /** The name of the application that the part belongs to. Plain files in one folder form one application. */
  readonly name: string
  readonly manifests: readonly LocatedManifest[]
  /** For a Flux or Argo CD application, the files that contain its definition. */
  readonly files: readonly string[]
  /** Whether the part was found below a kustomization that does not include it. */
  readonly isUnlisted: boolean
  readonly problem: string | undefined
  /** The load error without file positions, for comparing the failures of two versions. */
  readonly failure: unknown
  /** Renders the part again as `helm upgrade` would in a cluster with these objects, if it has a chart. */
  renderUpgrade(installed: readonly LocatedManifest[]): readonly LocatedManifest[]
}

/** Lists the folders above a path that is relative to the root, ending with `.`. */
export const listParents = (file: string): string[] =>
  file === '.' ? [] : [dirname(file), ...listParents(dirname(file))]

/** The folder `.` is in no path of a message. */
const omitFolder = (message: string, folder: string): string =>
  folder === '.' ? message : message.replaceAll(join(folder, sep), '')

export function loadParts(root: string, profile: ApiProfile, flags: InputFlags): LoadedPart[] {
  const toRelative = (path: string) => relative(toRealPath(root), toRealPath(path)) || '.'
  const roots = new Map(expandInputPath(root, { isRepository: true }).map((path) => [path, root]))
  const getOrigin = (path: string) => toRelative(isManifestFile(path) ? dirname(path) : path)
  const { parts } = readApplicationTree(roots, profile, flags, getOrigin)
  const parse = (texts: readonly ManifestText[]) => {
    const { manifests, problems } = readManifestTexts(texts, profile, flags.namespace)
    registerUntrustedText(problems)
    for (const { object } of manifests) registerManifestWithFilter(object)
    return {
      manifests: manifests.filter(({ object }) => getPlaceholderReason(object) !== 'requested'),
      problem: problems.map(formatManifestProblem).join('\n') || undefined,
      invalidFields: problems.map(({ object, path, message }) => ({ object, path, message })),
    }
  }
  const parsed = parts.map((part) => ({ part, ...parse(part.texts), definitions: [] as LocatedManifest[] }))
  // Each Flux or Argo CD object moves into the part that it installs, so changing it selects only that application.
  const applications = new Map(parsed.map((each) => [`${each.part.origin} ${each.part.id}`, each]))
  for (const each of parsed)
    each.manifests = each.manifests.filter((manifest) => {
      const owner = applications.get(`${each.part.origin} ${getManifestId(manifest)}`)
      owner?.definitions.push(addRenderingAnnotations(manifest, owner.part))
      return owner === undefined
    })
  return parsed.map(({ part, manifests, definitions, invalidFields, problem = part.error?.message }) => {
    const { id, origin, namespaces } = part
    const paths = part.paths.map(toRelative)
    const name = id === undefined ? origin : `${id} (${origin})`
    registerUntrustedText([name, paths])
    const renderUpgrade = (installed: readonly LocatedManifest[]) => {
      if (!manifests.some(({ source }) => source?.chart !== undefined)) return [...definitions, ...manifests]
      const upgraded = parse(part.render({ ...flags, isUpgrade: true, installed }))
      if (upgraded.problem !== undefined) throw new InvalidInputError(upgraded.problem)
      return [...definitions, ...upgraded.manifests]
    }
    return {
      key: id === undefined ? (paths[0] ?? name) : name,
      name,
      origin,
      paths,
      namespaces: [...namespaces, flags.namespace ?? 'default'],
      files: definitions.flatMap(({ source }) => (source ? toRelative(source.file) : [])),
      manifests: [...definitions, ...manifests],
      isUnlisted: listParents(origin).some((folder) => findKustomization(join(root, folder)) !== undefined),
      problem,
      failure: [invalidFields, [toRelativePath(toRealPath(root)), root].reduce(omitFolder, part.error?.message ?? '')],
      renderUpgrade,
    }
  })
}

/**
 * Omits the folders that a kustomization includes only in the other version. The change switches them on or off, so in
 * this version they are not deployed.
 */
export function omitDisabledParts(parts: readonly LoadedPart[], otherVersion: readonly LoadedPart[]): LoadedPart[] {
  const isIncludedThere = (folder: string) =>
    otherVersion.some(({ paths }) => paths.includes(folder)) && !otherVersion.some(({ origin }) => origin === folder)
  return parts.filter(({ isUnlisted, origin }) => !(isUnlisted && isIncludedThere(origin)))
}
