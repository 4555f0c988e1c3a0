/** `kubectl` in a container. A `network-client` actor runs the command line as the user of the pod's token. */

import { isForbidden, isNotFound, isUnavailable } from '#client/errors'
import {
  CommandLineError,
  FlagValueError,
  listPaths,
  needsWorkstation,
  type ParsedCommandLine,
  parseCommandLine,
} from '#machines/kubectl/command-line'
import type { UserInfo } from '#protocol/api'
import { API_SERVICE_IP } from '#protocol/in-cluster-request'
import { formatCommandLine, type KubectlCommandLine, type KubectlFailure, type KubectlFile } from '#protocol/kubectl'
import { getFileEntry, listDirectory, UNKNOWN_CONTENT_KEY } from '../../files.ts'
import type { RequestResult } from '../../network/types.ts'
import { requireText } from '../binary-data.ts'
import { peekPipe } from '../pipes.ts'
import { isShellExitStatusTested, recordShellSimulationGap, writeToShellOutputSink } from '../process.ts'
import { isShellOutputCaptured, recordAssumedResult, stubUnsimulatedProgram } from '../unknown.ts'
import { isUnknownFile } from '../unknown-files.ts'
import { type ApiAccess, awaitAccessReview, readTokenUser, recordDenial } from './api-access.ts'
import {
  readFileContent,
  readStdin,
  resolveCommandPath,
  type ShellCommandInvocation,
  type ShellCommandOutcome,
  type SimulatedPrograms,
  writeStdout,
} from './command.ts'
import { awaitRequest, formatSocketError } from './network.ts'

export const kubectlCommands: SimulatedPrograms = { kubectl: runKubectl }

const ACCOUNT_DIRECTORY = '/var/run/secrets/kubernetes.io/serviceaccount'
/** The dial timeout of client-go. */
const CONNECT_TIMEOUT_MS = 30_000
/** A command that has not ended by then is assumed to succeed. kubectl's own longest timeout is one week. */
const LIMIT_MS = 14 * 86_400_000
/** The limit in a partial cluster, which may lack whatever would end the wait. */
const PARTIAL_CLUSTER_LIMIT_MS = 10_000

function runKubectl(invocation: ShellCommandInvocation): ShellCommandOutcome {
  const { run, argv, results = [] } = invocation
  const line = parseSimulatedLine(invocation)
  // In a partial cluster, the value may come from a placeholder.
  if (line instanceof FlagValueError && !run.isClusterPartial) return fail(invocation, line.stderr.trimEnd())
  if (line instanceof CommandLineError || needsWorkstation(line))
    return stubUnsimulatedProgram(invocation, argv[0] as string)
  const impersonations = listImpersonations(line)
  const result = results[impersonations.length]
  if (result !== undefined) return printResult(invocation, line, result)
  const isUnknown = (path: string) => isUnknownFile(run, resolveCommandPath(invocation, path))
  if (mayHaveKubeconfig(invocation) || listPaths(line).some((path) => isUnknown(path) || /^https?:/.test(path)))
    return stubUnsimulatedProgram(invocation, argv[0] as string)
  const user = readTokenUser(readFileContent(invocation, `${ACCOUNT_DIRECTORY}/token`) ?? '')
  if (user === undefined && line.flags.dryRun === 'client') return assumeSuccess(invocation)
  if (user === undefined) {
    const detail = 'kubectl finds no ServiceAccount token, so it connects to localhost:8080'
    recordShellSimulationGap(run, 'api-denied', detail)
    return fail(invocation, describeRefusal({ host: 'localhost', port: 8080 }))
  }
  const status = results.length === 0 ? 200 : results.at(-1)?.status
  if (status === undefined) return fail(invocation, 'Unable to connect to the server')
  if (status === 403) {
    const denial = recordDenial(invocation, user, impersonations[results.length - 1] as ApiAccess)
    return fail(invocation, `Error from server (Forbidden): ${denial}`)
  }
  const next = impersonations[results.length]
  return next === undefined ? awaitCommand(invocation, line, user) : awaitAccessReview(invocation, user, next)
}

/** Returns the error for a line that is malformed, or that the table of verbs lacks. */
function parseSimulatedLine({ argv }: ShellCommandInvocation): ParsedCommandLine | CommandLineError {
  try {
    return parseCommandLine(argv.slice(1))
  } catch (error) {
    if (error instanceof CommandLineError) return error
    throw error
  }
}

/** Whether kubectl may use other credentials than the pod's. An unknown program may have written a kubeconfig. */
const mayHaveKubeconfig = ({ process: { variables }, run: { files } }: ShellCommandInvocation): boolean =>
  Boolean(variables['KUBECONFIG']) ||
  getFileEntry(files, `${variables['HOME']}/.kube/config`) !== undefined ||
  files.files.has(UNKNOWN_CONTENT_KEY) ||
  files.mounts.some(({ path }) => path.split('/').includes('.kube'))

/** Returns the permissions that `--as` and `--as-group` need. */
function listImpersonations({ flags: { as, asGroup = [] } }: ParsedCommandLine): ApiAccess[] {
  if (!as) return []
  const [, namespace, name] = /^system:serviceaccount:([^:]+):([^:]+)$/.exec(as) ?? []
  const subject = name ? { resource: 'serviceaccounts', namespace, name } : { resource: 'users', name: as }
  const groups = asGroup.map((group) => ({ resource: 'groups', name: group }))
  return [subject, ...groups].map((each) => ({ verb: 'impersonate', group: '', ...each }))
}

