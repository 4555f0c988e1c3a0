import { describe, expect, test } from 'vitest'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { exploreStateSpace } from '#runtime/actor-system/simulation/explore/search'
import { Simulation } from '#runtime/actor-system/simulation/simulation'
import type { CompositionalModel, ModelAction } from '#test/support/model-checker/compositional-model'
import { checkModel } from '#test/support/model-checker/model-checker'
import {
  createGossipModel,
  createGossipSystem,
  createGossipTimeoutAction,
  createSymmetricGossipModel,
  GOSSIP_ADDRESSES,
  getGossipContext,
  listGossipPeers,
} from '#test/support/systems/gossip'

describe('checkModel', () => {
  test('finds the same numbers of states, steps and terminal states as exploring the whole system', () => {
    const whole = exploreStateSpace(new Simulation(createGossipSystem(GOSSIP_ADDRESSES)), {
      always: { true: () => true },
    })
    const { states, steps, terminalStates, complete } = checkModel(createGossipModel())
    expect(whole.ok).toBe(true)
    expect({ states, steps, terminalStates, complete }).toEqual({
      states: whole.coverage.states,
      steps: whole.coverage.steps,
      terminalStates: whole.coverage.terminalStates,
      complete: true,
    })
    expect(states).toBeGreaterThan(100)
  })

  test('computes far fewer machine steps than model steps', () => {
    const { steps, machineSteps, partStates } = checkModel(createGossipModel())
    expect([partStates, machineSteps]).toEqual([15, 27])
    expect(steps).toBeGreaterThan(10 * machineSteps)
  })

  test('returns a shortest path to a violation of a pair or step invariant', () => {
    const message = 'two know it'
    const knows = (system: ActorSystem): boolean => system.snapshot(system.addresses[0] as string)?.value === 'knowing'
    const result = checkModel(createGossipModel({ checkPair: (a, b) => (knows(a) && knows(b) ? message : undefined) }))
    expect(result).toMatchObject({ complete: false, violation: { message } })
    expect(result.violation?.path).toHaveLength(result.depth)
    const stepResult = checkModel(
      createGossipModel({
        checkStep: (before, after) => (!knows(before) && knows(after) ? 'one knows it' : undefined),
      }),
    )
    expect(stepResult.violation?.message).toBe('one knows it')
    expect(stepResult.violation?.path).toEqual([
      'gossip/a has waited long enough',
      'gossip/a → gossip/b: rumour',
      'gossip/b → gossip/a: rumour',
    ])
  })

  test('returns a shortest path under symmetry reduction', () => {
    const knows = (system: ActorSystem): boolean => system.snapshot(system.addresses[0] as string)?.value === 'knowing'
    const between: CompositionalModel['checkPair'] = (a, b) => (knows(a) && knows(b) ? 'two know it' : undefined)
    const [reduced, full] = [
      checkModel(createSymmetricGossipModel({ checkPair: between })),
      checkModel(createGossipModel({ checkPair: between })),
    ]
    expect(reduced.violation?.path).toHaveLength(full.violation?.path.length ?? 0)
    expect(reduced.violation?.path).not.toContain('')
    expect(reduced.states).toBeLessThan(full.states)
  })

  test('respects link capacity, state bounds, action preconditions, budgets and the state limit', () => {
    const { states } = checkModel(createGossipModel())
    expect(checkModel(createGossipModel({ linkCapacity: 0 }))).toMatchObject({ states: 1, steps: 0, terminalStates: 1 })
    expect(
      checkModel(createGossipModel({ isOutOfBounds: (system) => getGossipContext(system).receivedCount > 0 })).states,
    ).toBeLessThan(states)
    const withActionOverrides = (change: Partial<ModelAction>): Partial<CompositionalModel> => ({
      actions: (system, address) =>
        system.snapshot(address)?.value === 'quiet' ? [{ ...createGossipTimeoutAction(address), ...change }] : [],
    })
    const waiting = checkModel(
      createGossipModel(withActionOverrides({ until: { requests: [], responses: ['rumour'] } })),
    )
    expect(waiting.states).toBeLessThan(states)
    const once = checkModel(
      createGossipModel({ ...withActionOverrides({ budget: 'timeouts' }), budgets: { timeouts: 1 } }),
    )
    expect(once.states).toBeLessThan(states)
    expect(
      checkModel(createGossipModel({ ...withActionOverrides({ budget: 'timeouts' }), budgets: { timeouts: 3 } }))
        .states,
    ).toBeGreaterThan(once.states)
    expect(checkModel(createGossipModel(), { limit: 20 })).toMatchObject({ complete: false })
  })

  test('drops inbound messages when an action requests it', () => {
    const dropInbound = (address: string): ModelAction => ({
      label: `${address} drops a message`,
      budget: 'drops',
      dropsInboundMessages: true,
      apply: () => {},
    })
    const acts: CompositionalModel['actions'] = (system, address) => [
      ...createGossipModel().actions(system, address),
      dropInbound(address),
    ]
    const result = checkModel(createGossipModel({ actions: acts, budgets: { drops: 1 } }), {
      visit: ({ remainingBudgets, views }) => visited.add(`${remainingBudgets['drops']} ${views}`),
    })
    expect(result.complete).toBe(true)
    const silent = JSON.stringify(['excited', 0])
    expect(visited).toContain(`0 ${silent},${JSON.stringify(['quiet', 0])},${JSON.stringify(['excited', 1])}`)
  })
  const visited = new Set<string>()

  test('rejects calls between parts', () => {
    const callAction = (address: string): ModelAction => ({
      label: `${address} calls`,
      budget: 'calls',
      apply: (system) =>
        system.operate({
          op: 'call',
          from: address,
          to: listGossipPeers(address)[0] as string,
          event: { type: 'question' },
        }),
    })
    const acts: CompositionalModel['actions'] = (_, address) => [callAction(address)]
    expect(() => checkModel(createGossipModel({ actions: acts, budgets: { calls: 1 } }))).toThrow(
      'question for gossip/b belongs to a call or stream',
    )
  })
})
