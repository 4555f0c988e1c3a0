import type { ImageBehaviour } from '#api/meta/image-behaviour'

const BUSYBOX = { size: '2130616', entrypoint: ['sh'], toolsOnly: true, user: 0 }

/** The registry of the recordings served BusyBox under every name. Its slow images were a few bytes smaller. */
export const TEST_REGISTRY_IMAGES: readonly ImageBehaviour[] = [
  { image: '*.test/slow*/*', size: '2130560' },
  { image: '*.test/*', ...BUSYBOX },
  { image: '*.test:*/*', ...BUSYBOX },
]
