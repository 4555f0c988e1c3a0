/**
 * The rows of a sequence diagram that must say on which host each component runs: the Raft elections of etcd, the
 * takeover of a leader's Lease, and the hops of a request to a Service. Their lanes have names such as `etcd/cp-2`.
 */

import { formatSeconds } from '#actor-model/options/duration'
import type { leaderElectorMachine } from '#client/leader-election/leader-elector'
import type { etcdMachine } from '#machines/control-plane/etcd/member'
import type { Lease } from '#protocol/objects'
import type { Packet, PacketReply } from '#protocol/packet'
import { isInState } from '#protocol/states'
import type { SequenceMessage } from '#runtime/diagrams/sequence'
import { listChanges } from '../../changes/changes.ts'
import type { Change } from '../../changes/types.ts'
import { getLeadership } from '../../summaries/component-status.ts'
import { getActorState } from '../../trace/actor-state.ts'
import { memoizeByTrace } from '../../trace/memoize.ts'
import { parseRevision } from '../../trace/objects.ts'
import type { ClusterTrace, TraceStep } from '../../trace/trace.ts'
import { findPodKey } from '../flows.ts'
import { API_SERVER, CLIENT_LANE } from './lanes.ts'

const SYSTEM_LEASES = 'leases.coordination.k8s.io/kube-system/'

const listSteps = (trace: ClusterTrace, machine: string): number[] =>
  trace.actors.flatMap((actor) => (actor.machine === machine ? actor.steps : [])).sort((a, b) => a - b)

function getLane(trace: ClusterTrace, actor: number): string {
  const { component, host, process = '', firstStep = 0 } = trace.actors[actor] ?? {}
  if (component === 'traffic') return CLIENT_LANE
  // The rows of its health checks are in this lane too.
  if (component === 'cloud-load-balancer') return component
  const pod = component === 'container' ? findPodKey(trace, process, firstStep) : undefined
  return pod === undefined ? `${component}/${host}` : `pod/${pod.split('/')[2]}`
}

/** Returns an arrow from the sender of a step to its receiver. */
function toArrow(trace: ClusterTrace, step: number, label: string, sublabel?: string): SequenceMessage {
  const { atMs, sender, actor } = trace.steps[step] as TraceStep
  return { step, atMs, from: getLane(trace, sender), to: getLane(trace, actor), label, ...(sublabel && { sublabel }) }
}

const toNote = (row: SequenceMessage): SequenceMessage => ({ ...row, from: row.to })

const RAFT_ROLES = new Map([
  ['preCandidate', 'election timeout, becomes pre-candidate'],
  ['candidate', 'becomes candidate'],
  ['leader', 'becomes leader'],
  ['follower', 'becomes follower'],
] as const)
const getRaftRole = (states: readonly string[]) =>
  [...RAFT_ROLES.keys()].find((role) =>
    states.some((path) => isInState<typeof etcdMachine>(path, `serving.role.${role}`)),
  )

/** Lists the votes and changes of role in etcd. Of the leaders' messages, it keeps the first and last to each member. */
export const listRaftRows = memoizeByTrace((trace): readonly SequenceMessage[] => {
  const getTerm = (step: number) => `term ${(trace.getDetails(step).event as { term?: number } | undefined)?.term}`
  const toLeaderRow = (step: number, label: string) =>
    toArrow(trace, step, label, `from the leader of ${getTerm(step)}`)
  const rows: SequenceMessage[] = []
  /** By member, the step of the latest message from a leader, or -1 if it has since seen a vote or changed its role. */
  const contacts = new Map<number, number>()
  let hasLostQuorum = false
  for (const step of listSteps(trace, 'etcd')) {
    const { actor, sender, messageKind, states } = trace.steps[step] as TraceStep
    const contact = contacts.get(actor)
    const isPreVote = messageKind === 'pre-vote-request' || messageKind === 'pre-vote-response'
    const isVote = isPreVote || messageKind === 'vote-request' || messageKind === 'vote-response'
    const isFromLeader = messageKind === 'raft-heartbeat' || messageKind === 'raft-append'
    const [previousRole, role] = [trace.getStates(actor, step - 1), states].map(getRaftRole)
    const hasNewRole = previousRole !== undefined && role !== undefined && role !== previousRole
    if ((isVote || hasNewRole) && contact !== undefined && contact >= 0)
      rows.push({ ...toLeaderRow(contact, 'last heartbeat'), isLastOfRoutine: true })
    if (isVote || hasNewRole) contacts.set(actor, -1)
    if (isVote) {
      const { reject } = (trace.getDetails(step).event ?? {}) as { reject?: boolean }
      const isResponse = messageKind === 'pre-vote-response' || messageKind === 'vote-response'
      const verb = isResponse ? (reject ? 'reject' : 'grant') : 'request'
      const term = isPreVote && !reject ? `proposed ${getTerm(step)}` : getTerm(step)
      rows.push(toArrow(trace, step, `${verb} ${isPreVote ? 'pre-vote' : 'vote'}`, term))
    }
    if (isFromLeader && contact === -1)
      rows.push(toLeaderRow(step, messageKind === 'raft-append' ? 'append entries' : 'heartbeat'))
    if (isFromLeader && sender >= 0) contacts.set(actor, step)
    if (!hasNewRole) continue
    const { term } = (getActorState(trace, actor, step).context ?? {}) as { term?: number }
    const lacksQuorum = getLeadership(trace, 'etcd', step).lostQuorum !== undefined
    const details = [
      term !== undefined && `term ${term}`,
      lacksQuorum && 'too few members can vote',
      hasLostQuorum && !lacksQuorum && role === 'leader' && 'etcd has a quorum again',
    ]
    if (lacksQuorum || role === 'leader') hasLostQuorum = lacksQuorum
    rows.push(toNote(toArrow(trace, step, RAFT_ROLES.get(role) ?? role, details.filter(Boolean).join('; '))))
  }
  return rows
})

