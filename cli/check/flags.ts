/** The flags that `orrery check` has and `orrery test` does not. */
import { Command, Option } from '@commander-js/extra-typings'
import { EXPERIMENT_NAMES } from '#cluster/options/check-settings'
import { parseDurationFlag, parseWholeNumberFlag } from '../input/options.ts'

export const createCheckFlags = () =>
  new Command()
    .option(
      '--base <path>',
      'the manifests before the change: test the upgrade, and fail only on new findings (repeatable)',
      (path: string, previous: string[] = []) => [...previous, path],
    )
    .addOption(
      new Option('--base-ref <revision>', 'take the base from the same paths at a Git revision').conflicts('base'),
    )
    .option('--fail-on-existing', 'with a base: also fail on findings that the base has too, and skip no workload')
    .option(
      '--experiment <names>',
      `comma-separated experiments to run after deploying (default: all): ${EXPERIMENT_NAMES.join(', ')}`,
      (text: string, previous: string[] = []) => [...previous, ...text.split(',')],
    )
    .option('--allow-untested', 'pass although no workload was tested, or a named experiment could not act')
    .addOption(
      new Option('--fail-on <severity>', 'the lowest severity that fails the check (default: error)').choices([
        'error',
        'warning',
        'never',
      ] as const),
    )
    .option(
      '--max-failed-requests <n>',
      'failed requests allowed per Service in a voluntary disruption (default: 0)',
      parseWholeNumberFlag,
    )
    .option(
      '--max-outage <duration>',
      'longest outage allowed after an involuntary disruption (default: any)',
      parseDurationFlag,
    )
    .option('--timeout <duration>', 'how long an operation may stall, in virtual time (default: 5m)', parseDurationFlag)
    .option('--no-verify', 'do not run the check again with the suggested patches')
    .option('--fix', 'write the verified patches into plain manifests')
    .addOption(new Option('--diff', 'show what --fix would change, and write nothing').conflicts('fix'))
    .option('--sarif <file>', 'write the findings as SARIF')
