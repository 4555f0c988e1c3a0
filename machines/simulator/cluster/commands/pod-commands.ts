/** `cluster.exec` and `cluster.logs`, which run the kubectl commands of those names. */
import * as v from 'valibot'
import { parseOptions } from '#runtime/base/options/parse'
import { booleanSchema, closedObject, stringSchema } from '#runtime/base/options/schema'
import type { LimitOptions } from '../waits/waiting.ts'
import type { Kubectl } from './kubectl.ts'
import { createCommandLine } from './kubectl-line.ts'
import { KubectlError } from './kubectl-result.ts'

/** Selects a container. */
export interface ContainerOptions extends LimitOptions {
  /** Default `default`. */
  readonly namespace?: string
  /** Default: the one in the `kubectl.kubernetes.io/default-container` annotation, or else the first. */
  readonly container?: string
}
export interface LogOptions extends ContainerOptions {
  /** Reads the log of the container's previous run. Default false. */
  readonly previous?: boolean
}
export interface ExecResult {
  readonly exitCode: number
  readonly stdout: string
  readonly stderr: string
}

const name = v.optional(stringSchema)
const execSchema = closedObject({ namespace: name, container: name, within: v.optional(v.unknown()) })
const logSchema = closedObject({ ...execSchema.entries, previous: v.optional(booleanSchema) })

const toArguments = (pod: string, { namespace, container }: ContainerOptions): string[] => [
  pod,
  ...(namespace === undefined ? [] : ['-n', namespace]),
  ...(container === undefined ? [] : ['-c', container]),
]

export function execInPod(
  kubectl: Kubectl,
  pod: string,
  command: string | readonly string[],
  options: ContainerOptions,
): ExecResult {
  parseOptions(execSchema, options, 'exec')
  const argv = typeof command === 'string' ? ['sh', '-c', command] : command
  const line = createCommandLine(['exec', '-q', ...toArguments(pod, options), '--', ...argv])
  try {
    const { exitCode, stdout, stderr } = kubectl.runner.run(line, { within: options.within })
    return { exitCode, stdout, stderr }
  } catch (error) {
    if (!(error instanceof KubectlError) || error.reason !== 'NonZeroExitCode') throw error
    // kubectl has added a line of its own to the command's stderr.
    const { exitCode, stdout, stderr } = error.result
    return { exitCode, stdout, stderr: stderr.slice(0, -`${error.cause?.message}\n`.length) }
  }
}

export function readPodLog(kubectl: Kubectl, pod: string, options: LogOptions): string {
  const { previous } = parseOptions(logSchema, options, 'logs')
  const line = createCommandLine(['logs', ...toArguments(pod, options), ...(previous ? ['-p'] : [])])
  return kubectl.runner.run(line, { within: options.within }).stdout
}
