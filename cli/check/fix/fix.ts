/** `--fix` and `--diff`: writes verified patches into the files that define their objects. */

import { isUtf8 } from 'node:buffer'
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { groupBy } from '#actor-model/base/collections'
import { getErrorMessage } from '#actor-model/base/error-message'
import type { ApiProfile } from '#api/schema/schema'
import { deepEqual } from '#base/collections/equality'
import { readManifestTexts } from '#manifests/manifests'
import type { LocatedManifest } from '#manifests/problems'
import { getManifestId } from '#manifests/source-position'
import type { ApiObject } from '#protocol/objects'
import { applyPatch } from '#runtime/manifest-check/apply-patch'
import type { Finding } from '#runtime/manifest-check/types'
import { isFile, isInside } from '../../common/confine.ts'
import { replaceFile } from '../../output/files.ts'
import { colorize } from '../../output/terminal.ts'
import { formatDiff } from './diff.ts'
import { editYaml, parseEditableYaml, UnsafeEditError } from './edit-yaml.ts'

export interface FixResult {
  /** The files that were changed, or with `--diff` would be. */
  readonly files: readonly { readonly file: string; readonly objects: readonly string[]; readonly diff: string }[]
  /** The objects that a tool renders, or that come from no file. */
  readonly skipped: readonly { readonly object: string; readonly reason: string }[]
  /** The objects whose files should have been changed, but could not be. */
  readonly refused: readonly { readonly object: string; readonly reason: string }[]
}

interface PatchTarget {
  readonly id: string
  readonly manifest: LocatedManifest
  readonly patches: readonly object[]
}

const isRegularFile = (file: string): boolean => !file.startsWith('/dev/') && isFile(file)

const isInPlainFile = ({ source }: LocatedManifest): boolean =>
  source !== undefined && source.renderedBy === undefined && isRegularFile(source.file)

/** Whether `--fix` applies the finding's patch. Findings that the base already has are left alone. */
export const isFixable = ({ verified, status }: Finding): boolean => verified && status !== 'existing'

/** Reads the plain files of the input, so that a change during the check is noticed. */
export function readSourceFiles(manifests: readonly LocatedManifest[]): ReadonlyMap<string, Buffer> {
  const files = new Set(manifests.filter(isInPlainFile).map(({ source }) => source?.file ?? ''))
  return new Map([...files].map((file) => [file, readFileSync(file)]))
}

/**
 * Guards against symlinks: a file in the working directory must resolve to a path inside it, and any other file must
 * resolve to a path inside an input folder.
 */
function isInsideAllowedFolder(file: string, paths: readonly string[]): boolean {
  const named = paths.filter((path) => existsSync(path)).map((path) => (statSync(path).isFile() ? dirname(path) : path))
  const roots = isInside(resolve(), resolve(file)) ? ['.'] : named
  return roots.some((root) => isInside(realpathSync(root), realpathSync(file)))
}

function applyPatches(object: ApiObject, patches: readonly object[], profile: ApiProfile): ApiObject {
  const result = patches.reduce<ApiObject | undefined>(
    (each, patch) => each && applyPatch(each, patch, profile),
    object,
  )
  if (result === undefined) throw new UnsafeEditError('the patch does not apply to the object as it is written')
  if (patches.every((patch) => deepEqual(applyPatch(result, patch, profile), result))) return result
  throw new UnsafeEditError('its patches set one field to different values')
}

/** Returns the text with the patches of one object. */
function patchText(text: string, { manifest: { object }, patches }: PatchTarget, profile: ApiProfile): string {
  // Loading adds a namespace and may convert the API version, so the file's object is loaded before the comparison.
  const isReadAs = (value: ApiObject, expected: ApiObject): boolean => {
    const input = { text: JSON.stringify(value), file: '' }
    const { manifests } = readManifestTexts([input], profile, object.metadata.namespace)
    return manifests.some((manifest) => deepEqual(manifest.object, expected))
  }
  const patchValue = (value: (ApiObject & { readonly items?: unknown }) | null): unknown => {
    if (Array.isArray(value?.items)) return { ...value, items: value.items.map(patchValue) }
    if (value?.kind !== object.kind || value.metadata.name !== object.metadata.name || !isReadAs(value, object))
      return value
    const patched = applyPatches(value, patches, profile)
    if (isReadAs(patched, applyPatches(object, patches, profile))) return patched
    throw new UnsafeEditError(`the patch is for ${object.apiVersion}`)
  }
  for (const [index, document] of parseEditableYaml(text).entries()) {
    const value = document.toJS()
    const patched = patchValue(value)
    if (!deepEqual(patched, value)) return editYaml(text, index, patched)
  }
  throw new UnsafeEditError('the object in the file differs from the one that was checked')
}

