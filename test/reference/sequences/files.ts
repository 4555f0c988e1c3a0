/** A recording at `PATH` has two files: the sequences in `PATH.json`, which may be gzipped, and `PATH.real.gz`. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { gzipSync } from 'node:zlib'
import { readJsonFile } from '../recording-files.ts'
import type { Recording, Sequence } from './types.ts'

export const readSequences = (path: string): readonly Sequence[] => read(`${path}.json`)
export const readRecording = (path: string): Recording => read(`${path}.real`)
export const writeSequences = (path: string, sequences: readonly Sequence[]): void => write(`${path}.json`, sequences)
export const writeRecording = (path: string, recording: Recording): void => write(`${path}.real`, recording)

function read<T>(file: string): T {
  const content = readJsonFile<T>(file)
  if (content === undefined) throw new Error(`neither ${file} nor ${file}.gz exists`)
  return content
}

function write(file: string, content: unknown): void {
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(`${file}.gz`, gzipSync(JSON.stringify(content), { level: 9 }))
}
