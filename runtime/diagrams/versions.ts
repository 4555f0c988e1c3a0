/** The letters and colours that tell the pod templates of a workload apart in every view. */

const LETTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ'
/**
 * Greens and blues, because the warm colours stand for problems. Each is legible on both themes, under dark text.
 * The first is the colour of any ready pod, so a live view keeps its colours when a second template appears.
 */
const COLORS = ['#6fcf97', '#7db7f0', '#2a9d8f', '#6c86ee'] as const

/** Returns `A` for 0, and continues after `Z` with `AA`, like the columns of a spreadsheet. */
export function formatVersion(index: number): string {
  const rounds = Math.floor(index / LETTERS.length)
  const prefix = rounds === 0 ? '' : formatVersion(rounds - 1)
  return prefix + LETTERS.charAt(index % LETTERS.length)
}

const parseVersion = (version: string): number =>
  version.split('').reduce((sum, letter) => sum * LETTERS.length + LETTERS.indexOf(letter) + 1, 0) - 1

/** Returns each version once, in the order of their letters. */
export const sortVersions = (versions: readonly (string | undefined)[]): string[] =>
  [...new Set(versions)].filter((each) => each !== undefined).sort((a, b) => parseVersion(a) - parseVersion(b))

/** The colours repeat, so only the letter identifies a version. */
export const getVersionColor = (version: string): string => COLORS[parseVersion(version) % COLORS.length] as string
