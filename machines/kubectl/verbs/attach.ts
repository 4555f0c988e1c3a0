/** The part of `kubectl run -i` that talks to the container. */

import { findContainerStatus } from '#client/controller/pod-utils'
import type { core, Pod } from '#protocol/objects'
import { AWAITS_STDIN_ANNOTATION } from '#protocol/workload'
import { updateField } from '../editing.ts'
import { toApiFailure } from '../output.ts'
import { CommandError, type Session, type Steps, toNotSimulated } from '../session.ts'
import { toPodFields } from './containers.ts'
import { toLogRequest } from './logs.ts'

const MAIN_PROCESS_PID = 1

/** Creates the pod, passes the input on, and prints the output of the container's first run once that has ended. */
export function* runAttached(session: Session, given: Pod): Steps {
  const { namespace, flags } = session
  const { name } = given.metadata
  const { name: container, stdin } = given.spec.containers[0] as core.Container
  const input = flags.stdin ? (session.readFile('-') as string) : ''
  if (input !== '' && !stdin)
    session.warn(`container ${container} has no "stdin: true", so it does not get what you pass on stdin`)
  const annotations = { ...given.metadata.annotations, [AWAITS_STDIN_ANNOTATION]: String(input !== '') }
  const body = stdin ? updateField(given, 'metadata.annotations', () => annotations) : given
  const created = (yield* session.request({ verb: 'create', resource: 'pods', namespace, name, body })).object as Pod
  const fields = toPodFields(created)
  if (stdin && input !== '') {
    if (!(yield* session.runFlow({ command: 'wait', ...fields, until: { for: 'start', container } }))) return
    yield* sendInput(session, created, container, input)
  }
  if (!(yield* session.runFlow({ command: 'wait', ...fields, until: { for: 'exit', container } }))) return
  const pod = (yield* session.request({ verb: 'get', ...fields })).object as Pod
  const { restartCount = 0, state, lastState } = findContainerStatus(pod, container) ?? {}
  const { log = [] } = yield* session.request(toLogRequest({ pod, container }, { previous: restartCount > 0 }))
  session.write(log.map(({ text }) => text).join(''))
  if (flags.rm) {
    // kubectl returns when the pod is gone, so that its name can be used again.
    yield* session.request({ verb: 'delete', ...fields, options: { gracePeriodSeconds: 0 } })
    if (!flags.quiet) session.write(`pod "${name}" deleted\n`)
  }
  const { exitCode = 0, reason } = lastState?.terminated ?? state?.terminated ?? {}
  if (exitCode === 0 || pod.spec.restartPolicy === 'Always') return
  throw new CommandError(
    { reason: 'NonZeroExitCode', message: `pod ${namespace}/${name} terminated (${reason})` },
    exitCode,
  )
}

function* sendInput(session: Session, pod: Pod, container: string, text: string): Steps {
  const body = {
    container,
    command: [],
    stdin: true,
    tty: false,
    isUpgrade: true,
    typed: { pid: MAIN_PROCESS_PID, text },
  }
  const response = yield* session.send({ verb: 'get', ...toPodFields(pod), subresource: 'attach', body })
  const failure = response.execResult?.failure ?? response.status
  // The status of the pod says how the container has ended.
  if (failure === undefined || failure.reason === 'NonZeroExitCode' || failure.isContainerDown) return
  if (response.status !== undefined || failure.unavailableBackend)
    throw new CommandError(toApiFailure({ status: failure }))
  throw toNotSimulated(
    `input is not simulated for the program of pod ${pod.metadata.name}; only the simulated shell and its tools read it`,
  )
}
