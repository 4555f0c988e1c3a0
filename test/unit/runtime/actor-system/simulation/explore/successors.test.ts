import { expect, test } from 'vitest'
import { SuccessorStateGenerator } from '#test/support/model-checker/successors'
import { createGossipModel } from '#test/support/systems/gossip'

test('decodes a state into part views, messages in flight and remaining budgets', () => {
  const successors = new SuccessorStateGenerator(createGossipModel({ budgets: { crashes: 1 } }))
  const quiet = JSON.stringify(['quiet', 0])
  expect(successors.decodeState(false)).toEqual({
    views: [quiet, quiet, quiet],
    inFlight: {},
    remainingBudgets: { crashes: 1 },
    isTerminal: false,
  })
})
test('each step has a label and a distinct successor', () => {
  const successors = new SuccessorStateGenerator(createGossipModel())
  const steps = new Map<string, string>()
  expect(successors.forEachSuccessor((getLabel) => steps.set(getLabel(), successors.next.join()))).toBe(true)
  expect([...steps.keys()]).toEqual(['a', 'b', 'c'].map((name) => `gossip/${name} has waited long enough`))
  expect(new Set([...steps.values(), successors.row.join()]).size).toBe(4)
})
test('sent messages are queued on their links', () => {
  const successors = new SuccessorStateGenerator(createGossipModel())
  const first: Int32Array[] = []
  successors.forEachSuccessor(() => first.push(successors.next.slice()))
  successors.row.set(first[0] as Int32Array)
  const rumour = [JSON.stringify({ type: 'rumour' })]
  expect(successors.decodeState(false).inFlight).toEqual({ '0>1': rumour, '0>2': rumour })
})
