/** Publicly reported failures: the bad manifest must have a finding for its problem, and the good one must not. */
import { expect, test } from 'vitest'
import { checkManifests, type Finding } from '#runtime/public-api/testing'
import { describeFindings } from '#test/support/fixtures/manifest-check'
import { IS_SOAK } from '#test/support/soak'
import { isUpdating } from '#test/support/update'
import { INCIDENTS, readIncident as read } from './cause-cases.ts'

const isOfInterest = ({ cause }: Finding): boolean => cause !== 'single-replica'

test.each(INCIDENTS)('%s is found by %s', { tags: 'update' }, (name, experiment, cause, severity, verified) => {
  // The default look-ahead would follow the retries of a faulty workload until its steps are used up.
  const bad = checkManifests(read(`${name}.bad`), { experiments: [experiment], allowUntested: true, lookAhead: '30s' })
  expect(bad.findings.filter(isOfInterest)).toMatchObject([{ experiment, cause, severity, verified }])
  expect(bad.findings[0]?.evidence).not.toEqual([])
  expect(describeFindings(bad.findings)).toMatchSnapshot()
  if (isUpdating()) return
  expect(bad.ok).toBe(severity === 'warning')
  // A verified patch has already shown that a repaired input lacks the finding.
  if (verified && !IS_SOAK) return
  const good = checkManifests(read(`${name}.good`), { experiments: [experiment], verify: false })
  expect(good.findings.filter(isOfInterest)).toEqual([])
})
