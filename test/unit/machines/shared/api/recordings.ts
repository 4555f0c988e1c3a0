/**
 * Loads JSON Lines recordings of real components from the directory in ORRERY_REFERENCE, or from the repository's copy.
 */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'

const RECORDINGS_DIR = process.env['ORRERY_REFERENCE'] ?? 'test/reference/data'

export interface Recording {
  readonly name: string
  readonly category: string
  readonly steps: readonly RecordedStep[]
}
export interface RecordedStep {
  readonly note?: string
  readonly setup?: true
  readonly request: {
    readonly method: string
    readonly path: string
    readonly headers?: Record<string, string>
    readonly body?: unknown
  }
  readonly response: { readonly status: number; readonly body?: Json }
}
// oxlint-disable-next-line typescript/no-explicit-any -- recordings are JSON of any shape
export type Json = any

/**
 * Parses each line of a recording, replacing placeholders with fixed values. Returns undefined if the file is missing.
 */
export function loadRecordings<T = Recording>(path: string): readonly T[] | undefined {
  const text = readRecordingFile(join(RECORDINGS_DIR, path))
  return text
    ?.trim()
    .split('\n')
    .map((line) => JSON.parse(fillPlaceholders(line)) as T)
}
export const RECORDINGS_HINT = 'set ORRERY_REFERENCE to the recordings directory'

function readRecordingFile(path: string): string | undefined {
  if (existsSync(path)) return readFileSync(path, 'utf8')
  return existsSync(`${path}.gz`) ? gunzipSync(readFileSync(`${path}.gz`)).toString('utf8') : undefined
}

const fillPlaceholders = (line: string): string =>
  line
    .replace(/<t\+(\d+)s>/g, (_all, seconds: string) => `2026-01-01T00:00:${seconds.padStart(2, '0')}Z`)
    .replace(/"<nodeport:(\d+)>"/g, '30500')
    .replace(/<clusterip:(\d+)>/g, '10.96.0.$1')
    .replace(/<uid:(\d+)>/g, '0000000$1-0000-4000-8000-000000000000')
    .replace(/<rand:\d+>/g, 'abcde')
    .replace(/<ptr>/g, '0xc000000000')
