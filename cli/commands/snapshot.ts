/** `orrery control snapshot`: saves and restores the state of a running `orrery serve`. */
import { Argument, Command } from '@commander-js/extra-typings'
import { InvalidInputError } from '../common/errors.ts'
import { printLine } from '../output/terminal.ts'
import { postToControlApi, resolveKubeconfigPath } from '../serve/control-client.ts'
import type { SnapshotInfo } from '../serve/snapshots.ts'

export const snapshotCommand = () =>
  new Command('snapshot')
    .addArgument(
      new Argument('<action>', 'what to do with the snapshot, which is a saved state of the cluster').choices([
        'save',
        'restore',
        'list',
        'delete',
      ] as const),
    )
    .argument('[name]', 'the name of the snapshot')
    .option('--kubeconfig <file>', 'kubeconfig of the cluster (default: $KUBECONFIG, otherwise orrery.kubeconfig)')
    .action(async (action, name, { kubeconfig }) => {
      if (action !== 'list' && name === undefined)
        throw new InvalidInputError(`${action} requires a name, for example: orrery control snapshot ${action} clean`)
      const { snapshots } = await postToControlApi<{ snapshots: readonly SnapshotInfo[] }>(
        resolveKubeconfigPath(kubeconfig),
        `/orrery/snapshots/${action}`,
        { name },
      )
      if (action !== 'list') return printLine(`snapshot ${name} ${action}d`)
      printLine(snapshots.map((each) => `${each.savedAt}  ${each.name}`).join('\n') || 'no snapshots')
    })
