/**
 * The scheduling loop of kube-scheduler. It selects a node for one pod at a time and spawns a binding cycle, which runs
 * concurrently. Two parallel regions flush the backoff queue and the unschedulable pods.
 *
 * An attempt first waits for its simulated duration and then decides in one step using the latest state. It therefore
 * does not need the upstream queue's list of in-flight events.
 */

import { contextFromInput, getMonotonicTime } from '#actor-model/contract'
import { getFeatures } from '#api/versions/features'
import { declareCauses, declareWaits, type QueuedWork } from '#protocol/causes'
import { createSchedulerContext, type SchedulerContext, type SchedulerInput } from './scheduling-cycle.ts'
import { schedulerPreemptingState } from './states/preempting.ts'
import { schedulerSetup } from './states/setup.ts'

/** A scheduling attempt is caused by whatever activated the pod. */
const SCHEDULING_QUEUE_CAUSES = declareCauses<SchedulerContext>({
  queue({ before, after, event, deltas }) {
    if (event.type !== 'cache.changed') return []
    const activated: QueuedWork[] = []
    after.queue.pods.differences(before.queue.pods, (key) => {
      const subQueue = before.queue.pods.get(key)?.subQueue
      const wasWaiting = subQueue === undefined || subQueue === 'unschedulable' || subQueue === 'gated'
      if (wasWaiting && after.queue.pods.get(key)?.subQueue !== subQueue)
        activated.push({ key, delta: deltas.findLast((delta) => delta.key === key) })
    })
    return activated
  },
  step: ({ before, after, self, from }) =>
    from === self && before.attempt !== after.attempt ? { queued: before.attempt?.key } : undefined,
})

