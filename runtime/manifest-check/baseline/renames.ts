/**
 * Lets a baseline follow an object whose name has a hash or a version, such as the Job `migrate-1-4-2` or a ConfigMap
 * that kustomize generates. Every release renames such an object, and its accepted warnings are not new for that.
 * A workload with any other new name keeps only its downtime: see figures.ts.
 */

import type { AcceptedWarning, Baseline } from './entries.ts'

/** A word of a name that is a number, a version, a commit or other hexadecimal hash, or a hash of kustomize. */
const GENERATED_WORD = /[-.](?:v?\d+|(?=[a-f]*\d)[a-f\d]{5,}|[bcdfghkmt2456789]{10})(?![a-z\d])/g

/** The namespace stays as it is, because `shop-1` and `shop-2` are different places. */
function getStem(id: string): string {
  const nameIndex = id.lastIndexOf('/') + 1
  return id.slice(0, nameIndex) + id.slice(nameIndex).replaceAll(GENERATED_WORD, '')
}

const listBaselineObjects = ({ warnings, untested, downtime }: Baseline): string[] => [
  ...new Set([...[...warnings, ...untested].map(({ object }) => object), ...Object.keys(downtime)]),
]

/**
 * Gives the entries of each object that is gone to its successor, if exactly one object can be that. An object that
 * still exists keeps its entries, so `web-v2` beside `web-v1` inherits nothing.
 *
 * @param present The objects that the check has met, as `Kind/namespace/name`.
 * @param declared The objects of the manifests. One without findings is not among those that the check has met.
 */
export function followRenames(baseline: Baseline, present: readonly string[], declared: readonly string[]): Baseline {
  const known = listBaselineObjects(baseline)
  const gone = known.filter((id) => !present.includes(id) && !declared.includes(id))
  const unknown = [...new Set(present)].filter((id) => !known.includes(id))
  const rename = (id: string): string => {
    if (!gone.includes(id)) return id
    const isSimilar = (other: string): boolean => getStem(other) === getStem(id)
    const [successor = id, ...rivals] = unknown.filter(isSimilar)
    return rivals.length === 0 && gone.filter(isSimilar).length === 1 ? successor : id
  }
  const renameEntry = <Entry extends Omit<AcceptedWarning, 'cause'>>(entry: Entry): Entry => ({
    ...entry,
    object: rename(entry.object),
    ...(entry.detail !== undefined && { detail: rename(entry.detail) }),
  })
  const renameKeys = <Row>(table: Readonly<Record<string, Row>>): Record<string, Row> =>
    Object.fromEntries(Object.entries(table).map(([id, row]) => [rename(id), row]))
  return {
    ...baseline,
    warnings: baseline.warnings.map(renameEntry),
    untested: baseline.untested.map(renameEntry),
    ...(baseline.unserved && { unserved: renameKeys(baseline.unserved) }),
    downtime: renameKeys(baseline.downtime),
  }
}
