/** The key below a sequence diagram or a timeline, which gives the full name for each short name. */
import type { ShortName } from './sequence.ts'

const padNumbers = (name: string): string => name.replaceAll(/\d+/g, (digits) => digits.padStart(6, '0'))

/** For example `web-A1=web-5f5794754f-xhhqg`. Lists only the short names that `texts` use. */
export function formatNameKey(names: readonly ShortName[], texts: readonly string[]): string {
  const words = new Set(texts.flatMap((text) => text.match(/[\w.-]*\w/g)))
  return names
    .filter(({ short, full }) => short !== full && words.has(short))
    .sort((a, b) => (padNumbers(a.short) < padNumbers(b.short) ? -1 : 1))
    .map(({ short, full }) => `${short}=${full}`)
    .join(', ')
}
