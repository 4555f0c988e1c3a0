/** `kubectl replace` (kubectl/pkg/cmd/replace). */
import { isConflict } from '#client/errors'
import { isSuccessResponse } from '#client/requests'
import type { Subresource } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import { LAST_APPLIED_ANNOTATION, withLastAppliedAnnotation } from '../apply-patch.ts'
import { updateField } from '../editing.ts'
import { toFileFailure } from '../output.ts'
import { printResult } from '../printing.ts'
import { type LiveTarget, toRequestFields } from '../selection.ts'
import { CommandError, type Session, type Steps } from '../session.ts'
import type { Verbs } from '../verb.ts'
import { createObject, requireManifests } from './create.ts'
import { deleteTargets, toDeleteOptions } from './delete.ts'

export const replaceVerbs: Verbs = {
  replace: {
    description: 'Replaces objects by those of manifests. With `--force`, it deletes them and creates them again.',
    example: 'replace -f app.yaml',
    flags: ['filename', 'force', 'cascade', 'gracePeriod', 'timeout', 'saveConfig', 'subresource', 'dryRun', 'output'],
    run: runReplace,
  },
}

const MAX_ATTEMPTS = 5

function* runReplace(session: Session): Steps {
  const { force, gracePeriod = -1, timeout, dryRun = 'none' } = session.flags
  if (!force && gracePeriod >= 0) throw new CommandError('--grace-period must have --force specified')
  if (!force && timeout) throw new CommandError('--timeout must have --force specified')
  if (force && dryRun !== 'none') throw new CommandError('--dry-run can not be used when --force is set')
  const targets = (yield* requireManifests(session)).map(({ info, object, file }): LiveTarget => {
    const { name, namespace } = object.metadata
    if (!name) throw new CommandError('resource name may not be empty')
    return { info, object, name, namespace, file }
  })
  if (!force) return yield* session.forEach(targets, (target) => updateObject(session, target))
  // Unlike in `delete`, `--force` leaves the grace period alone.
  yield* deleteTargets(session, targets, toDeleteOptions({ ...session.flags, force: false }))
  if (session.exitCode !== 0) return
  if (targets.length === 0) throw new CommandError('no objects passed to replace')
  yield* session.forEach(targets, (target) =>
    createObject(session, target.info, refreshLastApplied(session, target), 'replaced'),
  )
}

/** Models `CreateOrUpdateAnnotation`. */
function refreshLastApplied({ flags }: Session, { info, object }: LiveTarget): ApiObject {
  const isSaved = flags.saveConfig || object.metadata.annotations?.[LAST_APPLIED_ANNOTATION] !== undefined
  return isSaved ? withLastAppliedAnnotation({ resource: info.name, object }) : object
}

function* updateObject(session: Session, target: LiveTarget, attempt = 1): Steps {
  const { info } = target
  const { dryRun, subresource } = session.flags
  let body = refreshLastApplied(session, target)
  if (dryRun === 'client') return printResult(session, info, body, 'replaced')
  const fields = { ...toRequestFields(target), ...(subresource && { subresource: subresource as Subresource }) }
  if (!body.metadata.resourceVersion) {
    // If the object cannot be read, the update reports why.
    const { object: live } = yield* session.send({ verb: 'get', ...fields })
    if (live) body = updateField(body, 'metadata.resourceVersion', () => live.metadata.resourceVersion)
  }
  const response = yield* session.send({ verb: 'update', ...fields, body })
  // An update that a test repeats after a random fault has an outdated version, which the user did not choose.
  const mayRepeat = !target.object.metadata.resourceVersion && attempt < MAX_ATTEMPTS
  if (isConflict(response) && mayRepeat) return yield* updateObject(session, target, attempt + 1)
  if (!isSuccessResponse(response)) throw new CommandError(toFileFailure(response, 'replacing', target.file))
  printResult(session, info, response.object as ApiObject, 'replaced')
}
