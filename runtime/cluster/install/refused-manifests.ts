/** Recognizes an installation that has failed for what the manifests say, and not for how anything has behaved. */

import { ManifestRejectedError } from './apply-objects.ts'
import { MissingReferenceError } from './require-references.ts'

/** Whether an error is about a missing reference or a rejected object. A webhook that is down is another matter. */
export function isManifestRefusal(error: unknown): error is ManifestRejectedError | MissingReferenceError {
  if (!(error instanceof ManifestRejectedError)) return error instanceof MissingReferenceError
  return (
    error.rejections.length > 0 && error.rejections.every(({ status }) => status !== undefined && status.code < 500)
  )
}

/** Lists the objects that the API server has rejected, as `Kind/namespace/name`. */
export const listRejectedObjects = (error: unknown): string[] =>
  error instanceof ManifestRejectedError ? error.rejections.map(({ object }) => object) : []
