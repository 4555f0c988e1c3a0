/**
 * Warns of a misspelt label selector in the user's code, in `fromWatch` or `client.list`. Such code may rightly select
 * something that a test never creates, so an empty list is not enough: no object has ever had the label, and some object
 * has had one that differs by a slip, as `app=web` differs from `app=wbe`. The node in a field selector is checked too.
 */

import { findResourceByName } from '#api/schema/schema'
import type { ObjectQuery } from '#runtime/cluster-state/diagnosis/missed-changes'
import { findSelectedNode } from '#runtime/cluster-state/names/impossible-fields'
import type { CoverageCheck } from '../coverage/names.ts'
import type { RunContext } from '../run-context.ts'

export class CodeSelectors {
  private readonly selectors = new Map<string, { readonly resource: string; readonly labelSelector: string }>()
  private readonly nodes = new Set<string>()

  /** Notes a list or a watch that has found no object. */
  onEmptyList({ resource, labelSelector, fieldSelector }: ObjectQuery): void {
    const node = findSelectedNode(fieldSelector)
    if (node !== undefined) this.nodes.add(node)
    if (labelSelector) this.selectors.set(`${resource} ${labelSelector}`, { resource, labelSelector })
  }

  check(run: RunContext): CoverageCheck[] {
    return [...this.checkLabels(run), ...[...this.nodes].map((node) => run.names.checkSelectedNode(node))]
  }

  private checkLabels({ cluster, names }: RunContext): CoverageCheck[] {
    const labelsByResource = new Map<string, Set<string>>()
    const listLabels = (resource: string): Set<string> => {
      const info = findResourceByName(cluster.reader.profile, resource)
      const versions = info === undefined ? [] : names.listVersions(info)
      const entries = versions.flatMap(({ metadata }) => Object.entries(metadata.labels ?? {}))
      return new Set(entries.flatMap(([key, value]) => [key, `${key}=${value}`]))
    }
    return [...this.selectors].map(([key, { resource, labelSelector }]) => {
      const id = `selector of code ${key}`
      const labels = labelsByResource.getOrInsertComputed(resource, () => listLabels(resource))
      const unknown = labelSelector.split(',').filter((term) => !labels.has(term) && !/[!()<>\s]/.test(term))
      const meant = unknown.flatMap((term) => [...labels].find((label) => isSlip(term, label)) ?? [])[0]
      if (meant === undefined) return { id, problem: undefined }
      const problem = {
        id: 'unmatched-name',
        property: id,
        message: `Your code selects ${resource} with the label selector "${labelSelector}", which never matched. Did you mean "${meant}"?`,
        why: 'The code never saw those objects, so the test ran without the work that the code is meant to do.',
        fix: 'correct the selector in fromWatch or client.list.',
      } as const
      return { id, problem }
    })
  }
}

/** In a shorter word, one letter tells siblings apart, as in `zone=eu-a` and `zone=eu-ab`. */
const MIN_MISSPELT_LENGTH = 3
const MIN_MISSPELT_KEY_LENGTH = 2

/**
 * Whether two labels differ only in case or separators, or in one word by two swapped letters or one extra letter. A
 * replaced letter or any digit is no slip, because `shard=1` and `shard=2` are both meant.
 */
function isSlip(term: string, label: string): boolean {
  const toWords = (text: string): string[] =>
    text
      .toLowerCase()
      .split(/[-_./]|(=)/)
      .filter(Boolean)
  const [words, others] = [toWords(term), toWords(label)]
  if (words.length !== others.length) return false
  const [pair, ...rest] = words.map((word, i) => [word, others[i] ?? '']).filter(([a, b]) => a !== b)
  if (pair === undefined) return true
  const [short = '', long = ''] = pair.toSorted((a, b) => a.length - b.length)
  if (rest.length > 0 || /\d/.test(short + long)) return false
  // A key names no sibling, so `ap=web` is a slip. Its first letter must agree, because `lb` and `nlb` are both meant.
  const isKey = words[0] !== others[0] && (words[1] ?? '=') === '='
  const minLength = isKey && short[0] === long[0] ? MIN_MISSPELT_KEY_LENGTH : MIN_MISSPELT_LENGTH
  if (short.length < minLength) return false
  return [...long].some((letter, i) => {
    const start = long.slice(0, i)
    return short === start + long.slice(i + 1) || short === start + long.charAt(i + 1) + letter + long.slice(i + 2)
  })
}
