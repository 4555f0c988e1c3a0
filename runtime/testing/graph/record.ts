/** Records the input and events that the actors of a cluster receive. */
import type { EventObject } from 'xstate'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { MachineLogic } from '#runtime/actor-system/engines/logic'
import type { ActorStepSnapshots, TraceRecord, TraceSink } from '#runtime/actor-system/observation/trace'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { ModelEvent, Stimulus } from './step.ts'

/**
 * A function that drives a simulated cluster, so that `createMachineModel` can record realistic input and events from
 * it. The function must be deterministic, and is executed at most once.
 */
export interface SampleRun {
  /** The options for `createCluster`. */
  readonly options?: Parameters<typeof createCluster>[0]
  /** Acts on the cluster. Everything from power-on is recorded, except what happens in copies from `fork()`. */
  readonly run: (cluster: Cluster) => void
}

export interface RunSamples {
  /**
   * Event histories by machine config. A history is kept if it reached a transition in fewer events than earlier ones.
   */
  readonly histories: ReadonlyMap<object, ReadonlySet<readonly Stimulus[]>>
  /** One error response of each kind, whichever machine received it. */
  readonly failures: ReadonlyMap<string, EventObject>
}

const MAX_HISTORY_LENGTH = 2_000
const samplesByRun = new WeakMap<SampleRun, RunSamples>()

/** Executes a run, unless its samples are cached. */
export function recordSamples(run: SampleRun): RunSamples {
  const cached = samplesByRun.get(run)
  if (cached !== undefined) return cached
  const histories = new Map<object, Set<readonly Stimulus[]>>()
  const failures = new Map<string, EventObject>()
  const historiesByAddress = new Map<string, Stimulus[]>()
  const earliest = new Map<object | string, number>()
  const createSink =
    (system: ActorSystem): TraceSink =>
    (record, snapshots) => {
      const { to, machine, event, before } = record
      if (before === undefined) historiesByAddress.set(to, [])
      const history = historiesByAddress.get(to)
      if (history === undefined || history.length > MAX_HISTORY_LENGTH || record.crash !== undefined) return
      history.push(toStimulus(record, snapshots))
      const { type, code } = event as ModelEvent
      if (snapshots.delivery?.kind === 'respond' && (type.endsWith('.failed') || Number(code) >= 400))
        failures.set(`${type} ${code}`, event)
      for (const goal of [machine, ...(snapshots.transitions ?? [])]) {
        if ((earliest.get(goal) ?? Infinity) <= history.length) continue
        earliest.set(goal, history.length)
        const { config } = system.machine(machine) as MachineLogic['machine']
        histories.set(config, (histories.get(config) ?? new Set<readonly Stimulus[]>()).add(history))
      }
    }
  run.run(createCluster(run.options, undefined, (system) => system.observers.trace.subscribe(createSink(system))))
  samplesByRun.set(run, { histories, failures })
  return { histories, failures }
}

function toStimulus({ event }: TraceRecord, { delivery, metadata }: ActorStepSnapshots): Stimulus {
  const { kind, key, channel } = delivery ?? {}
  const localCause = kind === 'timer' || kind === 'synced' ? `${kind}:${key}` : undefined
  return {
    event,
    delivery: metadata,
    cause: kind === 'respond' || kind === 'push' ? `channel:${channel}` : localCause,
    staysOpen: kind === 'push',
  }
}
