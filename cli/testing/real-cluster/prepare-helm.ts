/** Turns the arguments of a Helm command into those of the real Helm, which has only the test's credentials. */
import { join, resolve } from 'node:path'
import { requireAllowedCommand } from '../../helm/allowed-flags.ts'
import { createHelmEnvironment } from '../../helm/process.ts'
import { listInputFiles, listSchemaFlags } from '../../helm/program.ts'
import { copySafeChart } from '../../helm/render.ts'
import type { NamespaceNames, PreparedCommand } from './protocol.ts'
import { createGuardError, requireOwnNamespace } from './refusals.ts'

const NAMESPACE_FLAG = '--namespace='

/**
 * @param folder A private folder for this command, which need not exist.
 * @throws {RealClusterError} When the command names another namespace.
 * @throws {UsageError} When a simulation would refuse an argument too, or a link that leaves the chart.
 */
export function prepareHelm(
  args: readonly string[],
  { namespace, alias }: NamespaceNames,
  folder: string,
): PreparedCommand {
  // On a real cluster, Helm itself changes the release. The result spells each flag out, so `-n x` is `--namespace=x`.
  const command = requireAllowedCommand(args, { mayAct: true })
  const { verb, operands, flags, chart } = command
  for (const flag of flags) {
    if (flag.startsWith(NAMESPACE_FLAG)) requireOwnNamespace(`helm ${verb}`, flag.slice(NAMESPACE_FLAG.length), alias)
    if (flag.startsWith('--all-namespaces'))
      throw createGuardError(`helm ${verb} --all-namespaces`, 'a test has only its own namespace')
  }
  const otherFlags = flags.filter((flag) => !flag.startsWith(NAMESPACE_FLAG))
  const argv = [verb, ...operands, ...otherFlags, NAMESPACE_FLAG + namespace]
  if (chart !== undefined) {
    const listing = listInputFiles(command)
    let location = chart
    // `listInputFiles` has refused every unsafe path but `.git`, which may hold a token. The copy leaves that out.
    if (listing.unsafe.length > 0) location = copySafeChart(chart, listing, join(folder, 'chart'))
    argv.push(...listSchemaFlags(command, listing), resolve(location))
  }
  // The output of a dry run lists the objects that Helm would create, which connect.ts examines.
  const isPlan = (verb === 'install' || verb === 'upgrade') && flags.includes('--dry-run=server')
  const helm = { env: createHelmEnvironment(folder), isPlan }
  return { verb, argv, helm, isEndless: false, stdin: undefined, files: [] }
}
