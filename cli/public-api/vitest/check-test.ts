import { describe, expect, test } from 'vitest'
import { checkArguments } from '#actor-model/options/arguments'
import { openObject } from '#actor-model/options/schema'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { MAX_TIMEOUT_MS } from '#runtime/testing/model/test-model'
import { isGitHubActions } from '../../check/suite/annotations.ts'
import { CHECK_SUITE_NAME, createCheckCases } from '../check-test.ts'

/** Whether vitest runs with `-u`. */
const isUpdatingSnapshots = (): boolean => expect.getState().snapshotState.snapshotUpdateState === 'all'

/**
 * Vitest's reporter `github-actions` skips an error that has no place. These fields give it the test file, and the blank
 * `frame` keeps the other reporters from printing an excerpt of that file.
 */
const placeIn = (file: string) => ({ stacks: [{ method: '', file, line: 1, column: 1 }], frame: ' ' })

/**
 * Declares vitest cases that run the manifest check on every workload of your application: `start`, `reapply`,
 * `rollout`, `pod-loss`, `drain` and `node-loss`. The `check` section of the config file has their settings. With
 * `check.baseRef`, the case `upgrade` tests your change against the deployed version in Git.
 *
 * A case fails on an error, and on a warning, an untested object or a longer outage that `orrery.baseline.yaml` does not
 * have. `vitest -u` writes that file beside the config file. See docs/reference/baseline.md.
 *
 * @param app The result of `loadConfig`. You may spread it into an object with other options. To edit its manifests,
 *   use the option `transform` of `loadConfig`.
 * @example
 * checkTest(await loadConfig(import.meta.dirname))
 */
export function checkTest(app: ClusterOptions): void {
  checkArguments('checkTest(app)', arguments, [openObject()])
  const cases = createCheckCases(app, { npm: 'npm test -- -u', direct: 'npx vitest run -u' })
  describe(CHECK_SUITE_NAME, () => {
    for (const { name, run } of cases)
      test(name, { timeout: MAX_TIMEOUT_MS }, async ({ task, skip }) => {
        const selected = task.suite?.tasks.filter(({ mode }) => mode === 'run').map((each) => each.name) ?? []
        const outcome = await run({ testFile: task.file, selected, isUpdate: isUpdatingSnapshots() })
        if (outcome.status === 'skipped') skip(outcome.reason)
        if (outcome.status !== 'failed') return
        // With the variable GITHUB_ACTIONS, the check annotates the manifests. Without it, the reporter may still be on.
        if (outcome.problems.length > 0 && !isGitHubActions()) Object.assign(outcome.error, placeIn(task.file.filepath))
        // Vitest prints only the first of the errors that have the same stack, below the names of all their cases. A JUnit
        // report still has the message of each.
        throw Object.assign(outcome.error, { stack: (outcome.first ?? outcome).error.stack })
      })
  })
}
