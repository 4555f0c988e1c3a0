/** The XState setup of the scheduler machine: its delays, guards and actions. */
import { setup } from 'xstate'
import { getMonotonicTime, periodic, withCreateStateConfig } from '#actor-model/contract'
import { REQUEST_TIMEOUT_MS } from '#client/requests'
import { LONG_HEARTBEAT_ROUND_MS } from '#protocol/heartbeats'
import { numFeasibleNodesToFind } from '../framework/sampling.ts'
import { getNextUnschedulableFlushTime } from '../queue/queue.ts'
import { reserveRateLimitToken } from '../rate-limiter.ts'
import { type SchedulerContext, type SchedulerInput, type SchedulingAttempt } from '../scheduling-cycle.ts'
import { schedulerActions } from './actions.ts'
import { delay, type SchedulerMachineEvent } from './events.ts'
import { schedulerGuards } from './guards.ts'

/** The simulated duration of a scheduling attempt, fitted to recordings of kube-scheduler with 100 to 5,000 nodes. */
const ATTEMPT_BASE_MS = 0.3
const ATTEMPT_PER_NODE_MS = 0.0013
const BACKOFF_FLUSH_INTERVAL_MS = 1_000
const UNSCHEDULABLE_FLUSH_INTERVAL_MS = 30_000

/** A flush makes up for a missed cluster event. If pods are still unschedulable just after one, the next finds nothing new. */
const getFlushIdleTimeMs = (
  { queue: { flushedAt = -Infinity } }: SchedulerContext,
  at: number,
  skewMs: number,
): number => (getMonotonicTime({ at, skewMs }) - flushedAt < UNSCHEDULABLE_FLUSH_INTERVAL_MS ? Infinity : 0)

/** @internal */
export const schedulerSetup = withCreateStateConfig(
  setup({
    types: { context: {} as SchedulerContext, events: {} as SchedulerMachineEvent, input: {} as SchedulerInput },
    delays: {
      'scheduling algorithm duration': delay(({ cache, attempt }) => {
        const { percentageOfNodesToScore } = (attempt as SchedulingAttempt).profile
        const nodes = numFeasibleNodesToFind(cache.order.positions.size, percentageOfNodesToScore)
        return ATTEMPT_BASE_MS + ATTEMPT_PER_NODE_MS * nodes
      }),
      'client rate limit': delay(({ client }, _, clock) => reserveRateLimitToken(client, clock)[0]),
      'request timeout': REQUEST_TIMEOUT_MS,
      'backoff queue flush interval': delay(({ startedAt }, _, clock) =>
        getMsUntilNextTick(startedAt, getMonotonicTime(clock), BACKOFF_FLUSH_INTERVAL_MS),
      ),
      'flush of unschedulable pods': periodic(
        delay(({ startedAt, queue }, _, clock) => {
          const at = getMonotonicTime(clock)
          const due = Math.max(at, getNextUnschedulableFlushTime(queue) ?? at)
          return due - at + getMsUntilNextTick(startedAt, due, UNSCHEDULABLE_FLUSH_INTERVAL_MS)
        }),
        { round: LONG_HEARTBEAT_ROUND_MS, idleFor: getFlushIdleTimeMs },
      ),
    },
    guards: schedulerGuards,
    actions: schedulerActions,
  }),
)

/** Returns the time until the next periodic tick since `startedAt`, which is always greater than 0. */
const getMsUntilNextTick = (startedAt: number, at: number, intervalMs: number): number =>
  intervalMs - ((((at - startedAt) % intervalMs) + intervalMs) % intervalMs)
