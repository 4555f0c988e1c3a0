/**
 * The proxy while a fault freezes its container. The kernel still accepts connections, but nothing is forwarded in
 * either direction and no time limit expires, so clients wait until they give up or the pause ends.
 */

import { type ActionResult, type Address, type Effect, type PeerLostEvent, setTimer } from '#actor-model/contract'
import { type FailureCause, type Packet, type PacketReply, replyToPacket } from '#protocol/packet'
import { isSegment } from '#protocol/segment'
import { type ContainerFaultChanged, LISTEN_BACKLOG } from '#protocol/workload'
import { handleUpstreamExit, handleUpstreamReply, type IngressProxy, proxyPacket } from './proxy.ts'

export type ProxyTimeout =
  | { readonly type: 'upstream.timeout'; readonly id: number }
  | { readonly type: 'request.timeout'; readonly timer: string }
  | { readonly type: 'tunnel.timeout'; readonly id: number }

interface HeldInput {
  readonly event: Packet | PacketReply | PeerLostEvent
  readonly from: Address
}
export interface PausableProxy extends IngressProxy {
  /** Why a request gets no response. Set only during a pause. */
  readonly pauseCause?: FailureCause | undefined
  readonly heldInputs?: readonly HeldInput[] | undefined
  readonly heldTimeouts?: readonly ProxyTimeout[] | undefined
}
type Result = ActionResult<PausableProxy>

export function storePause({ network }: PausableProxy, fault: ContainerFaultChanged): Partial<PausableProxy> {
  if (fault.value === undefined) return { pauseCause: undefined }
  const reason = `${network.pod} accepted the connection but does not respond because of the fault "${fault.description}"`
  return { pauseCause: { hop: 'ingress', reason, object: `Pod/${network.pod}`, faultId: fault.faultId } }
}

/** Tells a client why it waits, in case it gives up. */
export const explainPause = ({ pauseCause }: PausableProxy, packet: Packet): Effect[] =>
  pauseCause === undefined ? [] : [replyToPacket(packet, { kind: 'pending', accepted: true, ...pauseCause })]

const isRequest = ({ event }: HeldInput): boolean => event.type === 'packet' && event.payload.kind === 'http'

export function holdInput(proxy: PausableProxy, input: HeldInput): Result {
  const heldInputs = [...(proxy.heldInputs ?? []), input]
  const { event } = input
  if (event.type !== 'packet') return [{ heldInputs }, []]
  if (isRequest(input)) {
    if (heldInputs.filter(isRequest).length > LISTEN_BACKLOG) heldInputs.splice(heldInputs.findIndex(isRequest), 1)
    return [{ heldInputs }, explainPause(proxy, event)]
  }
  // The kernel completes a handshake, and answers a keep-alive probe.
  const needsProgram = isSegment(event) && event.payload.message.type !== 'tcp.probe'
  return needsProgram ? [{ heldInputs }, []] : proxyPacket(proxy, event)
}

/** Sets the timer of a held timeout again, under the key with which a response cancels it. */
function restartTimer(timeout: ProxyTimeout): Effect {
  if (timeout.type === 'request.timeout')
    return setTimer(timeout.timer, 0, { type: 'request.timeout', timer: timeout.timer })
  const { id } = timeout
  if (timeout.type === 'upstream.timeout') return setTimer(`upstream ${id}`, 0, { type: 'upstream.timeout', id })
  return setTimer(`tunnel ${id}`, 0, { type: 'tunnel.timeout', id })
}

function handleInput(proxy: IngressProxy, { event, from }: HeldInput): ActionResult<IngressProxy> {
  if (event.type === 'packet') return proxyPacket(proxy, event)
  if (event.type === 'packet.reply') return handleUpstreamReply(proxy, event, { from })
  return handleUpstreamExit(proxy, event)
}

/** Like nginx, the proxy reads its sockets before it looks at its timers, so a response cancels an expired limit. */
export function handleHeldInputs(proxy: PausableProxy): Result {
  const { heldInputs = [], heldTimeouts = [] } = proxy
  const effects: Effect[] = heldTimeouts.map(restartTimer)
  let next: PausableProxy = { ...proxy, heldInputs: undefined, heldTimeouts: undefined }
  for (const input of heldInputs) {
    const [change, added] = handleInput(next, input)
    next = { ...next, ...change }
    effects.push(...[added].flat())
  }
  return [next, effects]
}
