/** The matchers as `expect` gets them. Those that need a cluster load the simulator only when they are called. */
import type { MatcherState } from 'vitest'
import { UsageError } from '#actor-model/options/usage-error'
import {
  type ClusterMatcherName,
  getClusterMatchers,
  type MatcherImplementations,
} from '#on-demand/cli/public-api/vitest/matchers'
import { ActorHandle } from '#runtime/actor-system/handles/actor-handle'
import { checkMatcherArguments } from './matcher-arguments.ts'

function forwardTo(name: ClusterMatcherName) {
  return function (this: MatcherState, ...args: unknown[]) {
    return Reflect.apply(getClusterMatchers()[name], this, args)
  }
}

export const matchers: MatcherImplementations = {
  toBecomeReady: forwardTo('toBecomeReady'),
  toEventuallySatisfy: forwardTo('toEventuallySatisfy'),
  toAlwaysSatisfy: forwardTo('toAlwaysSatisfy'),
  toHaveEvent: forwardTo('toHaveEvent'),
  toHaveCondition: forwardTo('toHaveCondition'),
  toBeInState(received, state) {
    checkMatcherArguments('toBeInState(state)', arguments, [])
    if (!(received instanceof ActorHandle))
      throw new UsageError("toBeInState needs a handle: expect(cluster.actor('kubelet/node-1'))")
    received.resolveStates(state, 'toBeInState')
    const snapshot = received.getSnapshot()
    const actual = snapshot.status === 'stopped' ? 'not running' : `in ${JSON.stringify(snapshot.value)}`
    return {
      pass: snapshot.matches(state),
      message: () =>
        `expected ${received.id} ${this.isNot ? 'not ' : ''}to be in ${JSON.stringify(state)}; it is ${actual}`,
    }
  },
}
