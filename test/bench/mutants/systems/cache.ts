interface Entry {
  readonly key: string
  pinned: boolean
  usedAt: number
}

/** A cache of two keys, which evicts the least recently used key that is not pinned. */
export class Cache {
  now = 0
  private readonly entries = new Map<string, Entry>()
  private tick = 0

  has(key: string): boolean {
    return this.entries.has(key)
  }

  put(key: string): void {
    let entry = this.entries.get(key)
    if (entry === undefined) {
      if (this.entries.size >= 2 && !this.evict()) return
      entry = { key, pinned: false, usedAt: 0 }
      this.entries.set(key, entry)
    }
    this.use(entry)
  }

  get(key: string): boolean {
    const entry = this.entries.get(key)
    if (entry === undefined) return false
    this.use(entry)
    return true
  }

  pin(key: string): void {
    const entry = this.entries.get(key)
    if (entry !== undefined) entry.pinned = true
  }

  remove(key: string): void {
    const entry = this.entries.get(key)
    if (entry !== undefined && !entry.pinned) this.entries.delete(key)
  }

  unpinAll(): void {
    for (const entry of this.entries.values()) entry.pinned = false
  }

  private use(entry: Entry): void {
    this.tick += 1
    entry.usedAt = this.tick
  }

  private evict(): boolean {
    let victim: Entry | null = null
    for (const entry of this.entries.values()) {
      if (entry.pinned) continue
      if (victim === null || entry.usedAt < victim.usedAt) victim = entry
    }
    if (victim === null) return false
    this.entries.delete(victim.key)
    return true
  }
}
