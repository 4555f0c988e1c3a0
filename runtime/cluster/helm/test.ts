/**
 * `helm test`, which runs the test hooks of a release. The simulator does not run images, and assumes that a command
 * which it does not know succeeds. Such a hook proves nothing, so it causes a warning. `helm test` counts as a check of
 * the user's test only if some container's result was simulated, as when its script needs a server's response.
 */

import { isNotFound } from '#client/errors'
import type { ContainerContext } from '#machines/container/container-context'
import { failsIfRefused, findForegroundWait } from '#machines/container/network/blocking'
import { getManifestId } from '#manifests/source-position'
import { isListedHost, isPublicName } from '#protocol/external-hosts'
import type { ManifestObject } from '#protocol/kubectl'
import { SCRIPT_GAPS } from '#runtime/cluster-state/queries/object-writers'
import { listContainers } from '#runtime/cluster-state/queries/programs'
import { catchReleaseError, joinErrors, ReleaseError } from './client.ts'
import { formatStatus, listTests } from './format-status.ts'
import { listHookPods } from './hook-faults.ts'
import type { HelmSession, HelmTarget } from './session.ts'
import type { Release, Revision } from './storage.ts'

export const NO_TESTS_WARNING =
  'no test has run, so nothing was checked. A test is a Pod or Job with the annotation helm.sh/hook: test'

const MISSING_POD_HINT =
  'With --logs, Helm needs every test hook to be a Pod that has run. Helm 3 also needs its delete policy to keep it'

export function test(session: HelmSession, history: readonly Revision[]): string {
  const { cluster, warnings, command, major } = session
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
  let logs: TestLogs | undefined
  // Helm 3 reads the logs only after the delete policies have been applied.
  const beforeCleanup = (): void => {
    if (command.logs && major === 4) logs = readTestLogs(session, release)
  }
  const error = catchReleaseError(() =>
    session.runHooks(release, 'test', session.isServerSide(release), { observe: collectContainers, beforeCleanup }),
  )
  session.storage.tryUpdate(release)
  let output = formatStatus(release, major, major === 3)
  if (command.logs) {
    logs ??= readTestLogs(session, release)
    output += `\n${logs.text}`
    session.failureOutput = output
  }
  const errors = [error, logs?.error].filter((each) => each !== undefined)
  if (errors.length > 0) throw joinErrors(errors)
  const assumed = [...containers].filter(([, container]) => isSuccessAssumed(cluster, container))
  for (const [name] of assumed)
    if (needsServer.has(name))
      warnings.add(
        `${name} has checked that its server responds, but the rest of its shell script, such as a search in the response, is only assumed to succeed`,
      )
    else
      warnings.add(
        `${name} runs a command that the simulator cannot run and assumed to succeed, so this Helm test checks nothing. Describe its image in the option images, with dependsOn or exitCode`,
      )
  if (containers.size === 0) warnings.add(NO_TESTS_WARNING)
  // `checkedWaits` counts the checks that the user's test has made.
  if (assumed.length < containers.size || needsServer.size > 0) cluster.clock.checkedWaits++
  return output
}

interface TestLogs {
  readonly text: string
  /** The error at which the text ends. */
  readonly error?: ReleaseError
}

/** As Helm's `GetPodLogs` does, this takes every test hook for a Pod in the release's namespace. */
function readTestLogs({ client }: HelmSession, release: Release): TestLogs {
  const { namespace } = release
  const tests = listTests(release).map(({ name = '', weight = 0 }) => ({ name, weight }))
  tests.sort((a, b) => a.weight - b.weight || Number(a.name > b.name) - Number(a.name < b.name))
  let text = ''
  for (const { name } of tests) {
    const error = catchReleaseError(() => {
      const { log = [] } = client.request({
        verb: 'get',
        resource: 'pods',
        subresource: 'log',
        namespace,
        name,
        body: {},
      })
      text += `POD LOGS: ${name}\n${log.map((line) => line.text).join('')}\n`
    })
    if (error === undefined) continue
    const details = isNotFound(error) ? [MISSING_POD_HINT] : []
    return {
      text,
      error: new ReleaseError(`unable to get pod logs for ${name}: ${error.message}`, { ...error, details }),
    }
  }
  return { text }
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
