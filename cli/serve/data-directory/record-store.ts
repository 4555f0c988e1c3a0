/** A locked, versioned and checksummed map of strings in a directory, stored with LMDB. */
import { spawnSync } from 'node:child_process'
import { createHash, randomUUID } from 'node:crypto'
import * as fs from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { RootDatabase } from 'lmdb'
import { getErrorMessage } from '#actor-model/base/error-message'
import { InvalidInputError } from '../../common/errors.ts'
import { loadOptionalPeer } from '../../common/optional-peers.ts'
import { createOutputFolder } from '../../output/files.ts'
import { ignoreInFolder } from '../../output/git-ignore.ts'
import { resolveOutputPath } from '../../output/links.ts'
import { lockDirectory } from './lock.ts'

/** Increase this when the shape of a record changes, including what a machine writes to its disk. */
const FORMAT_VERSION = 1
const [FORMAT_FILE, DATABASE_FILE, NEW_DATABASE_FILE] = ['format.json', 'cluster.mdb', 'new.mdb']
/** LMDB keeps a lock file beside each database. */
const WRITTEN_FILES = [FORMAT_FILE, ...[DATABASE_FILE, NEW_DATABASE_FILE].flatMap((file) => [file, `${file}-lock`])]
/** Without `overlappingSync`, a commit returns only once it is on disk. */
const LMDB_OPTIONS = { encoding: 'string', noSubdir: true, overlappingSync: false } as const
/** LMDB has no checksums. This key holds the XOR of the hashes of all records. */
const CHECKSUM_KEY = 'checksum'
/** `DUMP_SCRIPT` exits with this code if it cannot copy the database. */
const COPY_FAILED_EXIT_CODE = 73

/**
 * Prints the checksum and the records, one per line. The final write exercises the list of free pages. The script
 * also removes its copy, in case its parent is killed.
 */
const DUMP_SCRIPT = `
  const fs = require('node:fs')
  const [, lmdb, file, folder] = process.argv
  try {
    fs.mkdirSync(folder, { mode: 0o700 })
    fs.copyFileSync(file, folder + '/copy', fs.constants.COPYFILE_FICLONE)
  } catch (error) {
    console.error(error.message)
    process.exit(${COPY_FAILED_EXIT_CODE})
  }
  if (process.platform !== 'win32') process.on('exit', () => fs.rmSync(folder, { recursive: true }))
  const database = require(lmdb).open(folder + '/copy', ${JSON.stringify(LMDB_OPTIONS)})
  console.log(database.get('${CHECKSUM_KEY}'))
  for (const { key } of database.getRange()) if (key !== '${CHECKSUM_KEY}') console.log(key + database.get(key))
  database.putSync('${CHECKSUM_KEY}', '')`
const DUMP_TIMEOUT_MS = 120_000

/** JSON text by name. An undefined value deletes the record. */
export type RecordChanges = Map<string, string | undefined>

const require = createRequire(import.meta.url)
/** The native module is an optional peer dependency, so it is loaded on demand. */
const openDatabase = (file: string): RootDatabase<string, string> =>
  (require('lmdb') as typeof import('lmdb')).open(file, LMDB_OPTIONS)

const hash = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, KEY_LENGTH)
const KEY_LENGTH = 32
const computeChecksum = (line: string): bigint => BigInt(`0x${hash(line)}`)

export class RecordStore {
  private readonly path: string
  private readonly unlock: () => void
  private database: RootDatabase<string, string> | undefined
  private checksum = 0n

  private constructor(path: string, unlock: () => void) {
    this.path = path
    this.unlock = unlock
  }

  /**
   * Locks and reads a directory, creating it if necessary. It makes Git ignore the directory's files, and does not
   * modify existing ones before the first commit.
   *
   * @throws {InvalidInputError} When `lmdb` is not installed, or the directory is locked, corrupt, of another format or
   *   not writable.
   */
  static async open(path: string): Promise<{ store: RecordStore; records: Map<string, unknown> }> {
    await loadOptionalPeer(() => require.resolve('lmdb'), '--data-dir needs an optional package: npm install lmdb')
    let unlock: (() => void) | undefined
    try {
      createOutputFolder(path, 0o700)
      for (const file of WRITTEN_FILES) resolveOutputPath(join(path, file))
      unlock = await lockDirectory(path)
      if (unlock === undefined)
        throw new InvalidInputError(`${path}: is locked by another orrery serve; stop it, or choose another --data-dir`)
      const store = new RecordStore(path, unlock)
      const has = (file: string): boolean => fs.existsSync(join(path, file))
      const isNew = !has(DATABASE_FILE) && (!has(FORMAT_FILE) || has(NEW_DATABASE_FILE))
      const records = isNew ? new Map() : store.read()
      // The directory may also hold files of the user's.
      ignoreInFolder(
        path,
        WRITTEN_FILES.map((file) => `/${file}`),
      )
      if (isNew) await store.create()
      return { store, records }
    } catch (error) {
      unlock?.()
      if (error instanceof InvalidInputError) throw error
      throw new InvalidInputError(`${path}: cannot be used (${getErrorMessage(error)}); choose another --data-dir`)
    }
  }

