/** The flags that `orrery test` has and `orrery check` does not. */
import { Command, InvalidArgumentError, Option } from '@commander-js/extra-typings'
import { FAULT_KINDS } from '#faults/kinds'
import { isDuration } from '#runtime/base/options/duration'
import { addFlags, listFlagNames, parseDurationFlag, parseWholeNumberFlag } from '../input/options.ts'

function parseBudgetFlag(text: string): number | string {
  if (/^\d+$/.test(text)) return parseWholeNumberFlag(text)
  if (isDuration(text)) return text
  throw new InvalidArgumentError('Expected a whole number of runs or a duration, for example 100 or 5m.')
}

/** kubectl takes an empty name, as from an unset variable, to mean the current context. */
function parseContextFlag(text: string): string {
  if (text.trim() === '') throw new InvalidArgumentError('Expected the name of a context, for example kind-kind.')
  return text
}

const createScenarioFlags = () =>
  new Command()
    .option('--seeds <n>', 'random runs (default: from the test, or 20; 1 if systematic)', parseWholeNumberFlag)
    .addOption(
      new Option(
        '--faults <kinds...>',
        'none, all, pods, or kinds from orrery help faults (default: from the test; an exported scenario gets crash, power, partition, pause, reset, delay, and the fault points of your code)',
      ).choices(['none', 'all', 'pods', ...FAULT_KINDS]),
    )
    .option(
      '--budget <limit>',
      'fault points to try, or their total real time such as 5m (default: 60; 500 runs per seed if systematic)',
      parseBudgetFlag,
    )
    .option('--every <duration>', 'mean time between faults (default: from the scenario, or 30s)', parseDurationFlag)
    .option('--until <duration>', 'when to stop new faults (default: from the scenario, or 5m)', parseDurationFlag)
    .option('--settles', 'at the end, every workload must become ready and stay ready')
    .option('--stable-for <duration>', 'how long a condition must stay true (default: at least 1m)', parseDurationFlag)
    .option('--within <duration>', 'the limit for conditions and readiness (default: 10m)', parseDurationFlag)
    .option('--context <name>', 'run once on the real cluster of this kubeconfig context', parseContextFlag)
    .addOption(
      new Option('--systematic', 'inject faults at every API write, singly and then in pairs').conflicts([
        'every',
        'until',
      ]),
    )

const createSystematicFlags = () =>
  new Command()
    .optionsGroup('Systematic fault options:')
    .option('--controllers <names...>', 'whose writes get faults (default: your controllers, or all)')
    .option('--depth <n>', '1 for single faults, 2 for pairs (default: 2; 1 with --operator)', parseWholeNumberFlag)
    .option('--accepted <file>', 'a YAML list of known findings, which do not fail the test')
    .option('--fault-duration <duration>', 'how long caches lag (default: 30s)', parseDurationFlag)
    .option('--ignore-fields <names...>', 'fields to leave out when comparing final states')
    .option('--no-final-state', 'do not compare final states with the run without faults')

const createOperatorFlags = () =>
  new Command()
    .optionsGroup('External operator options:')
    .addOption(
      new Option('--operator <command>', 'the shell command of an operator to test; implies --systematic')
        .implies({ systematic: true })
        .conflicts(['every', 'until']),
    )
    .option('--service-account <ns/name>', "give the operator this account's permissions (default: all)")
    .option(
      '--quiet-time <duration>',
      'real time without requests that counts as idle (default: 50ms)',
      parseDurationFlag,
    )
    .option(
      '--requeue-time <duration>',
      'real time to wait for a retry or requeue; if you set it, a later retry is a failure (default: 3s)',
      parseDurationFlag,
    )
    .option(
      '--operator-timeout <duration>',
      'real time allowed to connect, or to become idle (default: 30s)',
      parseDurationFlag,
    )
    .option(
      '--webhook-port <port>',
      'a fixed port for webhooks, which allows only one run at a time (default: a free port, passed in ORRERY_WEBHOOK_PORT)',
      parseWholeNumberFlag,
    )

export const createTestFlags = () =>
  addFlags(addFlags(createScenarioFlags(), createSystematicFlags()), createOperatorFlags())

export const SYSTEMATIC_FLAG_NAMES = listFlagNames(createSystematicFlags())
export const OPERATOR_FLAG_NAMES = listFlagNames(createOperatorFlags())