export const schedulerMachine = schedulerSetup.createMachine({
  id: 'scheduler',
  description: 'Takes one pod at a time from its queue through filtering, scoring and, if no node fits, preemption.',
  context: contextFromInput((input: SchedulerInput, delivery) =>
    createSchedulerContext(input, getMonotonicTime(delivery), getFeatures(delivery)),
  ),
  type: 'parallel',
  on: {
    'cache.changed': { actions: 'apply informer changes' },
    'binding.finished': { actions: 'handle binding result' },
    'volumes.request': { actions: 'respond with volume status' },
  },
  states: {
    loop: {
      initial: 'waitingForCaches',
      states: {
        waitingForCaches: { always: { guard: 'informer caches synced', target: 'idle' } },
        idle: { entry: 'clear scheduling attempt', always: { guard: 'active queue has pods', target: 'scheduling' } },
        scheduling: {
          initial: 'attempting',
          states: {
            attempting: {
              description: 'Pops the next active pod and waits for the simulated duration of the scheduling algorithm.',
              entry: 'pop next pod',
              after: {
                'scheduling algorithm duration': [
                  {
                    guard: 'the pod is being deleted',
                    target: '#scheduler.loop.idle',
                    actions: ['emit event for terminating pod', 'remove pod from queue'],
                  },
                  { guard: 'the pod still needs a node', target: 'snapshotting' },
                  {
                    target: '#scheduler.loop.idle',
                    actions: 'remove pod from queue',
                    description: 'The pod was deleted or bound by another client.',
                  },
                ],
              },
            },
            snapshotting: {
              entry: 'snapshot scheduler cache',
              always: [
                { guard: 'there are no nodes', target: 'failed', actions: 'record no nodes available' },
                { target: 'preFiltering' },
              ],
            },
            preFiltering: {
              description: 'PreFilter plugins compute their state, restrict the candidate nodes or reject the pod.',
              entry: 'run the PreFilter plugins',
              always: [
                { guard: 'a plugin failed', target: 'failed' },
                { guard: 'PreFilter rejected the pod', target: 'preempting' },
                { target: 'filtering' },
              ],
            },
            filtering: {
              description:
                'Tries the nominated node first, then continues from where the last attempt stopped until enough nodes are feasible.',
              entry: 'find feasible nodes',
              always: [
                { guard: 'a plugin failed', target: 'failed' },
                { guard: 'filter extenders apply', target: 'filteringWithExtenders' },
                { guard: 'no feasible node', target: 'preempting' },
                { guard: 'exactly one feasible node', target: 'reserving', actions: 'select only feasible node' },
                { target: 'scoring' },
              ],
            },
            filteringWithExtenders: {
              description: 'Calls the extenders in sequence to filter the feasible nodes.',
              entry: 'call filter extenders',
              on: {
                'extenders.finished': { target: 'checkingExtenderResult', actions: 'apply extender filter result' },
              },
            },
            checkingExtenderResult: {
              always: [
                { guard: 'an extender failed', target: 'failed' },
                { guard: 'extender rejected nominated node', target: 'filtering', actions: 'retry with all nodes' },
                { guard: 'no feasible node', target: 'preempting' },
                { guard: 'exactly one feasible node', target: 'reserving', actions: 'select only feasible node' },
                { target: 'scoring' },
              ],
            },
            preempting: schedulerPreemptingState,
            scoring: {
              description: 'Each plugin scores the feasible nodes from 0 to 100. The highest weighted sum wins.',
              // Only an extender makes this state wait, and few clusters have one.
              meta: { transient: true },
              initial: 'deciding',
              states: {
                deciding: {
                  always: [
                    { guard: 'prioritize extenders apply', target: 'callingExtenders' },
                    { target: 'selectingHost' },
                  ],
                },
                callingExtenders: {
                  description: 'Adds the extender scores to the totals. Extender errors are ignored.',
                  entry: 'call prioritize extenders',
                  on: { 'extenders.finished': { target: 'selectingHost', actions: 'apply extender scores' } },
                },
                selectingHost: {
                  entry: 'select highest-scoring node',
                  always: [
                    { guard: 'a plugin failed', target: '#scheduler.loop.scheduling.failed' },
                    { target: '#scheduler.loop.scheduling.reserving' },
                  ],
                },
              },
            },
            reserving: {
              description: 'Assumes the pod on its node in the cache before the binding is sent to the API server.',
              entry: 'assume the pod on its node',
              always: 'permitting',
            },
            permitting: {
              description: 'Custom Permit plugins may reject the pod or make it wait; the default profile has none.',
              meta: { transient: true },
              initial: 'deciding',
              states: {
                deciding: {
                  always: [
                    { guard: 'Permit plugin rejected the pod', target: 'rejected' },
                    { guard: 'Permit plugins remain', target: 'callingPermitPlugin' },
                    { target: '#scheduler.loop.scheduling.startingBindingCycle' },
                  ],
                },
                callingPermitPlugin: {
                  entry: 'call next Permit plugin',
                  on: {
                    'permit.response': { target: 'deciding', actions: 'record Permit response' },
                    'call.lost': { target: 'deciding', actions: 'record Permit connection error' },
                  },
                  after: { 'request timeout': { target: 'deciding', actions: 'record Permit request timeout' } },
                },
                rejected: { entry: 'unreserve pod', always: '#scheduler.loop.scheduling.failed' },
              },
            },
            startingBindingCycle: {
              description: 'The pod is bound asynchronously, while the loop goes on to the next one.',
              entry: 'start the binding cycle',
              always: '#scheduler.loop.idle',
            },
            failed: {
              description:
                'Requeues the pod to wait for its victims to terminate, another cluster event or its backoff.',
              entry: 'requeue pod',
              always: [
                { guard: 'pod status needs update', target: 'reportingFailure' },
                { target: '#scheduler.loop.idle', description: 'The pod status already reports this failure.' },
              ],
            },
            reportingFailure: {
              description: 'Blocks the loop until the PodScheduled=False condition is written, as upstream does.',
              initial: 'waitingForRateLimiter',
              states: {
                waitingForRateLimiter: { after: { 'client rate limit': 'patchingStatus' } },
                patchingStatus: {
                  entry: 'set PodScheduled condition',
                  on: { 'api.response': '#scheduler.loop.idle', 'call.lost': '#scheduler.loop.idle' },
                  after: { 'request timeout': '#scheduler.loop.idle' },
                },
              },
            },
          },
        },
      },
    },
    backOffQueue: {
      initial: 'empty',
      states: {
        empty: { always: { guard: 'backoff queue has pods', target: 'waitingToFlush' } },
        waitingToFlush: {
          description: 'Once per second, activates the pods whose backoff has expired.',
          after: { 'backoff queue flush interval': { target: 'empty', actions: 'flush backoff queue' } },
        },
      },
    },
    unschedulablePods: {
      initial: 'empty',
      states: {
        empty: { always: { guard: 'a pod is unschedulable', target: 'waitingToFlush' } },
        waitingToFlush: {
          description: 'Every 30 s, requeues the pods that have been unschedulable for more than 5 min.',
          after: { 'flush of unschedulable pods': { target: 'empty', actions: 'flush the unschedulable pods' } },
        },
      },
    },
  },
  meta: {
    ...declareWaits({
      'scheduling algorithm duration': "the scheduler's search for a node",
      'client rate limit': "the scheduler's rate limit",
      'backoff queue flush interval': "the scheduler's back-off",
      'flush of unschedulable pods': "the scheduler's periodic retry of unschedulable pods",
    }),
    ...SCHEDULING_QUEUE_CAUSES,
    slide: {
      title: 'The scheduling cycle of kube-scheduler',
      states: {
        idle: 'Queue: highest priority first',
        filtering: 'Filter: which nodes can run the pod?',
        scoring: 'Score: pick the best node',
        preempting: 'Preempt: evict pods of lower priority, if that helps',
        reserving: 'Reserve: assume the pod is on the node',
        permitting: 'Permit: plugins may delay the binding',
        startingBindingCycle: 'Bind: set nodeName, in the background',
      },
      owns: {
        idle: ['reportingFailure'],
        filtering: [
          'attempting',
          'snapshotting',
          'preFiltering',
          'filteringWithExtenders',
          'loop.scheduling.checkingExtenderResult',
        ],
      },
      optional: ['startingBindingCycle'],
      arrows: {
        'idle > filtering': 'next pod',
        'filtering > scoring': 'several',
        'filtering > reserving': 'one',
        'filtering > preempting': 'none',
        'preempting > idle': 'the pod stays Pending',
        'scoring > reserving > permitting > startingBindingCycle': '',
        'startingBindingCycle > idle': 'done with this pod',
      },
      sidePaths: ['waitingForCaches'],
    },
  },
})
