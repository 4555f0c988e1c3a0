/** Field splitting at the characters of `$IFS` (POSIX, Shell Command Language, 2.6.5), for words and for `read`. */
import { checkShellLimit } from './limits.ts'
import { requireAscii } from './locale.ts'
import { DEFAULT_IFS } from './variables.ts'

/**
 * A piece of an expanded word. Only `expanded` text is split, and only `quoted` text has no wildcards. A `boundary` lies
 * between the parameters of `$@`; its text joins them where fields are not split.
 */
export interface WordSegment {
  readonly kind: 'literal' | 'quoted' | 'expanded' | 'boundary'
  readonly text: string
}
interface Field {
  /** The field's offset in the joined text of the word. */
  readonly start: number
  readonly segments: WordSegment[]
}

export const joinSegments = (segments: readonly WordSegment[]): string => segments.map(({ text }) => text).join('')

export function splitFields(segments: readonly WordSegment[], ifs = DEFAULT_IFS): readonly Field[] {
  checkShellLimit('characters in IFS', ifs.length)
  requireAscii(ifs, 'IFS with')
  const fields: Field[] = []
  // White space and one other separator after it count as a single delimiter.
  let position = 'after delimiter' as 'in field' | 'after white space' | 'after delimiter'
  const append = (segment: WordSegment, start: number): void => {
    if (position === 'in field') fields.at(-1)?.segments.push(segment)
    else fields.push({ start, segments: [segment] })
    position = 'in field'
  }
  const split = (text: string, offset: number): void => {
    for (let from = 0, at = 0; at <= text.length; at++) {
      const character = text[at]
      if (character !== undefined && !ifs.includes(character)) continue
      if (at > from) append({ kind: 'expanded', text: text.slice(from, at) }, offset + from)
      from = at + 1
      if (character === undefined) return
      if (!DEFAULT_IFS.includes(character)) {
        if (position === 'after delimiter') fields.push({ start: offset + at, segments: [] })
        position = 'after delimiter'
      } else if (position === 'in field') position = 'after white space'
    }
  }
  let offset = 0
  for (const segment of segments) {
    if (segment.kind === 'boundary') position = 'after delimiter'
    else if (segment.kind === 'expanded') split(segment.text, offset)
    else append(segment, offset)
    offset += segment.text.length
  }
  return fields
}
