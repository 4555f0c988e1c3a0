/** Shows how to test a custom controller: run one scenario with several seeds and random faults. */

import { checkScenario, runScenario } from 'kube-orrery/testing'
import { describe, expect, test } from 'vitest'
import { buggyControllerScenario, fixedControllerScenario } from './scenario.ts'

/** Both controllers get the same seeds, so the fixed one passes a search that finds the bug. */
const SEARCH = { seeds: 2 }

describe('each Lighthouse has exactly one keeper pod', () => {
  test('both controllers pass without faults', () => {
    for (const scenario of [buggyControllerScenario, fixedControllerScenario])
      expect(runScenario(scenario)).toMatchObject({ status: 'passed', warnings: [] })
  })

  test('with faults, generated names cause a duplicate pod because the informer cache is stale', () => {
    expect(checkScenario(buggyControllerScenario, SEARCH).failures).toMatchObject([
      { property: 'no lighthouse has two keepers', faults: [{ kind: 'stale-cache' }] },
    ])
  })

  test('a fixed pod name passes with faults for every seed', () => {
    expect(checkScenario(fixedControllerScenario, SEARCH).status).toBe('passed')
  })
})
