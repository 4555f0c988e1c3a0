/** Thrown when manifests cannot be parsed or do not match their schema. No object has been applied. */
export class InvalidManifestError extends Error {
  override name = 'InvalidManifestError'
}
