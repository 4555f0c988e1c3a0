/** What the tests share with `npm run update`. */
import { expect, type TestContext } from 'vitest'

export const RUN_UPDATE = 'run `npm run update`'

/** Returns whether Vitest runs with `--update`, as it does under `npm run update`. Call this inside a test. */
export const isUpdating = (): boolean => expect.getState().snapshotState.snapshotUpdateState === 'all'

/** Returns the advice for a test file that has found its stored output out of date. */
export const adviseUpdate = (testFile: string): string =>
  `If the change is intended, ${RUN_UPDATE}, or for this file alone \`npm run update -- ${testFile}\`.`

/** Adds the cure to the errors of Vitest's snapshot matchers, which have no option for a message of their own. */
export function explainStaleSnapshots({ task }: Pick<TestContext, 'task'>): void {
  const missingTag = task.tags?.includes('update') ? '' : " First give the test the option { tags: 'update' }."
  for (const error of task.result?.errors ?? []) {
    if (!/Snapshot `.*` mismatched$/s.test(error.message)) continue
    const message = `${error.message}. ${adviseUpdate(task.file.name)}${missingTag}`
    if (error.stack !== undefined) error.stack = error.stack.replace(error.message, () => message)
    error.message = message
  }
}
