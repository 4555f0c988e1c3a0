/** `kubectl exec` (kubectl/pkg/cmd/exec), and how commands choose a pod and a container. */
import { findStatusCondition } from '#api/meta/conditions'
import { formatLabelSelector } from '#api/selectors/selector'
import { listAllContainers } from '#client/controller/pod-utils'
import { isNotFound } from '#client/errors'
import { isSuccessResponse } from '#client/requests'
import { type ApiObject, isTerminating, type LabelSelector, type Pod } from '#protocol/objects'
import { toApiFailure } from '../output.ts'
import { selectTargets, type Target, toRequestFields } from '../selection.ts'
import { CommandError, type Session, type Steps, toNotSimulated } from '../session.ts'
import type { Verbs } from '../verb.ts'

export const containerVerbs: Verbs = {
  exec: {
    description: "Runs a command in a container's simulated shell, and exits with its exit code.",
    example: 'exec deployment/web -- cat /etc/hostname',
    flags: ['container', 'stdin', 'tty', 'quiet'],
    takesCommand: true,
    needsContainer: true,
    run: runExec,
  },
}

function* runExec(session: Session): Steps {
  const { operands, command, flags } = session
  if (operands.length !== 1 || command.length === 0)
    throw new CommandError('expected POD or TYPE/NAME, and a command after "--", as in "exec web -- ls /"')
  const pod = yield* selectPod(session, operands[0] as string)
  const container = flags.container ?? selectDefaultContainer(session, pod)
  if (flags.stdin && flags.tty && !flags.quiet)
    session.writeError('Unable to use a TTY - input is not a terminal or the right kind of file\n')
  const input = flags.stdin && { stdin: true, input: session.readFile('-') }
  const body = { container, command, stdin: false, tty: false, isUpgrade: true, ...input }
  const { execResult } = yield* session.request({ verb: 'get', ...toPodFields(pod), subresource: 'exec', body })
  const { stdout = '', stderr = '', failure, unsimulated } = execResult ?? {}
  if (unsimulated !== undefined) {
    const message = `exec in pod ${pod.metadata.name} has no result, because this is not simulated: ${unsimulated}. Use what docs/reference/shell.md lists, or cluster.request.`
    throw toNotSimulated(message)
  }
  session.write(stdout)
  session.writeError(stderr)
  if (failure === undefined) return
  const { reason, message, details } = failure
  if (reason !== 'NonZeroExitCode') throw new CommandError({ reason, status: failure, message: `error: ${message}` })
  const exitCode = Number(details?.causes?.[0]?.message)
  throw new CommandError({ reason, message: `command terminated with exit code ${exitCode}` }, exitCode)
}

export const toPodFields = ({ metadata: { name, namespace = 'default' } }: Pod) => ({
  resource: 'pods',
  name,
  namespace,
})

export const listContainerNames = ({ spec }: Pod): string[] => listAllContainers(spec).map(({ name }) => name)

export function selectDefaultContainer(session: Session, pod: Pod): string {
  const annotated = pod.metadata.annotations?.['kubectl.kubernetes.io/default-container']
  const names = listContainerNames(pod)
  if (annotated !== undefined && names.includes(annotated)) return annotated
  const first = pod.spec.containers[0]?.name as string
  if (names.length > 1 && !session.flags.quiet)
    session.writeError(`Defaulted container "${first}" out of: ${names.join(', ')}\n`)
  return first
}

/** Returns the selector of a workload or a Service, or undefined if the object has none. */
export function findPodSelector(object: ApiObject): LabelSelector | undefined {
  const selector = (object as { readonly spec?: { readonly selector?: object } }).spec?.selector
  return selector && object.apiVersion === 'v1' ? { matchLabels: selector as Record<string, string> } : selector
}

/** Returns the pod that `reference` names or, for a workload such as `deployment/web`, preferably a ready one. */
export function* selectPod(session: Session, reference: string): Steps<Pod> {
  const pods = yield* selectPods(session, reference)
  const isReady = (pod: Pod) => findStatusCondition(pod.status, 'Ready')?.status === 'True' && !isTerminating(pod)
  return pods.find(isReady) ?? (pods[0] as Pod)
}

/** @throws {CommandError} When `reference` has no pod. */
export function* selectPods(session: Session, reference: string): Steps<Pod[]> {
  const operands = reference.includes('/') ? [reference] : ['pods', reference]
  const [target] = (yield* selectTargets(session, { operands })) as [Target]
  const response = yield* session.send({ verb: 'get', ...toRequestFields(target) })
  if (!isSuccessResponse(response))
    throw new CommandError({ ...toApiFailure(response), ...(isNotFound(response) && { isPodMissing: true }) })
  if (target.info.name === 'pods') return [response.object as Pod]
  const labelSelector = formatLabelSelector(findPodSelector(response.object as ApiObject))
  if (labelSelector === '') throw new CommandError(`cannot select a pod of ${reference}: it has no selector`)
  const { namespace } = session
  const { list } = yield* session.request({ verb: 'list', resource: 'pods', namespace, options: { labelSelector } })
  const pods = (list?.objects.values() ?? []) as Pod[]
  if (pods.length > 0) return pods
  const message = `error: no pod found for "${reference}" in namespace ${namespace}`
  throw new CommandError({ reason: 'CommandFailed', message, isPodMissing: true })
}
