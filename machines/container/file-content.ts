/** Reads and writes a container's file as bytes. Text is kept as text, so that scripts can read it too. */
import { decodeUtf8, encodeUtf8 } from '#base/encoding/base64'
import { FileBlocks } from './file-blocks.ts'
import { createTextFile, type FileEntry } from './files.ts'
import { SHELL_LIMITS } from './shell/limits.ts'

export type FileContent = Pick<FileEntry, 'content' | 'size' | 'blocks'>

/** After any change but appending text, the whole file is decoded again, unless it is larger than this. */
const MAX_DECODED_BYTES = 2 ** 20
/** Nearly every binary format has a NUL byte this early, which saves reading the rest. */
const SNIFFED_BYTES = 512

/** A cache, without which each line that is appended to a log would encode the whole log. */
const textSizes = new WeakMap<FileContent, number>()

function getTextSize(file: FileContent): number {
  return textSizes.getOrInsertComputed(file, () => encodeUtf8(file.content).length)
}

/** The size that a script records counts characters, not bytes. */
export const getContentSize = (file: FileContent): number => Math.max(file.size, getTextSize(file))

/** Scripts keep only the size of binary data, as after `dd if=/dev/urandom`. */
export const isContentKnown = (file: FileContent): boolean =>
  file.blocks !== undefined || file.size <= file.content.length || file.size <= getTextSize(file)

export function createFile(content: FileContent, mode: number, modifiedMs: number): FileEntry {
  const file: FileEntry = { kind: 'file', ...content, mode, modifiedMs }
  if (file.blocks === undefined) textSizes.set(file, file.size)
  return file
}

function decodeText(bytes: Uint8Array): string | undefined {
  if (bytes.includes(0)) return undefined
  return decodeUtf8(bytes)
}

const toBlocks = (file: FileContent): FileBlocks => file.blocks ?? new FileBlocks().write(0, encodeUtf8(file.content))

function fromBlocks(blocks: FileBlocks, size: number): FileContent {
  const mayBeText = size <= MAX_DECODED_BYTES && !blocks.read(0, Math.min(size, SNIFFED_BYTES)).includes(0)
  const content = mayBeText ? decodeText(blocks.read(0, size)) : undefined
  if (content === undefined) return { content: '', size, blocks }
  return { content, size }
}

/** Valid UTF-8 becomes text, even with NUL bytes, as in an archive. */
export function createFileFromBytes(bytes: Uint8Array): FileEntry {
  const text = decodeUtf8(bytes)
  if (text !== undefined) return createTextFile(text)
  return { kind: 'file', content: '', size: bytes.length, blocks: new FileBlocks().write(0, bytes) }
}

export function readContent(file: FileContent, position: number, length: number): Uint8Array {
  const end = Math.max(position, Math.min(position + length, getContentSize(file)))
  if (file.blocks !== undefined) return file.blocks.read(position, end - position)
  const isAscii = getTextSize(file) === file.content.length
  if (isAscii) return encodeUtf8(file.content.slice(position, end))
  return encodeUtf8(file.content).slice(position, end)
}

export function writeContent(file: FileContent, position: number, bytes: Uint8Array): FileContent {
  const oldSize = getContentSize(file)
  const size = Math.max(oldSize, position + bytes.length)
  const appendsToText = file.blocks === undefined && position === oldSize
  if (appendsToText && size <= SHELL_LIMITS['characters in a pipe or file']) {
    const text = decodeText(bytes)
    if (text !== undefined) return { content: file.content + text, size }
  }
  return fromBlocks(toBlocks(file).write(position, bytes), size)
}

export function truncateContent(file: FileContent, size: number): FileContent {
  if (size === 0) return { content: '', size }
  return fromBlocks(toBlocks(file).truncate(size), size)
}
