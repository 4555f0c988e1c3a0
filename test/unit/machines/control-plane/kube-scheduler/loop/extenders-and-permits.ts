/** Tests the scheduler with extenders and custom Permit plugins. */
import { describe, expect, test } from 'vitest'
import { DEFAULT_SCHEDULER_PROFILE } from '#machines/control-plane/kube-scheduler/framework/profile'
import { createChangeEvent, makeNode, makePodWithRequests } from '#test/support/fixtures/scheduler'
import {
  getBindingCycleInput,
  getEventMessages,
  getLoopState,
  makeApiResponse,
  START_TIME_MS,
  startSyncedScheduler,
} from './fixtures.ts'

export default (): void => {
  describe('extenders', () => {
    const main = (cpu: string) => [{ name: 'main', resources: { requests: { cpu } } }]
    const extender = (verbs: object) => ({
      urlPrefix: 'http://outside',
      filterVerb: '',
      prioritizeVerb: '',
      preemptVerb: '',
      bindVerb: '',
      weight: 1,
      httpTimeoutMs: 5_000,
      nodeCacheCapable: true,
      managedResources: [],
      ignorable: false,
      ...verbs,
    })
    const scheduleWithExtender = (verbs: object, pods: readonly object[] = [makePodWithRequests('web')]) =>
      startSyncedScheduler([makeNode('a'), makeNode('b')], pods, { extenders: [extender(verbs)] }).after(
        'scheduling algorithm duration',
      )
    const roundFinished = (round: object, error?: string) => ({ type: 'extenders.finished', round, error })
    const filterResult = (...nodes: object[]) =>
      roundFinished({ phase: 'filter', nodes, failedNodes: { a: { code: 'Unschedulable', reason: 'not a' } } })

    test('filter the feasible nodes', () => {
      const actor = scheduleWithExtender({ filterVerb: 'filter' })
      expect(getLoopState(actor)).toBe('loop.scheduling.filteringWithExtenders')
      expect(actor.effectsOfType('spawn')[0]).toMatchObject({
        address: 'extender-round/cp',
        input: { scheduler: 'scheduler/cp', round: { phase: 'filter', nodes: [{}, {}] } },
      })
      expect(getBindingCycleInput(actor.on(filterResult(makeNode('b')))).node).toBe('b')
      expect(getLoopState(actor.on(filterResult(makeNode('a'), makeNode('b'))))).toBe('loop.idle')
    })
    test('may reject all nodes, after which any cluster event requeues the pod', () => {
      const actor = scheduleWithExtender({ filterVerb: 'filter' }).on(filterResult())
      expect(getEventMessages(actor)[0]).toMatch(/^0\/2 nodes are available: 1 not a\./)
      expect(actor.context.attempt?.rejectedBy).toEqual(['Extender'])
      const waiting = actor.after('client rate limit').on(makeApiResponse(200))
      const renamed = { ...makeNode('b'), metadata: { ...makeNode('b').metadata, labels: { some: 'label' } } }
      const helped = waiting.on(createChangeEvent('nodes', makeNode('b'), renamed), { at: START_TIME_MS + 2_000 })
      expect(helped.context.attempt?.key).toBe('default/web')
    })
    test('fail the attempt when they return an error', () => {
      const actor = scheduleWithExtender({ filterVerb: 'filter' }).on(
        roundFinished({ phase: 'filter', nodes: [], failedNodes: {} }, 'out of order'),
      )
      expect(getEventMessages(actor)).toEqual(['out of order'])
      expect(actor.context.queue.pods.get('default/web')?.subQueue).toBe('backingOff')
    })
    test('may reject the nominated node, after which all nodes are tried', () => {
      const nominee = makePodWithRequests('web', { status: { nominatedNodeName: 'a' } } as object)
      const actor = scheduleWithExtender({ filterVerb: 'filter' }, [nominee])
      expect(actor.effectsOfType('spawn')[0]?.input).toMatchObject({ round: { nodes: [{ metadata: { name: 'a' } }] } })
      const again = actor.on(filterResult())
      expect(again.effectsOfType('spawn')[0]?.input).toMatchObject({ round: { nodes: [{}, {}] } })
      expect(getBindingCycleInput(again.on(filterResult(makeNode('b')))).node).toBe('b')
    })
    test('contribute to the node scores', () => {
      const actor = scheduleWithExtender({ prioritizeVerb: 'prioritize' })
      expect(getLoopState(actor)).toBe('loop.scheduling.scoring.callingExtenders')
      for (const name of ['a', 'b'])
        expect(
          getBindingCycleInput(actor.on(roundFinished({ phase: 'prioritize', scores: { [name]: 100 } }))).node,
        ).toBe(name)
    })
    test('may remove preemption candidates', () => {
      const lows = ['a', 'b'].map((on) =>
        makePodWithRequests(`low-${on}`, { spec: { nodeName: on, containers: main('4') } } as object),
      )
      const high = makePodWithRequests('high', { spec: { priority: 10, containers: main('4') } } as object)
      const actor = scheduleWithExtender({ preemptVerb: 'preempt' }, [...lows, high])
      expect(getLoopState(actor)).toBe('loop.scheduling.preempting.callingExtenders')
      expect(actor.effectsOfType('spawn')[0]?.input).toMatchObject({
        round: { victims: { a: { violations: 0 }, b: {} } },
      })
      const oneCandidate = actor.on(
        roundFinished({ phase: 'preempt', victims: { b: { pods: [lows[1]], violations: 0 } } }),
      )
      expect(oneCandidate.effectsOfType('spawn').map(({ address }) => address)).toEqual(['eviction/cp/default/low-b'])
      const none = actor.on(roundFinished({ phase: 'preempt', victims: {} }))
      expect(getEventMessages(none)).toEqual([
        '0/2 nodes are available: 2 Insufficient cpu. preemption: no candidate node for preemption',
      ])
      const failed = actor.on(roundFinished({ phase: 'preempt', victims: {} }, 'out of order'))
      expect(getEventMessages(failed)[0]).toContain('preemption: out of order')
    })
    test('may bind', () => {
      expect(getBindingCycleInput(scheduleWithExtender({ bindVerb: 'bind' })).binder).toMatchObject({
        bindVerb: 'bind',
      })
    })
    test('are ignored if their result is for another phase', () => {
      const actor = scheduleWithExtender({ prioritizeVerb: 'prioritize' })
      expect(getLoopState(actor.on(roundFinished({ phase: 'preempt', victims: {} })))).toBe('loop.idle')
    })
  })

  describe('a custom Permit plugin', () => {
    const profile = {
      ...DEFAULT_SCHEDULER_PROFILE,
      plugins: { ...DEFAULT_SCHEDULER_PROFILE.plugins, permit: [{ name: 'gang', weight: 0 }] },
    }
    const scheduleWithPermit = () =>
      startSyncedScheduler([makeNode('a')], [makePodWithRequests('web')], { profiles: [profile] }).after(
        'scheduling algorithm duration',
      )
    const permitResponse = (verdict: string, overrides: object = {}) => ({
      type: 'permit.response',
      verdict,
      ...overrides,
    })

    test('is called after a node is reserved', () => {
      const actor = scheduleWithPermit()
      expect(getLoopState(actor)).toBe('loop.scheduling.permitting.callingPermitPlugin')
      expect(actor.effectsOfType('call')[0]).toMatchObject({
        to: 'permit-plugin/cp/gang',
        event: { type: 'permit.request', node: 'a', waiter: 'binding-cycle/cp/default/web' },
      })
      expect(getBindingCycleInput(actor.on(permitResponse('allow'))).permits).toBeUndefined()
    })
    test('may make the pod wait for up to 15 minutes without blocking the loop', () => {
      const permits = (overrides: object) =>
        getBindingCycleInput(scheduleWithPermit().on(permitResponse('wait', overrides))).permits
      expect(permits({ timeout: '5s' })).toEqual([{ plugin: 'gang', timeoutMs: 5_000, until: START_TIME_MS + 5_000 }])
      expect(permits({})).toEqual([{ plugin: 'gang', timeoutMs: 900_000, until: START_TIME_MS + 900_000 }])
      expect(getLoopState(scheduleWithPermit().on(permitResponse('wait')))).toBe('loop.idle')
    })
    test('may reject the pod, which is then unreserved and marked unschedulable', () => {
      const actor = scheduleWithPermit().on(permitResponse('reject', { message: 'the gang is not complete' }))
      expect(getEventMessages(actor)).toEqual(['0/1 nodes are available: 1 the gang is not complete.'])
      expect([actor.context.cache.podStates.size, actor.context.queue.pods.get('default/web')?.rejectedBy]).toEqual([
        0,
        ['Extender'],
      ])
    })
    test('fails the attempt if it is unreachable or times out', () => {
      const callLost = { type: 'call.lost', channel: 'permit', reason: 'refused' }
      expect(getEventMessages(scheduleWithPermit().on(callLost))).toEqual([
        'running Permit plugin "gang": connection refused',
      ])
      expect(getEventMessages(scheduleWithPermit().after('request timeout'))).toEqual([
        'running Permit plugin "gang": context deadline exceeded',
      ])
    })
    test('may reject a waiting pod, which then becomes unschedulable', () => {
      const waiting = scheduleWithPermit().on(permitResponse('wait'))
      const rejected = {
        type: 'binding.finished',
        key: 'default/web',
        uid: 'uid-web',
        bound: false,
        rejectedBy: ['Extender'],
      }
      expect(waiting.on(rejected).context.queue.pods.get('default/web')?.subQueue).toBe('unschedulable')
    })
  })
}
