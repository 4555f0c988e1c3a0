import { closest, distance } from 'fastest-levenshtein'

/** Returns the candidate with the smallest edit distance to `name`, the first of equals, or undefined if there is none. */
export function findNearestName(name: string, candidates: Iterable<string>): string | undefined {
  return closest(name, [...candidates])
}

/** Returns the nearest candidate, if `name` may have been meant as that. */
export function findSimilarName(name: string, candidates: Iterable<string>): string | undefined {
  const nearest = findNearestName(name, candidates)
  return nearest !== undefined && isSimilarName(name, nearest) ? nearest : undefined
}

/** Whether `name` may be a misspelling, an abbreviation or a longer form of `candidate`. */
function isSimilarName(name: string, candidate: string): boolean {
  const [a, b] = [name.toLowerCase(), candidate.toLowerCase()]
  // Two swapped letters are two edits, which is over the limit for a short word.
  const hasSameLetters = [...a].sort().join() === [...b].sort().join()
  return hasSameLetters || a.startsWith(b) || b.startsWith(a) || distance(a, b) <= Math.max(a.length, b.length) / 2
}
