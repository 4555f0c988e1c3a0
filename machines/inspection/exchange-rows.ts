/** The rows of a sequence diagram in which the host matters: elections, and the hops of a request to a Service. */
import type { Lease } from '#protocol/objects'
import type { Packet, PacketReply } from '#protocol/packet'
import type { SequenceMessage } from '#runtime/diagrams/sequence'
import { isWithinState } from '#runtime/diagrams/statechart/model'
import { formatSeconds } from '#runtime/options/duration'
import { getActorState } from './actor-state.ts'
import { API_SERVER } from './change-rows.ts'
import { formatObjectKey, listChanges } from './changes/changes.ts'
import { findPodKey } from './flows.ts'
import { parseRevision } from './objects.ts'
import type { ClusterTrace, TraceStep } from './trace.ts'

export const CLIENT_LANE = 'client'

const listSteps = (trace: ClusterTrace, machine: string): number[] =>
  trace.actors.flatMap((actor) => (actor.machine === machine ? actor.steps : [])).sort((a, b) => a - b)

function getLane(trace: ClusterTrace, actor: number): string {
  const { component, host, process = '', firstStep = 0 } = trace.actors[actor] ?? {}
  if (component === 'traffic') return CLIENT_LANE
  const pod = component === 'container' ? findPodKey(trace, process, firstStep) : undefined
  return pod === undefined ? `${component}/${host}` : `pod/${pod.split('/')[2]}`
}

/** Returns an arrow from the sender of a step to its receiver. */
function toArrow(trace: ClusterTrace, step: number, label: string, subject?: string): SequenceMessage {
  const { atMs, sender, actor } = trace.steps[step] as TraceStep
  return { step, atMs, from: getLane(trace, sender), to: getLane(trace, actor), label, ...(subject && { subject }) }
}

const toNote = (row: SequenceMessage): SequenceMessage => ({ ...row, from: row.to, label: `${row.to}: ${row.label}` })

const isIn = (states: readonly string[], state: string): boolean => states.some((path) => isWithinState(path, state))

const RAFT_ROLES = new Map([
  ['preCandidate', 'election timeout, becomes pre-candidate'],
  ['candidate', 'becomes candidate'],
  ['leader', 'becomes leader'],
  ['follower', 'becomes follower'],
])
const getRaftRole = (states: readonly string[]) =>
  [...RAFT_ROLES.keys()].find((role) => isIn(states, `serving.role.${role}`))

/** Lists the votes and changes of role in etcd. Of the leaders' messages, it keeps the first and last to each member. */
export function listRaftRows(trace: ClusterTrace): SequenceMessage[] {
  const getTerm = (step: number) => `term ${(trace.getDetails(step).event as { term?: number } | undefined)?.term}`
  const rows: SequenceMessage[] = []
  /** By member, the step of the latest message from a leader. */
  const contacts = new Map<number, number>()
  for (const step of listSteps(trace, 'etcd')) {
    const { actor, sender, label, states } = trace.steps[step] as TraceStep
    const contact = contacts.get(actor)
    const [vote, prefix, isResponse] = /^Msg(Pre)?Vote(Resp)?$/.exec(label) ?? []
    const isFromLeader = label === 'MsgHeartbeat' || label === 'MsgApp'
    const [previousRole, role] = [trace.getStates(actor, step - 1), states].map(getRaftRole)
    const hasNewRole = previousRole !== undefined && role !== undefined && role !== previousRole
    const isVote = vote !== undefined
    if ((isVote || hasNewRole) && contact !== undefined && contact >= 0)
      rows.push(toArrow(trace, contact, 'last heartbeat', `from the leader of ${getTerm(contact)}`))
    if (isVote || hasNewRole) contacts.set(actor, -1)
    if (isVote) {
      const { reject } = (trace.getDetails(step).event ?? {}) as { reject?: boolean }
      const verb = isResponse ? (reject ? 'reject' : 'grant') : 'request'
      rows.push(toArrow(trace, step, `${verb} ${prefix ? 'pre-vote' : 'vote'}`, getTerm(step)))
    }
    if (isFromLeader && contact === -1)
      rows.push(
        toArrow(
          trace,
          step,
          label === 'MsgApp' ? 'append entries' : 'heartbeat',
          `from the leader of ${getTerm(step)}`,
        ),
      )
    if (isFromLeader && sender >= 0) contacts.set(actor, step)
    if (!hasNewRole) continue
    const { term } = (getActorState(trace, actor, step).context ?? {}) as { term?: number }
    rows.push(toNote(toArrow(trace, step, RAFT_ROLES.get(role) ?? role, term === undefined ? '' : `term ${term}`)))
  }
  return rows
}

