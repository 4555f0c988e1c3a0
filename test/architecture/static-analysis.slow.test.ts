import { exec } from 'node:child_process'
import { expect, test } from 'vitest'
import { findOnPath } from '#test/support/find-on-path'
import { skipUnlessInstalled } from '#test/support/prerequisites'
import { REPOSITORY_ROOT } from './files.ts'

const SCRIPTS = ['types', 'format', 'layers', 'unused', 'lint']

/** Returns the output of a command that fails, and otherwise an empty string. */
const findProblems = (command: string): Promise<string> =>
  new Promise((resolve) => {
    exec(command, { cwd: REPOSITORY_ROOT }, (error, stdout) =>
      resolve(error === null ? '' : `${error.message}\n${stdout}`),
    )
  })

test.each(SCRIPTS)('`npm run %s` reports no problems', { timeout: 600_000 }, async (script) => {
  const problems = await findProblems(`npm run --silent ${script}`)
  expect(problems, problems).toBe('')
})

test('the GitHub workflow is valid', async (context) => {
  skipUnlessInstalled(context, 'actionlint', findOnPath('actionlint') !== undefined)
  const problems = await findProblems('actionlint')
  expect(problems, problems).toBe('')
})
