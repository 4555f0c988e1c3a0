/** Applies the user's manifests during an experiment, and records rejected objects and failed hooks. */
import { ManifestRejectedError } from '#runtime/cluster/install/apply-objects'
import { adviseOnApplyMethod } from '../apply-method.ts'
import { catchFailedHook } from '../deployed-application.ts'
import type { ExperimentRun } from './run.ts'

/** Returns whether the API server accepted everything, and every hook succeeded. */
export function install({ cluster, deployed, facts }: ExperimentRun, apply: () => void, isRollback = false): boolean {
  try {
    const failedHooks = catchFailedHook(cluster, apply)
    facts.push(...failedHooks.map((hook) => ({ ...hook, isRollback })))
    return failedHooks.length === 0
  } catch (error) {
    if (!(error instanceof ManifestRejectedError)) throw error
    const { manifests } = isRollback ? deployed : (deployed.upgradesTo ?? deployed)
    for (const { object, message, status } of error.rejections) {
      const fields = status?.changedFields ?? [...new Set(status?.details?.causes?.flatMap(({ field }) => field ?? []))]
      const methodAdvice = adviseOnApplyMethod(cluster, manifests, object)
      facts.push({ type: 'rejection', object, message, fields, methodAdvice, isRollback })
    }
    return false
  }
}
