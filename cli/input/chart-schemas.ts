/** Finds the values schemas that would make Helm fetch a URL or read a file outside the chart. */
import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'

const SCHEMA_FILE = 'values.schema.json'
const REFERENCE_KEYWORDS = new Set(['$ref', '$dynamicRef', '$recursiveRef'])
/** Helm has these metaschemas built in. */
const STANDARD_METASCHEMA = /^https?:\/\/json-schema\.org\/(draft-0[467]\/|draft\/(2019-09|2020-12)\/)?schema#?$/
const TAR_BLOCK_BYTES = 512
/** Helm's own limit for an unpacked chart. */
const MAX_UNPACKED_BYTES = 100 * 2 ** 20
const MAX_ARCHIVE_DEPTH = 10

/** Whether a file of a chart is, or is an archive that contains, a schema with an external reference. */
export function hasExternalSchemaReference(file: string): boolean {
  if (!file.endsWith(SCHEMA_FILE) && !file.endsWith('.tgz')) return false
  const content = readFileSync(file)
  return file.endsWith('.tgz') ? searchArchive(content, 1) : searchSchema(content)
}

function searchSchema(content: Buffer): boolean {
  let isFound = false
  const inspect = (key: string, value: unknown): void => {
    if (typeof value !== 'string') return
    isFound ||= REFERENCE_KEYWORDS.has(key) && !value.startsWith('#')
    isFound ||= key === '$schema' && !STANDARD_METASCHEMA.test(value)
  }
  try {
    JSON.parse(new TextDecoder().decode(content), inspect)
    return isFound
  } catch {
    // Helm's parser may accept more than this one.
    return content.includes('$')
  }
}

/** Judges entries by content, because tar has several ways to name one. An archive that cannot be read is suspect. */
function searchArchive(archive: Buffer, depth: number): boolean {
  if (depth > MAX_ARCHIVE_DEPTH) return true
  try {
    return listTarEntries(gunzipSync(archive, { maxOutputLength: MAX_UNPACKED_BYTES })).some((entry) => {
      const isGzip = entry[0] === 0x1f && entry[1] === 0x8b
      if (isGzip) return searchArchive(entry, depth + 1)
      return /^\s*\{\s*"/.test(new TextDecoder().decode(entry)) && searchSchema(entry)
    })
  } catch {
    return true
  }
}

function listTarEntries(tar: Buffer): Buffer[] {
  const entries: Buffer[] = []
  for (let offset = 0; offset + TAR_BLOCK_BYTES <= tar.length; ) {
    const sizeField = tar.toString('latin1', offset + 124, offset + 136).replaceAll('\0', '')
    const size = Number(`0o0${sizeField.trim()}`)
    if (Number.isNaN(size)) throw new Error('invalid tar header')
    offset += TAR_BLOCK_BYTES
    entries.push(tar.subarray(offset, offset + size))
    offset += Math.ceil(size / TAR_BLOCK_BYTES) * TAR_BLOCK_BYTES
  }
  return entries
}
