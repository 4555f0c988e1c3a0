/** What every report of `checkTest` says about the case `upgrade`, besides its problems. */
import { toSingleLine } from '../../../output/filter.ts'
import { formatProblem, type ReportStyle } from '../format.ts'
import { listSuiteExperiments, type SuiteRun } from '../run.ts'
import type { UpgradeResult } from './case.ts'

export function formatUpgradeLines(
  result: UpgradeResult | undefined,
  { origin }: SuiteRun,
  style: ReportStyle,
): string[] {
  if (!listSuiteExperiments(origin).includes('upgrade')) {
    const { baseRef, experiments } = origin.config.values.check ?? {}
    const steps = [
      ...(baseRef === undefined ? ['set check.baseRef to the branch that you deploy, such as origin/main'] : []),
      ...(experiments?.includes('upgrade') === false ? ['add upgrade to check.experiments'] : []),
    ]
    return [`Upgrades are not tested. To test them, ${steps.join(', and ')}.`]
  }
  const { warnings = [], notes = [] } = result ?? {}
  return [
    ...(warnings.length > 0 ? ['These warnings concern only this change, and fail no test:'] : []),
    ...warnings.flatMap((warning) => formatProblem(warning, style)),
    ...notes.map(toSingleLine),
  ]
}
