import { expect, test } from 'vitest'
import { formatDiagnostics, runScenario } from '#runtime/public-api/testing'
import { runSearch } from '#runtime/testing/search/search'
import { jobApplication } from '#test/support/recovery/applications'
import { APPLICATIONS, planRecoveryRun } from '#test/support/recovery/plan'
import { sampleRows } from '#test/support/soak'

const runs = APPLICATIONS.map((_, i) => planRecoveryRun(i + 1))

test.each(sampleRows(runs, 1))('a correct application recovers: $title', ({ runner }) => {
  const verdict = runner.withStrategy(runSearch)
  expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')
})

test('an application that has recovered still fails if its cluster has not', () => {
  const { failures } = runScenario({
    ...jobApplication,
    body(context) {
      jobApplication.body(context)
      context.faults.stop('kubelet/node-1')
    },
  })
  expect(JSON.stringify(failures)).toContain('Node node-1 is not ready')
})
