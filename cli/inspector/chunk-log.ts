/** The chunks of a live trace, of which each page downloads only those that it lacks. */
import { isDeepStrictEqual } from 'node:util'
import { createChunkLists } from '#runtime/inspection/recording/chunk-lists'
import type { TraceChunk } from '#runtime/inspection/trace/trace'

export class ChunkLog {
  private entries: { readonly chunk: TraceChunk; readonly cursor: number }[] = []
  private cursor = 0

  /** Adds a chunk, which replaces the trace from its `firstStep` on. */
  add(chunk: TraceChunk): void {
    this.entries.length = this.entries.findLastIndex((entry) => entry.chunk.firstStep < chunk.firstStep) + 1
    this.entries.push({ chunk, cursor: ++this.cursor })
  }

  /** Replaces the whole trace, and always moves the cursor. A beginning that has not changed is not sent again. */
  replace(chunks: readonly TraceChunk[]): void {
    for (const [i, chunk] of chunks.entries()) if (!isDeepStrictEqual(chunk, this.entries[i]?.chunk)) this.add(chunk)
    const last = chunks.at(-1) as TraceChunk
    // An empty chunk cuts off the steps that a page has beyond the new end.
    this.add({ ...last, ...createChunkLists(), firstStep: last.firstStep + last.steps.length })
  }

  /** @param cursor From the previous call; 0 reads the whole trace. */
  read(cursor: number): { readonly chunks: readonly TraceChunk[]; readonly cursor: number } {
    const unread = this.entries.filter((entry) => entry.cursor > cursor)
    return { chunks: unread.map(({ chunk }) => chunk), cursor: this.cursor }
  }
}