export interface FixOptions {
  readonly paths: readonly string[]
  readonly manifests: readonly LocatedManifest[]
  /** The result of `readSourceFiles` before the check. */
  readonly sources: ReadonlyMap<string, Buffer>
  readonly profile: ApiProfile
  /** Whether to write the files. If false, only the diffs are computed. */
  readonly write: boolean
}

function fixFile(file: string, targets: readonly PatchTarget[], options: FixOptions): Omit<FixResult, 'skipped'> {
  const { paths, sources, profile, write } = options
  const bytes = sources.get(file) ?? Buffer.alloc(0)
  const original = bytes.toString()
  const refuse = (id: string, error: unknown) => ({ object: id, reason: `${file}: ${getErrorMessage(error)}` })
  if (!isUtf8(bytes)) return { files: [], refused: targets.map(({ id }) => refuse(id, 'it is not valid UTF-8')) }
  const refused: FixResult['refused'][number][] = []
  let text = original
  for (const target of targets)
    try {
      text = patchText(text, target, profile)
    } catch (error) {
      if (!(error instanceof UnsafeEditError)) throw error
      refused.push(refuse(target.id, error))
    }
  const ids = [...new Set(targets.map(({ id }) => id))]
  const objects = ids.filter((id) => !refused.some(({ object }) => object === id))
  if (objects.length === 0) return { files: [], refused }
  try {
    if (!isRegularFile(file) || !readFileSync(file).equals(bytes))
      throw new Error('the file has changed during the check')
    // The MAC of a SOPS file also covers its unencrypted values, so any edit invalidates the file.
    if (parseEditableYaml(original).some((document) => document.has('sops')))
      throw new Error('an edit would invalidate the SOPS signature of the file')
    if (!isInsideAllowedFolder(file, paths))
      throw new Error('it is a link to a file outside the paths that were checked')
    if (write) replaceFile(file, text)
  } catch (error) {
    return { files: [], refused: [...refused, ...objects.map((id) => refuse(id, error))] }
  }
  return { files: [{ file, objects, diff: formatDiff(file, original, text) }], refused }
}

export function fixFiles(findings: readonly Finding[], options: FixOptions): FixResult {
  const patches = findings.filter(isFixable).flatMap(({ patch }) => patch ?? [])
  const targets: PatchTarget[] = []
  const skipped: FixResult['skipped'][number][] = []
  for (const group of groupBy(patches, ({ object }) => object)) {
    const id = group[0].object
    const definitions = options.manifests.filter((each) => getManifestId(each) === id)
    // An object may repeat unchanged. A patch of only one copy would make the copies conflict.
    const copies = definitions.filter(({ object }) => deepEqual(object, definitions.at(-1)?.object))
    const renderedBy = copies.find(({ source }) => source?.renderedBy)?.source?.renderedBy
    const isInFiles = copies.length > 0 && copies.every(({ source }) => options.sources.has(source?.file ?? ''))
    if (isInFiles && renderedBy === undefined)
      targets.push(...copies.map((manifest) => ({ id, manifest, patches: group.map(({ patch }) => patch) })))
    else skipped.push({ object: id, reason: renderedBy ? `it is rendered by ${renderedBy}` : 'it is not from a file' })
  }
  const getFile = ({ manifest }: PatchTarget) => manifest.source?.file ?? ''
  const results = groupBy(targets, getFile).map((group) => fixFile(getFile(group[0]), group, options))
  return { files: results.flatMap(({ files }) => files), skipped, refused: results.flatMap(({ refused }) => refused) }
}

/** @param write False for `--diff`. */
export function formatFixResult({ files, skipped, refused }: FixResult, write: boolean): string[] {
  // The diff is printed line by line, because secret redaction would otherwise join the lines of a block scalar.
  const outcomes = files.flatMap(({ file, objects, diff }) =>
    write ? `${colorize('green', 'FIXED')}  ${file}: ${objects.join(', ')}` : diff.split('\n'),
  )
  const omissions = [...skipped, ...refused].map(
    ({ object, reason }) => `${colorize('yellow', 'NOT FIXED')}  ${object}: ${reason}`,
  )
  if (outcomes.length + omissions.length === 0) return ['No verified patch to apply.']
  return [
    ...outcomes,
    ...omissions,
    ...(write && files.length > 0 ? ['The verdict is for the files before the fix.'] : []),
  ]
}
