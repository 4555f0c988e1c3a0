/** Base64 with the leniency and the error offsets of Go's `base64.StdEncoding`. */

const ENCODER = new TextEncoder()

export const encodeUtf8 = (text: string): Uint8Array => ENCODER.encode(text)

const DECODER = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** Returns undefined unless the bytes are valid UTF-8. */
export function decodeUtf8(bytes: Uint8Array): string | undefined {
  try {
    return DECODER.decode(bytes)
  } catch {
    return undefined
  }
}

/** Encodes bytes, or a string as UTF-8. */
export const encodeBase64 = (data: string | Uint8Array): string =>
  (typeof data === 'string' ? encodeUtf8(data) : data).toBase64()

/** Decodes base64. For invalid input, returns no bytes and the offset that Go reports. */
export function decodeBase64(encoded: string): { readonly bytes: Uint8Array; readonly errorOffset?: number } {
  const errorOffset = findBase64ErrorOffset(encoded)
  if (errorOffset !== undefined) return { bytes: new Uint8Array(), errorOffset }
  return { bytes: Uint8Array.fromBase64(encoded) }
}

/** Returns the number of bytes that a base64 string decodes to. */
export function getBase64DecodedLength(encoded: string): number {
  const padding = encoded.endsWith('==') ? 2 : encoded.endsWith('=') ? 1 : 0
  return Math.floor((encoded.length * 3) / 4) - padding
}

const BASE64_PATTERN = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/

/**
 * Returns the offset at which Go's decoder fails (`decodeQuantum` in encoding/base64), or undefined for valid input.
 * Line breaks are skipped.
 */
export function findBase64ErrorOffset(encoded: string): number | undefined {
  if (BASE64_PATTERN.test(encoded)) return undefined
  let charCount = 0
  for (let i = 0; i < encoded.length; i++) {
    const char = encoded[i] as string
    if (char === '\n' || char === '\r') continue
    if (char === '=') return findPaddingErrorOffset(encoded, i, charCount % 4)
    if (!/[A-Za-z0-9+/]/.test(char)) return i
    charCount++
  }
  return charCount % 4 === 0 ? undefined : encoded.length - (charCount % 4)
}

function findPaddingErrorOffset(encoded: string, offset: number, charCount: number): number | undefined {
  if (charCount < 2) return offset
  const skipLineBreaks = (from: number): number => from + encoded.slice(from).search(/[^\r\n]|$/)
  let end = skipLineBreaks(offset + 1)
  if (charCount === 2) {
    if (end === encoded.length) return end
    if (encoded[end] !== '=') return end - 1
    end = skipLineBreaks(end + 1)
  }
  return end < encoded.length ? end : undefined
}
