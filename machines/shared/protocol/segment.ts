/** The segments of an open TCP connection. They go directly from end to end, where partitions and faults still apply. */
import { type Address, type Effect, send } from '#actor-model/contract'
import { createPacket, type Packet, type PacketPayload, type SocketPeer } from './packet.ts'

export type Segment = Packet & { readonly payload: Extract<PacketPayload, { kind: 'segment' }> }
/** The sequence number of `tcp.ack` is that of the next segment that its sender expects. */
type SegmentContent = Pick<Segment['payload'], 'sequence' | 'request' | 'faultId'> & {
  readonly message: { readonly type: string }
}

/** The sequence number of a segment that takes effect at once, and is never sent again. */
export const UNORDERED = -1

export const isSegment = (packet: Packet): packet is Segment => packet.payload.kind === 'segment'

/** Like a request, a segment has the address of the connection's client as its source, whichever side sends it. */
export function createSegment(from: Omit<SocketPeer, 'port'>, to: SocketPeer, content: SegmentContent): Packet {
  const [client, server] = from.socket < 0 ? [to, from] : [from, to]
  const header = { protocol: 'TCP', sourceIp: client.ip, destinationIp: server.ip, port: to.port } as const
  const message = { ...content.message, socket: to.socket }
  const packet = createPacket(from.process, 0, header, { ...content, kind: 'segment', to: to.process, message })
  return { ...packet, connection: from.socket }
}

export function answerSegment(segment: Segment, type: 'tcp.ack' | 'socket.reset', sequence = UNORDERED): Effect {
  const to: Address = segment.client
  const message = { type, socket: segment.connection }
  const answer = createPacket(segment.payload.to, 0, segment, { kind: 'segment', to, sequence, message })
  return send(to, { ...answer, connection: segment.payload.message.socket })
}

/** Answers for a socket that has been closed. It still acknowledges the peer's end, as in the state TIME-WAIT. */
export function answerForClosedSocket(segment: Segment): Effect[] {
  const { message, sequence } = segment.payload
  if (message.type === 'socket.data' || message.type === 'tcp.probe') return [answerSegment(segment, 'socket.reset')]
  if (message.type === 'tcp.ack' || sequence === UNORDERED) return []
  return [answerSegment(segment, 'tcp.ack', sequence + 1)]
}
