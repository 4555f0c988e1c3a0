import { describe, expect, test } from 'vitest'
import { EMPTY_SCHEDULER_CACHE } from '#machines/control-plane/kube-scheduler/cache/cache'
import {
  handleInformerChanges,
  type SchedulerHandlerState,
} from '#machines/control-plane/kube-scheduler/event-handlers'
import {
  addUnschedulablePod,
  EMPTY_SCHEDULING_QUEUE,
  popNextPod,
} from '#machines/control-plane/kube-scheduler/queue/queue'
import { createChangeEvent, createListEvent, makeNode, makePodWithRequests } from '#test/support/fixtures/scheduler'

const options = { profiles: [{ schedulerName: 'default-scheduler' }], at: 2_000 }
const applyEvents = (state: SchedulerHandlerState, ...events: readonly ReturnType<typeof createChangeEvent>[]) =>
  events.reduce((next, event) => handleInformerChanges(next, event, options), state)
const emptyState: SchedulerHandlerState = { cache: EMPTY_SCHEDULER_CACHE, queue: EMPTY_SCHEDULING_QUEUE }
const getSubQueue = ({ queue }: SchedulerHandlerState) => queue.pods.get('default/web')?.subQueue
/** Returns a state with one pod that the given plugin rejected. */
function stateWithRejectedPod(plugin: string, spec: object = {}): SchedulerHandlerState {
  const { cache, queue } = applyEvents(
    emptyState,
    createChangeEvent('nodes', undefined, makeNode('a')),
    createChangeEvent('pods', undefined, makePodWithRequests('web', { spec } as object)),
  )
  return { cache, queue: addUnschedulablePod(popNextPod(queue)?.[1] ?? queue, 'default/web', [plugin], 0) }
}
const boundPod = (name: string, overrides: object = {}) =>
  makePodWithRequests(name, { ...overrides, spec: { nodeName: 'a' } } as object)

describe('informer event handlers', () => {
  test('queue unscheduled pods and cache bound pods', () => {
    const state = applyEvents(emptyState, createListEvent('pods', [makePodWithRequests('web'), boundPod('other')]))
    expect([state.queue.active.values(), state.cache.podStates.keys()]).toEqual([['default/web'], ['default/other']])
    const bound = applyEvents(state, createChangeEvent('pods', makePodWithRequests('web'), boundPod('web')))
    expect([bound.queue.pods.size, bound.cache.podStates.size]).toEqual([0, 2])
    expect(applyEvents(bound, createChangeEvent('pods', boundPod('web'), undefined)).cache.podStates.size).toBe(1)
  })
  test('treat a changed UID as a different pod', () => {
    const state = applyEvents(emptyState, createChangeEvent('pods', undefined, boundPod('web')))
    const again = applyEvents(
      state,
      createChangeEvent('pods', boundPod('web'), makePodWithRequests('web', { metadata: { uid: 'new' } } as object)),
    )
    expect([again.cache.podStates.size, getSubQueue(again)]).toEqual([0, 'active'])
  })
  test('requeue a dropped pod on its next update', () => {
    expect(
      getSubQueue(
        applyEvents(emptyState, createChangeEvent('pods', makePodWithRequests('web'), makePodWithRequests('web'))),
      ),
    ).toBe('active')
    expect(
      getSubQueue(applyEvents(emptyState, createChangeEvent('pods', makePodWithRequests('web'), undefined))),
    ).toBeUndefined()
  })
  test('requeue an unschedulable pod only for events relevant to the rejecting plugin', () => {
    const resources = stateWithRejectedPod('NodeResourcesFit')
    expect(getSubQueue(applyEvents(resources, createChangeEvent('nodes', undefined, makeNode('b'))))).toBe('active')
    expect(getSubQueue(applyEvents(resources, createChangeEvent('pods', undefined, boundPod('other'))))).toBe(
      'unschedulable',
    )
    const freed = applyEvents(
      resources,
      createChangeEvent('pods', undefined, boundPod('other')),
      createChangeEvent('pods', boundPod('other'), undefined),
    )
    expect(getSubQueue(freed)).toBe('active')
    expect(
      getSubQueue(applyEvents(stateWithRejectedPod('NodeName'), createChangeEvent('nodes', makeNode('a'), undefined))),
    ).toBe('unschedulable')
    expect(
      getSubQueue(
        applyEvents(stateWithRejectedPod('PodTopologySpread'), createChangeEvent('nodes', makeNode('a'), undefined)),
      ),
    ).toBe('active')
  })
  test('apply queueing hints to updates of the pending pod itself', () => {
    const tolerating = makePodWithRequests('web', { spec: { tolerations: [{ operator: 'Exists' }] } } as object)
    expect(
      getSubQueue(
        applyEvents(
          stateWithRejectedPod('TaintToleration'),
          createChangeEvent('pods', makePodWithRequests('web'), tolerating),
        ),
      ),
    ).toBe('active')
    expect(
      getSubQueue(
        applyEvents(
          stateWithRejectedPod('NodeAffinity'),
          createChangeEvent('pods', makePodWithRequests('web'), tolerating),
        ),
      ),
    ).toBe('unschedulable')
  })
  test('ignore an irrelevant label change of a bound pod', () => {
    const state = applyEvents(
      stateWithRejectedPod('PodTopologySpread'),
      createChangeEvent('pods', undefined, boundPod('other')),
    )
    const labelled = boundPod('other', { metadata: { labels: { app: 'x' } } })
    expect(getSubQueue(applyEvents(state, createChangeEvent('pods', boundPod('other'), labelled)))).toBe(
      'unschedulable',
    )
  })
  test('cache Namespaces, Services and pod owners', () => {
    const makeObject = (name: string) => ({ apiVersion: 'v1', kind: 'Any', metadata: { name, namespace: 'default' } })
    const state = applyEvents(
      emptyState,
      createChangeEvent('namespaces', undefined, {
        apiVersion: 'v1',
        kind: 'Namespace',
        metadata: { name: 'default' },
      }),
      createChangeEvent('services', undefined, makeObject('web')),
      createChangeEvent('replicasets.apps', undefined, makeObject('web')),
    )
    expect(state.cache.namespaces.keys()).toEqual(['default'])
    expect(state.cache.services.get('default')?.keys()).toEqual(['default/web'])
    expect(state.cache.owners.keys()).toEqual(['replicasets.apps/default/web'])
    expect(applyEvents(state, createChangeEvent('services', makeObject('web'), undefined)).cache.services.size).toBe(0)
  })
})
