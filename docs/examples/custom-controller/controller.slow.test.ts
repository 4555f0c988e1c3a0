/** Shows how to test a custom controller: run one scenario with many seeds while processes crash. */

import { checkScenario, runScenario } from 'kube-orrery/testing'
import { describe, expect, test } from 'vitest'
import { buggyControllerScenario, fixedControllerScenario } from './scenario.ts'

describe('each Lighthouse has exactly one keeper pod', () => {
  test('both controllers pass without faults', () => {
    for (const scenario of [buggyControllerScenario, fixedControllerScenario])
      expect(runScenario(scenario)).toMatchObject({ status: 'passed', warnings: [] })
  })

  test('with crashes, generated names cause a duplicate pod because the informer cache is stale', () => {
    expect(checkScenario(buggyControllerScenario, { seeds: 8 }).failures).toMatchObject([
      { property: 'no lighthouse has two keepers', faults: [{ kind: 'crash', process: 'kube-apiserver/cp-1' }] },
    ])
  })

  test('a fixed pod name passes with crashes for every seed', () => {
    expect(checkScenario(fixedControllerScenario, { seeds: 8 }).status).toBe('passed')
  })
})
