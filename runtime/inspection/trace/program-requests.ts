/**
 * Recognizes the requests that the user's Node.js programs send or serve while a run is traced, for sequence diagrams
 * and reports. A request passes several hops of the simulated network, but becomes one arrow, such as `GET /items` from
 * `pod/web-0` to `pod/api-0`.
 *
 * A lane is the column of one participant in the diagram, and a segment is a packet with the raw data of a socket.
 */

import { groupBy } from '#actor-model/base/collections'
import type { ContainerContext } from '#machines/container/container-context'
import type { CallFault, CallFaultEvent } from '#machines/container/node-process/types'
import type { InClusterResponse } from '#protocol/in-cluster-request'
import { OTHER_PROTOCOL_CALL, type Packet, type PacketReply } from '#protocol/packet'
import type { SocketMessage } from '#protocol/program'
import type { ActorStepSnapshots, TraceRecord } from '#runtime/actor-system/observation/trace'
import type { SequenceMessage } from '#runtime/diagrams/sequence'
import type { ClusterTrace, TracedLogLine, TracedRequest } from './trace.ts'

/** The start of an HTTP request without its query, which may hold a credential, or the start of a response. */
const HTTP_START_LINE = /^(?:(?<request>[A-Z]+ [^\s?]+)\S* HTTP\/1\.[01]\r\n|HTTP\/1\.[01] (?<status>\d{3}))/
/** With more rows than this, a diagram shows only the first of those that are alike. */
const MAX_UNFOLDED_ROWS = 60

const CALL_FAULT_LABELS: Readonly<Record<Exclude<CallFault['action'], 'hang'>, string>> = {
  reject: 'a fault fails the call',
  reset: 'a reset replaces the next response',
  silence: 'the next response is silently lost',
  stall: 'the next response stalls halfway',
  expire: 'a reset ends the silence',
  disconnect: 'a fault resets a connection',
  hold: 'the next response is delayed',
  release: 'the delay of the response ends',
}

type Request = Omit<TracedRequest, 'step'>

/** Stands for the sender of `cluster.request` and `cluster.traffic`. */
export const TEST_CLIENT = { lane: 'client', hasProgram: false }

export const toLane = (pod: string): string => `pod/${pod.split('/').at(-1)}`
const describeStatus = (status: number) => ({ label: `HTTP ${status}`, ...(status >= 500 && { isFailure: true }) })

/** Recognizes the steps in which a request or a response arrives. */
export class RequestTracker {
  /** By the address of a container. */
  private readonly containers = new Map<string, { readonly lane: string; readonly hasProgram: boolean }>()
  /** The connections that have carried a known protocol, whose other data is part of a message that is already shown. */
  private readonly namedConnections = new Set<string>()
  /** The segments that are shown. A slow network delivers their retransmissions too. */
  private readonly segments = new Set<string>()
  private readonly getProcess: (address: string) => string | undefined

  constructor(getProcess: (address: string) => string | undefined) {
    this.getProcess = getProcess
  }

  addContainer(address: string, { network, program }: ContainerContext): void {
    if (network === undefined) return
    this.containers.set(address, { lane: toLane(network.pod), hasProgram: program.behaviour.program !== undefined })
  }

  /** Returns what a container with a program has added to its log in a step. */
  listOutput({ to }: TraceRecord, { before, after }: ActorStepSnapshots): Omit<TracedLogLine, 'step'>[] {
    const container = this.containers.get(to)
    if (!container?.hasProgram || after === undefined) return []
    const { log } = after.context as ContainerContext
    // Rotation removes the oldest lines, so the lengths cannot be compared.
    const lastSeen = (before?.context as ContainerContext | undefined)?.log.at(-1)
    const added = log.slice(log.findLastIndex((line) => line === lastSeen) + 1)
    return added.length === 0 ? [] : [{ lane: container.lane, text: added.map(({ text }) => text).join('') }]
  }

  /** @param includesAllPeers Whether calls count whose other end is not a pod, which a diagram leaves out. */
  find(record: TraceRecord, includesAllPeers: boolean): Request | undefined {
    const request = this.findMessage(record)
    if (includesAllPeers) return request ?? this.findApiMessage(record) ?? this.findExternalCall(record)
    return [request?.from, request?.to].includes(TEST_CLIENT.lane) ? undefined : request
  }

  private findApiMessage({ from, event }: TraceRecord): Request | undefined {
    if (event.type !== 'api.route' && event.type !== 'api.received') return undefined
    // The actor that sends both events runs in the program's process.
    const lane = this.findContainer(from)?.lane
    if (lane === undefined) return undefined
    if (event.type === 'api.route') {
      const { method, path } = event as typeof event & { readonly method: string; readonly path: string }
      return { from: lane, to: 'API', label: `${method} ${path.split('?')[0]}` }
    }
    const [message] = (event as InClusterResponse).messages
    if (message?.type === 'socket.reset') return { from: 'API', to: lane, label: 'connection reset' }
    return message?.type === 'http.response' ? { from: 'API', to: lane, ...describeStatus(message.status) } : undefined
  }

