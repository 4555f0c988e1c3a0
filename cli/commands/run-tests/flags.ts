/** The flags that `orrery test` has and `orrery check` does not. */
import { Command, InvalidArgumentError, Option } from '@commander-js/extra-typings'
import { isDuration } from '#actor-model/options/duration'
import { FAULT_KINDS } from '#runtime/faults/kinds'
import { addFlags, listFlagNames, parseDurationFlag, parseWholeNumberFlag } from '../../input/options.ts'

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
    .option(
      '--seeds <n>',
      'how many runs to make, each with another random seed (default: from the test, or 20; 1 with --systematic)',
      parseWholeNumberFlag,
    )
    .addOption(
      new Option(
        '--faults <kinds...>',
        'the faults to inject: default (faults at the calls that your code makes, and crash, power, partition, pause, reset and delay at random), none, all, pods (faults in your pods), or kinds from "orrery help faults" (without this flag: from the test; an exported scenario gets default)',
      ).choices(['default', 'none', 'all', 'pods', ...FAULT_KINDS]),
    )
    .option(
      '--budget <limit>',
      'how many faults to try at the calls that your code makes, one per run, or how much real time to spend on them, such as 5m (default: 60; with --systematic, 500 runs per seed)',
      parseBudgetFlag,
    )
    .option(
      '--every <duration>',
      'the mean simulated time between random faults, which come one at a time (default: from the scenario, or 30s)',
      parseDurationFlag,
    )
    .option(
      '--until <duration>',
      'how long to keep injecting random faults, in simulated time (default: from the scenario, or 5m)',
      parseDurationFlag,
    )
    .option('--settles', 'also require that every workload becomes ready and stays ready at the end of the test')
    .option(
      '--stable-for <duration>',
      'how long a condition must stay true after it has become true (default: at least 1m)',
      parseDurationFlag,
    )
    .option(
      '--within <duration>',
      'how much simulated time to wait for a condition or for readiness (default: 10m)',
      parseDurationFlag,
    )
    .option('--context <name>', 'run once on the real cluster of this kubeconfig context', parseContextFlag)
    .addOption(
      new Option(
        '--systematic',
        'inject faults at every API write of the controllers, first one fault per run and then two',
      ).conflicts(['every', 'until']),
    )

const createSystematicFlags = () =>
  new Command()
    .optionsGroup('Systematic fault options:')
    .option(
      '--controllers <names...>',
      'the controllers at whose API writes faults are injected (default: your own, or all if you have none)',
    )
    .option('--depth <n>', 'the most faults in one run, 1 or 2 (default: 2; 1 with --operator)', parseWholeNumberFlag)
    .option('--accepted <file>', 'a YAML file that lists known findings, which then do not fail the test')
    .option(
      '--fault-duration <duration>',
      "how long a fault keeps a controller's cache out of date (default: 30s)",
      parseDurationFlag,
    )
    .option(
      '--ignore-fields <names...>',
      'fields to ignore when comparing the objects at the end of a run with those of the run without faults',
    )
    .option('--no-final-state', 'do not compare the objects at the end of a run with those of the run without faults')

const createOperatorFlags = () =>
  new Command()
    .optionsGroup('External operator options:')
    .addOption(
      new Option('--operator <command>', 'the shell command of an operator to test; implies --systematic')
        .implies({ systematic: true })
        .conflicts(['every', 'until']),
    )
    .option(
      '--service-account <ns/name>',
      'run the operator with the RBAC permissions of this ServiceAccount (default: all permissions)',
    )
    .option(
      '--quiet-time <duration>',
      'consider the operator idle once it has sent no request for this much real time (default: 50ms)',
      parseDurationFlag,
    )
    .option(
      '--requeue-time <duration>',
      'how much real time to wait for the operator to retry or requeue; if you set this flag, a later retry fails the test (default: 3s)',
      parseDurationFlag,
    )
    .option(
      '--operator-timeout <duration>',
      'how much real time the operator may take to connect, or to become idle (default: 30s)',
      parseDurationFlag,
    )
    .option(
      '--webhook-port <port>',
      "the port of the operator's webhook server; with a fixed port, only one run can happen at a time (default: a free port, passed in ORRERY_WEBHOOK_PORT)",
      parseWholeNumberFlag,
    )

export const createTestFlags = () =>
  addFlags(addFlags(createScenarioFlags(), createSystematicFlags()), createOperatorFlags())

export const SYSTEMATIC_FLAG_NAMES = listFlagNames(createSystematicFlags())
export const OPERATOR_FLAG_NAMES = listFlagNames(createOperatorFlags())
