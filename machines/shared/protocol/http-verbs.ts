/** How HTTP requests map to the verbs of the Kubernetes API. */
import type { ApiVerb } from './api.ts'

/** The verb of each HTTP method, as in upstream's `RequestInfoFactory`. */
export const VERBS_BY_METHOD: Readonly<Record<string, readonly [objectVerb: ApiVerb, collectionVerb: ApiVerb]>> = {
  GET: ['get', 'list'],
  HEAD: ['get', 'list'],
  POST: ['create', 'create'],
  PUT: ['update', 'update'],
  PATCH: ['patch', 'patch'],
  DELETE: ['delete', 'deletecollection'],
}
