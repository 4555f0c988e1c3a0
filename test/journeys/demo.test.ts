import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { demoCommand } from '#cli/commands/demo'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { listTracedObjects, readPageTrace } from '#test/support/report-page'

const report = join(createTempDirectory(), 'report.html')

test('the demo completes its rollout, prints one screen, and writes a report of the run', async () => {
  const { code, out, err } = await runCliCommand(demoCommand(), '--no-open', '--report', report)
  expect(code, err).toBe(0)
  expect(out).toMatch(/node-2 loses power.*the rollout is complete.*node-2 is Ready again/s)
  expect(out.match(/^\S+(?= +Ready)/gm)).toEqual(['cp-1', 'node-1', 'node-2', 'node-3'])
  expect(out).toMatch(/\bapi +3\/3 +3 +3 /)
  expect(out.split('\n').length).toBeLessThan(40)

  const page = readFileSync(report, 'utf8')
  expect(page).toContain('node-2 loses power')
  expect(listTracedObjects(readPageTrace(page))).toContain('deployments.apps/shop/api')
  expect(page.length).toBeLessThan(10_000_000)
})
