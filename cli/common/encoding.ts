/** Reads and decodes manifests and the files that render them, within the limits on their size. */

import { constants } from 'node:buffer'
import { closeSync, fstatSync, openSync, readSync, statSync } from 'node:fs'
import { describeExceededLimit, LIMITS } from '#actor-model/options/limits'
import { describeTextExcess, FILE_SIZE_EXCESS } from '#manifests/size-limits'
import { InputLimitError } from './errors.ts'
import { noteInputFiles } from './input-files.ts'

/** Recognizes UTF-16 by its byte order mark, as kubectl does. The `>` of Windows PowerShell writes such files. */
export function detectEncoding([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  if (first === 0xfe && second === 0xff) return 'utf-16be'
  return 'utf-8'
}

/** Returns the text without its byte order mark. */
export const decodeText = (bytes: Uint8Array): string => new TextDecoder(detectEncoding(bytes)).decode(bytes)

const MIN_BUFFER_BYTES = 65_536

/** Reads to the end of a file or pipe, but at most `maxBytes`. */
function readUpTo(descriptor: number, maxBytes: number): Buffer {
  // One spare byte lets the read that finds the end of a file use the same buffer.
  let buffer = Buffer.allocUnsafe(Math.min(maxBytes, (fstatSync(descriptor).size || MIN_BUFFER_BYTES) + 1))
  let length = 0
  while (length < maxBytes) {
    if (length === buffer.length) buffer = Buffer.concat([buffer], Math.min(maxBytes, 2 * length))
    try {
      const count = readSync(descriptor, buffer, length, buffer.length - length, null)
      if (count === 0) break
      length += count
    } catch (error) {
      // A non-blocking pipe is empty until a slow producer writes to it.
      if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10)
    }
  }
  return buffer.subarray(0, length)
}

/** Returns the first `maxBytes` of a file, or all of a shorter one. */
function readFileStart(file: string, maxBytes: number): Buffer {
  noteInputFiles(file)
  const descriptor = openSync(file, 'r')
  try {
    return readUpTo(descriptor, maxBytes)
  } finally {
    closeSync(descriptor)
  }
}

/** Reads enough to tell what a file is. Unlike `readDecodedFile`, it refuses no file for its size. */
export const peekIntoFile = (file: string): string => decodeText(readFileStart(file, LIMITS.fileSize.max))

function requireSizeWithinLimit(name: string, bytes: number): void {
  if (bytes > LIMITS.fileSize.max) throw new InputLimitError(`${name}: ${FILE_SIZE_EXCESS}`)
}

/** @throws {InputLimitError} When the text is too large to be parsed. */
export function requireTextWithinLimits(name: string, text: string): string {
  const excess = describeTextExcess(text)
  if (excess !== undefined) throw new InputLimitError(`${name}: ${excess}`)
  return text
}

/**
 * Checks a file that Helm or kustomize is about to parse. A missing file is left to them, and so is a pipe, which can
 * be read only once.
 */
export function requireFileWithinLimits(file: string): void {
  const stats = statSync(file, { throwIfNoEntry: false })
  // A file has at least one byte for each entry.
  if (stats?.isFile() && stats.size > LIMITS.fileEntries.max) readDecodedFile(file)
}

/** @throws {InputLimitError} When the file is too large. */
export function readFileBytes(file: string): Buffer {
  const bytes = readFileStart(file, LIMITS.fileSize.max + 1)
  requireSizeWithinLimit(file, bytes.length)
  return bytes
}

/** @throws {InputLimitError} When the file is too large. */
export const readDecodedFile = (file: string): string => requireTextWithinLimits(file, decodeText(readFileBytes(file)))

/** Reads a recording, which is JSON or a token, and may be much larger than any YAML. */
export function readRecordingFile(file: string): string {
  const maxBytes = Math.min(LIMITS.recordingSize.max, constants.MAX_STRING_LENGTH)
  const bytes = statSync(file).size > maxBytes ? undefined : readFileStart(file, maxBytes + 1)
  if (bytes !== undefined && bytes.length <= maxBytes) return decodeText(bytes)
  throw new InputLimitError(`${file}: ${describeExceededLimit(LIMITS.recordingSize, 'Record a shorter run.')}`)
}

/** @throws {InputLimitError} When the input is too large, or has no end. */
export function readDecodedStandardInput(): string {
  const bytes = readUpTo(0, LIMITS.fileSize.max + 1)
  requireSizeWithinLimit('<stdin>', bytes.length)
  return requireTextWithinLimits('<stdin>', decodeText(bytes))
}
