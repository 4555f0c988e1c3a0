/** The flags that `orrery check` has and `orrery test` does not. */
import { Command, Option } from '@commander-js/extra-typings'
import { EXPERIMENT_NAMES } from '#runtime/cluster/config/check-settings'
import { parseDurationFlag, parseWholeNumberFlag } from '../input/options.ts'

export const createCheckFlags = () =>
  new Command()
    .option(
      '--base <path>',
      'the manifests as they were before your change; the check then tests the upgrade from them, and fails only on new findings (repeatable)',
      (path: string, previous: string[] = []) => [...previous, path],
    )
    .addOption(
      new Option(
        '--base-ref <revision>',
        'like --base, but read the earlier manifests from the same paths at this Git revision',
      ).conflicts('base'),
    )
    .option(
      '--fail-on-existing',
      'with --base or --base-ref, also fail on findings that the earlier manifests already had, and also test unchanged workloads',
    )
    .option(
      '--experiment <names>',
      `the experiments to run after deploying your manifests, separated by commas (default: all): ${EXPERIMENT_NAMES.join(', ')}`,
      (text: string, previous: string[] = []) => [...previous, ...text.split(',')],
    )
    .option(
      '--allow-untested',
      'let the check pass even if it tested no workload, or could not carry out an experiment that you named',
    )
    .addOption(
      new Option('--fail-on <severity>', 'the lowest severity that fails the check (default: error)').choices([
        'error',
        'warning',
        'never',
      ] as const),
    )
    .option(
      '--max-failed-requests <n>',
      'how many requests to a Service may fail during a planned disruption, such as a rollout or a drain (default: 0)',
      parseWholeNumberFlag,
    )
    .option(
      '--max-outage <duration>',
      'the longest outage allowed after an unplanned disruption, such as a node failure (default: no limit)',
      parseDurationFlag,
    )
    .option(
      '--timeout <duration>',
      'how much simulated time an operation, such as a rollout or a drain, may spend without progress (default: 5m)',
      parseDurationFlag,
    )
    .option('--no-verify', 'do not verify the suggested patches; by default, the check runs again with them applied')
    .option(
      '--fix',
      'write the suggested patches that were verified into your manifests; charts and kustomizations are never changed',
    )
    .addOption(new Option('--diff', 'show what --fix would change, and write nothing').conflicts('fix'))
    .option('--sarif <file>', 'write the findings as SARIF')
