/** The versions of one key (mvcc's keyIndex). A version of 0 is a tombstone: the key was deleted at its `modRevision`. */
import { numberKey, Tree } from '../../../runtime/tree.ts'
import type { KeyValue } from '../../protocol/etcd.ts'

/** What has one version, as most keys have, is that version itself: who looks for it reads memory at one place less. */
export type History = KeyValue | Versions
interface Versions {
  readonly latest: KeyValue
  /** Those just before it: to add one is to copy a few. */
  readonly recent: Piece
  /** Full pieces, by their oldest versions, the latest first. */
  readonly older: Tree<Piece>
}
/** The latest first. */
type Piece = readonly KeyValue[]
const PIECE = 16

const latestFirst = (revision: number): string => numberKey(999_999_999_999 - revision)

export const latestOf = (history: History): KeyValue => ('latest' in history ? history.latest : history)
export const isAlive = ({ version }: KeyValue): boolean => version > 0

/** Visits all versions, the latest first. */
export function eachVersion(history: History, visit: (version: KeyValue) => void): void {
  visit(latestOf(history))
  if (!('latest' in history)) return
  for (const piece of [history.recent, ...history.older.values()]) for (const version of piece) visit(version)
}

/** What a key was at a revision; undefined when it did not exist. */
export function versionAt(history: History, revision: number): KeyValue | undefined {
  const latest = latestOf(history)
  const found = latest.modRevision <= revision ? latest : earlierAt(history, revision)
  return found !== undefined && isAlive(found) ? found : undefined
}

function earlierAt(history: History, revision: number): KeyValue | undefined {
  if (!('latest' in history)) return undefined
  const wasThere = ({ modRevision }: KeyValue): boolean => modRevision <= revision
  let found = history.recent.find(wasThere)
  history.older.range(latestFirst(revision), undefined, (piece) => {
    found ??= piece.find(wasThere)
    return false
  })
  return found
}

/** The history of a key with one more version. A second change in one transaction takes the place of the first. */
export function withVersion(history: History | undefined, kv: KeyValue): History {
  if (history === undefined) return kv
  const isAgain = latestOf(history).modRevision === kv.modRevision
  if (!('latest' in history)) return isAgain ? kv : { latest: kv, recent: [history], older: Tree.of() }
  const { latest, recent, older } = history
  if (isAgain) return { latest: kv, recent, older }
  if (recent.length < PIECE) return { latest: kv, recent: recent.toSpliced(0, 0, latest), older }
  return {
    latest: kv,
    recent: [latest],
    older: older.set(latestFirst((recent.at(-1) as KeyValue).modRevision), recent),
  }
}

/** What reads at a revision or later need of it; undefined: nothing. */
export function pruned(history: History, revision: number): History | undefined {
  const later: KeyValue[] = []
  eachVersion(history, (version) => {
    if (version.modRevision > revision) later.push(version)
  })
  return later.reduceRight<History | undefined>(withVersion, versionAt(history, revision))
}