/** Lists what leads to each takeover of a Lease: the last renewal, and the successor's attempts. The takeover is a change. */
export const listLeaseRows = memoizeByTrace((trace): readonly SequenceMessage[] => {
  const getWriter = ({ decisionStep }: Change) => trace.actors[trace.steps[decisionStep]?.actor ?? -1]
  const isByElector = (write: Change): boolean => getWriter(write)?.machine === 'leader-elector'
  const writes = listChanges(trace).filter(({ key, kind }) => kind === 'write' && key.startsWith(SYSTEM_LEASES))
  const takeovers = writes.flatMap((takeover): SequenceMessage[] => {
    if (takeover.isBackground || !isByElector(takeover)) return []
    const renewal = writes.findLast(({ key, step }) => key === takeover.key && step < takeover.step)
    // A Lease that someone else has edited need not have expired.
    if (renewal?.revision === undefined || !isByElector(renewal)) return []
    const { spec } = parseRevision(renewal.revision) as Lease
    const duration = formatSeconds((spec?.leaseDurationSeconds ?? 0) * 1_000, 0)
    const toRequest = ({ component, host }: Change, step: number, label: string, sublabel: string) =>
      ({ step, atMs: trace.getTimeMs(step), from: `${component}/${host}`, to: API_SERVER, label, sublabel }) as const
    const attempts = (getWriter(takeover)?.steps ?? []).filter(
      (step) =>
        renewal.step < step && step <= takeover.decisionStep && trace.steps[step]?.messageKind === 'api-success',
    )
    const holder = renewal.host === takeover.host ? `an earlier process on ${renewal.host}` : renewal.host
    const toAttempt = (step: number): SequenceMessage => {
      const result = step === takeover.decisionStep ? `no renewal seen for ${duration}, so it has expired` : 'wait'
      return toRequest(takeover, step, 'read Lease', `held by ${holder}; ${result}`)
    }
    const lastRenewal = toRequest(
      renewal,
      renewal.step,
      `leader's last renewal, valid for ${duration}`,
      renewal.objectName,
    )
    return [{ ...lastRenewal, isLastOfRoutine: true }, ...attempts.map(toAttempt)]
  })
  const losses = listSteps(trace, 'leader-elector').filter((step) =>
    trace.steps[step]?.states.some((path) => isInState<typeof leaderElectorMachine>(path, 'lost')),
  )
  const toLoss = (step: number) => toNote(toArrow(trace, step, 'cannot renew the Lease, and exits'))
  return [...takeovers, ...losses.map((step) => ({ ...toLoss(step), isFailure: true }))]
})

/** Returns whether a container passes a packet to a process of its own pod, such as CoreDNS, which needs no lane. */
function isWithinPod({ steps, actors }: ClusterTrace, step: number): boolean {
  const { messageKind, sender = -1, actor = -1 } = steps[step] ?? {}
  return messageKind === 'packet' && actors[sender]?.component === 'container' && actors[actor]?.machine !== 'netfilter'
}

/** Lists the hops of packets, with the address translations between them. */
export function listPacketRows(trace: ClusterTrace, steps: readonly number[]): SequenceMessage[] {
  return steps.flatMap((step): SequenceMessage[] => {
    const event = trace.getDetails(step).event as Packet | PacketReply | undefined
    if (event === undefined || isWithinPod(trace, step)) return []
    const { cause } = trace.steps[step] as TraceStep
    if (event.type === 'packet.reply') {
      const pod = isWithinPod(trace, cause) ? { from: toArrow(trace, cause, '').from } : {}
      return listReplyRows(trace, step, event).map((row) => ({ ...row, ...pod }))
    }
    const { payload, destinationIp, port, hops } = event
    if (payload.kind === 'segment') return []
    const request =
      payload.kind === 'dns'
        ? `DNS query ${payload.name}`
        : payload.kind === 'http'
          ? `${payload.method ?? 'GET'} ${payload.path}`
          : 'connect'
    const arrow = toArrow(trace, step, request, `to ${destinationIp}:${port}`)
    const earlierHops = (trace.getDetails(cause).event as Partial<Packet> | undefined)?.hops ?? []
    const translations = hops.slice(earlierHops.length).filter(({ hop }) => hop === 'service')
    const atSender = { step: cause, atMs: trace.getTimeMs(cause), from: arrow.from, to: arrow.from }
    return [...translations.map(({ detail }) => ({ ...atSender, label: `DNAT ${detail}` })), arrow]
  })
}

function listReplyRows(trace: ClusterTrace, step: number, { outcome }: PacketReply): SequenceMessage[] {
  if (outcome.kind === 'pending') return []
  if (outcome.kind === 'dns') {
    const { answers, code } = outcome.response
    return [toArrow(trace, step, 'DNS response', `${answers[0]?.value ?? code}${answers.length > 1 ? ', …' : ''}`)]
  }
  if (outcome.kind !== 'response') return [{ ...toArrow(trace, step, outcome.kind, outcome.reason), isFailure: true }]
  return [toArrow(trace, step, outcome.status === undefined ? 'response' : `HTTP ${outcome.status}`)]
}
