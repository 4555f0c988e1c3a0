/** `kubectl create -f` (kubectl/pkg/cmd/create). */

import type { ResourceInfo } from '#api/schema/schema'
import { isSuccessResponse } from '#client/requests'
import type { ApiObject } from '#protocol/objects'
import { withLastAppliedAnnotation, withoutResourceVersion } from '../apply-patch.ts'
import { toFileFailure } from '../output.ts'
import { printResult } from '../printing.ts'
import { readManifests, toRequestFields } from '../selection.ts'
import { CommandError, type Session, type Steps } from '../session.ts'
import type { Verbs } from '../verb.ts'

export const createVerbs: Verbs = {
  create: {
    description: 'Creates the objects in manifests, and fails if one of them already exists.',
    example: 'create -f job.yaml',
    flags: ['filename', 'saveConfig', 'dryRun', 'output'],
    *run(session) {
      yield* session.forEach(yield* requireManifests(session), ({ info, object, file }) =>
        createObject(session, info, object, 'created', file),
      )
    },
  },
}

/** Creates an object unless `--dry-run=client` is set, and prints the result. Its metadata gives the namespace. */
export function* createObject(
  session: Session,
  info: ResourceInfo,
  given: ApiObject,
  operation = 'created',
  file?: string,
): Steps {
  const object = session.flags.saveConfig ? withLastAppliedAnnotation({ resource: info.name, object: given }) : given
  if (session.flags.dryRun === 'client') return printResult(session, info, object, operation)
  const { name = '', namespace = session.namespace } = object.metadata
  const response = yield* session.send({
    verb: 'create',
    ...toRequestFields({ info, name, namespace: info.namespaced ? namespace : undefined }),
    body: withoutResourceVersion(object),
  })
  if (!isSuccessResponse(response)) throw new CommandError(toFileFailure(response, 'creating', file))
  // The API server stores no Binding, and answers its creation with a Status.
  printResult(session, info, response.object ?? object, operation)
}

export function* requireManifests(session: Session) {
  if (session.operands.length > 0) throw new CommandError(`Unexpected args: [${session.operands.join(' ')}]`)
  if (session.flags.filename === undefined) throw new CommandError('must specify one of -f and -k')
  return yield* readManifests(session)
}
