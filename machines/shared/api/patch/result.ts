/** The patched document, or the error that the API server returns for the patch. */
export type PatchResult =
  { readonly value: unknown; readonly error?: undefined } | { readonly error: PatchFailure; readonly value?: undefined }
export interface PatchFailure {
  readonly code: number
  /** The Status reason, which is empty for a generic 500 error. */
  readonly reason: string
  readonly message: string
}

export const createBadRequestPatchFailure = (message: string): PatchFailure => ({
  code: 400,
  reason: 'BadRequest',
  message,
})
/** The API server reports an error that is not an API Status as a 500 without a reason. */
export const createInternalPatchFailure = (message: string): PatchFailure => ({ code: 500, reason: '', message })
export const createInvalidPatchFailure = (): PatchFailure => ({
  code: 422,
  reason: 'Invalid',
  message: 'the server rejected our request due to an error in our request',
})

/** Aborts a patch. `catchPatchError` converts it to a PatchResult. */
export class PatchError extends Error {
  override name = 'PatchError'
  readonly failure: PatchFailure
  constructor(failure: PatchFailure) {
    super(failure.message)
    this.failure = failure
  }
}

/** Runs a patch function and returns its value, or the failure if it throws a PatchError. */
export function catchPatchError(patch: () => unknown): PatchResult {
  try {
    return { value: patch() }
  } catch (error) {
    if (error instanceof PatchError) return { error: error.failure }
    throw error
  }
}
