import { expect, test } from 'vitest'
import { lintMachine } from '#runtime/actor-system/engines/lint'
import {
  getNextStatus,
  helmReleaseLifecycleMachine,
  type ReleaseEvent,
  type ReleaseStatus,
} from '#runtime/inspection/lifecycle/helm-release'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

test.each<[ReleaseEvent[], ReleaseStatus[]]>([
  [
    ['install', 'succeed', 'supersede', 'uninstall'],
    ['pending-install', 'deployed', 'superseded', 'uninstalling'],
  ],
  [
    ['upgrade', 'fail', 'supersede', 'supersede'],
    ['pending-upgrade', 'failed', 'superseded', 'superseded'],
  ],
  [
    ['rollback', 'uninstall', 'uninstall', 'succeed', 'supersede'],
    ['pending-rollback', 'uninstalling', 'uninstalling', 'uninstalled', 'superseded'],
  ],
])('%j leads through %j', (events, statuses) => {
  let revision = startMachine(helmReleaseLifecycleMachine, undefined)
  for (const [i, type] of events.entries()) {
    revision = revision.on({ type })
    expect(revision.state.split('.').at(-1)).toBe(statuses[i])
    expect(getNextStatus(statuses[i - 1] ?? 'unknown', type)).toBe(statuses[i])
  }
})

test.each<[ReleaseStatus, ReleaseEvent]>([
  ['failed', 'succeed'],
  ['deployed', 'upgrade'],
  ['uninstalled', 'uninstall'],
])('a revision that is %s refuses %s', (status, event) => {
  expect(() => getNextStatus(status, event)).toThrow(`is ${status} does not accept the event "${event}"`)
})

test('a revision with a status that Helm does not know can be uninstalled', () => {
  expect(getNextStatus('constructor' as ReleaseStatus, 'uninstall')).toBe('uninstalling')
})

test('passes the statechart linter', () => {
  expect(lintMachine(helmReleaseLifecycleMachine)).toEqual([])
})

expectFullCoverage(helmReleaseLifecycleMachine)
