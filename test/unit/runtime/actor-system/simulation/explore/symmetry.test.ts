import { describe, expect, test } from 'vitest'
import { checkModel } from '#test/support/model-checker/model-checker'
import { SuccessorStateGenerator, type VisitedModelState } from '#test/support/model-checker/successors'
import { StateSymmetryReducer } from '#test/support/model-checker/symmetry'
import { createGossipModel, createSymmetricGossipModel } from '#test/support/systems/gossip'

const PERMUTATIONS = ['012', '021', '102', '120', '201', '210'].map((order) => [...order].map(Number))
/** An independent canonical form: the smallest serialization of a state over all permutations. */
function canonicalKey({ views, inFlight }: VisitedModelState): string {
  const keys = PERMUTATIONS.map((order) => {
    const links = Object.entries(inFlight).map(([link, messages]) => {
      const [from, to] = link.split('>').map(Number) as [number, number]
      return `${order[from]}>${order[to]} ${messages}`
    })
    return JSON.stringify([views.map((_, i) => views[order.indexOf(i)]), links.sort()])
  })
  return keys.sort()[0] as string
}

describe('symmetry reduction', () => {
  test('visits exactly one representative of each reachable equivalence class', () => {
    const [reducedKeys, allKeys] = [new Set<string>(), new Set<string>()]
    const reduced = checkModel(createSymmetricGossipModel(), { visit: (state) => reducedKeys.add(canonicalKey(state)) })
    const full = checkModel(createGossipModel(), { visit: (state) => allKeys.add(canonicalKey(state)) })
    expect([...reducedKeys].sort()).toEqual([...allKeys].sort())
    expect(reduced.states).toBe(allKeys.size)
    expect(reduced.states).toBeLessThan(full.states / 4)
    expect(reduced.depth).toBe(full.depth)
  })
  test('maps symmetric states to the same canonical row', () => {
    const model = createSymmetricGossipModel()
    const successors = new SuccessorStateGenerator(model)
    const symmetry = new StateSymmetryReducer(successors, model)
    const rows: string[] = []
    successors.forEachSuccessor(() => {
      const canonical = new Int32Array(successors.width)
      symmetry.canonicalize(successors.next, canonical)
      rows.push(canonical.join())
    })
    expect(rows).toHaveLength(3)
    expect(new Set(rows).size).toBe(1)
  })
})

test('a row is its own canonical form when the parts are not interchangeable', () => {
  const successors = new SuccessorStateGenerator(createGossipModel())
  const canonical = new Int32Array(successors.width)
  new StateSymmetryReducer(successors, createGossipModel()).canonicalize(successors.row, canonical)
  expect(canonical).toEqual(successors.row)
})
