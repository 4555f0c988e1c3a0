/** Writes a run's trace as deterministic JSON Lines: one per delivered message, started actor or jump in time. */
import { closeSync, writeSync } from 'node:fs'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { formatTraceRecord } from '#runtime/actor-system/inspect/log'
import { observeTrace } from '#runtime/actor-system/inspect/trace'
import { openPrivateFile } from './files.ts'

/** Writes the system's trace to the file until the returned function is called, which flushes and closes it. */
export function openTraceLog(system: ActorSystem, file: string): () => void {
  const descriptor = openPrivateFile(file)
  let buffer: string[] = []
  const flush = (): void => {
    if (buffer.length > 0) writeSync(descriptor, `${buffer.join('\n')}\n`)
    buffer = []
  }
  const unobserve = observeTrace(system, (record) => {
    buffer.push(formatTraceRecord(record))
    if (buffer.length >= 1_000) flush()
  })
  return () => {
    unobserve()
    flush()
    closeSync(descriptor)
  }
}
