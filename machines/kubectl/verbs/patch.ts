/** `kubectl patch` (kubectl/pkg/cmd/patch). */

import { convertToRequestedVersion, needsConversion } from '#api/conversion/index'
import { applyJsonPatch } from '#api/patch/json'
import { applyJsonMergePatch } from '#api/patch/merge'
import type { PatchResult } from '#api/patch/result'
import { applyStrategicMergePatch } from '#api/patch/strategic'
import { deepEqual } from '#base/collections/equality'
import { getOwnProperty } from '#base/collections/own-property'
import { parseYamlInput } from '#base/encoding/syntax-errors'
import { isSuccessResponse } from '#client/requests'
import type { PatchType, Subresource } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import { toApiFailure } from '../output.ts'
import { printResult } from '../printing.ts'
import { selectTargets, type Target, toRequestFields } from '../selection.ts'
import { CommandError, type Session, type Steps } from '../session.ts'
import type { Verbs } from '../verb.ts'

export const patchVerbs: Verbs = {
  patch: {
    description: 'Changes fields with a patch in JSON or YAML. Custom resources need `--type=merge` or `--type=json`.',
    example: `patch deployment/web -p '{"spec":{"minReadySeconds":5}}'`,
    flags: ['patch', 'patchFile', 'type', 'subresource', 'filename', 'dryRun', 'output'],
    run: runPatch,
  },
}

/** How each type is applied in a client-side dry run. */
const PATCH_TYPES: Readonly<Record<string, (target: Target, object: unknown, patch: unknown) => PatchResult>> = {
  json: (_, object, patch) => applyJsonPatch(object, patch),
  merge: (_, object, patch) => applyJsonMergePatch(object, patch),
  strategic: ({ info }, object, patch) => applyStrategicMergePatch(info.schema, object, patch),
}

const SCALE = { kind: 'Scale', group: 'autoscaling', apiVersion: 'autoscaling/v1' }

function* runPatch(session: Session): Steps {
  const { type = 'strategic', subresource, dryRun } = session.flags
  const applyLocally = getOwnProperty(PATCH_TYPES, type)
  if (applyLocally === undefined) throw new CommandError(`--type must be one of [json merge strategic], not "${type}"`)
  const body = readPatch(session)
  const targets = yield* selectTargets(session)
  yield* session.forEach(targets, function* (target) {
    const fields = {
      ...toRequestFields(target),
      // The client can convert an object, but not a patch.
      ...(needsConversion(target.info) && { apiVersion: target.info.apiVersion }),
      ...(subresource && { subresource: subresource as Subresource }),
    }
    const response = yield* session.send({ verb: 'get', ...fields })
    if (!isSuccessResponse(response)) {
      const failure = toApiFailure(response)
      // A word after the name of a Secret may be a value whose quotes were forgotten, and the Status would repeat it.
      const mayBeValue = target.info.name === 'secrets' && target !== targets[0] && !session.flags.filename
      if (!mayBeValue) throw new CommandError(failure)
      const { reason } = failure
      throw new CommandError({
        reason,
        message: `Error from server (${reason}): cannot read Secret number ${targets.indexOf(target) + 1} of the line`,
      })
    }
    const before = convertToRequestedVersion(target.info, response.object as ApiObject)
    const patched =
      dryRun === 'client'
        ? requirePatched(applyLocally(target, before, body))
        : (yield* session.request({ verb: 'patch', ...fields, patchType: type as PatchType, body })).object
    const after = convertToRequestedVersion(target.info, patched as ApiObject)
    const info = subresource === 'scale' ? { ...target.info, ...SCALE } : target.info
    printResult(session, info, after, deepEqual(before, after) ? 'patched (no change)' : 'patched')
  })
}

function readPatch(session: Session): unknown {
  const { patch, patchFile } = session.flags
  if ((patch === undefined) === (patchFile === undefined))
    throw new CommandError('must specify one of --patch and --patch-file, containing the contents of the patch')
  const text = patch ?? session.readFile(patchFile as string)
  if (typeof text !== 'string') throw new CommandError(`unable to read patch file: ${patchFile} is a directory`)
  try {
    return parseYamlInput(text)
  } catch (error) {
    throw new CommandError(`unable to parse the patch: ${(error as Error).message}`)
  }
}

function requirePatched(result: PatchResult): unknown {
  if (result.error !== undefined) throw new CommandError(result.error.message)
  return result.value
}
