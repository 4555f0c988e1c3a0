/** An exact hash set of fixed-width integer vectors (rows), compact enough to hold tens of millions. */
import { mixHashes } from '#actor-model/contract'

const ROWS_PER_CHUNK = 2 ** 16

export class StateVectorSet {
  private readonly width: number
  private readonly chunks: Int32Array[] = []
  /** An open-addressing table of row index plus one. 0 marks an empty slot. */
  private table = new Int32Array(2 ** 12)
  private count = 0

  constructor(width: number) {
    this.width = width
  }

  get size(): number {
    return this.count
  }

  /** Returns the index of an existing row, or inserts the row and returns the complement of its index (`~index`). */
  intern(row: Int32Array): number {
    if (this.count * 2 > this.table.length) this.grow()
    const mask = this.table.length - 1
    for (let i = this.hash(row) & mask; ; i = (i + 1) & mask) {
      const at = (this.table[i] as number) - 1
      if (at < 0) {
        this.table[i] = this.count + 1
        return ~this.add(row)
      }
      if (this.isAt(row, at)) return at
    }
  }

  /** Copies the stored row at `index` into `row`. */
  read(index: number, row: Int32Array): void {
    const chunk = this.chunks[Math.floor(index / ROWS_PER_CHUNK)] as Int32Array
    const from = (index % ROWS_PER_CHUNK) * this.width
    for (let i = 0; i < this.width; i++) row[i] = chunk[from + i] as number
  }

  private add(row: Int32Array): number {
    const index = this.count++
    if (index % ROWS_PER_CHUNK === 0) this.chunks.push(new Int32Array(ROWS_PER_CHUNK * this.width))
    ;(this.chunks[Math.floor(index / ROWS_PER_CHUNK)] as Int32Array).set(row, (index % ROWS_PER_CHUNK) * this.width)
    return index
  }

  private isAt(row: Int32Array, index: number): boolean {
    const chunk = this.chunks[Math.floor(index / ROWS_PER_CHUNK)] as Int32Array
    const from = (index % ROWS_PER_CHUNK) * this.width
    for (let i = 0; i < this.width; i++) if (chunk[from + i] !== row[i]) return false
    return true
  }

  private hash(row: Int32Array): number {
    let hash = 7
    for (let i = 0; i < this.width; i++) hash = mixHashes(hash, row[i] as number)
    return hash
  }

  private grow(): void {
    this.table = new Int32Array(this.table.length * 2)
    const mask = this.table.length - 1
    const row = new Int32Array(this.width)
    for (let index = 0; index < this.count; index++) {
      this.read(index, row)
      let i = this.hash(row) & mask
      while (this.table[i] !== 0) i = (i + 1) & mask
      this.table[i] = index + 1
    }
  }
}
