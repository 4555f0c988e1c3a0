import { expect, test } from 'vitest'
import { FileBlocks } from '#machines/container/file-blocks'

test('a change leaves the earlier version, which a fork may hold, as it was', () => {
  const original = new FileBlocks().write(8_191, Uint8Array.of(1, 2, 3))
  const versions = [original.write(8_191, Uint8Array.of(8, 9)), original.truncate(8_193), original]
  expect(versions.map((blocks) => blocks.read(8_190, 5).join(''))).toEqual(['08930', '01200', '01230'])
})
