/** Asks the real Helm what an installation or upgrade consists of. */
import type { ManifestObject } from '#protocol/kubectl'
import { ReleaseError } from './client.ts'
import type { HelmOutput } from './program.ts'
import type { HelmSession } from './session.ts'
import type { Release } from './storage.ts'

/** The first line of a file of `crds/`, of the chart or a subchart, in the output of `helm template`. */
const CRD_SOURCE = /^[^/\n]+(?:\/charts\/[^/\n]+)*\/crds\//

/** Returns the release that Helm would store. */
export function planRelease(session: HelmSession, verb: 'install' | 'upgrade'): Release {
  const { release, operand, renderingFlags, reuseFlags } = session.command
  const flags = verb === 'upgrade' ? [...renderingFlags, ...reuseFlags] : renderingFlags
  const dryRun = ['--dry-run=server', '--output', 'json']
  return JSON.parse(requireSuccess(read(session, [verb, release, operand, ...flags, ...dryRun])))
}

/** Returns the objects of the folders `crds/`, without those of the subcharts that the values disable. */
export function readCrds(session: HelmSession): ManifestObject[] {
  const { release, operand, renderingFlags } = session.command
  const all = requireSuccess(read(session, ['show', 'crds', operand]))
  if (all.trim() === '') return []
  const { exitCode, stdout } = read(session, ['template', release, operand, ...renderingFlags, '--include-crds'])
  // A chart may refuse to render without a cluster. If it is broken, the dry run says so.
  if (exitCode !== 0) return session.parse(all)
  const files = stdout.split(/^---\n# Source: /m).filter((file) => CRD_SOURCE.test(file))
  return files.flatMap((file) => session.parse(`# ${file}`))
}

const read = ({ program, cluster, command }: HelmSession, args: readonly string[]): HelmOutput =>
  program.read(cluster, [...args, '--namespace', command.namespace])

function requireSuccess({ exitCode, stdout, stderr }: HelmOutput): string {
  if (exitCode === 0) return stdout
  throw new ReleaseError(stderr.replace(/^Error: (?:(?:INSTALLATION|UPGRADE) FAILED: )?/m, '').trim())
}
