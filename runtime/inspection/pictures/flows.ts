/**
 * Computes the arrows that the inspector's map animates for one change or one message of a recorded run. Together they
 * are a flow, and each arrow is a leg. For example, the flow of a pod's creation goes from the controller manager
 * through the API server to etcd, and then as a watch event to the scheduler. Start with `getChangeFlow`.
 */

import { CLOUD_API_ADDRESS, CLOUD_HOST, type CloudRequest } from '#protocol/cloud'
import { EXTERNAL_SYSTEMS_HOST } from '#protocol/external-system'
import { hostActor } from '#protocol/host'
import { kubeletActor } from '#protocol/kubelet'
import type { Packet, PacketReply } from '#protocol/packet'
import { findOrigin, formatObjectKey, listChanges } from '../changes/changes.ts'
import type { Change } from '../changes/types.ts'
import { shortenAddress } from '../recording/labels.ts'
import { getBoxAddress } from '../summaries/processes.ts'
import { getActorState } from '../trace/actor-state.ts'
import { parseRevision } from '../trace/objects.ts'
import { isRecovery } from '../trace/outages.ts'
import type { ClusterTrace, TraceStep } from '../trace/trace.ts'

/** Something on the map. */
export interface Place {
  /** The address of a process, the key of a pod, or the name of a client such as `kubectl`. */
  readonly id: string
  readonly host: string
}

export interface FlowLeg {
  readonly from: Place
  readonly to: Place
  readonly kind: 'request' | 'watch'
  /** Legs with the same phase are travelled at the same time. The first is 0. */
  readonly phase: number
}

export interface Flow {
  /** The step whose actor and transitions explain the flow. */
  readonly step: number
  readonly atMs: number
  /** Where it starts. Absent for a fault without a single target. */
  readonly origin: Place | undefined
  readonly legs: readonly FlowLeg[]
  /** The key of the object, or an empty string. */
  readonly key: string
  readonly sentence: string
  /** Whether it is a fault or has failed. Neither holds for a recovery, or for a write that reports a problem. */
  readonly isFailure: boolean
}

export const KUBECTL_PLACE = 'kubectl'
export const CLIENT_PLACE = 'client'

const CLOUD_API_PLACE: Place = { id: CLOUD_API_ADDRESS, host: CLOUD_HOST }

const MAX_WATCHERS = 6
/** How far after a write its reactions are looked for. kube-proxy may wait a second before it starts a sync. */
const REACTION_WINDOW = { ms: 1_100, steps: 5_000 }
/** Messages with which a watcher acts outside the API. They are not changes, so they are drawn with their cause. */
const SIDE_EFFECTS = new Set(['rules.written', 'cloud.request'])

function locateActor(trace: ClusterTrace, id: number | undefined, step: number): Place | undefined {
  const actor = trace.actors[id ?? -1]
  if (actor === undefined) return undefined
  const { address, process, component, machine, host } = actor
  if (!trace.isCluster || machine === 'cloud-load-balancer') return { id: address, host }
  if (component === 'kubectl') return { id: KUBECTL_PLACE, host }
  if (component === 'traffic') return { id: CLIENT_PLACE, host }
  if (component === 'container') return { id: findPodKey(trace, process, step) ?? process, host }
  if (machine === 'pod-sandbox') return { id: `${component}/${host}`, host }
  return { id: getBoxAddress(actor), host }
}

export function findPodKey(trace: ClusterTrace, container: string, step: number): string | undefined {
  const id = trace.findActor(container, step)
  const { context } = getActorState(trace, id, trace.actors[id]?.firstStep ?? 0)
  const uid = (context as { podUid?: string } | undefined)?.podUid
  return trace.listObjects('pods', step).find((revision) => parseRevision(revision)?.metadata.uid === uid)?.key
}

const locateReceiver = (trace: ClusterTrace, step: number) => locateActor(trace, trace.steps[step]?.actor, step)
const locateSender = (trace: ClusterTrace, step: number) => locateActor(trace, trace.steps[step]?.sender, step)

/** Joins the places that are known, one phase after another. */
function connect(stops: readonly (Place | undefined)[], kind: FlowLeg['kind'] = 'request', firstPhase = 0): FlowLeg[] {
  const places = stops.filter((stop) => stop !== undefined).filter((stop, i, all) => stop.id !== all[i - 1]?.id)
  return places.slice(1).map((to, i) => ({ from: places[i] as Place, to, kind, phase: firstPhase + i }))
}

/** Returns the flow of a change. That of a write continues to the watchers that react to it. */
export function getChangeFlow(trace: ClusterTrace, change: Change): Flow {
  const { decisionStep, atMs, key, sentence, reason, kind, isFailure = false } = change
  const stops = listStops(trace, change)
  const requests = connect(stops)
  const store = kind === 'write' ? requests.at(-1) : undefined
  const legs = [...requests, ...(store ? listWatchLegs(trace, change, store) : [])]
  return {
    step: decisionStep,
    atMs,
    origin: stops[0],
    legs,
    key,
    sentence: reason === undefined ? sentence : `${sentence}: ${reason}`,
    isFailure: kind === 'fault' ? !isRecovery(change) && !change.isScaleDown : isFailure && kind !== 'write',
  }
}

