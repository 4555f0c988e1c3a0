/** `orrery test --operator`: a systematic search whose system under test includes the operator's process. */
import type { ResolvedClusterOptions } from '#cluster-core/options/options'
import { parseOptions } from '#runtime/base/options/parse'
import type { ExploreFaultsOptions } from '#testing/search/systematic/explore-faults'
import { listLifecycleScenarios } from '../operator/manifests.ts'
import { commandSchema, type OperatorOptions, parseOperatorSettings } from '../operator/options.ts'
import type { LoadedInputFiles } from '../test-files/load.ts'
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
