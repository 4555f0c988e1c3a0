/** Reads the other objects that a description shows. */
import { isForbidden } from '#client/errors'
import { isSuccessResponse } from '#client/requests'
import type { RequestOptions } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import { toApiFailure } from '../output.ts'
import { CommandError, type Session, type Steps } from '../session.ts'

/** As in kubectl, a user who may not list the objects still gets the rest of the description. */
export function* listRelated<Item = ApiObject>(
  session: Session,
  resource: string,
  namespace: string | undefined,
  options: RequestOptions = {},
): Steps<Item[]> {
  const response = yield* session.send({ verb: 'list', resource, ...(namespace && { namespace }), options })
  if (isForbidden(response)) session.warn(`the description leaves out ${resource}, which this user may not list`)
  else if (!isSuccessResponse(response)) throw new CommandError(toApiFailure(response))
  return [...(response.list?.objects.values() ?? [])] as Item[]
}
