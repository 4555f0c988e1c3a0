/** The Helm API, `cluster.helm`. The real Helm plans, and the simulator acts. See docs/reference/helm.md. */
import { notifyStorageWriteListeners } from '#control-plane/kube-apiserver/storage/write-listeners'
import { pairToSecret } from '#machines/kubectl/secret-data'
import type { ApiObject } from '#protocol/objects'
import { pauseScriptReads } from '#runtime/reads'
import { rejectUnmodelled } from '../checked-waits.ts'
import type { CommandLine } from '../kubectl-line.ts'
import { KubectlError, type KubectlResult, toResult } from '../kubectl-result.ts'
import { catchReleaseError, ReleaseError } from './client.ts'
import { parseHelmCommand, redactHelmLine, splitHelmLine, toReadArguments } from './command-line.ts'
import { delegateCommand } from './delegate.ts'
import { install, rollback, upgrade } from './deploy.ts'
import { formatStatus, listTests } from './format-status.ts'
import { getHelmProgram, type HelmProgram } from './program.ts'
import { HelmSession, type HelmTarget } from './session.ts'
import type { Revision } from './storage.ts'
import { uninstall } from './uninstall.ts'

/**
 * Runs Helm commands as the cluster administrator. It needs Node.js, and Helm 3 or 4 on the PATH. A command advances
 * virtual time until it exits. A request or hook that fails because of a generated fault is repeated. On a real
 * cluster, the real Helm acts, in the test's namespace.
 */
export interface Helm {
  /**
   * Runs a command line, and returns its stdout. See docs/reference/helm.md for the verbs and flags.
   *
   * @param line Text that is quoted as in a shell, or the arguments. A leading `helm` is optional. Nothing is expanded.
   * @throws {KubectlError} When the command fails. The release is then left as Helm would leave it.
   * @throws {WaitTimeoutError} An inconclusive one, after `--wait` for a workload of a kind that nothing runs.
   * @throws {UsageError} When a verb or flag is not simulated, or Helm is not installed.
   * @example
   * helm('upgrade --install shop ./chart -f prod.yaml --set image.tag=2 --wait')
   * helm('rollback shop')
   */
  (line: CommandLine): string
  /** Runs a command line, and returns its result whatever the exit code. Use it when a failure is expected. */
  attempt(line: CommandLine): KubectlResult
}

/** Thrown when a Helm command fails. Reports tell it from a failure of kubectl. */
export class HelmError extends KubectlError {
  override name = 'HelmError'
}

interface Execution {
  readonly title: string
  readonly result: KubectlResult
  /** The Secrets whose values an error must not show. */
  readonly secrets: readonly ApiObject[]
}

const VERBS = { install, upgrade, rollback, uninstall, test }
const ERROR_PREFIXES: Readonly<Record<string, string>> = {
  install: 'INSTALLATION FAILED: ',
  upgrade: 'UPGRADE FAILED: ',
}

export function createHelm(cluster: HelmTarget): Helm {
  const helm = (line: CommandLine): string => {
    const { title, result, secrets } = execute(cluster, line)
    if (result.exitCode !== 0) throw new HelmError(title, result, secrets)
    return result.stdout
  }
  return Object.assign(helm, { attempt: (line: CommandLine) => execute(cluster, line).result })
}

function execute(cluster: HelmTarget, line: CommandLine): Execution {
  const argv = splitHelmLine(line)
  const { title, credentials } = redactHelmLine(argv)
  const secrets = credentials.map(pairToSecret)
  for (const secret of secrets) notifyStorageWriteListeners(secret)
  const program = selectProgram(cluster)
  const namespace = cluster.kubectl.runner.namespace ?? 'default'
  const command = parseHelmCommand(argv, program.getMajorVersion(), namespace)
  if (command === undefined) {
    const output = program.read(cluster, toReadArguments(argv, namespace))
    const failures = [{ reason: 'CommandFailed', message: output.stderr.trimEnd() }]
    return { title, secrets, result: toResult({ ...output, warnings: [], failures }) }
  }
  const session = new HelmSession(cluster, program, command, title)
  const resumeReads = pauseScriptReads()
  let result: KubectlResult
  try {
    result = act(session)
  } finally {
    resumeReads()
  }
  for (const warning of result.warnings)
    cluster.kubectl.runner.warnings.set(warning, { program: 'helm', verb: command.verb })
  rejectUnmodelled(cluster)
  return { title, result, secrets: [...secrets, ...session.secrets] }
}

/** On a real cluster, Helm reads from the API server, and its output is never reused. */
function selectProgram(cluster: HelmTarget): HelmProgram {
  const program = getHelmProgram()
  const { remote } = cluster.kubectl.runner
  if (remote === undefined) return program
  return { ...program, read: (_, args) => remote.runHelm(args) }
}

function act(session: HelmSession): KubectlResult {
  const { command, cluster } = session
  const { remote } = cluster.kubectl.runner
  let stdout = ''
  let remoteResult: KubectlResult | undefined
  const error = catchReleaseError(() => {
    if (remote === undefined) stdout = VERBS[command.verb](session, session.storage.list())
    else remoteResult = delegateCommand(session, remote)
  })
  if (remoteResult !== undefined) return remoteResult
  const warnings = [...session.client.warnings]
  const stderr = warnings.map((warning) => `Warning: ${warning}\n`).join('')
  if (error === undefined) {
    session.requireControllers()
    if (command.wait !== undefined) cluster.clock.checkedWaits++
    return { exitCode: 0, stdout, stderr, warnings }
  }
  const { reason, status, details, awaited } = error
  const message = `Error: ${ERROR_PREFIXES[command.verb] ?? ''}${error.message}`
  const failures = [{ reason, message, ...(status && { status }), ...(awaited && { awaited }) }]
  const result = toResult({ exitCode: 1, stdout, stderr: `${stderr}${message}\n`, warnings, failures })
  return details.length === 0 ? result : { ...result, details }
}

function test(session: HelmSession, history: readonly Revision[]): string {
  const release = history.at(-1)?.read()
  if (release === undefined) throw new ReleaseError('release: not found')
  const error = catchReleaseError(() => session.runHooks(release, 'test'))
  session.storage.tryUpdate(release)
  if (error !== undefined) throw error
  // A chart without tests passes, but nothing has been checked.
  if (listTests(release).length > 0) session.cluster.clock.checkedWaits++
  return formatStatus(release, session.major, session.major === 3)
}
