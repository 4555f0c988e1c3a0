/** Warns of repeated keys. kubectl silently takes the last value, which hides mistakes such as a forgotten `---`. */
import type { LineCounter } from 'yaml'
import type { RepeatedKey } from '#base/encoding/yaml/resolve'
import type { WarnedObject } from '#protocol/kubectl'
import { getYamlNodeOffset, type LocatedManifest } from './problems.ts'
import { getManifestId } from './source-position.ts'

const MAX_LISTED_KEYS = 5

/** Gives the source of each object of one document a `warning` about the keys that it repeats. */
export function noteRepeatedKeys(
  manifests: readonly LocatedManifest[],
  repeatedKeys: readonly RepeatedKey[],
  lines: LineCounter,
): readonly LocatedManifest[] {
  if (repeatedKeys.length === 0) return manifests
  const pending = repeatedKeys
    .map(({ key }) => ({ name: String(key.value), line: lines.linePos(getYamlNodeOffset(key)).line }))
    .sort((a, b) => b.line - a.line)
  return manifests.map((manifest, i) => {
    const nextLine = manifests[i + 1]?.source?.line ?? Infinity
    const own = pending.splice(pending.findLastIndex(({ line }) => line >= nextLine) + 1).reverse()
    const { source, object } = manifest
    if (own.length === 0 || source === undefined) return manifest
    // A Secret's value that lacks its quotes may have been read as keys.
    const places = own
      .slice(0, MAX_LISTED_KEYS)
      .map(({ name, line }) => (object.kind === 'Secret' ? `a key at line ${line}` : `"${name}" at line ${line}`))
    if (own.length > places.length) places.push(`${own.length - places.length} more keys`)
    const lacksSeparator = own.some(({ name }) => name === 'apiVersion')
    const fix = lacksSeparator ? 'Put --- between two objects' : 'Remove the others'
    const warning = `${source.file} repeats ${places.join(', ')}. As with kubectl, only the last value counts. ${fix}`
    return { ...manifest, source: { ...source, warning } }
  })
}

export const listSourceWarnings = (manifests: readonly LocatedManifest[]): WarnedObject[] =>
  manifests.flatMap((manifest) => {
    const warning = manifest.source?.warning
    return warning === undefined ? [] : { object: getManifestId(manifest), warning }
  })
