import { expect, test } from 'vitest'
import { decodeValue, encodeValue } from '#cli/serve/data-directory/records'
import { createFileFromBytes, readContent } from '#machines/container/file-content'
import type { FileEntry } from '#machines/container/files'

test('a binary file on a volume keeps its bytes', () => {
  const restored = decodeValue(encodeValue(createFileFromBytes(Uint8Array.of(0, 255, 16)))) as FileEntry
  expect([...readContent(restored, 0, 9)]).toEqual([0, 255, 16])
})
