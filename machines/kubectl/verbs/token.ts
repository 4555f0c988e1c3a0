/** `kubectl create token` (kubectl/pkg/cmd/create). */
import type { ApiObject } from '#protocol/objects'
import { formatResult } from '../printing.ts'
import { CommandError, type Session, type Steps } from '../session.ts'
import type { Verbs } from '../verb.ts'
import { requireName } from './arguments.ts'

export const tokenVerbs: Verbs = {
  'create token': {
    description: 'Prints a token of a ServiceAccount, which is valid inside the simulation.',
    example: 'create token default --duration=10m',
    flags: ['audience', 'duration', 'boundObjectKind', 'boundObjectName', 'boundObjectUid', 'output'],
    run: createToken,
  },
}

function* createToken(session: Session): Steps {
  const { flags, namespace } = session
  const { audience, duration = 0, boundObjectKind: kind, boundObjectName, boundObjectUid: uid } = flags
  const name = requireName(session)
  if (duration < 0 || duration % 1_000 !== 0)
    throw new CommandError('--duration must be a positive number of whole seconds')
  if (kind && !boundObjectName)
    throw new CommandError('--bound-object-name is required if --bound-object-kind is provided')
  if (!kind && (boundObjectName || uid)) throw new CommandError('a bound object needs --bound-object-kind')
  const spec = {
    ...(audience && { audiences: audience }),
    ...(duration > 0 && { expirationSeconds: duration / 1_000 }),
    ...(kind && { boundObjectRef: { apiVersion: 'v1', kind, name: boundObjectName, ...(uid && { uid }) } }),
  }
  const body = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', metadata: {}, spec }
  const response = yield* session.request({
    verb: 'create',
    resource: 'serviceaccounts',
    subresource: 'token',
    namespace,
    name,
    body,
  })
  const issued = response.object as ApiObject & { readonly status: { readonly token: string } }
  // kubectl adds a line break only in a terminal.
  if (flags.output === undefined) session.write(issued.status.token)
  else session.write(formatResult(flags, 'tokenrequest.authentication.k8s.io', issued, 'created'))
}
