import type { Cluster } from '#runtime/cluster/cluster'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { checkComponentStates } from './component-states.ts'
import { checkMainFlows } from './main-flows.ts'
import { checkPodStates } from './pod-states.ts'
import { checkPodVersions } from './pod-versions.ts'
import { checkSequenceRows } from './sequence-rows.ts'
import { checkRequestRates, checkRestartLabels } from './timeline-numbers.ts'
import type { PictureRule, Story } from './types.ts'
import { checkWrites } from './writes.ts'

const RULES: readonly PictureRule[] = [
  checkPodStates,
  checkPodVersions,
  checkWrites,
  checkSequenceRows,
  checkMainFlows,
  checkComponentStates,
  checkRequestRates,
  checkRestartLabels,
]

/** Runs a story, and returns where its pictures disagree with the run. */
export async function findWrongPictures(cluster: Cluster, story: Story, rules = RULES): Promise<string[]> {
  const checks = rules.map((rule) => rule(cluster))
  const trace = recordTrace(cluster, () => story(cluster))
  const problems: string[] = []
  for (const check of checks) problems.push(...(await check(trace)))
  return problems
}
