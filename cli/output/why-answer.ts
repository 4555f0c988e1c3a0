/** Computes the answer of `orrery why` as JSON data, in the CLI or in the server that it asks. */

import { getErrorMessage } from '#actor-model/base/error-message'
import type { SchedulingExplanation } from '#machines/control-plane/kube-scheduler/explain'
import type { Recording } from '#runtime/actor-system/replay/record'
import type { Cluster } from '#runtime/cluster/cluster'
import { type PodSchedulingAttempt, SchedulingAttemptRecorder } from '#runtime/cluster-state/queries/explain-scheduling'
import type { Explanation } from '#runtime/inspection/changes/types'
import { explainObject } from '#runtime/inspection/explanations/explain'
import { type CausalMessage, listCausalMessages } from '#runtime/inspection/explanations/messages'
import { traceRecording } from '#runtime/inspection/recording/replay'
import { findNamedActor } from '#runtime/inspection/trace/component-actor'
import { resolveObjectKey } from '#runtime/inspection/trace/object-reference'
import type { ClusterTrace } from '#runtime/inspection/trace/trace'
import { InvalidInputError } from '../common/errors.ts'

export interface RecordedRun {
  /** The cluster at the start of the recording. Tracing advances it to the end. */
  readonly cluster: Cluster
  readonly recording: Recording
}

export interface WhyQuestion {
  readonly target: string
  readonly messages?: boolean | undefined
}

export interface MessagesAnswer {
  readonly chain: readonly CausalMessage[]
  /** The scheduler's attempts, if the target is a pod. */
  readonly attempts?: readonly PodSchedulingAttempt[]
  /** For a pod that the scheduler never attempted, what it would decide in the final state. */
  readonly prediction?: SchedulingExplanation
}

export type WhyAnswer = { readonly explanation: Explanation } | MessagesAnswer

export const answerQuestion = (run: RecordedRun, { target, messages }: WhyQuestion): WhyAnswer =>
  messages === true ? listMessages(run, target) : { explanation: explainObject(traceRun(run), target) }

function traceRun({ cluster, recording }: RecordedRun): ClusterTrace {
  try {
    return traceRecording(cluster, recording)
  } catch (error) {
    throw new InvalidInputError(
      `the run cannot be replayed: ${getErrorMessage(error)}. A replay needs deterministic code.`,
    )
  }
}

function listMessages(run: RecordedRun, target: string): MessagesAnswer {
  const name = target.split('/').at(-1) ?? ''
  const recorder = new SchedulingAttemptRecorder(run.cluster.system, (key) => key.endsWith(`/${name}`))
  const trace = traceRun(run)
  const chain = listCausalMessages(trace, target)
  const isActor = findNamedActor(trace, target, Infinity) >= 0
  const [resource, namespace = ''] = isActor ? [] : resolveObjectKey(trace, target).split('/')
  if (resource !== 'pods') return { chain }
  const attempts = recorder.attempts.filter(({ explanation }) => explanation.pod === `${namespace}/${name}`)
  if (attempts.length > 0 || !run.cluster.exists('pod', name, { namespace })) return { chain, attempts }
  return { chain, attempts, prediction: run.cluster.explainScheduling(`${namespace}/pod/${name}`) }
}
