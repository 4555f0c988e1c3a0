/**
 * Bounds the live threads of programs. Nothing says when a test is done with a cluster, so the clusters that were used
 * least recently count as abandoned. Ending a thread is always safe, because its instance is rebuilt on demand.
 */
import { totalmem } from 'node:os'

interface Thread {
  dispose(): void
}

const INITIAL_SPARE_THREADS = 8
/** Below this number, the running cluster's threads are unlikely to be what fills the memory. */
const MIN_OWN_THREADS = 16

function usesHalfOfMemory(): boolean {
  const availableBytes = Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY)
  return process.memoryUsage.rss() > availableBytes / 2
}

export class ThreadPool {
  /** The cluster that last used each thread. The least recently used thread comes first. */
  private readonly owners = new Map<Thread, number>()
  private readonly evictionCounts = new Map<number, number>()
  private readonly isMemoryLow: () => boolean
  /** How many threads the clusters other than the running one may keep. */
  private spareThreads = INITIAL_SPARE_THREADS

  constructor(isMemoryLow = usesHalfOfMemory) {
    this.isMemoryLow = isMemoryLow
  }

  use(thread: Thread, clusterId: number): void {
    const isNew = !this.owners.delete(thread)
    if (isNew) this.makeRoom(clusterId)
    this.owners.set(thread, clusterId)
  }

  remove(thread: Thread): void {
    this.owners.delete(thread)
  }

  private makeRoom(clusterId: number): void {
    // A cluster that comes back was not abandoned. Without more room, clusters that take turns would rebuild forever.
    this.spareThreads += this.evictionCounts.get(clusterId) ?? 0
    this.evictionCounts.delete(clusterId)

    const isMemoryLow = this.isMemoryLow()
    const others = [...this.owners].filter(([, owner]) => owner !== clusterId)
    const evicted = isMemoryLow ? others : others.slice(0, -this.spareThreads)
    for (const [thread, owner] of evicted) {
      this.evict(thread)
      this.evictionCounts.set(owner, (this.evictionCounts.get(owner) ?? 0) + 1)
    }

    const [oldest] = this.owners.keys()
    const mustEvictOwn = isMemoryLow && others.length === 0 && this.owners.size >= MIN_OWN_THREADS
    if (mustEvictOwn && oldest !== undefined) this.evict(oldest)
  }

  private evict(thread: Thread): void {
    this.remove(thread)
    thread.dispose()
  }
}
