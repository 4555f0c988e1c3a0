/**
 * `runKubectl`, with which a user's XState machine runs a kubectl command. It spawns a child actor with the statechart
 * of the simulated kubectl, and turns that child's `kubectl.finished` event into its own output or error.
 */

import type { AnyActorScope, Snapshot } from 'xstate'
import { spawn } from '#actor-model/contract'
import { CommandLineError, needsWorkstation, parseCommandLine } from '#machines/kubectl/command-line'
import { listSentSecrets } from '#machines/kubectl/secret-data'
import { getChildCommandAddress, type KubectlCommandLine, type KubectlFinished } from '#protocol/kubectl'
import { withLogicKind } from '#runtime/actor-system/engines/xstate/actor-kind'
import { findNotes } from '#runtime/actor-system/statechart/xstate-internals'
import { getClusterNamespace } from '#runtime/cluster-state/names/default-namespace'
import type { Manifests } from '#runtime/cluster-state/queries/resource-types'
import { getRedactor } from '#runtime/inspection/redaction/cluster-redactor'
import { redactCommandLine } from '#runtime/inspection/redaction/redact-command-line'
import { type ClientLogic, createRefusal, getConnection, hideSecrets } from './actor-connection.ts'
import { createCommandLine } from './kubectl-line.ts'
import { createCommandError, toResult } from './kubectl-result.ts'

/**
 * The input of `runKubectl`: a command as text with shell quoting, or as a list of arguments. To give the command a
 * standard input, as for `apply -f -`, write `{ command, stdin }`.
 */
export type RunKubectlInput =
  string | readonly string[] | { readonly command: string | readonly string[]; readonly stdin?: Manifests }

type CommandSnapshot = Snapshot<string> & { readonly command: KubectlCommandLine }

/**
 * XState actor logic that runs one kubectl command. Invoke it from a machine that you start with `cluster.spawn`.
 * `onDone` gets the command's stdout, and `onError` gets a `KubectlError` if the command fails. Leaving the state stops
 * the command.
 *
 * The command's requests are sent from the machine's host as the user `orrery:actor`, who has all permissions. They are
 * not retried. The default namespace is the cluster option `namespace`, or else `default`. A test's
 * `kubectl config set-context` does not change it.
 *
 * @throws {UsageError} From the call that advances time, when the command is malformed or not simulated, reads a file,
 *   follows logs or changes, or changes the kubeconfig.
 * @example
 * scaling: { invoke: { src: runKubectl, input: 'scale deployment/web --replicas=5', onDone: 'idle', onError: 'backingOff' } }
 */
export const runKubectl = withLogicKind<ClientLogic<string, RunKubectlInput>>('kubectl', {
  getInitialSnapshot(scope, input): CommandSnapshot {
    const command = withClusterNamespace(scope, parseInput(scope, input))
    getConnection('runKubectl', scope)
    hideSecrets(scope, listSentSecrets(command))
    return { status: 'active', output: undefined, error: undefined, command }
  },
  start: (snapshot, scope) => startCommand(scope, (snapshot as CommandSnapshot).command),
  transition(snapshot, event, scope) {
    const { command } = snapshot as CommandSnapshot
    if (event.type === 'kubectl.finished') return finishCommand(scope, command, event as KubectlFinished)
    return snapshot
  },
  getPersistedSnapshot: (snapshot) => snapshot,
})

function parseInput(scope: AnyActorScope, input: RunKubectlInput): KubectlCommandLine {
  const hasFields = typeof input === 'object' && input !== null && 'command' in input
  const { command: line, stdin, ...others } = hasFields ? input : { command: input, stdin: undefined }
  const isLine = typeof line === 'string' || Array.isArray(line)
  if (!isLine || Object.keys(others).length > 0)
    throw createRefusal(
      'runKubectl',
      scope,
      '"input" must be a command line, an array of its arguments, or { command, stdin }',
    )
  const refuseFile = (path: string): never => {
    throw createRefusal(
      'runKubectl',
      scope,
      `an actor cannot read "${path}". Use input: { command: 'apply -f -', stdin: yaml }`,
    )
  }
  let command: KubectlCommandLine
  try {
    command = createCommandLine(line, stdin, refuseFile)
  } catch (error) {
    throw error instanceof CommandLineError ? createRefusal('runKubectl', scope, error.message) : error
  }
  if (!needsWorkstation(parseCommandLine(command.argv))) return command
  throw createRefusal(
    'runKubectl',
    scope,
    `cannot run "${redactCommandLine(command)}": an actor gets the output only when the command has ended, and has no kubeconfig. Use "kubectl wait" instead of --watch or --follow, and --namespace instead of a context`,
  )
}

function withClusterNamespace(scope: AnyActorScope, command: KubectlCommandLine): KubectlCommandLine {
  const notes = findNotes(scope)
  const namespace = notes && getClusterNamespace({ notes })
  return namespace === undefined || namespace === 'default' ? command : { ...command, namespace }
}

function startCommand(scope: AnyActorScope, command: KubectlCommandLine): void {
  const input = { ...getConnection('runKubectl', scope), command, notify: scope.sessionId }
  scope.emit({ type: 'effects', effects: [spawn(getChildCommandAddress(scope.sessionId), 'kubectl', input)] })
}

function finishCommand(scope: AnyActorScope, command: KubectlCommandLine, finished: KubectlFinished): Snapshot<string> {
  const unknown = finished.failures.find(({ reason }) => reason === 'NotSimulated')
  if (unknown !== undefined) throw createRefusal('runKubectl', scope, unknown.message)
  if (finished.exitCode === 0) return { status: 'done', output: finished.stdout, error: undefined }
  throw createCommandError(redactCommandLine(command), command, toResult(finished), getRedactor())
}
