/** The options for running an operator. Recordings and queues may supply the settings, but never the command. */
import * as v from 'valibot'
import type { Duration } from '#actor-model/options/duration'
import { parseOptions, positiveMillisecondsSchema } from '#actor-model/options/parse'
import { closedObject, wholeNumber } from '#base/schema'

/** An operator to run as a process. The options correspond to the flags of `orrery test --operator`. */
export interface OperatorOptions {
  /** A shell command that starts the operator. It finds the cluster through `KUBECONFIG`. */
  readonly command: string
  /**
   * The ServiceAccount that the operator runs as: `namespace/name`, or a name in `default`. Default: an administrator.
   */
  readonly serviceAccount?: string | undefined
  /** How long the operator must send no requests, in real time, to be considered idle. Default `'50ms'`. */
  readonly quietTime?: Duration | undefined
  /**
   * How long to wait, in real time, for the operator to retry or requeue. Default `'3s'`. If the operator does not
   * retry a failed write within this time, the test fails if you have set this option, and is otherwise inconclusive.
   */
  readonly requeueTime?: Duration | undefined
  /** The real time that the operator may take to connect, or to become idle. Default `'30s'`. */
  readonly operatorTimeout?: Duration | undefined
  /** The port on which the operator serves webhooks. Default: a free one, which it reads from `ORRERY_WEBHOOK_PORT`. */
  readonly webhookPort?: number | undefined
}

export const DEFAULT_REQUEUE_TIME_MS = 3_000

const settingsSchema = v.pipe(
  closedObject({
    serviceAccount: v.optional(v.pipe(v.string(), v.regex(/^([^/:\s]+\/)?[^/:\s]+$/, 'must be namespace/name'))),
    quietTime: v.optional(positiveMillisecondsSchema, '50ms'),
    requeueTime: v.optional(positiveMillisecondsSchema),
    operatorTimeout: v.optional(positiveMillisecondsSchema, '30s'),
    webhookPort: v.optional(wholeNumber(1, 65_535)),
  }),
  v.check(
    ({ quietTime, requeueTime = DEFAULT_REQUEUE_TIME_MS, operatorTimeout }) =>
      Math.max(quietTime, requeueTime) < operatorTimeout,
    'operatorTimeout (--operator-timeout) must be longer than the quiet time and the requeue time',
  ),
)

/** The validated `OperatorOptions`, without the command. Durations are in milliseconds. */
export type OperatorSettings = v.InferOutput<typeof settingsSchema>

/** @throws {UsageError} When an option is invalid. */
export const parseOperatorSettings = (input: Omit<OperatorOptions, 'command'>): OperatorSettings =>
  parseOptions(settingsSchema, input, 'operator')

export const commandSchema = v.pipe(v.string(), v.regex(/\S/, 'must be the command that starts the operator'))
