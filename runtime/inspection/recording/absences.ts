/**
 * Finds the fault that explains a missing message, such as a heartbeat. Something that did not happen has no recorded
 * cause, so `AbsenceTracker` keeps the periods of partitions, pauses, crashes and the like while a run is traced. For
 * example, when a node's Lease expires, `explainExpiry` returns the partition between its kubelet and the API server.
 *
 * Each result is the number of a step in the trace, or -1 if the cause is unknown.
 */

import { type Address, getAddressHost } from '#actor-model/contract'
import type { Cause, Heartbeat, LeaseTerm } from '#protocol/causes'
import type { ExternalOperation } from '#runtime/actor-system/actor-system'

/** Something that keeps messages from being sent or from arriving. */
interface Disruption {
  /** The step that caused the disruption. */
  readonly step: number
  /** The step at which the disruption ended, or Infinity while it lasts. */
  endStep: number
  /** How long it holds up a message, in milliseconds. */
  readonly delayMs: number
}

/** The actor that renews a Lease. */
export interface HeartbeatSender extends Heartbeat {
  readonly process: Address
  /** The disruptions that affected the sender's requests, each with the last step at which that happened. */
  readonly encounters: Map<Disruption, number>
}

const toLinkKey = (from: string, to: string): string => `${from}>${to}`
const toTermKey = ({ lease, holder }: LeaseTerm): string => `${lease} ${holder}`
const sortByStep = (disruptions: Disruption[]): Disruption[] => disruptions.sort((a, b) => a.step - b.step)
const isActive = ({ endStep }: Disruption): boolean => endStep === Infinity

export class AbsenceTracker {
  /** By kind and place, such as `pause etcd/cp-1` or `partition node-1>cp-1`, oldest first. */
  private readonly disruptions = new Map<string, Disruption[]>()
  private readonly senders = new Map<string, HeartbeatSender>()
  /** The skew of each host's clock, and the last step that set the clock back, or -1. */
  private readonly clocks = new Map<string, { readonly skewMs: number; readonly setbackStep: number }>()

  addFault(operation: ExternalOperation, step: number): void {
    switch (operation.op) {
      case 'partition':
      case 'heal': {
        const { op, from, to, oneWay } = operation
        for (const link of oneWay ? [toLinkKey(from, to)] : [toLinkKey(from, to), toLinkKey(to, from)])
          this.set(`partition ${link}`, step, op === 'heal' ? 0 : Infinity)
        return
      }
      case 'pause':
      case 'resume':
        return this.set(`pause ${operation.process}`, step, operation.op === 'pause' ? Infinity : 0)
      case 'delay':
        return this.set(`delay ${toLinkKey(operation.from, operation.to)}`, step, operation.ms)
      case 'slowDisk':
        return this.set(`slow disk ${operation.host}`, step, operation.ms)
      case 'skew': {
        const { skewMs = 0, setbackStep = -1 } = this.clocks.get(operation.host) ?? {}
        this.clocks.set(operation.host, {
          skewMs: operation.ms,
          setbackStep: operation.ms < skewMs ? step : setbackStep,
        })
        return
      }
      case 'fillDisk':
      case 'freeDisk':
        return this.set(`full disk ${operation.host}`, step, operation.op === 'fillDisk' ? Infinity : 0)
    }
  }

  /** Notes that etcd has begun or ceased to refuse writes. */
  setEtcdAlarm(isActiveNow: boolean, step: number): void {
    this.set('etcd alarm', step, isActiveNow ? Infinity : 0)
  }

  /** Notes that a process has ended or started in a step. */
  setRunning(process: Address, isRunning: boolean, step: number): void {
    this.set(`pause ${process}`, step, 0)
    this.set(`down ${process}`, step, isRunning ? 0 : Infinity)
  }

  addSender(heartbeat: Heartbeat, process: Address): HeartbeatSender {
    const key = toTermKey(heartbeat)
    const sender = { ...heartbeat, process, encounters: this.senders.get(key)?.encounters ?? new Map() }
    this.senders.set(key, sender)
    return sender
  }

