/**
 * The CPU time of a program's requests. It blocks the event loop: the program gets a request when its work is done, and
 * the probes, timers, signals and data that have arrived meanwhile only after that.
 */

import { getAddressHost, send } from '#actor-model/contract'
import type { SocketId } from '#protocol/program'
import { noteIgnoredCosts } from '#protocol/request-costs'
import { cpuSchedulerActor } from '../cpu/types.ts'
import { assumeNoRequestCpu } from '../usage.ts'
import type { ProcessStep } from './types.ts'

/** Queues the work of the request that becomes the next input. */
export function queueRequestWork({ context, inputs, effects }: ProcessStep, socket: SocketId): void {
  const { requestCpuMs: cpuMs, containerId } = context
  effects.push(...noteIgnoredCosts(context.costs, 'program call', 'requestTime'))
  if (cpuMs === undefined) effects.push(...assumeNoRequestCpu(context.origin))
  if (!cpuMs) return
  inputs.push({ type: 'work' })
  const scheduler = cpuSchedulerActor.at(getAddressHost(context.container))
  effects.push(send(scheduler, { type: 'cpu.enqueue', containerId, id: socket, cpuMs }))
}

/** Reports a connection in another protocol than HTTP/1, in whose bytes no requests are recognized. */
export function reportUncountedRequests({ context, effects, report }: ProcessStep): void {
  effects.push(...noteIgnoredCosts(context.costs, 'program call'))
  if (context.requestCpuMs === undefined) effects.push(...assumeNoRequestCpu(context.origin))
  else if (context.requestCpuMs > 0)
    report.assumptions.push({ feature: 'program-cpu', detail: 'a connection without HTTP/1' })
}

/** A program has one thread, so its work ends in the order in which it was queued. */
export function removeOldestWork({ inputs }: ProcessStep): void {
  inputs.splice(
    inputs.findIndex(({ type }) => type === 'work'),
    1,
  )
}

export const countQueuedWork = ({ inputs }: ProcessStep): number => inputs.filter(({ type }) => type === 'work').length
