/** The bytes of a binary file. */
import { SortedMap, toSortableKey } from '#actor-model/base/sorted-map'

/** The page size of PostgreSQL. */
const BLOCK_BYTES = 8_192

/** Splits a range of a file by block. `offset` is a part's place in its block, and `start` and `end` in the range. */
function* splitRange(position: number, length: number) {
  let start = 0
  while (start < length) {
    const offset = (position + start) % BLOCK_BYTES
    const end = Math.min(length, start + BLOCK_BYTES - offset)
    yield { key: toSortableKey(position + start - offset), offset, start, end }
    start = end
  }
}

/**
 * An endless, immutable sequence of bytes, which are zero until they are written. A write copies only the blocks that
 * it touches. The blocks are private, so that nothing which walks a snapshot or prints a trace follows them.
 */
export class FileBlocks {
  readonly #blocks: SortedMap<Uint8Array>

  constructor(blocks = SortedMap.of<Uint8Array>()) {
    this.#blocks = blocks
  }

  /** Returns the argument with which the constructor makes an equal sequence. */
  toSortedMap(): SortedMap<Uint8Array> {
    return this.#blocks
  }

  read(position: number, length: number): Uint8Array {
    const bytes = new Uint8Array(length)
    for (const { key, offset, start, end } of splitRange(position, length)) {
      const block = this.#blocks.get(key)
      if (block !== undefined) bytes.set(block.subarray(offset, offset + end - start), start)
    }
    return bytes
  }

  write(position: number, bytes: Uint8Array): FileBlocks {
    let blocks = this.#blocks
    for (const { key, offset, start, end } of splitRange(position, bytes.length)) {
      const block = blocks.get(key)?.slice() ?? new Uint8Array(BLOCK_BYTES)
      block.set(bytes.subarray(start, end), offset)
      blocks = blocks.set(key, block)
    }
    return new FileBlocks(blocks)
  }

  /** Keeps the first `size` bytes. */
  truncate(size: number): FileBlocks {
    const lastBlockStart = size - (size % BLOCK_BYTES)
    const wholeBlocks = new FileBlocks(this.#blocks.between('', toSortableKey(lastBlockStart)))
    return wholeBlocks.write(lastBlockStart, this.read(lastBlockStart, size - lastBlockStart))
  }
}
