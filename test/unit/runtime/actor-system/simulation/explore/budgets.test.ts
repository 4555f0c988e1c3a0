import { expect, test } from 'vitest'
import { ExplorationBudgetTable } from '#test/support/model-checker/budgets'

const budgets = new ExplorationBudgetTable({ writes: 2, crashes: 1 })
const createAction = (budget?: string) => ({ label: '', apply: () => {}, ...(budget === undefined ? {} : { budget }) })

test('an action decrements only its own budget', () => {
  const first = budgets.getId({ writes: 2, crashes: 1 })
  const after = budgets.spend(first, createAction('writes')) as number
  expect(budgets.get(after)).toEqual({ writes: 1, crashes: 1 })
  expect(budgets.spend(budgets.spend(after, createAction('writes')) as number, createAction('writes'))).toBeUndefined()
})
test('an action without a budget is unlimited', () => {
  const none = budgets.getId({ writes: 0, crashes: 0 })
  expect(budgets.spend(none, createAction())).toBe(none)
})
test('an action with an unknown budget is disabled', () => {
  expect(budgets.spend(budgets.getId({ writes: 2, crashes: 1 }), createAction('elections'))).toBeUndefined()
})
