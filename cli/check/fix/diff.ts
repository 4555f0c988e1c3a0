/** Formats the diff for `--diff`. It omits all lines of Secrets, because redaction can miss short or escaped values. */
import { relative, sep } from 'node:path'
import { FILE_HEADERS_ONLY, formatPatch, structuredPatch } from 'diff/lib/patch/create.js'
import { visit } from 'yaml'
import { redactSecrets, TRUSTED_CARRIAGE_RETURN } from '../../output/filter.ts'
import { parseEditableYaml } from './edit-yaml.ts'

/** The numbers of unchanged lines around each change, in order of preference. */
const CONTEXT_SIZES = [3, 1, 0]

/** Returns the first and last line of each Secret, counted from 1. */
function listSecretLines(text: string): { readonly first: number; readonly last: number }[] {
  const ranges: { first: number; last: number }[] = []
  // A merge key may give an object its kind, and a repeated key may hide an object.
  for (const root of parseEditableYaml(text).flatMap(({ contents, written }) => [contents, written]))
    visit(root, {
      Map(_key, map) {
        if (map.get('kind') !== 'Secret' && map.get('kind') !== 'SecretList') return
        const [start, end] = map.range ?? []
        ranges.push({
          first: text.slice(0, start).split('\n').length,
          last: text.slice(0, end).trimEnd().split('\n').length,
        })
      },
    })
  return ranges
}

export function formatDiff(file: string, before: string, after: string): string {
  const path = relative('.', file).split(sep).join('/')
  const secrets = listSecretLines(before)
  // A plain word is hidden only beside its key, which may be on a line that the diff lacks.
  const redacted = redactSecrets(before).split('\n')
  const credentials = before
    .split('\n')
    .flatMap((line, i) => (line === redacted[i] ? [] : { first: i + 1, last: i + 1 }))
  for (const context of CONTEXT_SIZES) {
    const patch = structuredPatch(`a/${path}`, `b/${path}`, before, after, undefined, undefined, { context })
    const hidden = context > 0 ? [...secrets, ...credentials] : secrets
    const showsSecret = patch.hunks.some(({ oldStart, oldLines }) =>
      hidden.some(({ first, last }) => oldLines > 0 && oldStart <= last && oldStart + oldLines > first),
    )
    if (!showsSecret) return formatPatch(patch, FILE_HEADERS_ONLY).replaceAll('\r\n', `${TRUSTED_CARRIAGE_RETURN}\n`)
  }
  return `The change to ${path} is not shown, because it shares a line with a Secret.`
}