function listStops(trace: ClusterTrace, change: Change): (Place | undefined)[] {
  const { step, decisionStep, component, host, key, revision, topic } = change
  const actor = host === '' ? { id: component, host } : locateReceiver(trace, decisionStep)
  if (revision !== undefined) return [actor, locateSender(trace, revision.cause), locateReceiver(trace, revision.cause)]
  if (topic === 'rejection') return [actor, locateReceiver(trace, step)]
  const kubelet = { id: kubeletActor.at(host), host }
  const pod = { id: key, host }
  switch (topic) {
    case 'fault':
      return [locateFault(trace, step)]
    case 'pull':
      return [kubelet, locateRuntime(trace, host)]
    case 'start':
    case 'kill':
      return [kubelet, locateRuntime(trace, host), pod]
    case 'exit':
      return [pod, locateRuntime(trace, host), kubelet]
    case 'probe':
      return [kubelet, pod]
    case 'overload':
      return [pod]
    case 'interception':
      return [locateInterceptedClient(trace, change) ?? actor]
    case 'call':
      return [actor, change.cloudCall ? CLOUD_API_PLACE : locateExternalSystem(trace, step)]
    default:
      return [actor]
  }
}

function locateFault(trace: ClusterTrace, step: number): Place | undefined {
  const { hosts: [host] = [], process } = trace.markers.find((marker) => marker.step === step)?.outage ?? {}
  return host === undefined ? undefined : { id: process ?? hostActor.at(host), host }
}

/** An interception has no actor. If a relay passed the request on, the decision step has the client. */
function locateInterceptedClient(trace: ClusterTrace, { step, decisionStep }: Change): Place | undefined {
  const client = trace.actions.find((action) => action.step === step)?.interception?.client
  return decisionStep === step ? locateActor(trace, client, step) : undefined
}

function locateRuntime(trace: ClusterTrace, host: string): Place | undefined {
  const runtime = trace.actors.find(({ machine }) => machine === 'pod-sandbox')?.component
  return runtime === undefined ? undefined : { id: `${runtime}/${host}`, host }
}

/** Locates the external system of a step: the sender of a failure, or the receiver of a call. */
function locateExternalSystem(trace: ClusterTrace, step: number): Place | undefined {
  const effects = listStepsAfter(trace, step).filter((id) => trace.steps[id]?.cause === step)
  return [locateSender(trace, step), ...effects.map((id) => locateReceiver(trace, id))].find(
    (place) => place?.host === EXTERNAL_SYSTEMS_HOST,
  )
}

function listStepsAfter(trace: ClusterTrace, step: number): number[] {
  const last = Math.min(step + REACTION_WINDOW.steps, trace.findStepAt(trace.getTimeMs(step) + REACTION_WINDOW.ms))
  return Array.from({ length: Math.max(0, last - step) }, (_, i) => step + 1 + i)
}

/** The map animates a write together with the reactions that follow within this time. */
const MAX_REACTION_MS = 1_000

const isPromptReaction = ({ component, atMs }: Change, write: Change): boolean =>
  ![write.component, 'kube-apiserver', 'kubectl'].includes(component) && atMs - write.atMs <= MAX_REACTION_MS

function listWatchLegs(trace: ClusterTrace, write: Change, store: FlowLeg): FlowLeg[] {
  const reactions = listChanges(trace)
    .filter((change) => change.cause === write.id && !change.isBackground && isPromptReaction(change, write))
    // A container watches nothing: its kubelet does.
    .filter(({ topic }) => topic !== 'start' && topic !== 'exit')
    .map(({ decisionStep }) => ({ decisionStep, effect: undefined }))
  const sideEffects = listStepsAfter(trace, write.step)
    .filter((id) => SIDE_EFFECTS.has(trace.steps[id]?.label ?? '') && findOrigin(trace, id) === write)
    .map((id) => ({ decisionStep: trace.steps[id]?.cause ?? -1, effect: id }))
  const legs = new Map<string, FlowLeg>()
  const watchers = new Set<string>()
  for (const { decisionStep, effect } of [...reactions, ...sideEffects]) {
    const watcher = locateReceiver(trace, decisionStep)
    if (watcher === undefined || (watchers.size === MAX_WATCHERS && !watchers.has(watcher.id))) continue
    watchers.add(watcher.id)
    const server = locateWatchServer(trace, decisionStep, write.step) ?? store.from
    const member =
      server.id === store.from.id ? undefined : locateWatchedMember(trace, server, decisionStep, write.step)
    const added: FlowLeg[] = [
      ...connect([member, server], 'watch', store.phase + 1),
      ...connect([server, watcher], 'watch', store.phase + 1),
      ...connect([watcher, locateReceiver(trace, effect ?? -1)], 'request', store.phase + 2),
    ]
    for (const leg of added) legs.set(`${leg.from.id} ${leg.to.id}`, leg)
  }
  return [...legs.values()]
}

