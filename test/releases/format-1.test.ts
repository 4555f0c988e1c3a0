/**
 * A data directory of format 1 converts by itself, and loses nothing however that ends.
 *
 * Release 0.2.0 wrote the files in `lmdb`, with the changes that `listRecords` repeats. They reach what the directories
 * in `files` do not: pages of 1 KiB, three levels of them, deleted records, and the root in either of the meta pages.
 */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { DatabaseSync, StatementSync } from 'node:sqlite'
import { gunzipSync } from 'node:zlib'
import { expect, test, vi } from 'vitest'
import { readFormat } from '#cli/serve/data-directory/files'
import { RecordStore } from '#cli/serve/data-directory/record-store'
import { createTempDirectory } from '#test/support/cli'

type Files = Readonly<Record<string, Buffer | string>>

const PAGE_BYTES = 1_024
const CONVERTED_FILES = ['.gitignore', 'cluster.sqlite', 'format.json']
const parent = createTempDirectory()

/** Round N sets every Nth record, but round 3 deletes those. */
function listRecords(lastRound: number): Map<string, unknown> {
  const records = new Map<string, unknown>()
  for (let round = 1; round <= lastRound; round++) {
    for (let i = 0; i < 200; i += round) {
      if (round === 3) records.delete(`record-${i}`)
      else records.set(`record-${i}`, `sécret ${i} of round ${round}`.padEnd(i % 40 === 0 ? 3_000 : 100, '.'))
    }
  }
  return records
}

const readLmdb = (round: number): Buffer =>
  gunzipSync(fs.readFileSync(new URL(`lmdb/round-${round}.mdb.gz`, import.meta.url)))

const toFormat1 = (database: Buffer): Files => ({
  'format.json': '{ "format": 1 }\n',
  'cluster.mdb': database,
  'cluster.mdb-lock': '',
})

function createDirectory(files: Files): string {
  const path = fs.mkdtempSync(join(parent, 'data-'))
  for (const [name, content] of Object.entries(files)) fs.writeFileSync(join(path, name), content)
  return path
}

const readFiles = (path: string): Files =>
  Object.fromEntries(fs.readdirSync(path).map((name) => [name, fs.readFileSync(join(path, name))]))

/** Does what a server does, and returns the records that it found. */
async function useDirectory(path: string): Promise<Map<string, unknown>> {
  const { store, records } = await RecordStore.open(path)
  store.commit(new Map([['position', '1']]))
  store.close()
  records.delete('position')
  return records
}

/** Returns each state in which a kill could leave the directory: its files before every call that may change them. */
async function listKilledStates(files: Files): Promise<Files[]> {
  const path = createDirectory(files)
  const states = new Map<string, Files>()
  const writers: [object, string[]][] = [
    [fs, ['writeFileSync', 'renameSync', 'rmSync', 'fsyncSync', 'writeSync']],
    [DatabaseSync.prototype, ['exec', 'close']],
    [StatementSync.prototype, ['get']],
  ]
  for (const [owner, names] of writers as [Record<string, (...args: unknown[]) => unknown>, string[]][]) {
    for (const name of names) {
      const original = owner[name] as (...args: unknown[]) => unknown
      vi.spyOn(owner, name).mockImplementation(function (this: unknown, ...args) {
        const state = readFiles(path)
        states.set(Object.entries(state).join(), state)
        return original.apply(this, args)
      })
    }
  }
  syncBuiltinESMExports()
  try {
    await useDirectory(path)
  } finally {
    vi.restoreAllMocks()
    syncBuiltinESMExports()
  }
  return [...states.values()]
}

test.for([3, 4])('the directory of round %i has all its records before and after its conversion', async (round) => {
  const path = createDirectory(toFormat1(readLmdb(round)))
  expect(await useDirectory(path)).toEqual(listRecords(round))
  expect(fs.readdirSync(path).sort()).toEqual(CONVERTED_FILES)
  expect(await useDirectory(path)).toEqual(listRecords(round))
})

test('a start that is refused before its first commit converts nothing', async () => {
  const files = toFormat1(readLmdb(3))
  const path = createDirectory(files)
  ;(await RecordStore.open(path)).store.close()
  expect(fs.readdirSync(path).sort()).toEqual(['.gitignore', ...Object.keys(files).sort()])
  expect(readFormat(path)).toBe(1)
})

test.for<[string, Files, number]>([
  ['a conversion', toFormat1(readLmdb(3)), 3],
  ['a creation', {}, 0],
  ['a creation that 0.2.0 had begun', { 'format.json': '', 'new.mdb': '', 'new.mdb-lock': '' }, 0],
])('a kill at any point of %s loses nothing, and leaves no other copy behind', async ([, files, round]) => {
  const states = await listKilledStates(files)
  expect(states.length).toBeGreaterThan(5)
  for (const state of states) {
    const path = createDirectory(state)
    expect(await useDirectory(path)).toEqual(listRecords(round))
    expect(fs.readdirSync(path).sort()).toEqual(CONVERTED_FILES)
    expect(await useDirectory(path)).toEqual(listRecords(round))
  }
})

