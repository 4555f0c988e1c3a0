/** The generated API data covers all releases. A value that differs between them is `{ $releases: [...] }`. */
import { isInRange, type KubernetesVersion, type ReleaseRange } from './releases.ts'

/** A value and the releases that have it. In a release that no variant covers, the key is absent. */
export interface ReleaseVariant extends ReleaseRange {
  readonly value: unknown
}

/** JSON in which any value may be a list of variants. */
export type MarkedTable = Readonly<Record<string, unknown>>

/**
 * Returns the entries that a release has. Parts without marks are shared, not copied.
 *
 * @param release With `any`, each value is taken from the last release that has it.
 */
export const selectRelease = <Entry>(
  table: MarkedTable,
  release: KubernetesVersion | 'any',
): Readonly<Record<string, Entry>> => selectValue(table, release) as Readonly<Record<string, Entry>>

function selectValue(marked: unknown, release: KubernetesVersion | 'any'): unknown {
  if (typeof marked !== 'object' || marked === null || Array.isArray(marked)) return marked
  const { $releases } = marked as { readonly $releases?: readonly ReleaseVariant[] }
  if ($releases !== undefined) {
    const variant = $releases.findLast((range) => release === 'any' || isInRange(release, range))
    return selectValue(variant?.value, release)
  }
  const object = marked as MarkedTable
  let selected: Record<string, unknown> | undefined
  for (const key in object) {
    const value = selectValue(object[key], release)
    if (value === object[key]) continue
    selected ??= { ...object }
    if (value === undefined) delete selected[key]
    else selected[key] = value
  }
  return selected ?? object
}