  /** No container receives a request to a host outside the cluster, so it is shown together with its response. */
  private findExternalCall({ to, event }: TraceRecord): Request | undefined {
    if (event.type !== 'packet.reply') return undefined
    const client = this.findContainer(to)
    const { packet, outcome } = event as PacketReply
    const { payload } = packet
    if (!client?.hasProgram || payload.kind !== 'http' || outcome.kind !== 'response') return undefined
    // The kubelet's probe is sent in the name of the container that it probes.
    if (payload.isProbe) return undefined
    const label = `${payload.method ?? 'GET'} ${payload.path}`
    return { from: client.lane, to: payload.host, label, sublabel: `HTTP ${outcome.status ?? 'response missing'}` }
  }

  private findMessage(record: TraceRecord): Request | undefined {
    const { type } = record.event
    if (type === 'call.fault') return this.findCallFault(record)
    if (type === 'packet') return this.findRequest(record, record.event as Packet)
    return type === 'packet.reply' ? this.findResponse(record, record.event as PacketReply) : undefined
  }

  private findCallFault({ to, event }: TraceRecord): Request | undefined {
    const lane = this.findContainer(to)?.lane
    if (lane === undefined) return undefined
    const { action } = (event as CallFaultEvent).fault
    // The client's lane already shows the silence.
    if (action === 'hang') return undefined
    return { from: lane, to: lane, label: `${lane}: ${CALL_FAULT_LABELS[action]}`, isFailure: true }
  }

  private findContainer(address: string) {
    return this.containers.get(this.getProcess(address) ?? '')
  }

  private findRequest({ to, effects }: TraceRecord, { client, payload }: Packet): Request | undefined {
    const [sender, receiver] = [this.findContainer(client) ?? TEST_CLIENT, this.findContainer(to)]
    if (receiver === undefined || !(sender.hasProgram || receiver.hasProgram)) return undefined
    const ends = { from: sender.lane, to: receiver.lane }
    if (payload.kind === 'segment') {
      const key = `${to} ${payload.message.socket} ${payload.sequence} ${payload.message.type}`
      if (this.segments.has(key)) return undefined
      const description = this.describeSegment(to, payload.message as SocketMessage, payload.request?.call)
      if (description !== undefined) this.segments.add(key)
      return description && { ...ends, ...description }
    }
    const isPassedOn = effects.some((effect) => 'event' in effect && (effect.event as Packet).payload === payload)
    if (payload.kind !== 'http' || payload.isProbe || isPassedOn) return undefined
    return { ...ends, label: `${payload.method ?? 'GET'} ${payload.path}` }
  }

  private describeSegment(receiver: string, message: SocketMessage, call = OTHER_PROTOCOL_CALL) {
    if (message.type === 'socket.reset') return { label: 'connection reset', isFailure: true }
    if (message.type !== 'socket.data') return undefined
    const connection = `${receiver} ${message.socket}`
    const { request, status } = HTTP_START_LINE.exec(message.bytes)?.groups ?? {}
    if (request === undefined && status === undefined && call === OTHER_PROTOCOL_CALL)
      return this.namedConnections.has(connection) ? undefined : { label: 'data' }
    this.namedConnections.add(connection)
    if (status !== undefined) return describeStatus(Number(status))
    // The sockets that a program opens have positive IDs.
    return { label: message.socket > 0 ? 'reply' : (request ?? call) }
  }

  private findResponse({ from, to }: TraceRecord, { packet, outcome }: PacketReply): Request | undefined {
    const [server, client] = [this.findContainer(from), this.findContainer(to) ?? TEST_CLIENT]
    const { payload } = packet
    const isRequest =
      payload.kind === 'connect' ? payload.peer !== undefined : payload.kind === 'http' && !payload.isProbe
    if (!isRequest || !(client.hasProgram || server?.hasProgram)) return undefined
    if (outcome.kind === 'pending' || outcome.kind === 'dns') return undefined
    const ends = { from: (server ?? client).lane, to: client.lane }
    // A note can be wider than its lane, so it names its pod.
    const prefix = ends.from === ends.to ? `${client.lane}: ` : ''
    if (outcome.kind !== 'response')
      return { ...ends, label: prefix + outcome.kind, sublabel: outcome.reason, isFailure: true }
    return server && outcome.status !== undefined ? { ...ends, ...describeStatus(outcome.status) } : undefined
  }
}

/** Lists the requests and responses in a range of time. */
export function listRequestRows(trace: ClusterTrace, isInRange: (atMs: number) => boolean): SequenceMessage[] {
  const rows = trace.requests
    .map((row) => ({ ...row, atMs: trace.getTimeMs(row.step) }))
    .filter(({ atMs }) => isInRange(atMs))
  if (rows.length <= MAX_UNFOLDED_ROWS) return rows
  return groupBy(rows, ({ from, to, label }) => `${from} ${to} ${label}`).map(([first, ...others]) =>
    others.length === 0 ? first : { ...first, label: `${first.label} ×${others.length + 1}` },
  )
}
