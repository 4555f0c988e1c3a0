/** Writes the log of a run as JSON Lines, one line per delivered event or actor start. The output is deterministic. */
import { closeSync, writeSync } from 'node:fs'
import { formatTraceRecord } from '#runtime/inspect/log'
import type { TraceSink } from '#runtime/trace'
import { openPrivateFile } from './files.ts'

/** Returns a trace sink that writes to the file, and a function that flushes and closes it. */
export function openTraceLog(file: string): { readonly sink: TraceSink; readonly close: () => void } {
  const descriptor = openPrivateFile(file)
  let buffer: string[] = []
  const flush = (): void => {
    if (buffer.length > 0) writeSync(descriptor, `${buffer.join('\n')}\n`)
    buffer = []
  }
  return {
    sink: (record) => {
      buffer.push(formatTraceRecord(record))
      if (buffer.length >= 1_000) flush()
    },
    close: () => {
      flush()
      closeSync(descriptor)
    },
  }
}
