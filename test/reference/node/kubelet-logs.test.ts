/** Compares what recorded containers printed about their environment, resolver files and volumes. */
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { matchesRecordedOutput } from '#test/e2e/kubectl/output-matcher'
import { BUNDLED_RECORDINGS_DIR, readJsonLines } from '../recording-files.ts'
import { type KubeletScenario, KubeletScenarioReplay } from './scenario.ts'

const scenarios = ['env', 'volumes']
  .flatMap((file) => readJsonLines<KubeletScenario>(join(BUNDLED_RECORDINGS_DIR, `node/kubelet/${file}.jsonl`)) ?? [])
  .filter(({ name }) => /^env-(files|service)|update/.test(name))

test.each(scenarios)('the log of $name', (scenario) => {
  const recorded = scenario.timeline.find(({ verb }) => verb === 'logs')?.result?.stdout ?? ''
  const log = KubeletScenarioReplay.create(scenario, 7).advanceTo(scenario.until).readSoleContainerLog()
  expect(matchesRecordedOutput(recorded.replaceAll('<podIP', '<podip'), log), log).toBe(true)
})
