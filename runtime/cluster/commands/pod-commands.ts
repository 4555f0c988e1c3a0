/** `cluster.exec` and `cluster.logs`, which run the kubectl commands of those names. */

import * as v from 'valibot'
import { parseOptions } from '#actor-model/options/parse'
import { booleanSchema, closedObject, expecting, stringSchema, wholeNumber } from '#actor-model/options/schema'
import { getDefaultNamespace } from '#runtime/cluster-state/names/default-namespace'
import { type ObjectReference, parseObjectName } from '#runtime/cluster-state/names/object-name'
import type { ReadableCluster } from '#runtime/cluster-state/queries/object-reader'
import type { LimitOptions } from '../waits/waiting.ts'
import type { Kubectl } from './kubectl.ts'
import { createCommandLine } from './kubectl-line.ts'
import { KubectlError } from './kubectl-result.ts'
import { toOperand } from './operands.ts'

/** The options of `cluster.exec`, which say in which container the command runs. */
export interface ContainerOptions extends LimitOptions {
  /**
   * The pod's namespace.
   * Default: that of `kubectl config set-context`, or else the cluster option `namespace`, or else `default`.
   */
  readonly namespace?: string | undefined
  /**
   * The container's name. The default is the container in the pod's `kubectl.kubernetes.io/default-container`
   * annotation, or else the first container.
   */
  readonly container?: string
}
/** The options of `cluster.logs`. */
export interface LogOptions extends ContainerOptions {
  /** Reads the log of the container's previous run. Default false. */
  readonly previous?: boolean
  /** Returns only this many lines from the end. Default: all lines. */
  readonly tail?: number
}
/** The exit code and output of a command that `cluster.exec` ran in a container. */
export interface ExecResult {
  readonly exitCode: number
  readonly stdout: string
  readonly stderr: string
}

const name = v.optional(stringSchema)
const execSchema = closedObject({ namespace: name, container: name, within: v.optional(v.unknown()) })
const logSchema = closedObject({
  ...execSchema.entries,
  previous: v.optional(booleanSchema),
  tail: v.optional(wholeNumber(0)),
})

const commandSchema = v.union([v.string(), v.array(v.string())], expecting('a shell script, or a list of strings'))

type PodCommandCluster = ReadableCluster & { readonly kubectl: Kubectl }

function toArguments(
  call: string,
  { reader, system }: ReadableCluster,
  pod: ObjectReference,
  options: ContainerOptions,
): string[] {
  const { profile } = reader
  const defaultResource = reader.resolve('pods')
  const parsed = parseObjectName(pod, { call, profile, namespace: options.namespace, defaultResource })
  const argv = [pod === parsed.name ? parsed.name : toOperand(pod, parsed, profile)]
  const namespace = parsed.namespace ?? getDefaultNamespace(system)
  if (parsed.namespace !== undefined || namespace !== 'default') argv.push('-n', namespace)
  if (options.container !== undefined) argv.push('-c', options.container)
  return argv
}

export function execInPod(
  cluster: PodCommandCluster,
  pod: ObjectReference,
  command: string | readonly string[],
  options: ContainerOptions,
): ExecResult {
  parseOptions(commandSchema, command, 'cluster.exec: command')
  parseOptions(execSchema, options, 'exec')
  const argv = typeof command === 'string' ? ['sh', '-c', command] : command
  const line = createCommandLine(['exec', '-q', ...toArguments('exec', cluster, pod, options), '--', ...argv])
  try {
    const { exitCode, stdout, stderr } = cluster.kubectl.runner.run(line, { within: options.within })
    return { exitCode, stdout, stderr }
  } catch (error) {
    if (!(error instanceof KubectlError) || error.reason !== 'NonZeroExitCode') throw error
    // kubectl has added a line of its own to the command's stderr.
    const { exitCode, stdout, stderr } = error.result
    return { exitCode, stdout, stderr: stderr.slice(0, -`${error.cause?.message}\n`.length) }
  }
}

export function readPodLog(cluster: PodCommandCluster, pod: ObjectReference, options: LogOptions): string {
  const { previous, tail } = parseOptions(logSchema, options, 'logs')
  const argv = ['logs', ...toArguments('logs', cluster, pod, options)]
  if (previous) argv.push('-p')
  if (tail !== undefined) argv.push(`--tail=${tail}`)
  const line = createCommandLine(argv)
  return cluster.kubectl.runner.run(line, { within: options.within }).stdout
}
