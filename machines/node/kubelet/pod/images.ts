/** Image name validation, pull policy and pull messages (pkg/kubelet/images/image_manager.go). */
import { parseImageName } from '#api/meta/image-name'
import { formatDuration } from '#base/time/duration'
import type { core } from '#protocol/objects'

/** Returns the github.com/distribution/reference error for an invalid image name, or undefined if the name is valid. */
export function validateImageName(image: string): string | undefined {
  const error = findReferenceError(image)
  return error === undefined ? undefined : `couldn't parse image name "${image}": ${error}`
}

const MAX_PATH_LENGTH = 255

/** Follows `ParseNormalizedNamed`. */
function findReferenceError(image: string): string | undefined {
  if (/^[0-9a-f]{64}$/.test(image))
    return `invalid repository name (${image}), cannot specify 64-byte hexadecimal strings`
  if (!IMAGE_REFERENCE_PATTERN.test(image)) return `invalid reference format${getFormatErrorDetail(image)}`
  if (parseImageName(image).path.length > MAX_PATH_LENGTH)
    return `repository name must not be more than ${MAX_PATH_LENGTH} characters`
  const digest = image.split('@')[1]
  return digest === undefined ? undefined : validateDigest(digest)
}

const DIGEST_LENGTHS: ReadonlyMap<string, number> = new Map([
  ['sha256', 64],
  ['sha384', 96],
  ['sha512', 128],
])

/** Follows `Digest.Validate` in github.com/opencontainers/go-digest. */
function validateDigest(digest: string): string | undefined {
  const [algorithm = '', hex = ''] = digest.split(':')
  const length = DIGEST_LENGTHS.get(algorithm)
  if (length === undefined) return 'unsupported digest algorithm'
  if (hex.length !== length) return 'invalid checksum digest length'
  return hex === hex.toLowerCase() ? undefined : 'invalid checksum digest format'
}

const DOMAIN_PATTERN =
  '(?:[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?(?:\\.[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?)*|\\[[0-9a-fA-F:]+\\])(?::[0-9]+)?'
const PATH_COMPONENT_PATTERN = '[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*'
const IMAGE_REFERENCE_PATTERN = new RegExp(
  `^(?:${DOMAIN_PATTERN}/)?${PATH_COMPONENT_PATTERN}(?:/${PATH_COMPONENT_PATTERN})*(?::[A-Za-z0-9_][A-Za-z0-9_.-]{0,127})?(?:@[A-Za-z][A-Za-z0-9]*:[0-9a-fA-F]{32,})?$`,
)

function getFormatErrorDetail(image: string): string {
  const slash = image.indexOf('/')
  const first = slash < 0 ? '' : image.slice(0, slash)
  const isDomain = first !== '' && (/[.:]/.test(first) || first === 'localhost' || first.toLowerCase() !== first)
  const path = isDomain ? image.slice(slash + 1) : image
  const name = path.replace(/@.*/s, '').replace(/:.*/s, '')
  const repository = isDomain || name.includes('/') ? name : `library/${name}`
  return repository === repository.toLowerCase() ? '' : `: repository name (${repository}) must be lowercase`
}

/**
 * Returns the pull policy, defaulting to Always for `latest` and IfNotPresent otherwise. Only static pods lack the API
 * server's default.
 */
export function getImagePullPolicy({ image = '', imagePullPolicy }: core.Container): string {
  if (imagePullPolicy !== undefined) return imagePullPolicy
  const tag = /:([^:/@]+)(?:@|$)/.exec(image)?.[1] ?? 'latest'
  return tag === 'latest' && !image.includes('@') ? 'Always' : 'IfNotPresent'
}

/**
 * Formats the message of the Pulled Event. `pullMs` is the pull alone, and `waitingMs` includes time in the queue. Both
 * are rounded down.
 */
export const formatImagePulledMessage = (image: string, pullMs: number, waitingMs: number, sizeBytes: number): string =>
  `Successfully pulled image "${image}" in ${formatDuration(Math.floor(pullMs))} ` +
  `(${formatDuration(Math.floor(waitingMs))} including waiting). Image size: ${sizeBytes} bytes.`
