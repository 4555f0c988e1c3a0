/**
 * Normalizes the image name in a pod spec to the fully qualified name used by the container runtime
 * (distribution/reference).
 */

export interface ImageName {
  /** The fully qualified name, such as `docker.io/library/nginx:1.27`. */
  readonly full: string
  /** The registry host, such as `docker.io`. */
  readonly registry: string
  /** The repository path, such as `library/nginx`. */
  readonly path: string
  /** A tag, or a digest with its algorithm. */
  readonly reference: string
}

export function parseImageName(text: string): ImageName {
  const [nameAndTag = '', digest] = text.split('@')
  const slash = nameAndTag.indexOf('/')
  const firstSegment = slash < 0 ? '' : nameAndTag.slice(0, slash)
  const hasRegistry = firstSegment.includes('.') || firstSegment.includes(':') || firstSegment === 'localhost'
  const registry = hasRegistry ? firstSegment : 'docker.io'
  const rest = hasRegistry ? nameAndTag.slice(slash + 1) : nameAndTag
  const colon = rest.lastIndexOf(':')
  const repository = colon < 0 ? rest : rest.slice(0, colon)
  const path = registry === 'docker.io' && !repository.includes('/') ? `library/${repository}` : repository
  const reference = digest ?? (colon < 0 ? 'latest' : rest.slice(colon + 1))
  const separator = digest === undefined ? ':' : '@'
  return { full: `${registry}/${path}${separator}${reference}`, registry, path, reference }
}
