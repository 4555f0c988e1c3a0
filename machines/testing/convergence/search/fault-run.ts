/** Injects a job's faults into one run, and lists the faults that could be added to that run. */
import { findResourceByName } from '#api/schema/schema'
import type { Cluster } from '#cluster/cluster'
import type { Address } from '#runtime/contract'
import type { FaultStep } from '../fault-scenarios.ts'
import { chooseApiServerToFreeze, createFaultSteps } from './faults.ts'
import type { SystematicFault, SystematicFaultKind, WriteReference } from './types.ts'
import { type ObservedWrite, WriteObserver } from './writes.ts'

/** Covers a crashed process's restart and the expiry of its leader lease. */
const RECOVERY_MS = 30_000
/** Lets the consequences of the last write finish before a `stale-restart`. */
const AFTER_LAST_WRITE_MS = 2_000

const isSameWrite = (a: WriteReference, b: WriteReference): boolean =>
  a.controller === b.controller && a.request === b.request && a.occurrence === b.occurrence

export class FaultRun {
  readonly observer: WriteObserver
  /** The writes of the chosen controllers. */
  readonly writes: (ObservedWrite & { readonly freezable: Address | undefined })[] = []
  private readonly cluster: Cluster
  private readonly waiting: Set<SystematicFault>
  private readonly steps: { readonly atMs: number; readonly inject: FaultStep['inject'] }[] = []
  private endMs = 0

  /** @param controllers The chosen controllers, or undefined for all. */
  constructor(cluster: Cluster, faults: readonly SystematicFault[], controllers: readonly string[] | undefined) {
    this.cluster = cluster
    this.waiting = new Set(faults)
    for (const { write } of faults) this.endMs = Math.max(this.endMs, write.atMs + RECOVERY_MS)
    this.observer = new WriteObserver(cluster, (write) => {
      if (controllers?.includes(write.reference.controller) === false) return
      this.writes.push({ ...write, freezable: chooseApiServerToFreeze(cluster, write.process) })
      for (const fault of this.waiting) if (isSameWrite(fault.write, write.reference)) this.schedule(fault, write)
    })
    // A write is seen in the middle of a step, where no operation may be applied. Observers run between steps.
    cluster.addObserver(() => {
      while ((this.steps[0]?.atMs ?? Number.POSITIVE_INFINITY) <= cluster.now) this.steps.shift()?.inject(cluster)
    })
  }

  get isInjected(): boolean {
    return this.waiting.size === 0
  }

  /** The kinds of object that the chosen controllers have written, sorted. */
  get writtenKinds(): readonly string[] {
    const resources = [...new Set(this.writes.map(({ resource }) => resource))]
    return resources.flatMap((resource) => findResourceByName(this.cluster.profile, resource)?.kind ?? []).sort()
  }

  /** Advances virtual time until every fault has been injected and reverted, and its victim has recovered. */
  finishFaults(): void {
    while (this.cluster.now < this.endMs) this.cluster.run(Math.ceil(this.endMs - this.cluster.now))
  }

  /** Lists the faults at this run's writes, by kind. With `first`, lists only those that can follow it. */
  listFaults(kinds: readonly SystematicFaultKind[], durationMs: number, first?: SystematicFault): SystematicFault[] {
    const start =
      first === undefined ? 0 : this.writes.findIndex(({ reference }) => isSameWrite(reference, first.write))
    return kinds
      .flatMap((kind) => this.writes.slice(start).flatMap((write) => this.listFaultsAt(write, kind, durationMs)))
      .filter((fault) => first === undefined || canFollow(first, fault))
  }

  private listFaultsAt(
    observed: FaultRun['writes'][number],
    kind: SystematicFaultKind,
    durationMs: number,
  ): readonly SystematicFault[] {
    const { reference: write, freezable } = observed
    if (kind === 'crash' || kind === 'lost-response') return [{ kind, write }]
    if (kind !== 'stale-restart')
      return this.observer
        .listActiveReflectors(observed, durationMs)
        .map((target) => ({ kind, write, target, durationMs }))
    if (freezable === undefined) return []
    const untilEndMs = Math.ceil(this.observer.lastWriteAtMs - write.atMs) + AFTER_LAST_WRITE_MS
    const delaysMs = untilEndMs > durationMs ? [durationMs, untilEndMs] : [untilEndMs]
    return delaysMs.map((delayMs) => ({ kind, write, target: freezable, durationMs: delayMs }))
  }

  private schedule(fault: SystematicFault, write: ObservedWrite): void {
    this.waiting.delete(fault)
    for (const { afterMs, inject } of createFaultSteps(fault, write)) {
      const atMs = this.cluster.now + afterMs
      this.steps.push({ atMs, inject })
      this.cluster.clock.scheduleObservation(atMs)
      this.endMs = Math.max(this.endMs, atMs + RECOVERY_MS)
    }
    this.steps.sort((a, b) => a.atMs - b.atMs)
  }
}

/** Excludes a second frozen API server, a second hold of a held informer, and the mirror image of a pair at one write. */
function canFollow(first: SystematicFault, second: SystematicFault): boolean {
  if (first.kind === 'stale-restart' && second.kind === 'stale-restart') return false
  if (first.target === second.target && second.write.atMs <= first.write.atMs + (first.durationMs ?? 0)) return false
  return !isSameWrite(first.write, second.write) || (first.target ?? '') < (second.target ?? '')
}
