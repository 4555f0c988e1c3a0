/** `kubectl delete` (kubectl/pkg/cmd/delete). */
import { isForbidden, isNotFound } from '#client/errors'
import { isSuccessResponse } from '#client/requests'
import type { RequestOptions } from '#protocol/api'
import type { Flags } from '../flags.ts'
import { toFileFailure } from '../output.ts'
import { formatKind, getDryRunSuffix } from '../printing.ts'
import { selectTargets, type Target, toRequestFields } from '../selection.ts'
import { CommandError, type Session, type Steps } from '../session.ts'
import type { Verbs } from '../verb.ts'
import { waitForEach } from './wait.ts'

export const deleteVerbs: Verbs = {
  delete: {
    description:
      'Deletes objects, and waits until each one is gone, or has been replaced by a new object with the same name.',
    example: 'delete pod -l app=web',
    flags: [
      'all',
      'allNamespaces',
      'selector',
      'fieldSelector',
      'filename',
      'cascade',
      'force',
      'gracePeriod',
      'now',
      'ignoreNotFound',
      'wait',
      'timeout',
      'dryRun',
      'output',
    ],
    run: runDelete,
  },
}

const FORCE_WARNING =
  'Warning: Immediate deletion does not wait for confirmation that the running resource has been terminated. The resource may continue to run on the cluster indefinitely.\n'
const PROPAGATION_POLICIES = { background: 'Background', foreground: 'Foreground', orphan: 'Orphan' } as const

function* runDelete(session: Session): Steps {
  const { output, force } = session.flags
  if (output !== undefined && output !== 'name')
    throw new CommandError(`unexpected -o output mode: ${output}. We only support '-o name'`)
  const options = toDeleteOptions(session.flags)
  if (force && options.gracePeriodSeconds === 0) session.writeError(FORCE_WARNING)
  const targets = yield* selectTargets(session)
  yield* deleteTargets(session, targets, options)
}

/** Deletes the objects, and waits until they are gone unless the flags say otherwise. */
export function* deleteTargets(session: Session, targets: readonly Target[], options: RequestOptions): Steps {
  const { wait = true, timeout, dryRun = 'none' } = session.flags
  if (targets.length === 0) session.write('No resources found\n')
  const deleted: (Target & { readonly uid?: string })[] = []
  yield* session.forEach(targets, function* (target) {
    const result = yield* deleteObject(session, target, options)
    if (result !== undefined) deleted.push({ ...target, ...result })
  })
  if (!wait || dryRun !== 'none' || session.exitCode !== 0) return
  const outputBeforeWait = session.output
  yield* waitForEach(session, deleted, {
    timeoutMs: timeout,
    getCondition: ({ uid }) => ({ for: 'delete', ...(uid && { uid }) }),
  })
  // As in kubectl, a user who is forbidden to wait has still deleted the objects.
  if (session.output.failures.some(isForbidden)) {
    session.output = outputBeforeWait
    session.exitCode = 0
  }
}

/** Without `--force`, a grace period of 0 becomes 1, so that the kubelet still confirms the deletion. */
export function toDeleteOptions({ cascade = 'background', gracePeriod = -1, now, force }: Flags): RequestOptions {
  if (now && gracePeriod !== -1) throw new CommandError('--now and --grace-period cannot be specified together')
  if (force && gracePeriod > 0)
    throw new CommandError('--force and --grace-period greater than 0 cannot be specified together')
  const propagationPolicy = PROPAGATION_POLICIES[cascade as keyof typeof PROPAGATION_POLICIES]
  if (now || (gracePeriod === 0 && !force)) return { propagationPolicy, gracePeriodSeconds: 1 }
  if (force) return { propagationPolicy, gracePeriodSeconds: 0 }
  return { propagationPolicy, ...(gracePeriod > 0 && { gracePeriodSeconds: gracePeriod }) }
}

/** Returns undefined if the object did not exist. */
function* deleteObject(session: Session, target: Target, options: RequestOptions): Steps<{ uid?: string } | undefined> {
  const { dryRun, output, ignoreNotFound = target.object !== undefined } = session.flags
  const response =
    dryRun === 'client' ? undefined : yield* session.send({ verb: 'delete', ...toRequestFields(target), options })
  if (ignoreNotFound && isNotFound(response)) return undefined
  if (response !== undefined && !isSuccessResponse(response))
    throw new CommandError(toFileFailure(response, 'deleting', target.file))
  const kind = formatKind(target.info)
  const operation = options.gracePeriodSeconds === 0 ? 'force deleted' : 'deleted'
  session.write(
    output === 'name'
      ? `${kind}/${target.name}\n`
      : `${kind} "${target.name}" ${operation}${getDryRunSuffix(session)}\n`,
  )
  const uid = response?.status?.details?.uid ?? response?.object?.metadata.uid
  return uid === undefined ? {} : { uid }
}
