/** Matches a pattern, where `*` is any text and `?` any character, in O(pattern × text) time at worst. */
export function matchesWildcard(pattern: string, text: string): boolean {
  let [inPattern, inText, lastStar, starEnd] = [0, 0, -1, 0]
  while (inText < text.length) {
    const char = pattern[inPattern]
    if (char === '*') {
      lastStar = inPattern++
      starEnd = inText
    } else if (char === '?' || char === text[inText]) {
      inPattern++
      inText++
    } else if (lastStar < 0) return false
    else {
      inPattern = lastStar + 1
      inText = ++starEnd
    }
  }
  while (pattern[inPattern] === '*') inPattern++
  return inPattern === pattern.length
}
