import { expect, test } from 'vitest'
import type { Manifest } from '#runtime/public-api/index'
import { type CheckManifestsOptions, checkManifests } from '#runtime/public-api/testing'
import { describeFindings } from '#test/support/fixtures/manifest-check'
import { IS_SOAK } from '#test/support/soak'
import { isUpdating } from '#test/support/update'
import { CAUSE_CASES, INCIDENTS } from './cause-cases.ts'

const reports = new Map<string, ReturnType<typeof checkManifests>>()

/** CI runs one case of each cause. The others are declared as skipped, so that their snapshots are not obsolete. */
const isRepetition = ([cause]: (typeof CAUSE_CASES)[number], index: number): boolean =>
  INCIDENTS.some(([, , other]) => other === cause) || CAUSE_CASES.slice(0, index).some(([other]) => other === cause)

for (const [index, row] of CAUSE_CASES.entries())
  test.runIf(IS_SOAK || !isRepetition(row, index)).for([row])(
    '%s (%s in %s) appears only with the faulty input',
    { tags: 'update' },
    ([cause, severity, experiment, faulty, sound, overrides]) => {
      const options: CheckManifestsOptions = {
        experiments: [experiment],
        verify: false,
        timeout: '1m',
        cluster: { nodes: 1, zones: 1 },
        ...overrides,
      }
      // Many cases share their sound input.
      const check = (manifests: Manifest[], limits?: CheckManifestsOptions) => {
        const key = JSON.stringify([manifests, options, limits])
        const report = reports.get(key) ?? checkManifests(manifests, { ...limits, ...options })
        reports.set(key, report)
        return report
      }
      // The default look-ahead would follow the retries of a faulty workload until its steps are used up.
      const { findings, failures } = check(faulty, { lookAhead: '30s' })
      expect(findings.map((each) => [each.cause, each.severity, each.experiment])).toContainEqual([
        cause,
        severity,
        experiment,
      ])
      expect(findings.find((each) => each.cause === cause)?.evidence).not.toEqual([])
      expect(describeFindings(findings)).toMatchSnapshot()
      if (isUpdating()) return
      expect(failures).toHaveLength(findings.filter((each) => each.severity === 'error').length)
      const passed = check(sound)
      const otherCauses = findings.map((each) => each.cause).filter((each) => each !== cause)
      expect(passed.findings.filter((each) => !otherCauses.includes(each.cause))).toEqual([])
      expect(passed.experiments.at(-1)).toMatchObject({ name: experiment, passed: true })
    },
  )
