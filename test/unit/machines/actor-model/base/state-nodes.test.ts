import { expect, test } from 'vitest'
import type { AnyStateNode } from 'xstate'
import {
  findLeastCommonAncestor,
  getProperAncestors,
  getStateValue,
  isDescendant,
  isInFinalState,
  listAllStateNodes,
} from '#actor-model/base/state-nodes'
import { createTestContext, testMachineSetup } from '#test/support/fixtures/compile'

const machine = testMachineSetup.createMachine({
  id: 'tree',
  context: createTestContext,
  initial: 'a',
  states: {
    a: { type: 'parallel', states: { b: { initial: 'c', states: { c: {}, d: { type: 'final' } } }, e: {} } },
    f: {},
  },
})
const root = machine.root as unknown as AnyStateNode
const [, a, b, c, d, e, f] = listAllStateNodes(root) as [AnyStateNode, ...AnyStateNode[]] as AnyStateNode[]

test('lists ancestors from the parent up, excluding the boundary', () => {
  expect(getProperAncestors(c as AnyStateNode, root)).toEqual([b, a])
  expect(getProperAncestors(c as AnyStateNode, undefined)).toEqual([b, a, root])
  expect(getProperAncestors(root, root)).toEqual([])
})

test('a state is not its own descendant, and the root is a descendant of undefined', () => {
  expect(isDescendant(c as AnyStateNode, a)).toBe(true)
  expect(isDescendant(a as AnyStateNode, a)).toBe(false)
  expect(isDescendant(root, undefined)).toBe(true)
})

test('the least common ancestor is a proper ancestor of every state', () => {
  expect(findLeastCommonAncestor([c, e] as AnyStateNode[])).toBe(a)
  expect(findLeastCommonAncestor([c, f] as AnyStateNode[])).toBe(root)
  expect(findLeastCommonAncestor([c, root] as AnyStateNode[])).toBeUndefined()
})

test('a parallel state is in a final state when all of its regions are', () => {
  expect(isInFinalState(new Set([a, b, d] as AnyStateNode[]), b as AnyStateNode)).toBe(true)
  expect(isInFinalState(new Set([a, b, d, e] as AnyStateNode[]), a as AnyStateNode)).toBe(false)
})

test('builds state values in the same format as XState', () => {
  expect(getStateValue(root, new Set([root, a, b, c, e] as AnyStateNode[]))).toEqual({ a: { b: 'c', e: {} } })
  expect(getStateValue(root, new Set([root, f] as AnyStateNode[]))).toBe('f')
})
