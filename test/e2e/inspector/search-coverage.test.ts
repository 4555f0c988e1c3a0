/** The report of a fault search shows the transitions that no run has taken on the chart of a spawned machine. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, expect, test } from 'vitest'
import { testCommand } from '#cli/commands/test'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { WRITER_TESTS } from '#test/support/spawned-writer'
import { closeBrowser, expectText, getRegion, openPage, poll } from './pages.ts'

const directory = createTempDirectory()
afterAll(closeBrowser)

test.for(['scenario', 'model'] as const)('the report of a %s dashes the untaken transitions', async (name, context) => {
  const [file, report] = [join(directory, `${name}.test.js`), join(directory, `${name}.html`)]
  writeFileSync(file, WRITER_TESTS[name])
  expect(await runCliCommand(testCommand() as never, file, '--report', report)).toMatchObject({ code: 0 })
  const page = await openPage(context, `${pathToFileURL(report).href}#actor=writer/workstation`)
  const subject = getRegion(page, 'Subject')
  await expectText(subject).toContain('The fault search took 2 of 4 transitions.')
  await poll(() => subject.locator('.uncovered[data-transitions]').count()).toBe(2)
})