/** Returns the etcd member that last sent watch events to an API server. */
function locateWatchedMember(trace: ClusterTrace, server: Place, reaction: number, write: number): Place | undefined {
  for (let step = reaction; step > write; step--)
    if (trace.steps[step]?.label === 'etcd.watchResponse' && locateReceiver(trace, step)?.id === server.id)
      return locateSender(trace, step)
  return undefined
}

/** With several API servers, a watcher may learn of a write from another one than the writer used. */
function locateWatchServer(trace: ClusterTrace, reaction: number, write: number): Place | undefined {
  for (const step of trace.walkCauses(reaction)) {
    if (step <= write) break
    if (trace.actors[trace.steps[step]?.sender ?? -1]?.component === 'kube-apiserver') return locateSender(trace, step)
  }
  return undefined
}

/** Returns the flow of one delivery. That of a packet includes its earlier hops. */
export function getMessageFlow(trace: ClusterTrace, step: number): Flow {
  const { atMs = 0, actor = -1, sender = -1, label = '' } = trace.steps[step] ?? {}
  const isPacket = trace.isCluster && (label === 'packet' || label === 'packet.reply')
  const hops = isPacket ? listPacketHops(trace, step) : [step]
  const stops = [locateSender(trace, hops[0] ?? step), ...hops.map((hop) => locateReceiver(trace, hop))]
  const legs = connect(stops)
  const from = formatActor(trace, sender, step)
  const to = formatActor(trace, actor, step) ?? trace.getDetails(step).undeliveredTo
  const marker = actor < 0 ? trace.markers.findLast((candidate) => candidate.step === step) : undefined
  const route = from === undefined || from === to ? to : `${from} → ${to}`
  const isSetback = marker?.kind === 'failure' || (marker?.kind === 'fault' && !isRecovery(marker))
  const description = trace.isCluster ? describeEvent(trace.getDetails(step).event as DescribedEvent) : {}
  return {
    step,
    atMs,
    origin: stops.find((stop) => stop !== undefined) ?? locateFault(trace, step),
    legs: sender === actor ? listSentLegs(trace, step) : legs,
    key: '',
    sentence: route === undefined ? (marker?.text.split('\n')[0] ?? label) : `${route}: ${description.label ?? label}`,
    isFailure: description.isFailure ?? isSetback,
  }
}

function formatActor(trace: ClusterTrace, id: number, step: number): string | undefined {
  const place = locateActor(trace, id, step)
  if (place === undefined) return undefined
  const isPod = trace.objects.has(place.id)
  return isPod ? formatObjectKey(trace, place.id) : shortenAddress(trace.actors[id]?.address ?? '')
}

/** A timer has no sender, so its flow shows the messages that it makes the actor send. */
function listSentLegs(trace: ClusterTrace, step: number): FlowLeg[] {
  return listStepsAfter(trace, step)
    .filter((id) => trace.steps[id]?.cause === step)
    .slice(0, MAX_WATCHERS)
    .flatMap((id) => connect([locateReceiver(trace, step), locateReceiver(trace, id)], 'request', 1))
}

function listPacketHops(trace: ClusterTrace, step: number): number[] {
  const { cause } = trace.steps[step] as TraceStep
  return trace.steps[cause]?.label === 'packet' ? [...listPacketHops(trace, cause), step] : [step]
}

/** The trace abbreviates events, so any field may be missing. */
type DescribedEvent = Partial<Packet> | Partial<PacketReply> | Partial<CloudRequest> | undefined

/** Describes the events whose type alone says little. */
function describeEvent(event: DescribedEvent): { readonly label?: string; readonly isFailure?: true } {
  if (event?.type === 'cloud.request') return { label: `${event.call ?? event.type} ${event.target ?? ''}`.trim() }
  if (event?.type === 'packet') {
    const { protocol, sourceIp, destinationIp, port, payload } = event
    const label = payload?.kind === 'dns' ? `DNS ${payload.name}` : `${protocol} to ${destinationIp}:${port}`
    return { label: `${label} from ${sourceIp}` }
  }
  const outcome = event?.type === 'packet.reply' ? event.outcome : undefined
  if (outcome === undefined) return {}
  if (outcome.kind === 'dns') return { label: 'DNS response' }
  if (outcome.kind === 'pending') return { label: 'in transit' }
  if (outcome.kind !== 'response') return { label: `${outcome.kind}: ${outcome.reason}`, isFailure: true }
  return { label: outcome.status === undefined ? 'response' : `HTTP ${outcome.status}` }
}
