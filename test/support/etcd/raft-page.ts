/**
 * Generates the sequence diagrams in docs/internals/raft.md from runs of a three-member etcd.
 * A test compares them with the page, which `npm run update` rewrites.
 */
import { readFileSync } from 'node:fs'
import type { EventObject } from 'xstate'
import { type Address, getAddressHost } from '#actor-model/contract'
import { toNumericMemberId } from '#machines/control-plane/etcd/membership/identity'
import type { RaftMessage } from '#protocol/raft'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { ActorStepSnapshots, TraceRecord } from '#runtime/actor-system/observation/trace'
import { createEtcdCluster, getEtcdMemberContext } from '#test/support/etcd/etcd-cluster'

export const RAFT_PAGE_PATH = 'docs/internals/raft.md'
const MEMBERS: readonly Address[] = ['etcd/m-1', 'etcd/m-2', 'etcd/m-3']
const CLIENT: Address = 'client/c'
/** By this time a leader has been elected and the cluster is idle. */
const LEADER_ELECTED_BY_MS = 3_000

interface RaftExample {
  /** Starts the example and returns the role to show next to each member's name. */
  readonly start: (
    system: ActorSystem,
    leader: Address,
    others: readonly Address[],
  ) => Readonly<Record<Address, string>>
  readonly durationMs: number
}
const EXAMPLES: Readonly<Record<string, RaftExample>> = {
  'a write': {
    start: (system, leader, [follower = '', other = '']) => {
      sendRequest(system, follower, { type: 'etcd.Put', key: 'a', value: '1' })
      return { [follower]: 'follower', [leader]: 'leader', [other]: 'follower' }
    },
    durationMs: 60,
  },
  'a leader is lost': {
    start: (system, leader) => {
      system.operate({ op: 'crash', process: leader })
      return { [leader]: 'killed' }
    },
    durationMs: 3_000,
  },
  'a leader hands over': {
    start: (system, leader, [transferee = '']) => {
      sendRequest(system, leader, { type: 'etcd.MoveLeader', targetId: toNumericMemberId(transferee) })
      return { [leader]: 'leader', [transferee]: 'transferee' }
    },
    durationMs: 150,
  },
}
const sendRequest = (system: ActorSystem, to: Address, event: object): number =>
  system.operate({ op: 'call', to, event: event as EventObject, from: CLIENT })

/**
 * Returns the page with each diagram regenerated between its markers, such as `<!-- a write -->` and `<!-- end -->`.
 */
export function renderRaftPage(): string {
  let page = readFileSync(RAFT_PAGE_PATH, 'utf8')
  for (const [name, example] of Object.entries(EXAMPLES)) {
    const start = page.indexOf(`<!-- ${name} -->`) + `<!-- ${name} -->`.length
    const diagram = `\n\`\`\`mermaid\n${renderSequence(example)}\n\`\`\`\n`
    page = `${page.slice(0, start)}${diagram}${page.slice(page.indexOf('<!-- end -->', start))}`
  }
  return page
}

function renderSequence({ start, durationMs }: RaftExample): string {
  const system = createEtcdCluster({ members: 3 })
  system.run(LEADER_ELECTED_BY_MS)
  const lines: string[] = []
  system.observers.trace.subscribe((record, snapshots) => lines.push(...renderRecord(record, snapshots)))
  system.bindExternal(CLIENT, ({ from, event }) => lines.push(`${toParticipantName(from)}->>client: ${event.type}`))
  const leader = getEtcdMemberContext(system, MEMBERS[0] as Address)?.lead ?? ''
  const roles = start(
    system,
    leader,
    MEMBERS.filter((member) => member !== leader),
  )
  system.run(LEADER_ELECTED_BY_MS + durationMs)
  const members = MEMBERS.map((member) => {
    const name = toParticipantName(member)
    return roles[member] === undefined ? `participant ${name}` : `participant ${name} as ${name} (${roles[member]})`
  })
  const clients = lines.some((line) => line.includes('client')) ? ['participant client'] : []
  return ['sequenceDiagram', ...[...clients, ...members, ...lines].map((line) => `  ${line}`)].join('\n')
}

const toParticipantName = (address: Address): string =>
  address === CLIENT ? 'client' : getAddressHost(address).replace('-', '')

/** Renders a message as an arrow and a local event as a note. Heartbeats are omitted. */
function renderRecord({ from, to, event, after }: TraceRecord, snapshots: ActorStepSnapshots): readonly string[] {
  if (event.type === 'disk.synced') return renderDiskNote(to, snapshots)
  if (event.type === 'election.due' && JSON.stringify(after).includes('preCandidate'))
    return [`Note over ${toParticipantName(to)}: election timeout`]
  const label = from === to ? undefined : formatMessage(event)
  return label === undefined ? [] : [`${toParticipantName(from)}->>${toParticipantName(to)}: ${label}`]
}

type MemberContext = NonNullable<ReturnType<typeof getEtcdMemberContext>>

/** Renders a note for the vote or log entry that a disk sync has persisted. */
function renderDiskNote(member: Address, { before, after }: ActorStepSnapshots): readonly string[] {
  const [previous, current] = [before?.context, after?.context] as [MemberContext, MemberContext]
  const entry =
    current.stable > previous.stable
      ? `entry ${current.stable}`
      : `term ${current.onDisk.term}, vote for ${formatVote(current.onDisk)}`
  return [`Note over ${toParticipantName(member)}: on disk: ${entry}`]
}
const formatVote = ({ vote }: MemberContext['onDisk']): string => (vote === '' ? 'none' : toParticipantName(vote))

function formatMessage(event: EventObject): string | undefined {
  const message = event as RaftMessage
  switch (message.type) {
    case 'MsgHeartbeat':
    case 'MsgHeartbeatResp':
      return undefined
    case 'MsgApp': {
      const { term, index, entries, commit } = message
      const entrySummary =
        entries.length === 0
          ? 'no entries'
          : `${entries.length === 1 ? '1 entry' : `${entries.length} entries`} after ${index}`
      return `MsgApp term ${term}, ${entrySummary}, commit ${commit}`
    }
    case 'MsgAppResp':
      return message.reject ? 'MsgAppResp: rejected' : `MsgAppResp up to ${message.index}`
    case 'MsgPreVoteResp':
      return `MsgPreVoteResp: ${message.reject ? 'rejected' : 'granted'}`
    case 'MsgVoteResp':
      return message.reject ? 'MsgVoteResp: rejected' : 'MsgVoteResp'
    case 'MsgVote':
      return `MsgVote term ${message.term}${message.isTransfer === true ? ', leadership transfer' : ''}`
    case 'MsgPreVote':
      return `MsgPreVote term ${message.term}`
    default:
      return /^(Msg|etcd\.)/.test(event.type) ? event.type : undefined
  }
}
