/**
 * Pipes hold strings. A byte of binary data above 127 travels in one as a lone surrogate, as with Python's error handler
 * `surrogateescape`. A reader either restores the bytes or refuses them.
 */
import { encodeUtf8 } from '#base/encoding/base64'
import { createFileFromBytes, getContentSize, readContent } from '../file-content.ts'
import { createTextFile, type FileEntry } from '../files.ts'
import { checkShellLimit, consumeShellStepBudgetForText, UnsupportedScriptError } from './limits.ts'

const ESCAPE_OFFSET = 0xdc00
const ESCAPED_BYTE = /[\udc80-\udcff]/u

/** Returns all bytes of a file whose content is known. */
export function readBytes(run: { steps: number }, file: FileEntry): Uint8Array {
  if (file.blocks === undefined) return encodeUtf8(file.content)
  checkShellLimit('characters in a pipe or file', file.size)
  consumeShellStepBudgetForText(run, file.size)
  return readContent(file, 0, getContentSize(file))
}

export function toPipeData(run: { steps: number }, file: FileEntry): string {
  if (file.blocks === undefined) return file.content
  return Array.from(readBytes(run, file), (byte) => String.fromCharCode(byte < 128 ? byte : ESCAPE_OFFSET + byte)).join(
    '',
  )
}

export function fromPipeData(data: string): FileEntry {
  if (!ESCAPED_BYTE.test(data)) return createTextFile(data)
  const bytes: number[] = []
  for (const char of data) {
    if (char < '\x80' || ESCAPED_BYTE.test(char)) bytes.push(char.charCodeAt(0) % ESCAPE_OFFSET)
    else bytes.push(...encodeUtf8(char))
  }
  return createFileFromBytes(Uint8Array.from(bytes))
}

/** @throws {UnsupportedScriptError} When the data of a pipe is binary. */
export function requireText(data: string): string {
  if (ESCAPED_BYTE.test(data)) throw new UnsupportedScriptError('binary data as text', 'shell-limit')
  return data
}