  /** Records the active disruptions on one hop of a heartbeat request, from one process to the next. */
  addHop(sender: HeartbeatSender, from: Address, to: Address, step: number): void {
    const disruptions = [...this.listOutages(to), ...this.listLinkFaults(from, to), ...this.listDiskFaults(to)]
    for (const disruption of disruptions) if (isActive(disruption)) sender.encounters.set(disruption, step)
  }

  /** Notes that a request of a heartbeat was intercepted, or waits for a server, because of the step `cause`. */
  addSetback({ encounters }: HeartbeatSender, cause: number, step: number): void {
    if (cause >= 0) encounters.set({ step: cause, endStep: Infinity, delayMs: Infinity }, step)
  }

  findFullDisk(host: string): number | undefined {
    return this.list(`full disk ${host}`).find(isActive)?.step
  }

  /** Finds what last set back the clock of a Lease's holder. That may be the end of a skew. */
  findClockSetback(term: LeaseTerm): number {
    const process = this.senders.get(toTermKey(term))?.process
    if (process === undefined) return -1
    return this.clocks.get(getAddressHost(process))?.setbackStep ?? -1
  }

  /** Finds the start of a process's outage or, if that is over, its end. */
  findLastOutageStep(process: Address): number {
    const outages = this.listOutages(process)
    return outages.find(isActive)?.step ?? Math.max(-1, ...outages.map(({ endStep }) => endStep))
  }

  /** Finds what has kept a holder from renewing its Lease since the step of its last renewal. */
  explainExpiry(term: LeaseTerm, renewalStep: number): number {
    const sender = this.senders.get(toTermKey(term))
    if (sender === undefined) return -1
    const { process, apiserver, encounters, timeoutMs, survivesRestart } = sender
    const direct = [
      ...this.listOutages(process),
      ...this.listLinkFaults(process, apiserver),
      ...this.list('etcd alarm'),
    ]
    const met = [...encounters].flatMap(([disruption, step]) => (step > renewalStep ? disruption : []))
    const disruptions = sortByStep(
      [...direct, ...met].filter(({ endStep, delayMs }) => endStep > renewalStep && delayMs >= timeoutMs),
    )
    const fatal = survivesRestart ? [] : this.list(`down ${process}`)
    return (disruptions.find((each) => isActive(each) || fatal.includes(each)) ?? disruptions.at(-1))?.step ?? -1
  }

  /** Finds what has kept one of the peers from being heard since the step of its last message. */
  explainSilence(
    self: Address,
    { peers, timeoutMs }: NonNullable<Cause['silent']>,
    lastHeard: ReadonlyMap<Address, number>,
  ): number {
    const disruptions = peers.flatMap((peer) =>
      [...this.listOutages(peer), ...this.listLinkFaults(peer, self), ...this.listDiskFaults(peer)].filter(
        ({ endStep, delayMs }) => endStep > (lastHeard.get(peer) ?? -1) && delayMs >= timeoutMs,
      ),
    )
    return sortByStep(disruptions)[0]?.step ?? -1
  }

  private list(key: string): readonly Disruption[] {
    return this.disruptions.get(key) ?? []
  }

  private listOutages(process: Address): Disruption[] {
    return [...this.list(`down ${process}`), ...this.list(`pause ${process}`)]
  }

  /** Both directions count, because a request needs a connection and a response. */
  private listLinkFaults(a: Address, b: Address): Disruption[] {
    const [hostA, hostB] = [getAddressHost(a), getAddressHost(b)]
    const links = [toLinkKey(hostA, hostB), toLinkKey(hostB, hostA)]
    return links.flatMap((link) => [...this.list(`partition ${link}`), ...this.list(`delay ${link}`)])
  }

  private listDiskFaults(process: Address): readonly Disruption[] {
    return this.list(`slow disk ${getAddressHost(process)}`)
  }

  /** Starts, replaces or, with a delay of 0, removes a disruption. */
  private set(key: string, step: number, delayMs: number): void {
    const current = this.list(key).find(isActive)
    if (current?.delayMs === delayMs) return
    if (current !== undefined) current.endStep = step
    if (delayMs > 0) this.disruptions.set(key, [...this.list(key), { step, endStep: Infinity, delayMs }])
  }
}
