/** CRI image service requests and types. */

/** Looks up an image. Reply: `{ image }`, which is undefined if the image is not on the node. */
export interface ImageStatus {
  readonly type: 'cri.request'
  readonly call: 'ImageStatus'
  readonly image: string
}

/** Lists the images on the node. Reply: `{ images: Image[] }`. */
export interface ListImages {
  readonly type: 'cri.request'
  readonly call: 'ListImages'
}

/**
 * Pulls an image (PullImage followed by ImageStatus). Returns `{ image: Image }` after the pull time, or fails with the
 * registry's error.
 */
export interface PullImage {
  readonly type: 'cri.request'
  readonly call: 'PullImage'
  readonly image: string
  /** Set if a pull secret has an entry for the image. */
  readonly hasCredentials?: true | undefined
}

/** Removes an image from the node. The reply is empty. */
export interface RemoveImage {
  readonly type: 'cri.request'
  readonly call: 'RemoveImage'
  readonly image: string
}

export interface Image {
  /** `sha256:…` of the image's configuration. */
  readonly id: string
  /** What a container's status shows as `imageID`: the digest form `docker.io/library/nginx@sha256:…`, or the id. */
  readonly imageRef: string
  /** Fully qualified tags, such as `docker.io/library/nginx:1.27`. Container statuses report the first as `image`. */
  readonly repoTags: readonly string[]
  readonly sizeBytes: number
  /** The user of the image's configuration, for `runAsNonRoot`: a number or a name; unknown when absent. */
  readonly user?: string
  /** Set if the pull needed credentials. Upstream, the kubelet keeps this record on the node's disk. */
  readonly isPrivate?: true
}
