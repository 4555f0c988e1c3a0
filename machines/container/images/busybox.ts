/** The directories of the image `busybox`, from `Dockerfile-builder.template` in https://github.com/docker-library/busybox. */
import { findImageFacts } from './lookup.ts'

/** The Dockerfile creates each missing home directory of /etc/passwd for its user. */
const DIRECTORY_OWNERS: Readonly<Record<string, number>> = {
  '/etc/network': 0,
  '/home': 65_534,
  '/lib64': 0,
  '/usr/sbin': 1,
  '/var/spool': 0,
  '/var/spool/mail': 8,
  '/var/www': 0,
}

/**
 * Returns the directories that an image has besides those of every image, each with the UID of its owner. They are
 * known only for BusyBox, which no packages have filled.
 */
export const findDirectoryOwners = (image: string): typeof DIRECTORY_OWNERS | undefined =>
  findImageFacts(image).repositories?.includes('docker.io/library/busybox') ? DIRECTORY_OWNERS : undefined
