/**
 * Finds what a name or a label selector that never matched was meant to match. A wait for `!exists(…)` may rightly name
 * something that never exists, so only a close resemblance counts: `migration` beside `migrate`, but neither `web-2`
 * beside `web-1`, nor `web-canary` beside `web`.
 */

import type { ApiObject } from '#protocol/objects'
import type { ObjectSelector } from '#runtime/cluster-state/names/selection'
import { isEvidentTypo } from '#runtime/cluster-state/queries/misspelt-hosts'

const SEPARATOR = /[-_./]/
/** In a shorter word, one letter tells siblings apart, as in `eu-a` and `eu-ab`. */
const MIN_WORD_LENGTH = 3
/** Shorter beginnings are common to unrelated words, such as `consul` and `consumer`. */
const MIN_STEM_LENGTH = 6
const MAX_ENDING_LENGTH = 3

/** Whether `name` differs from `known` only in its case, its separators, or the spelling of its words. */
export function resemblesName(name: string, known: string): boolean {
  const listNumbers = (text: string): string => String(text.match(/\d+/g))
  if (name === known || listNumbers(name) !== listNumbers(known)) return false
  const words = name.toLowerCase().split(SEPARATOR)
  const knownWords = known.toLowerCase().split(SEPARATOR)
  if (words.join('') === knownWords.join('')) return true
  return words.length === knownWords.length && words.every((word, i) => resemblesWord(word, knownWords[i] ?? ''))
}

function resemblesWord(word: string, known: string): boolean {
  if (word === known) return true
  const [short = '', long = ''] = [word, known].sort((a, b) => a.length - b.length)
  if (long.length < MIN_WORD_LENGTH) return false
  // Another beginning makes another word, as in `active` and `inactive`, or `reader` and `leader`.
  const hasSameBeginning = word[0] === known[0] || (word[0] === known[1] && word[1] === known[0])
  if (hasSameBeginning && isEvidentTypo(word, known)) return true
  // Two forms of a word, such as `migrate` and `migration`, differ from the last letter of the shorter one on.
  const stem = long.startsWith(short) ? short : short.slice(0, -1)
  return stem.length >= MIN_STEM_LENGTH && long.startsWith(stem) && long.length - stem.length <= MAX_ENDING_LENGTH
}

/** The keys, values and operators such as `in` of a label selector. */
const SELECTOR_WORD = /[\w./-]+/g

/** Returns the label selector with its keys and values respelled so that it matches one of `objects`, if it can be. */
export function respellSelector(selector: ObjectSelector, objects: readonly ApiObject[]): string | undefined {
  const words: readonly string[] = selector.labelSelector.match(SELECTOR_WORD) ?? []
  const distinct = new Map(objects.map(({ metadata: { labels = {} } }) => [JSON.stringify(labels), labels]))
  for (const labels of distinct.values()) {
    const corrections = new Map<string, string>()
    // The labels get the selector's spelling, and not the reverse, which might give a selector that does not parse.
    const misspell = (known: string): string => {
      const word = words.includes(known) ? undefined : words.find((each) => resemblesName(each, known))
      if (word !== undefined) corrections.set(word, known)
      return word ?? known
    }
    const entries = Object.entries(labels).map(([key, value]) => [misspell(key), misspell(value)])
    if (selector.matchesLabels({ metadata: { labels: Object.fromEntries(entries) } } as ApiObject))
      return selector.labelSelector.replace(SELECTOR_WORD, (word) => corrections.get(word) ?? word)
  }
  return undefined
}
