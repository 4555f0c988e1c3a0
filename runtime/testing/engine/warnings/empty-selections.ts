/**
 * Warns of a command such as `kubectl delete -l` that has selected no object in any run. A fault may empty one run. The
 * checks that follow such a command are void, because they test a change that never happened.
 */

import type { Monitor, RunContext } from '../run-context.ts'
import { observeActions } from '../script/actions.ts'
import type { WarningInput } from '../verdict.ts'

/** How far the script's checks had come just before a command. */
interface EarlierChecks {
  readonly count: number
  readonly hasActiveAlways: boolean
}

export function monitorCommandSelections(run: RunContext): Monitor {
  const { cluster, conditions, assertions } = run
  const { selections } = cluster.kubectl.runner
  const readChecks = (): EarlierChecks => ({
    count: conditions.count + assertions.count + cluster.clock.checkedWaits,
    hasActiveAlways: conditions.hasActiveAlways,
  })
  const checksByLine = new Map<string, EarlierChecks>()
  let beforeLastAction = readChecks()
  // A command records its selection when it ends, so a new line belongs to the action that began last.
  const noteNewLines = (): void => {
    for (const line of selections.keys()) if (!checksByLine.has(line)) checksByLine.set(line, beforeLastAction)
    beforeLastAction = readChecks()
  }
  run.onFinish(observeActions(cluster, noteNewLines))
  return {
    finish() {
      noteNewLines()
      for (const [line, { verb, hasMatched, mayBeEmpty }] of selections) {
        const earlier = checksByLine.get(line) as EarlierChecks
        // A command without a check after it only tidies up.
        const isChecked = earlier.hasActiveAlways || readChecks().count > earlier.count
        const warning = describeEmptySelection(line, verb, isChecked && !mayBeEmpty)
        run.diagnostics.require(`selection of ${line}`, hasMatched ? undefined : warning)
      }
    },
  }
}

function describeEmptySelection(line: string, verb: string, isVoid: boolean): WarningInput {
  const exemption = verb === 'delete' ? ' If there may be nothing to delete, add --ignore-not-found.' : ''
  return {
    id: `kubectl:${verb}`,
    kind: 'name',
    property: `selection of ${line}`,
    message: `"${line}" selected no object.`,
    why: 'The command changed nothing, so its effect was not tested.',
    fix: `check the selector and the namespace.${exemption}`,
    isVoid,
  }
}
