/**
 * Scenarios as test cases. Importing this module also registers the matchers.
 *
 * @module kube-orrery/vitest
 */
import { expect } from 'vitest'
import { withFilteredMessages } from './filter.ts'
import { type ClusterMatchers, matchers } from './matchers.ts'

export { type ScenarioTestOptions, scenarioTest } from './scenario-test.ts'
export type { ClusterMatchers }

expect.extend(withFilteredMessages(matchers))

declare module 'vitest' {
  interface Matchers extends ClusterMatchers {}
}
