/**
 * Raft's five safety properties (figure 3 of the raft paper), which must hold after every step despite lost messages,
 * delays and partitions. Each check takes the contexts of the running members and returns the violations.
 */
import type { RaftEntry } from '#protocol/raft'
import { type EtcdMemberContext, isRaftLeader } from './context.ts'
import { getLogEntry, getLogTerm } from './raft/log.ts'

type RaftInvariant = (members: readonly EtcdMemberContext[]) => readonly string[]

/** At most one leader can be elected in a given term. */
const checkElectionSafety: RaftInvariant = (members) =>
  pairs(members.filter(isRaftLeader))
    .filter(([a, b]) => a.term === b.term)
    .map(([a, b]) => `election safety: ${a.self} and ${b.self} both lead in term ${a.term}`)

/** A leader never overwrites or deletes entries in its log. Compares the contexts before and after a step. */
export function checkLeaderAppendOnly(before: EtcdMemberContext, after: EtcdMemberContext): readonly string[] {
  if (!isRaftLeader(before) || !isRaftLeader(after) || before.term !== after.term) return []
  const { index, term } = before.log.last
  const isKept = index <= after.log.compacted.index || getLogTerm(after.log, index) === term
  return isKept ? [] : [`leader append-only: ${after.self} lost its entry ${index} of term ${term}`]
}

/** If two logs contain an entry with the same index and term, they are identical in all entries up to it. */
const checkLogMatching: RaftInvariant = (members) =>
  pairs(members).flatMap(([a, b]) => {
    let isSame = false
    for (let index = Math.min(a.log.last.index, b.log.last.index); index > maxCompactedIndex(a, b); index--) {
      const [entryA, entryB] = [getLogEntry(a.log, index), getLogEntry(b.log, index)]
      // If two logs share an entry object, they also share all earlier entries.
      if (entryA === entryB && isSame) break
      if (entryA?.term === entryB?.term) isSame = true
      if (isSame && (entryA?.term !== entryB?.term || !isSameData(entryA, entryB)))
        return [`log matching: ${a.self} and ${b.self} differ at ${index} and agree later`]
    }
    return []
  })

/** An entry that is committed in some term is in the logs of the leaders of all later terms. */
const checkLeaderCompleteness: RaftInvariant = (members) =>
  members
    .filter(isRaftLeader)
    .flatMap((leader) =>
      members
        .filter(({ term, applied }) => term <= leader.term && applied > leader.log.last.index)
        .map(
          ({ self, applied }) => `leader completeness: ${self} has applied ${applied}, ${leader.self} is missing it`,
        ),
    )

/** No two members apply different entries at one index. */
const checkStateMachineSafety: RaftInvariant = (members) =>
  pairs(members).flatMap(([a, b]) => {
    const index = Math.min(a.applied, b.applied)
    if (index <= maxCompactedIndex(a, b) || getLogEntry(a.log, index)?.term === getLogEntry(b.log, index)?.term)
      return []
    return [`state machine safety: ${a.self} and ${b.self} applied different entries at ${index}`]
  })

/** Checks `applied` ≤ min(`commit`, `stable`) and `stable` ≤ the last log index on each member. */
const checkLogIndexOrder: RaftInvariant = (members) =>
  members
    .filter(({ applied, commit, stable, log }) => applied > Math.min(commit, stable) || stable > log.last.index)
    .map(({ self }) => `order: ${self} applied an uncommitted entry, or its stable index is beyond its log`)

const GROUP_INVARIANTS = [checkElectionSafety, checkLogMatching, checkLeaderCompleteness, checkStateMachineSafety]

export function findRaftViolations(members: readonly EtcdMemberContext[]): readonly string[] {
  // A single member has nothing to disagree with, and the order of its indexes implies that its log is complete.
  if (members.length === 1) return checkLogIndexOrder(members)
  return [...GROUP_INVARIANTS, checkLogIndexOrder].flatMap((check) => check(members))
}

/** Whether two entries hold the same proposal or add the same initial member. */
function isSameData(entryA: RaftEntry | undefined, entryB: RaftEntry | undefined): boolean {
  const [a, b] = [entryA?.data, entryB?.data]
  if (a === b || a === undefined || b === undefined) return a === b
  if ('addNode' in a || 'addNode' in b) return 'addNode' in a && 'addNode' in b && a.addNode === b.addNode
  return a.origin === b.origin && a.incarnation === b.incarnation && a.number === b.number
}
const maxCompactedIndex = (a: EtcdMemberContext, b: EtcdMemberContext): number =>
  Math.max(a.log.compacted.index, b.log.compacted.index)
const pairs = (members: readonly EtcdMemberContext[]): readonly (readonly [EtcdMemberContext, EtcdMemberContext])[] =>
  members.flatMap((a, i) => members.slice(i + 1).map((b) => [a, b] as const))