const getServerAddress = ({ process: { variables } }: ShellCommandInvocation) => ({
  host: variables['KUBERNETES_SERVICE_HOST'] || API_SERVICE_IP,
  port: Number(variables['KUBERNETES_SERVICE_PORT']) || 443,
})

/** kubectl has a message of its own for a refused connection (`StandardErrorMessage`). */
const describeRefusal = ({ host, port }: { readonly host: string; readonly port: number }): string =>
  `The connection to the server ${host}:${port} was refused - did you specify the right host or port?`

/** These verbs open their watch again when it breaks, and may then reach another API server. */
const RECONNECTING_VERBS = ['wait', 'rollout status']

function awaitCommand(invocation: ShellCommandInvocation, line: ParsedCommandLine, user: UserInfo) {
  const { variables } = invocation.process
  const argv = invocation.argv.slice(1)
  const namespace = variables['POD_NAMESPACE'] || readFileContent(invocation, `${ACCOUNT_DIRECTORY}/namespace`)
  const command: KubectlCommandLine = {
    command: 'line',
    argv,
    text: formatCommandLine(argv),
    namespace: namespace?.trim() ?? 'default',
    files: Object.fromEntries(listPaths(line).flatMap((path) => readPath(invocation, path))),
    stdin: line.flags.filename?.includes('-')
      ? readStdin(invocation)
      : requireText(peekPipe(invocation.run, invocation.process.input)),
  }
  const request = {
    ...getServerAddress(invocation),
    payload: { kind: 'connect' },
    connectTimeoutMs: CONNECT_TIMEOUT_MS,
    kubectl: { user, command },
    mayReconnect: RECONNECTING_VERBS.includes(line.name),
  } as const
  return awaitRequest(invocation, request, invocation.run.isClusterPartial ? PARTIAL_CLUSTER_LIMIT_MS : LIMIT_MS)
}

function readPath(invocation: ShellCommandInvocation, path: string): (readonly [path: string, content: KubectlFile])[] {
  const { files } = invocation.run
  const absolute = resolveCommandPath(invocation, path)
  const entry = getFileEntry(files, absolute)
  if (entry?.kind !== 'directory') return entry === undefined ? [] : [[path, readFileContent(invocation, path) ?? '']]
  const contents = listDirectory(files, absolute).map((name) => [name, readFileContent(invocation, `${path}/${name}`)])
  return [[path, Object.fromEntries(contents.filter(([, content]) => content !== undefined))]]
}

function printResult(
  invocation: ShellCommandInvocation,
  line: ParsedCommandLine,
  { failure, kubectl: finished }: RequestResult,
): ShellCommandOutcome {
  const { run, process, argv } = invocation
  if (failure?.error === 'refused') return fail(invocation, describeRefusal(getServerAddress(invocation)))
  if (failure !== undefined) return fail(invocation, `Unable to connect to the server: ${formatSocketError(failure)}`)
  if (finished === undefined || finished.failures.some(({ reason }) => reason === 'NotSimulated'))
    return assumeSuccess(invocation)
  const { failures, exitCode } = finished
  const denials = failures.filter(isForbidden)
  for (const { status, message } of denials)
    recordShellSimulationGap(run, 'api-denied', (status?.message ?? message).replace(/^.*? is forbidden: /, ''))
  if (run.isClusterPartial && denials.length === 0 && !failures.some(isUnavailable)) {
    const lacksJob = line.verb.isReadOnly && failures.some(isMissingJob)
    const mayDifferInFullCluster = exitCode !== 0 || (line.verb.isReadOnly && isOutputUsed(invocation))
    if (lacksJob) recordShellSimulationGap(run, 'unknown-program', argv[0] as string)
    else if (mayDifferInFullCluster) return assumeSuccess(invocation)
  }
  if (finished.stdout !== '') writeStdout(invocation, finished.stdout)
  if (finished.stderr !== '') writeToShellOutputSink(run, process.err, finished.stderr)
  return exitCode
}

/** A Job that a script waits for is part of the application. Other objects often come from programs that do not run. */
const isMissingJob = (failure: KubectlFailure): boolean =>
  isNotFound(failure) && failure.status?.details?.kind === 'jobs'

const isOutputUsed = ({ process }: ShellCommandInvocation): boolean =>
  process.out.to === 'file' || isShellOutputCaptured(process)

/** The command has ended with an unknown result. The script goes on unless it depends on that result. */
function assumeSuccess(invocation: ShellCommandInvocation): ShellCommandOutcome {
  const { run, process, argv } = invocation
  if (isOutputUsed(invocation) || isShellExitStatusTested(process))
    return stubUnsimulatedProgram(invocation, argv[0] as string)
  recordAssumedResult(run, process, 'unknown-program', argv[0] as string)
  return 0
}

function fail({ run, process }: ShellCommandInvocation, message: string): number {
  writeToShellOutputSink(run, process.err, `${message}\n`)
  return 1
}
