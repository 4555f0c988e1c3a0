/** `orrery test --operator`: a systematic search whose system under test includes the operator's process. */

import { parseOptions } from '#actor-model/options/parse'
import type { ResolvedClusterOptions } from '#runtime/cluster-state/options/options'
import type { ExploreFaultsOptions } from '#runtime/testing/search/systematic/explore-faults'
import { listLifecycleScenarios } from '../../testing/operator/manifests.ts'
import { commandSchema, type OperatorOptions, parseOperatorSettings } from '../../testing/operator/options.ts'
import type { LoadedInputFiles } from '../../testing/test-files/load.ts'
import { checkScenarios, type ScenarioCheckFlags } from './scenarios.ts'

export function checkOperator(
  command: string,
  { scenarios, ...manifests }: LoadedInputFiles,
  overrides: Partial<ResolvedClusterOptions>,
  options: ExploreFaultsOptions,
  flags: ScenarioCheckFlags & Omit<OperatorOptions, 'command'>,
): Promise<void> {
  const { serviceAccount, quietTime, requeueTime, operatorTimeout, webhookPort } = flags
  const operatorCommand = parseOptions(commandSchema, command, '--operator')
  const operator = parseOperatorSettings({ serviceAccount, quietTime, requeueTime, operatorTimeout, webhookPort })
  const tests = scenarios.length > 0 ? scenarios : listLifecycleScenarios(manifests)
  const workers = webhookPort === undefined ? flags.workers : Math.min(flags.workers ?? 1, 1)
  return checkScenarios(
    tests.map((test) => ({ ...test, operatorCommand, config: flags.loadedConfig })),
    overrides,
    { kind: 'systematic', options, operator },
    { ...flags, workers },
  )
}
