import { scenario } from 'kube-orrery'
import { checkScenario, type Verdict } from 'kube-orrery/testing'
import { executeScenario } from '#runtime/testing/scenario/scenario'

export interface IntentCase {
  name: string
  /** 'not-passed' accepts failed or inconclusive. 'warned' accepts a pass only with a warning. */
  expected: 'passed' | 'failed' | 'not-passed' | 'warned'
  run: () => Verdict | Promise<Verdict>
}

type Options = Parameters<typeof scenario>[1]
export type Body = Parameters<typeof scenario>[2]

/** A scenario that runs once. Only its verdict is judged, so a failure is not replayed for an explanation. */
export function once(name: string, expected: IntentCase['expected'], options: Options, body: Body): IntentCase {
  return { name, expected, run: () => executeScenario(scenario(name, options, body)) }
}

/** A scenario that runs with three seeds of random faults. */
export function underFaults(
  name: string,
  expected: IntentCase['expected'],
  options: Options,
  check: Parameters<typeof checkScenario>[1],
  body: Body,
): IntentCase {
  return { name, expected, run: () => checkScenario(scenario(name, options, body), { seeds: 3, ...check }) }
}
