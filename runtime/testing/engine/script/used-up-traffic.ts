/**
 * Warns of traffic that has used up its `requests` before the change that it is meant to measure:
 *
 *     const requests = traffic('http://web', { requests: 50 })
 *     run('10s')                                          // The last request is sent after 5 seconds.
 *     kubectl('set image deployment/web web=nginx:1.27')
 *     run('1m')
 *     expect(requests.failed).toBe(0)                     // The rollout cannot fail this.
 */

import { formatSimulatedTime } from '#actor-model/options/duration'
import { listResultsSince } from '#machines/container/network/recent-results'
import { getRequestedHost } from '#machines/container/network/request-names'
import type { TrafficContext } from '#machines/container/network/traffic'
import { readTrafficContext } from '#runtime/cluster/traffic/traffic'
import { getClusterObservers } from '#runtime/faults/observers'
import { listScheduledFaults } from '#runtime/faults/schedule'
import { hasCallbacks } from '../coverage/callbacks.ts'
import { listTrafficGenerators } from '../coverage/traffic.ts'
import type { Condition } from '../evaluation/condition.ts'
import type { RunContext } from '../run-context.ts'
import type { AssertionMark, AssertionMarks } from './assertion-marks.ts'

export class UsedUpTraffic {
  private readonly run: RunContext
  private readonly marks: AssertionMarks
  /** The script's last read of a counter before each assertion, if it had waited since its last action. */
  private readonly reads = new Map<number, { readonly atMs: number; readonly mark: AssertionMark }>()
  /** How often the script has started or stopped traffic. */
  private loadChanges = 0
  /** Whether the traffic may measure a fault, or a command that nothing else had checked, from before its start. */
  private followsChange = false

  constructor(run: RunContext, marks: AssertionMarks) {
    this.run = run
    this.marks = marks
    run.onFinish(getClusterObservers(run.cluster.system).beforeLoadChange.subscribe(() => this.onLoadChange()))
  }

  onCounterRead(): void {
    const { conditions, cluster } = this.run
    // A test may tidy up and then assert at once. It has not waited for any effect of that command.
    if (!conditions.checks.hasTimePassedSinceAction) return
    this.reads.set(this.marks.count, { atMs: cluster.clock.now, mark: this.marks.mark() })
  }

  /** Warns if the test's only traffic was over at the first action since its start, and nothing else checks that action. */
  finish(conditions: readonly Condition[]): void {
    const { run } = this
    const { system } = run.cluster
    const { checks } = run.conditions
    const [address, ...others] = listTrafficGenerators(system)
    if (address === undefined || others.length > 0 || this.loadChanges !== 1) return
    const traffic = readTrafficContext(system, address) as TrafficContext
    const action = checks.findMarkOfTraffic(traffic.input.startMs)
    if (action === undefined || !wasUsedUp(traffic, action.atMs)) return
    const asserted = [...this.reads.values()].filter(
      ({ atMs, mark }) => atMs > action.atMs && this.marks.isAssertedAtOnce(mark),
    )
    const invariants = conditions.filter((each) => each.kind === 'always' && each.readsOnlyTraffic(address))
    const activeInvariants = invariants.filter((each) => action.active.includes(each))
    const isReadAfterAction = asserted.length > 0 || activeInvariants.length > 0
    if (!isReadAfterAction || checks.hasCheckSince(action, { conditions: invariants, assertions: asserted.length }))
      return
    const host = getRequestedHost(traffic.input.request)
    const mayMeasureOtherChange = this.followsChange || traffic.failed > 0 || run.generatedFaults.fired.length > 0
    const wasWatched = activeInvariants.some(({ sinceMs }) => !wasUsedUp(traffic, sinceMs))
    run.warn({
      id: `no-data:${host}`,
      kind: 'coverage',
      property: `end of the traffic to ${host}`,
      message: `The traffic to ${host} had finished all its ${traffic.sent} requests before the command or fault at ${formatSimulatedTime(action.atMs)}.`,
      why: 'The checks after that change read only the counters of this traffic, so the change could not have failed them.',
      fix: 'remove the option `requests`, or start the traffic just before the change.',
      // An assertion may also read a variable that a callback sets.
      isVoid: !wasWatched && !mayMeasureOtherChange && !run.names.clusters.some(hasCallbacks),
    })
  }

  private onLoadChange(): void {
    const { checks } = this.run.conditions
    const isActionUnchecked = checks.lastAction !== undefined && !checks.hasCheckSince(checks.lastAction, {})
    this.followsChange = isActionUnchecked || listScheduledFaults(this.run.cluster.system).length > 0
    this.loadChanges++
  }
}

/** Whether the last request of limited traffic had finished before the simulated time `atMs`. */
function wasUsedUp({ input, succeeded, failed, recent }: TrafficContext, atMs: number): boolean {
  const isOver = input.limit > 0 && succeeded + failed === input.limit
  return isOver && recent !== undefined && listResultsSince(recent, atMs, 1).length === 0
}
