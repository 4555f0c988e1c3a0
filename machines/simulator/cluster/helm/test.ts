/** `helm test`, which is a check only if the result of a test was simulated and not assumed. */
import { SCRIPT_GAPS } from '#cluster-core/queries/object-writers'
import { listContainers } from '#cluster-core/queries/programs'
import { getManifestId } from '#manifests/source-position'
import type { ContainerContext } from '#node/workload/container-context'
import { failsIfRefused, findForegroundWait } from '#node/workload/network/blocking'
import { isListedHost, isPublicName } from '#protocol/external-hosts'
import type { ManifestObject } from '#protocol/kubectl'
import { catchReleaseError, ReleaseError } from './client.ts'
import { formatStatus } from './format-status.ts'
import { listHookPods } from './hook-faults.ts'
import type { HelmSession, HelmTarget } from './session.ts'
import type { Revision } from './storage.ts'

export const NO_TESTS_WARNING =
  'no test has run, so nothing was checked. A test is a Pod or Job with the annotation helm.sh/hook: test'

export function test(session: HelmSession, history: readonly Revision[]): string {
  const { cluster, warnings } = session
  const release = history.at(-1)?.read()
  if (release === undefined) throw new ReleaseError('release: not found')
  // The containers are gone by the time that their hook has ended.
  const containers = new Map<string, ContainerContext>()
  const needsServer = new Set<string>()
  const collectContainers = (hook: ManifestObject): void => {
    for (const pod of listHookPods(cluster, hook))
      for (const container of listContainers(cluster.system, pod)) {
        const { name } = container.config.metadata
        const isRegular = pod.spec.containers.some((each) => each.name === name)
        const id = `container ${name} of ${getManifestId(hook)}`
        if (!isRegular || containers.get(id) === container) continue
        containers.set(id, container)
        if (awaitsRequiredServer(cluster, container)) needsServer.add(id)
      }
  }
  const error = catchReleaseError(() =>
    session.runHooks(release, 'test', session.isServerSide(release), collectContainers),
  )
  session.storage.tryUpdate(release)
  if (error !== undefined) throw error
  const assumed = [...containers].filter(([, container]) => isSuccessAssumed(cluster, container))
  for (const [name] of assumed)
    if (needsServer.has(name))
      warnings.add(
        `${name} has checked that its server responds, but the rest of its script, such as a search in the response, is only assumed to succeed`,
      )
    else
      warnings.add(
        `${name} runs a program that is only assumed to succeed, so it is no check. Give it a profile with dependsOn or an exit code`,
      )
  if (containers.size === 0) warnings.add(NO_TESTS_WARNING)
  if (assumed.length < containers.size || needsServer.size > 0) cluster.clock.checkedWaits++
  return formatStatus(release, session.major, session.major === 3)
}

/** Whether the script waits for a server without which it fails. A server outside the cluster is only assumed to respond. */
function awaitsRequiredServer({ options }: HelmTarget, { shell }: ContainerContext): boolean {
  const wait = findForegroundWait(shell)
  if (wait === undefined) return false
  const { host } = wait.request
  return !isPublicName(host) && !isListedHost(options.externalHosts, host) && failsIfRefused(shell, wait)
}

function isSuccessAssumed({ assumptions }: HelmTarget, container: ContainerContext): boolean {
  const { program, dependencies } = container
  const { origin } = container.config
  if (program.profile.exits !== undefined || dependencies?.declared.some(({ atStart }) => atStart)) return false
  if (program.runs !== 'script') return true
  return assumptions.some(
    ({ feature, object, field }) =>
      object === origin?.object && field === origin.field && SCRIPT_GAPS.includes(feature),
  )
}
