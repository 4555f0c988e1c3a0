/** Decodes manifests and the files that render them. */
import { readFileSync } from 'node:fs'
import { noteInputFiles } from './input-files.ts'

/** Recognizes UTF-16 by its byte order mark, as kubectl does. The `>` of Windows PowerShell writes such files. */
export function detectEncoding([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  if (first === 0xfe && second === 0xff) return 'utf-16be'
  return 'utf-8'
}

/** Returns the text without its byte order mark. */
export const decodeText = (bytes: Uint8Array): string => new TextDecoder(detectEncoding(bytes)).decode(bytes)

export function readDecodedFile(file: string): string {
  noteInputFiles(file)
  return decodeText(readFileSync(file))
}
