/** Whether a program counts bytes or characters depends on its build and on the locale, which are unknown. */

import { encodeUtf8 } from '#base/encoding/base64'
import { UnsupportedScriptError } from './limits.ts'

export const isAscii = (text: string): boolean => !/[\x80-\uffff]/.test(text)

/** @throws {UnsupportedScriptError} For other text. The message starts with `usage`. */
export function requireAscii(text: string, usage: string): void {
  if (!isAscii(text)) throw new UnsupportedScriptError(`${usage} text that is not ASCII`)
}

const PRIVATE_USE_AREA = 0xe000

/** Returns one character for each byte. As in the C locale, those beyond ASCII have no case and are in no class. */
export const spellBytes = (text: string): string =>
  Array.from(encodeUtf8(text), (byte) => String.fromCharCode(byte < 0x80 ? byte : PRIVATE_USE_AREA + byte)).join('')
