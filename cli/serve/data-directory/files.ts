/**
 * The files of a data directory. `format.json` says which database counts: `cluster.mdb` in format 1, which releases up
 * to 0.2 wrote, and `cluster.sqlite` in format 2. A new database therefore takes effect in one atomic step, when
 * `format.json` is renamed into place. Until then, a kill leaves the directory as it was, also for an older release.
 */
import * as fs from 'node:fs'
import { join } from 'node:path'
import { createOutputFolder } from '../../output/files.ts'
import { ignoreInFolder } from '../../output/git-ignore.ts'
import { resolveOutputPath } from '../../output/links.ts'
import { listSqliteFiles, SqliteWriter } from './sqlite.ts'

/** Increase this when the shape of a record changes, including what a machine writes to its disk. */
export const FORMAT_VERSION = 2
export const LMDB_FORMAT = 1

export const FORMAT_FILE = 'format.json'
export const SQLITE_FILE = 'cluster.sqlite'
export const LMDB_FILE = 'cluster.mdb'
/** Each of these two exists while a release creates its database. */
const FORMAT_DRAFT = 'format.json.new'
const LMDB_DRAFT = 'new.mdb'

const SQLITE_FILES = listSqliteFiles(SQLITE_FILE)
const WRITTEN_FILES = [FORMAT_FILE, FORMAT_DRAFT, ...SQLITE_FILES]

/** @throws {UnsafeLinkError} When the directory or one of its files is a link out of the working directory. */
export function createDirectory(directory: string): void {
  createOutputFolder(directory, 0o700)
  for (const file of WRITTEN_FILES) resolveOutputPath(join(directory, file))
}

/** Makes Git ignore our files by name, because the directory may also hold files of the user's. */
export function ignoreFiles(directory: string): void {
  const patterns = WRITTEN_FILES.map((file) => `/${file}`)
  ignoreInFolder(directory, patterns)
}

/** Returns undefined if `format.json` is missing or invalid. */
export function readFormat(directory: string): number | undefined {
  const file = join(directory, FORMAT_FILE)
  const digits = fs.existsSync(file) && /"format":\s*([1-9]\d*)/.exec(fs.readFileSync(file, 'utf8'))?.[1]
  return digits ? Number(digits) : undefined
}

/** Whether the directory has never held a cluster. A database that is missing from any other directory was lost. */
export function isUnused(directory: string): boolean {
  const has = (file: string): boolean => fs.existsSync(join(directory, file))
  const hasSqliteFormat = (readFormat(directory) ?? LMDB_FORMAT) > LMDB_FORMAT
  if (hasSqliteFormat || has(LMDB_FILE)) return false
  if (has(FORMAT_FILE)) return has(LMDB_DRAFT)
  return !has(SQLITE_FILE) || has(FORMAT_DRAFT)
}

/** Gives an unused directory, or one of format 1, a database of the present format with these values. */
export function createDatabase(directory: string, values: ReadonlyMap<string, string>): void {
  const draft = join(directory, FORMAT_DRAFT)
  fs.writeFileSync(draft, `{ "format": ${FORMAT_VERSION} }\n`, { flush: true })
  syncDirectory(directory)
  // An interrupted attempt may have left a database. An older release may have changed the cluster since.
  removeFiles(directory, SQLITE_FILES)
  const file = join(directory, SQLITE_FILE)
  fs.writeFileSync(file, '', { mode: 0o600 })
  const database = new SqliteWriter(file)
  try {
    database.write(values)
  } finally {
    database.close()
  }
  syncDirectory(directory)
  fs.renameSync(draft, join(directory, FORMAT_FILE))
  syncDirectory(directory)
}

/** Removes the files of format 1, which hold a copy of the Secrets. */
export function removeLmdbFiles(directory: string): void {
  removeFiles(directory, [LMDB_FILE, `${LMDB_FILE}-lock`, LMDB_DRAFT, `${LMDB_DRAFT}-lock`])
}

function removeFiles(directory: string, files: readonly string[]): void {
  for (const file of files) fs.rmSync(join(directory, file), { force: true })
}

/** Makes the names of new files survive a power failure. Windows cannot do that for a directory. */
function syncDirectory(directory: string): void {
  if (process.platform === 'win32') return
  const descriptor = fs.openSync(directory, 'r')
  try {
    fs.fsyncSync(descriptor)
  } finally {
    fs.closeSync(descriptor)
  }
}
