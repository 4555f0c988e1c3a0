/** `orrery control logs`: queries the log store of a running `orrery serve`. */
import { Command } from '@commander-js/extra-typings'
import type { LogEntry } from '#runtime/cluster-state/queries/logs'
import { parseDurationFlag, parseWholeNumberFlag } from '../input/options.ts'
import { formatLogEntry } from '../output/container-logs.ts'
import { printJson, printLine } from '../output/terminal.ts'
import { postToControlApi, resolveKubeconfigPath } from '../serve/control-client.ts'

export const logsCommand = () =>
  new Command('logs')
    .argument('[pod]', "a pod name or a pattern such as 'web-*' (default: all pods)")
    .option('-n, --namespace <name>', 'show only the logs of this namespace (default: all)')
    .option('-c, --container <name>', 'show only the logs of containers with this name')
    .option('--node <name>', 'show only the logs from this node')
    .option('--contains <text>', 'show only the lines that contain this text')
    .option(
      '--since <duration>',
      'show only the lines that are newer than this duration of simulated time, such as 5m',
      parseDurationFlag,
    )
    .option('--tail <n>', 'show only this many of the newest lines', parseWholeNumberFlag)
    .option('--json', 'print JSON Lines')
    .option('--kubeconfig <file>', 'kubeconfig of the cluster (default: $KUBECONFIG, otherwise orrery.kubeconfig)')
    .action(async (pod, { kubeconfig, json, ...query }) => {
      const entries = await postToControlApi<LogEntry[]>(resolveKubeconfigPath(kubeconfig), '/orrery/logs', {
        pod,
        ...query,
      })
      for (const entry of entries) {
        if (json) printJson(entry, 0)
        else printLine(formatLogEntry(entry))
      }
    })
