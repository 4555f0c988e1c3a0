/**
 * A map of strings in an SQLite file. A write-ahead log makes a commit cost one `fsync`. SQLite merges the log into the
 * file when it closes, so after a kill, only the log has the latest commits.
 *
 * If that log is then damaged or lost, SQLite silently opens an older state. So the commits are counted, both in the
 * database and in a file beside the log. That file is written later and never synced, so it cannot be ahead.
 */
import { closeSync, existsSync, openSync, readFileSync, rmSync, statSync, writeSync } from 'node:fs'
import type { DatabaseSync, StatementSync } from 'node:sqlite'
import { pathToFileURL } from 'node:url'

/** From https://sqlite.org/rescode.html. */
const RESULT_CODES = { error: 1, busy: 5, corrupt: 11, notADatabase: 26 }
const SUFFIXES = { log: '-wal', logIndex: '-shm', journal: '-journal', commitCount: '-commits' }
const COMMIT_COUNT_KEY = 'commits'

/** An import would load SQLite in every command. */
const loadSqlite = () => process.getBuiltinModule('node:sqlite')

/** The low byte of an extended result code is the primary code. */
const getResultCode = (error: unknown): number => Number(Object(error).errcode) & 0xff

export const isLockedError = (error: unknown): boolean => getResultCode(error) === RESULT_CODES.busy

/** Our statements are fixed, so the general code `error` means that the file lacks the table. */
export const isDamagedError = (error: unknown): boolean =>
  [RESULT_CODES.error, RESULT_CODES.corrupt, RESULT_CODES.notADatabase].includes(getResultCode(error))

/** Returns the name of a database, and those of the files that may lie beside it. */
export const listSqliteFiles = (name: string): string[] => [name, ...Object.values(SUFFIXES).map((end) => name + end)]

/** Returns the values in the order of their keys, or undefined if it finds damage. It changes no file. */
export function readSqliteFile(path: string): Map<string, string> | undefined {
  // SQLite would take an empty file for a new database, and delete its log.
  if (statSync(path).size === 0) return undefined
  const url = pathToFileURL(path)
  // Otherwise even a reader creates a log.
  if (!existsSync(path + SUFFIXES.log)) url.search = 'immutable=1'
  const database = new (loadSqlite().DatabaseSync)(url, { readOnly: true })
  try {
    // This also covers the list of free pages, which only a later write would use.
    if (database.prepare('PRAGMA quick_check(1)').get()?.['quick_check'] !== 'ok') return undefined
    const rows = database.prepare('SELECT key, value FROM records ORDER BY key').all()
    const values = new Map(rows.map(({ key, value }) => [String(key), String(value)]))
    const hasLostCommits = Number(values.get(COMMIT_COUNT_KEY)) < readCommitCount(path)
    values.delete(COMMIT_COUNT_KEY)
    return hasLostCommits ? undefined : values
  } finally {
    database.close()
    // Only a reader creates this file, and cannot remove it. The writer keeps its index in memory.
    rmSync(path + SUFFIXES.logIndex, { force: true })
  }
}

function readCommitCount(path: string): number {
  const file = path + SUFFIXES.commitCount
  return existsSync(file) ? Number(readFileSync(file, 'utf8')) : 0
}

export class SqliteWriter {
  private readonly database: DatabaseSync
  private readonly select: StatementSync
  private readonly upsert: StatementSync
  private readonly remove: StatementSync
  private readonly countFile: string
  private readonly countDescriptor: number

  /** @param path A database, or an empty file. The log gets its permissions. */
  constructor(path: string) {
    const database = new (loadSqlite().DatabaseSync)(path)
    this.database = database
    try {
      // The exclusive lock also keeps out a server in another container, which the lock on the directory cannot.
      database.exec('PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL')
      database.exec('CREATE TABLE IF NOT EXISTS records (key TEXT PRIMARY KEY, value TEXT NOT NULL)')
      this.select = database.prepare('SELECT value FROM records WHERE key = ?')
      this.upsert = database.prepare(
        'INSERT INTO records VALUES (?, ?) ON CONFLICT DO UPDATE SET value = excluded.value',
      )
      this.remove = database.prepare('DELETE FROM records WHERE key = ?')
      this.countFile = path + SUFFIXES.commitCount
      this.countDescriptor = openSync(this.countFile, 'w', 0o600)
    } catch (error) {
      database.close()
      throw error
    }
  }

  get(key: string): string | undefined {
    return this.select.get(key)?.['value'] as string | undefined
  }

  /** Writes the values atomically, and returns once they are on disk. An undefined value deletes its key. */
  write(values: ReadonlyMap<string, string | undefined>): void {
    const commitCount = String(Number(this.get(COMMIT_COUNT_KEY) ?? 0) + 1)
    this.database.exec('BEGIN')
    try {
      for (const [key, value] of values) {
        if (value === undefined) this.remove.run(key)
        else this.upsert.run(key, value)
      }
      this.upsert.run(COMMIT_COUNT_KEY, commitCount)
      this.database.exec('COMMIT')
    } finally {
      if (this.database.isTransaction) this.database.exec('ROLLBACK')
    }
    writeSync(this.countDescriptor, commitCount, 0)
  }

  close(): void {
    if (!this.database.isOpen) return
    closeSync(this.countDescriptor)
    rmSync(this.countFile, { force: true })
    this.database.close()
  }
}
