/**
 * Measures YAML and JSON before it is parsed. Parsing costs a hundred times as much, so a count of the parser's results
 * would come too late. The counts are upper bounds, because the patterns also match inside strings.
 */

import { describeExceededLimit, LIMITS } from '#actor-model/options/limits'
import type { ManifestProblem } from './problems.ts'

/**
 * Matches once for each thing on which the parser spends memory: a key, an item after a dash, an item in brackets that
 * is not a key, and a line that is blank or a comment.
 */
const ENTRY = /[-?:]\s|["']:|[,[{](?!\s*["']?[\w./-]+["']?:)|^[ \t]*(?:#|\r|(?<!\r)\n)/gm

/** Every object has this key, in any format. Managed fields have `f:metadata`, which is no object. */
const METADATA_KEY = /(?<![\w:./-])metadata["']?:/g

/** Counts the matches of a global pattern, and stops one past `max`. */
function countMatches(text: string, pattern: RegExp, max: number): number {
  let count = 0
  pattern.lastIndex = 0
  while (count <= max && pattern.test(text)) count++
  return count
}

const SPLIT_FILE = 'Split it into several files, or leave out what the test does not need.'
const LOAD_FEWER = 'Load one application at a time.'

export const FILE_SIZE_EXCESS = describeExceededLimit(LIMITS.fileSize, SPLIT_FILE)

/** Says which limit one text exceeds, if any. */
export function describeTextExcess(text: string): string | undefined {
  const { fileSize, fileEntries } = LIMITS
  if (text.length > fileSize.max) return FILE_SIZE_EXCESS
  const hasTooManyEntries =
    text.length > fileEntries.max && countMatches(text, ENTRY, fileEntries.max) > fileEntries.max
  return hasTooManyEntries ? describeExceededLimit(fileEntries, SPLIT_FILE) : undefined
}

/** Adds up the texts that are parsed together. */
export class ManifestBudget {
  private size = 0
  private entries = 0
  private objects = 0

  /** Adds a text, and says which limit is exceeded with it, if any. */
  add(text: string): string | undefined {
    const { totalSize, totalEntries, totalObjects } = LIMITS
    const excess = describeTextExcess(text)
    if (excess !== undefined) return excess
    this.size += text.length
    if (this.size > totalSize.max) return describeExceededLimit(totalSize, LOAD_FEWER)
    this.entries += countMatches(text, ENTRY, totalEntries.max)
    if (this.entries > totalEntries.max) return describeExceededLimit(totalEntries, LOAD_FEWER)
    this.objects += countMatches(text, METADATA_KEY, totalObjects.max)
    return this.objects > totalObjects.max ? describeExceededLimit(totalObjects, LOAD_FEWER) : undefined
  }
}

/** Returns a problem at the start of the first text with which a limit is exceeded. */
export function findSizeProblem(texts: readonly { file: string; text: string }[]): ManifestProblem | undefined {
  const budget = new ManifestBudget()
  for (const { file, text } of texts) {
    const message = budget.add(text)
    if (message !== undefined) return { file, line: 1, column: 1, path: '', message }
  }
  return undefined
}
