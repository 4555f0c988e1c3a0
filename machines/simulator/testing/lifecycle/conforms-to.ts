/** The scenario condition `conformsTo`. */
import type { AnyStateMachine } from 'xstate'
import { StateTracker } from '#inspection/lifecycle/history'
import { findKindMismatch } from '#inspection/lifecycle/machines'
import { formatVirtualTime } from '#runtime/base/options/duration'
import { parseOptions } from '#runtime/base/options/parse'
import { UsageError } from '#runtime/base/options/usage-error'
import { reportRead } from '#runtime/handles/reads'
import { RunEndedError } from '../engine/errors.ts'
import type { TestRun } from '../engine/run.ts'
import { ConformanceChecker } from './conformance.ts'
import { lifecycleOptionsSchema } from './observe.ts'
import { watchVersions } from './watch-cluster.ts'

/** Creates the `conformsTo` function of a run, which checks every stored revision as an `always` condition. */
export function createConformsTo(run: TestRun) {
  let calls = 0
  return (resource: string, machine: AnyStateMachine, options: unknown = {}): void => {
    const { cluster } = run
    const { state, namespace } = parseOptions(lifecycleOptionsSchema, options, 'conformsTo')
    const resourceInfo = cluster.reader.resolve(resource)
    const mismatch = state === undefined ? findKindMismatch(machine, resourceInfo.kind) : undefined
    if (mismatch !== undefined) throw new UsageError(`conformsTo: ${mismatch}; name another machine or resource`)
    const checker = new ConformanceChecker(machine, formatVirtualTime)
    const { property, warning } = checker
    const tracker = new StateTracker(state)
    const watch = watchVersions(cluster, resourceInfo, namespace)
    const id = `${property} #${++calls}`
    const scope = namespace === undefined ? '' : ` in namespace ${namespace}`
    const message = `${property}: no ${resourceInfo.kind}${scope} appeared or changed its state, so nothing was checked`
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
