/** The scenario condition `conformsTo`. */
import type { AnyStateMachine } from 'xstate'
import { rejectExtraArguments } from '#actor-model/options/arguments'
import { formatSimulatedTime } from '#actor-model/options/duration'
import { UsageError } from '#actor-model/options/usage-error'
import { reportRead } from '#runtime/actor-system/handles/reads'
import type { ObjectQuery } from '#runtime/cluster-state/names/query-arguments'
import { StateTracker } from '#runtime/inspection/lifecycle/history'
import { findKindMismatch } from '#runtime/inspection/lifecycle/machines'
import { RunEndedError } from '../engine/errors.ts'
import type { TestRun } from '../engine/run.ts'
import { ConformanceChecker } from './conformance.ts'
import { parseLifecycleQuery } from './observe.ts'
import { watchVersions } from './watch-cluster.ts'

/** Creates the `conformsTo` function of a run, which checks every stored revision as an `always` condition. */
export function createConformsTo(run: TestRun) {
  let calls = 0
  return function conformsTo(resource: unknown, machine: AnyStateMachine, options?: unknown): void {
    rejectExtraArguments('conformsTo(resource, machine, options)', arguments)
    const { cluster } = run
    const { state, query } = parseLifecycleQuery('conformsTo', cluster, resource, options)
    const resourceInfo = query.resource
    const mismatch = state === undefined ? findKindMismatch(machine, resourceInfo.kind) : undefined
    if (mismatch !== undefined) throw new UsageError(`conformsTo: ${mismatch}; name another machine or resource`)
    const checker = new ConformanceChecker(machine, formatSimulatedTime)
    const { property, warning } = checker
    const tracker = new StateTracker(state)
    const watch = watchVersions(cluster, query)
    const id = `${property} #${++calls}`
    const message = `${property}: no ${describeObjects(query)} appeared or changed its state, so nothing was checked`
    if (warning !== undefined) run.warn(warning)
    run.onFinish(() => {
      watch.stop()
      run.diagnostics.require(id, checker.checked > 0 ? undefined : { kind: 'coverage', property, message })
    })
    run.conditions.always(property, () => {
      reportRead(cluster.system)
      for (const change of watch.take().flatMap((version) => tracker.add(version))) {
        const violation = checker.check(change)
        if (violation !== undefined) throw new RunEndedError('failed', violation.diagnostic)
      }
      return true
    })
  }
}

function describeObjects({ resource, namespace, name, selector }: ObjectQuery): string {
  const words = [resource.kind]
  if (name !== undefined) words.push(`named ${name}`)
  if (selector !== undefined) words.push(`that matches ${selector.text}`)
  if (namespace !== undefined) words.push(`in namespace ${namespace}`)
  return words.join(' ')
}