test('what 0.2.0 writes after an interrupted conversion is converted too', async () => {
  const states = await listKilledStates(toFormat1(readLmdb(4)))
  // That release refuses any other format.
  const usable = states.filter((state) => String(state['format.json']).includes('1'))
  expect(usable.at(-1)?.['cluster.sqlite']?.includes('of round 2')).toBe(true)
  for (const state of usable) {
    expect(state['cluster.mdb']).toBeDefined()
    // This file stands for the later one, because it lacks some records and has others with different values.
    const path = createDirectory({ ...state, 'cluster.mdb': readLmdb(3) })
    await useDirectory(path)
    expect(await useDirectory(path)).toEqual(listRecords(3))
  }
})

test('a conversion does not replace one that a server in another container has made meanwhile', async () => {
  const path = createDirectory(toFormat1(readLmdb(3)))
  const { store } = await RecordStore.open(path)
  const other = createDirectory(toFormat1(readLmdb(4)))
  await useDirectory(other)
  fs.cpSync(other, path, { recursive: true })
  expect(() => store.commit(new Map())).toThrow('another process has written to it')
  store.close()
  expect(await useDirectory(path)).toEqual(listRecords(4))
})

test('a database that a server in another container holds is locked, and not corrupt', async () => {
  const path = createDirectory({})
  await useDirectory(path)
  using other = new DatabaseSync(join(path, 'cluster.sqlite'))
  other.exec('PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE')
  await expect(RecordStore.open(path)).rejects.toThrow('is locked by another orrery serve')
})

test.for<[string, string, (bytes: Buffer) => Buffer]>([
  ['an empty log', 'cluster.sqlite-wal', () => Buffer.of()],
  ['a log without its last commit', 'cluster.sqlite-wal', (bytes) => bytes.subarray(0, -1)],
  ['an empty database', 'cluster.sqlite', () => Buffer.of()],
  ['half a database', 'cluster.sqlite', (bytes) => bytes.fill(0, bytes.length / 2)],
])('after a kill, a directory with %s is refused and left untouched', async ([, name, damage]) => {
  const path = createDirectory(toFormat1(readLmdb(3)))
  const { store } = await RecordStore.open(path)
  store.commit(new Map([['acknowledged', 'true']]))
  const killed = readFiles(path)
  store.close()
  expect((await useDirectory(createDirectory(killed))).get('acknowledged')).toBe(true)
  const damaged = { ...killed, [name]: damage(Buffer.from(killed[name] ?? '')) }
  const copy = createDirectory(damaged)
  await expect(RecordStore.open(copy)).rejects.toThrow('is corrupt (cluster.sqlite cannot be read)')
  expect(readFiles(copy)).toEqual(damaged)
})

/** Makes the first child of the root the root itself. The file of round 3 has its root in the first meta page. */
function addCycle(bytes: Buffer): Buffer {
  const root = bytes.readUInt32LE(136)
  const body = root * PAGE_BYTES + 24
  bytes.writeUInt32LE(root, body + bytes.readUInt16LE(body))
  return bytes
}

test.for<[string, (bytes: Buffer) => Buffer, string]>([
  ['empty', () => Buffer.of(), 'cannot be read'],
  ['no database', () => Buffer.alloc(9_999), 'cannot be read'],
  ['cut off', (bytes) => bytes.subarray(0, bytes.length / 2), 'cannot be read'],
  ['damaged in its latest transaction', (bytes) => bytes.fill(0, 152, 160), 'cannot be read'],
  ['circular', addCycle, 'cannot be read'],
  ['without a root', (bytes) => bytes.fill(0xff, 136, 144), 'does not match its checksum'],
  [
    'changed in a value',
    (bytes) => Buffer.from(bytes.toString('latin1').replaceAll('cret 7 ', 'cret 8 '), 'latin1'),
    'does not match its checksum',
  ],
])('a file that is %s is refused and left untouched', async ([, damage, reason]) => {
  const path = createDirectory(toFormat1(damage(readLmdb(3))))
  const before = readFiles(path)
  await expect(RecordStore.open(path)).rejects.toThrow(`is corrupt (cluster.mdb ${reason}) and was left untouched`)
  expect(readFiles(path)).toEqual(before)
})

test.for(['cluster.mdb', 'format.json'])('a directory that has lost %s does not start a new cluster', async (name) => {
  const path = createDirectory(toFormat1(readLmdb(3)))
  fs.rmSync(join(path, name))
  await expect(RecordStore.open(path)).rejects.toThrow(`is corrupt (${name} is missing`)
})
