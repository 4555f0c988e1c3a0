/** Tells a failed assertion of the user's test from an exception that the simulated system should handle. */

/**
 * Whether `error` comes from node:assert, Chai, or a built-in or custom matcher of vitest or Jest, or wraps such an
 * error as its `cause`.
 */
export function isAssertionError(error: unknown): boolean {
  const chain = new Set<Error>()
  for (
    let each = error;
    typeof each === 'object' && each !== null && !chain.has(each as Error);
    each = (each as Error).cause
  )
    chain.add(each as Error)
  return [...chain].some(
    (each) => each.name === 'AssertionError' || 'matcherResult' in each || ('actual' in each && 'expected' in each),
  )
}

/** Returns the message of whatever the user's code has thrown, in a form that a report can print. */
export const formatException = (error: unknown): string =>
  splitCharacterDiff((error instanceof Error && error.message) || String(error))

// oxlint-disable-next-line no-control-regex
const COLOURED_CHARACTER = /\u001b\[(?<colour>3[129])m(?<character>.)\u001b\[39m/gs
const CHARACTER_DIFF = new RegExp(`(?:${COLOURED_CHARACTER.source}){3,}`, 'gs')
const [EXPECTED_COLOUR, ACTUAL_COLOUR] = ['31', '32']

/**
 * Splits node:assert's coloured diff into the actual and the expected string, which it has interleaved. Reports
 * drop colours, and the output filter would not recognize a Secret that is mixed with other characters.
 */
function splitCharacterDiff(message: string): string {
  return message.replaceAll(CHARACTER_DIFF, (diff) => {
    const readWithout = (omitted: string): string =>
      diff.replaceAll(COLOURED_CHARACTER, (_, colour: string, character: string) =>
        colour === omitted ? '' : character,
      )
    return `${readWithout(EXPECTED_COLOUR)}\n${readWithout(ACTUAL_COLOUR)}`
  })
}
