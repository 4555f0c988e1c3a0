import { hashString } from '#actor-model/contract'

/** Derives a stable resource ID of `length` hexadecimal digits from a name. */
export const deriveHexId = (name: string, length: number): string =>
  Array.from({ length: Math.ceil(length / 8) }, (_, i) =>
    (hashString(`${i}/${name}`) >>> 0).toString(16).padStart(8, '0'),
  )
    .join('')
    .slice(0, length)
