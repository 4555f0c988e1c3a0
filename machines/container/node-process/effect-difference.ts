/** Shows how a rebuilt program departs from its first run. */

const CONTEXT_BEFORE = 60
const CONTEXT_AFTER = 60

/** Describes the first effect that differs, around its first differing character. Returns undefined if none does. */
export function describeFirstDifference(first: readonly object[], second: readonly object[]): string | undefined {
  for (let index = 0; index < Math.max(first.length, second.length); index++) {
    const before = JSON.stringify(first[index]) ?? 'nothing'
    const after = JSON.stringify(second[index]) ?? 'nothing'
    if (before === after) continue
    let position = 0
    while (before[position] === after[position]) position++
    return `first ${excerpt(before, position)}, and then ${excerpt(after, position)}`
  }
  return undefined
}

/** The start is always kept, because it says what kind of effect this is. */
function excerpt(text: string, position: number): string {
  const end = position + CONTEXT_AFTER
  const head = end < text.length ? `${text.slice(0, end)}…` : text
  if (position <= 2 * CONTEXT_BEFORE) return head
  return `${head.slice(0, CONTEXT_BEFORE)}…${head.slice(position - CONTEXT_BEFORE)}`
}
