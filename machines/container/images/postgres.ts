/** The image `postgres`, by version. See its Dockerfile and docker-entrypoint.sh in https://github.com/docker-library/postgres. */
import { cleanPath } from '#base/clean-path'
import { isWithinPath } from '../files.ts'
import type { DatabaseImage, Version } from './types.ts'

const HOME = '/var/lib/postgresql'
const OLD_DIRECTORY = `${HOME}/data`
/** This release moved both the volume and the data directory. */
const MOVE_VERSION = 18

/** A tag without a version is taken for one that fits the mounts, so that the guess loses no data. */
export function describePostgres([tagMajor]: Version, mountPaths: readonly string[]): DatabaseImage {
  const mountsOldDirectory = mountPaths.some((path) => isWithinPath(cleanPath(path), OLD_DIRECTORY))
  const major = tagMajor ?? (mountsOldDirectory ? MOVE_VERSION - 1 : MOVE_VERSION)
  const common = {
    nonHttpPort: 5_432,
    accounts: [{ userVariables: ['POSTGRES_USER'], defaultUser: 'postgres', passwordVariables: ['POSTGRES_PASSWORD'] }],
    directoryVariables: ['PGDATA'],
    passwords: [['POSTGRES_PASSWORD']],
    initVariables: ['POSTGRES_PASSWORD', 'POSTGRES_PASSWORD_FILE', 'POSTGRES_HOST_AUTH_METHOD'],
    ...(tagMajor === undefined && ({ isVersionAssumed: true } as const)),
  }
  if (major < MOVE_VERSION) return { ...common, volumes: [OLD_DIRECTORY], directory: OLD_DIRECTORY }
  return { ...common, volumes: [HOME], directory: `${HOME}/${major}/docker` }
}