  /** Creates the database under a temporary name and renames it last, so that an interrupted creation is repeated. */
  private async create(): Promise<void> {
    const file = join(this.path, NEW_DATABASE_FILE)
    fs.writeFileSync(file, '', { mode: 0o600 })
    const database = openDatabase(file)
    database.putSync(CHECKSUM_KEY, '0')
    await database.close()
    fs.rmSync(`${file}-lock`, { force: true })
    fs.writeFileSync(join(this.path, FORMAT_FILE), `{ "format": ${FORMAT_VERSION} }\n`, { flush: true })
    fs.renameSync(file, join(this.path, DATABASE_FILE))
    if (process.platform === 'win32') return
    const descriptor = fs.openSync(this.path, 'r')
    fs.fsyncSync(descriptor)
    fs.closeSync(descriptor)
  }

  private read(): Map<string, unknown> {
    const corrupt = (reason: string) =>
      new InvalidInputError(
        `${this.path}: is corrupt (${reason}) and was left untouched; restore it from a backup, or remove it to start a new cluster`,
      )
    const [formatFile, file] = [join(this.path, FORMAT_FILE), join(this.path, DATABASE_FILE)]
    const format = fs.existsSync(formatFile) && /"format":\s*(\d+)/.exec(fs.readFileSync(formatFile, 'utf8'))?.[1]
    if (!format) throw corrupt(`${FORMAT_FILE} is missing or invalid`)
    if (Number(format) !== FORMAT_VERSION)
      throw new InvalidInputError(
        `${this.path}: was written by ${Number(format) > FORMAT_VERSION ? 'a newer' : 'an older'} kube-orrery (format ${format}, not ${FORMAT_VERSION}); use that version, or choose another --data-dir`,
      )
    if (!fs.existsSync(file)) throw corrupt(`${DATABASE_FILE} is missing`)
    for (const path of [this.path, file]) fs.accessSync(path, fs.constants.W_OK)
    const [checksum, ...lines] = dumpDatabase(file)
    if (checksum === undefined) throw corrupt(`${DATABASE_FILE} cannot be read`)
    for (const line of lines) this.checksum ^= computeChecksum(line)
    if (String(this.checksum) !== checksum) throw corrupt(`${DATABASE_FILE} does not match its checksum`)
    return new Map(lines.map((line) => JSON.parse(line.slice(KEY_LENGTH)) as [string, unknown]))
  }

  /**
   * Writes the changes atomically, and returns once they are on disk.
   *
   * @throws {InvalidInputError} When the write fails, for example on a full disk.
   */
  commit(changes: RecordChanges): void {
    try {
      const database = (this.database ??= openDatabase(join(this.path, DATABASE_FILE)))
      this.checksum = database.transactionSync(() => {
        let { checksum } = this
        // The checksum detects a writer in another container, which the directory lock cannot exclude.
        if (database.get(CHECKSUM_KEY) !== String(checksum)) throw new Error('another process has written to it')
        for (const [name, json] of changes) {
          // The name is hashed, because LMDB limits the length of keys.
          const key = hash(name)
          const value = json === undefined ? undefined : `[${JSON.stringify(name)},${json}]`
          for (const each of [database.get(key), value]) if (each !== undefined) checksum ^= computeChecksum(key + each)
          if (value === undefined) database.removeSync(key)
          else database.putSync(key, value)
        }
        database.putSync(CHECKSUM_KEY, String(checksum))
        return checksum
      })
    } catch (error) {
      throw new InvalidInputError(`${this.path}: cannot be written (${getErrorMessage(error)}); the server must stop`)
    }
  }

  close(): void {
    void this.database?.close()
    this.unlock()
  }
}

/** A damaged file can crash LMDB, so a child process reads a copy. Returns no lines if it fails. */
function dumpDatabase(file: string): string[] {
  const folder = join(tmpdir(), `orrery-${randomUUID()}`)
  try {
    const { status, stdout, stderr, error } = spawnSync(
      process.execPath,
      ['-e', DUMP_SCRIPT, require.resolve('lmdb'), file, folder],
      { env: { ...process.env, NODE_OPTIONS: '' }, maxBuffer: 2 ** 32, timeout: DUMP_TIMEOUT_MS },
    )
    if (error !== undefined) throw error
    if (status === COPY_FAILED_EXIT_CODE) throw new Error(String(stderr).trim())
    const lines: string[] = []
    if (status !== 0) return lines
    // The whole output may be too long for one string.
    for (let start = 0, end = stdout.indexOf('\n'); end >= 0; start = end + 1, end = stdout.indexOf('\n', start))
      lines.push(stdout.toString('utf8', start, end))
    return lines
  } finally {
    fs.rmSync(folder, { recursive: true, force: true })
  }
}
