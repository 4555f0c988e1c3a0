/** Tells the paths that `apply` is given from YAML text, and has the entry point for Node.js read them. */

import { abbreviateInput } from '#actor-model/options/abbreviate-input'
import { UsageError } from '#actor-model/options/usage-error'
import type { ApiProfile } from '#api/schema/schema'
import type { ManifestText } from '#manifests/manifests'
import type { LocatedManifest } from '#manifests/problems'
import type { ManifestPath } from '#runtime/cluster-state/queries/resource-types'

/** @param namespace The namespace of objects that name none, and of a chart's release. */
export type ManifestReader = (
  paths: readonly ManifestPath[],
  profile: ApiProfile,
  namespace: string,
) => readonly LocatedManifest[]

let installedReader: ManifestReader | undefined

/** The simulation has no I/O, so the entry points that run on Node.js call this. */
export function setManifestReader(reader: ManifestReader | undefined): void {
  installedReader = reader
}

/** Even the shortest object has a line break or `: ` in YAML, and starts with `{` in JSON. Blank text names no file. */
const isYamlText = (text: string): boolean => /[\n\r]|: |^\s*(?:\{|$)/.test(text)

export const isManifestPath = (input: unknown): input is ManifestPath =>
  input instanceof URL || (typeof input === 'string' && !isYamlText(input))

/** Neighbouring items of a list that are read together. */
export type ManifestGroup = { readonly paths: ManifestPath[] } | { readonly texts: ManifestText[] }

/**
 * Groups the paths and YAML texts of a list, in their order. Returns no groups for a list of objects.
 *
 * @param file What messages call the list. A text is named after its index, as in `manifest[1]`.
 * @throws {UsageError} When the list has objects as well as paths or texts.
 */
export function groupPathsAndTexts(list: readonly unknown[], file: string): readonly ManifestGroup[] {
  const items = list.flat()
  const pathsAndTexts = items.filter((item) => typeof item === 'string' || item instanceof URL)
  if (pathsAndTexts.length > 0 && pathsAndTexts.length < items.length)
    throw new UsageError(
      'a list of manifests cannot mix objects with paths or YAML text. Apply the objects in a separate call, or turn each object into text with JSON.stringify(object).',
    )
  const groups: ManifestGroup[] = []
  for (const [index, item] of pathsAndTexts.entries()) {
    const last = groups.at(-1)
    if (typeof item === 'string' && isYamlText(item)) {
      const text = { text: item, file: `${file}[${index}]` }
      if (last !== undefined && 'texts' in last) last.texts.push(text)
      else groups.push({ texts: [text] })
    } else if (last !== undefined && 'paths' in last) last.paths.push(item)
    else groups.push({ paths: [item] })
  }
  return groups
}

/** @throws {UsageError} In a browser. */
export const readManifestPaths: ManifestReader = (paths, profile, namespace) => {
  if (installedReader !== undefined) return installedReader(paths, profile, namespace)
  throw new UsageError(
    `"${abbreviateInput(paths[0])}" is a path, and only Node.js has files. In a browser, pass the manifests as YAML text or as objects.`,
  )
}