/** Lists each takeover of a Lease, with the last renewal and the successor's attempts in between. */
export function listLeaseRows(trace: ClusterTrace): SequenceMessage[] {
  const writes = listChanges(trace).filter(({ key }) => key.startsWith('leases.coordination.k8s.io/kube-system/'))
  const takeovers = writes.flatMap(({ step, atMs, key, revision, decisionStep }): SequenceMessage[] => {
    const elector = trace.steps[decisionStep]?.actor ?? -1
    if (revision === undefined || trace.actors[elector]?.machine !== 'leader-elector') return []
    if (!isIn(trace.getStates(elector, decisionStep), 'acquiring')) return []
    const [lane, subject] = [getLane(trace, elector), formatObjectKey(trace, key)]
    const acquisition = { step, atMs, from: lane, to: API_SERVER, label: 'acquire: becomes leader', subject }
    const renewal = writes.findLast((write) => write.key === key && write.step < step)
    if (renewal?.revision === undefined) return [acquisition]
    const { spec } = parseRevision(renewal.revision) as Lease
    const duration = formatSeconds((spec?.leaseDurationSeconds ?? 0) * 1_000, 0)
    const attempts = (trace.actors[elector]?.steps ?? []).filter(
      (id) => renewal.step < id && id <= decisionStep && trace.steps[id]?.label === 'response 200',
    )
    const toAttempt = (id: number): SequenceMessage => ({
      ...toArrow(
        trace,
        id,
        'read Lease',
        `held by ${renewal.host}; ${id === decisionStep ? `no renewal seen for ${duration}, so it has expired` : 'wait'}`,
      ),
      from: lane,
      to: API_SERVER,
    })
    const holder = `${renewal.component}/${renewal.host}`
    const lastRenewal = { ...acquisition, step: renewal.step, atMs: renewal.atMs, from: holder }
    return [
      { ...lastRenewal, label: `leader's last renewal, for ${duration}` },
      ...attempts.map(toAttempt),
      acquisition,
    ]
  })
  const losses = listSteps(trace, 'leader-elector').filter((step) => trace.steps[step]?.states.includes('lost'))
  const toLoss = (step: number) => toNote(toArrow(trace, step, 'cannot renew the Lease, and exits'))
  return [...takeovers, ...losses.map((step) => ({ ...toLoss(step), isFailure: true }))]
}

/** Lists the hops of packets, with the address translations between them. */
export function listPacketRows(trace: ClusterTrace, steps: readonly number[]): SequenceMessage[] {
  return steps.flatMap((step): SequenceMessage[] => {
    const event = trace.getDetails(step).event as Packet | PacketReply | undefined
    if (event === undefined) return []
    if (event.type === 'packet.reply') return listReplyRows(trace, step, event)
    const { payload, destinationIp, port, hops } = event
    const request =
      payload.kind === 'dns' ? `DNS query ${payload.name}` : payload.kind === 'http' ? `GET ${payload.path}` : 'connect'
    const arrow = toArrow(trace, step, request, `to ${destinationIp}:${port}`)
    const { cause } = trace.steps[step] as TraceStep
    const earlierHops = (trace.getDetails(cause).event as Partial<Packet> | undefined)?.hops ?? []
    const translations = hops.slice(earlierHops.length).filter(({ hop }) => hop === 'service')
    const atSender = { step: cause, atMs: trace.getTimeMs(cause), from: arrow.from, to: arrow.from }
    return [...translations.map(({ detail }) => ({ ...atSender, label: `${arrow.from}: DNAT ${detail}` })), arrow]
  })
}

function listReplyRows(trace: ClusterTrace, step: number, { outcome }: PacketReply): SequenceMessage[] {
  if (outcome.kind === 'pending') return []
  if (outcome.kind === 'dns') return [toArrow(trace, step, 'DNS response', outcome.response.code)]
  if (outcome.kind !== 'response') return [{ ...toArrow(trace, step, outcome.kind, outcome.reason), isFailure: true }]
  return [toArrow(trace, step, outcome.status === undefined ? 'response' : `HTTP ${outcome.status}`)]
}
