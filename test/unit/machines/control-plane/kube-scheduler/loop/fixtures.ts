/** Helpers that start and inspect the scheduler machine in tests. */
import type { BindingCycleInput } from '#machines/control-plane/kube-scheduler/binding/types'
import { schedulerMachine } from '#machines/control-plane/kube-scheduler/scheduler'
import { createInitialSyncEvents } from '#test/support/fixtures/scheduler'
import { startMachine } from '#test/support/machine-harness'

export const START_TIME_MS = 86_400_000
const schedulerInput = {
  apiserver: 'kube-apiserver/cp',
  user: { name: 'system:kube-scheduler', groups: [] },
  recorder: 'event-recorder/cp/kube-scheduler',
}
export const startScheduler = (overrides: object = {}) =>
  startMachine(schedulerMachine, { ...schedulerInput, ...overrides }, 'scheduler/cp')
export type SchedulerHarness = ReturnType<typeof startScheduler>

/** Starts a scheduler whose caches contain these objects. The first pending pod is already in flight. */
export function startSyncedScheduler(
  nodes: readonly object[],
  pods: readonly object[],
  overrides: object = {},
  others: Readonly<Record<string, readonly object[]>> = {},
): SchedulerHarness {
  return createInitialSyncEvents({ nodes, pods, ...others }).reduce(
    (actor, event) => actor.on(event),
    startScheduler(overrides),
  )
}
/** Returns the state of the named parallel region. */
export const getRegionState = ({ state }: SchedulerHarness, name: string) =>
  state.split(', ').find((part) => part.startsWith(name))
export const getLoopState = (actor: SchedulerHarness) => getRegionState(actor, 'loop')
export const OVERSIZED_POD = { spec: { containers: [{ name: 'main', resources: { requests: { cpu: '9' } } }] } }
export const getEventMessages = (actor: SchedulerHarness) =>
  actor.effectsOfType('send').map(({ event }) => (event as unknown as { message: string }).message)
export const getBindingCycleInput = (actor: SchedulerHarness) =>
  actor.effectsOfType('spawn')[0]?.input as BindingCycleInput
export const makeApiResponse = (code: number) => ({ type: 'api.response', code })
export const CALL_LOST_EVENT = { type: 'call.lost', channel: 'condition', reason: 'reset' }

export const LARGE_NODE = { status: { allocatable: { cpu: '16', memory: '8Gi', pods: '110' } } } as object
