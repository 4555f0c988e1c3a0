import { expect, test } from 'vitest'
import type { Manifest } from '#machines/index'
import { type CheckManifestsOptions, checkManifests } from '#machines/testing'
import { CAUSE_CASES } from './cause-cases.ts'
import { describeFindings } from './fixtures.ts'

const reports = new Map<string, ReturnType<typeof checkManifests>>()

test.for(CAUSE_CASES)(
  '%s (%s in %s) appears only with the faulty input',
  ([cause, severity, experiment, faulty, sound, overrides]) => {
    const options: CheckManifestsOptions = {
      experiments: [experiment],
      verify: false,
      timeout: '1m',
      cluster: { nodes: 1, zones: 1 },
      ...overrides,
    }
    // Many cases share their sound input.
    const check = (manifests: Manifest[]) => {
      const key = JSON.stringify([manifests, options])
      const report = reports.get(key) ?? checkManifests(manifests, options)
      reports.set(key, report)
      return report
    }
    const { findings, failures } = check(faulty)
    expect(findings.map((each) => [each.cause, each.severity, each.experiment])).toContainEqual([
      cause,
      severity,
      experiment,
    ])
    expect(findings.find((each) => each.cause === cause)?.evidence).not.toEqual([])
    expect(describeFindings(findings)).toMatchSnapshot()
    expect(failures).toHaveLength(findings.filter((each) => each.severity === 'error').length)
    const passed = check(sound)
    const otherCauses = findings.map((each) => each.cause).filter((each) => each !== cause)
    expect(passed.findings.filter((each) => !otherCauses.includes(each.cause))).toEqual([])
    expect(passed.experiments.at(-1)).toMatchObject({ name: experiment, passed: true })
  },
)
