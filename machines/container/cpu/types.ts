/** The messages of the `cpu-scheduler` machine. */

import { defineActor } from '#actor-model/contract'
import type { SimulationGapOccurrence } from '#api/assumptions/assumption'

/** The CPU settings of a container's cgroup. A limit of 0 means no limit. */
export interface CpuSettings {
  /** For explanations, such as `container app of Pod default/web`. */
  readonly name: string
  readonly podUid: string
  /** What the container asks for at all times, besides its requests. */
  readonly steadyMillis: number
  readonly requestMillis: number
  readonly limitMillis: number
  /** The pod-level limit, which the containers of the pod share. */
  readonly podLimitMillis: number
  readonly isSingleThreaded: boolean
  readonly isPaused: boolean
}

/** Creates the queue of a container, or changes its settings. */
export interface CpuConfigure {
  readonly type: 'cpu.configure'
  readonly containerId: string
  readonly settings: CpuSettings
  /** Where the container is declared, for assumptions. */
  readonly origin?: Pick<SimulationGapOccurrence, 'object' | 'field'> | undefined
}

/** Queues work. The sender gets `cpu.done` with the same `id`, unless the container exits first. */
export interface CpuEnqueue {
  readonly type: 'cpu.enqueue'
  readonly containerId: string
  readonly id: number
  /** With 0, the sender only waits for its turn. */
  readonly cpuMs: number
}

export interface CpuDone {
  readonly type: 'cpu.done'
  readonly id: number
}

/** Tells a container that it has become overloaded or, without a `reason`, that its queue is empty again. */
export interface CpuOverloadChanged {
  readonly type: 'cpu.overloadChanged'
  readonly reason: string | undefined
}

/** Tells a container and its program what slows their requests, if anything. It precedes the `cpu.done` of such a request. */
export interface CpuSlowdownChanged {
  readonly type: 'cpu.slowdownChanged'
  readonly slowdown: string | undefined
}

export interface CpuSchedulerProtocol {
  readonly machine: 'cpu-scheduler'
  readonly input: { readonly cores: number }
  readonly events: CpuConfigure | CpuEnqueue | { readonly type: 'cpu.remove'; readonly containerId: string }
}
export const cpuSchedulerActor = defineActor<CpuSchedulerProtocol>('cpu-scheduler')

/** The topic of the notes about the nodes on which requests cost CPU, whose keys are their names. */
export const REQUEST_CPU_TOPIC = 'cpu-queue'

/** The topic of the notes about the pods in which a request has waited for CPU, whose keys are their UIDs. */
export const SLOWED_POD_TOPIC = 'slowed-pod'
