/** Reads from a simulation's operations when each fault was in effect. Unlike a cluster, it has no schedule. */
import type { ActorSystem, ExternalOperation, RecordedExternalOperation } from '#runtime/actor-system/actor-system'
import type { FaultPeriod, TracedFault } from '../trace/trace.ts'
import { formatOperation } from './labels.ts'

/** The targets on which an operation starts and ends a fault. A fault without targets is instantaneous. */
interface Impact {
  readonly starts?: readonly string[]
  readonly ends?: readonly string[]
}

function getImpact(operation: ExternalOperation): Impact {
  switch (operation.op) {
    case 'crash':
      return { starts: [`crash ${operation.process}`], ends: [`pause ${operation.process}`] }
    case 'spawn':
      return { ends: [`crash ${operation.address}`, `pause ${operation.address}`] }
    case 'pause':
      return { starts: [`pause ${operation.process}`] }
    case 'resume':
    case 'stop':
      return { ends: [`pause ${operation.process}`] }
    case 'powerOff':
      return { starts: [`power ${operation.host}`] }
    case 'powerOn':
      return { ends: [`power ${operation.host}`] }
    case 'partition':
    case 'heal': {
      const { op, from, to, oneWay } = operation
      const links = oneWay ? [`link ${from} ${to}`] : [`link ${from} ${to}`, `link ${to} ${from}`]
      return op === 'heal' ? { ends: links } : { starts: links }
    }
    case 'delay': {
      const links = [`delay ${operation.from} ${operation.to}`]
      return { ends: links, ...(operation.ms > 0 && { starts: links }) }
    }
    case 'reset':
      return { starts: [] }
    default:
      return {}
  }
}

export class SimulationFaultTracker {
  private operationCount = 0
  private readonly open = new Map<number, { readonly period: FaultPeriod; readonly targets: Set<string> }>()

  /** Lists the faults whose period has changed since the previous call. */
  takeChanges({ recordedOperations }: ActorSystem, step: number): TracedFault[] {
    const changes = new Map<number, FaultPeriod>()
    for (const recorded of recordedOperations.slice(this.operationCount))
      for (const [id, period] of this.apply(recorded, this.operationCount++)) changes.set(id, period)
    return [...changes].map(([id, period]) => ({ id, step, period }))
  }

  private *apply({ operation, at }: RecordedExternalOperation, index: number): Generator<[number, FaultPeriod]> {
    const { starts, ends = [] } = getImpact(operation)
    for (const { targets } of this.open.values()) for (const target of ends) targets.delete(target)
    if (starts !== undefined) {
      const period = { text: formatOperation(operation) ?? operation.op, atMs: at }
      this.open.set(index, { period, targets: new Set(starts) })
      yield [index, period]
    }
    for (const [id, { period, targets }] of this.open) {
      if (targets.size > 0) continue
      this.open.delete(id)
      yield [id, { ...period, endedAtMs: at }]
    }
  }
}

export const listSimulationFaults = (system: ActorSystem): FaultPeriod[] =>
  new SimulationFaultTracker().takeChanges(system, 0).flatMap(({ period }) => period ?? [])
