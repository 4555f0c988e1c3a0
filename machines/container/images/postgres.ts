/**
 * How the image `postgres` starts. The paths are those of its Dockerfile, and the checks those of docker-entrypoint.sh
 * in https://github.com/docker-library/postgres, and of the server's `ValidatePgVersion`.
 */
import { cleanPath } from '#base/clean-path'
import { findMountForPath, getFileEntry, isWithinPath, toVolumePath, UNKNOWN_CONTENT_KEY } from '../files.ts'
import { findSkippedWrite, listVolumeMarks, locateInPodVolume } from '../volume-marks.ts'
import { findLastOption, listenOn, mountsAny, readVariable, UNKNOWN_VALUE } from './launch.ts'
import type { DatabaseImage, ImageLaunch, ServerStart, StartFailure, Version } from './types.ts'

const PORT = 5_432
const HOME = '/var/lib/postgresql'
const OLD_DIRECTORY = `${HOME}/data`
/** This release moved both the volume and the data directory. */
const MOVE_VERSION = 18
/** Images from before 2020 start without a password, and older major versions have such tags. */
const PASSWORD_VERSION = 13

/** Before version 10, a major version had two numbers. */
function formatMajorVersion([first, second]: Version): string | undefined {
  if (first === undefined || first >= 10) return first?.toString()
  return second === undefined ? undefined : `${first}.${second}`
}

/** A tag without a version is taken for one that fits the mounts, so that the guess loses no data. */
export function describePostgres(version: Version, mountPaths: readonly string[]): DatabaseImage {
  const [tagMajor] = version
  const mountsOldDirectory = mountPaths.some((path) => isWithinPath(cleanPath(path), OLD_DIRECTORY))
  const major = tagMajor ?? (mountsOldDirectory ? MOVE_VERSION - 1 : MOVE_VERSION)
  const common = {
    nonHttpPort: PORT,
    accounts: [{ userVariables: ['POSTGRES_USER'], defaultUser: 'postgres', passwordVariables: ['POSTGRES_PASSWORD'] }],
    directoryVariables: ['PGDATA'],
    passwords: [['POSTGRES_PASSWORD']],
    initVariables: ['POSTGRES_PASSWORD', 'POSTGRES_PASSWORD_FILE', 'POSTGRES_HOST_AUTH_METHOD'],
    dataVersion: formatMajorVersion(version) ?? '',
    // See `create_data_directory` in src/bin/initdb/initdb.c.
    refusesLostAndFound: true,
    ...(tagMajor === undefined && ({ isVersionAssumed: true } as const)),
  }
  if (major < MOVE_VERSION) return { ...common, volumes: [OLD_DIRECTORY], directory: OLD_DIRECTORY }
  return { ...common, volumes: [HOME], directory: `${HOME}/${major}/docker` }
}

interface DataDirectory {
  readonly path: string
  /** The major version that has initialized it, which is empty if the tag named none. Undefined if none has. */
  readonly storedVersion: string | undefined
  /** Whether its real content may differ, because it is older than the run, or an unknown program may have written it. */
  readonly mayDiffer: boolean
}

function inspectDirectory({ files, config }: ImageLaunch, path: string): DataDirectory {
  const location = locateInPodVolume(files, path)
  if (location === undefined) return { path, storedVersion: undefined, mayDiffer: false }
  const { mount } = location
  const storedVersion = listVolumeMarks(mount, 'database').find((mark) => mark.path === location.path)?.entry.content
  const mayBeWritten =
    mount.files.has(UNKNOWN_CONTENT_KEY) ||
    findSkippedWrite(files, path) !== undefined ||
    getFileEntry(files, `${path}/PG_VERSION`) !== undefined
  const isPlaceholder = config.mounts.some(({ volume, source }) => volume === mount.volume && source?.isPlaceholder)
  // A server that has started on earlier files has shown which version they have.
  const mayBeOlder = storedVersion === undefined && (mount.mayHaveEarlierFiles === true || isPlaceholder)
  return { path, storedVersion, mayDiffer: mayBeWritten || mayBeOlder }
}

function checkDataVersion(launch: ImageLaunch, data: DataDirectory): StartFailure | undefined {
  const { path, storedVersion, mayDiffer } = data
  const major = formatMajorVersion(launch.version)
  if (!storedVersion || major === undefined || major === storedVersion) return undefined
  const isMovedByFlag = /(?:^| )-D|data[_-]directory=/.test(launch.argv.join(' '))
  const version = launch.version.slice(0, 2).join('.')
  return {
    log:
      'FATAL:  database files are incompatible with server\n' +
      `DETAIL:  The data directory was initialized by PostgreSQL version ${storedVersion}, which is not compatible with this version ${version}.\n`,
    cause: `PostgreSQL ${major} cannot read ${path}, which has the data of the major version ${storedVersion}`,
    fix: `Keep the major version ${storedVersion}, or migrate the data first, with pg_upgrade or with pg_dumpall and a new volume.`,
    isDoubtful: mayDiffer || isMovedByFlag,
  }
}

/** Where it is in doubt, the container reports the assumption `database-password` instead. */
function checkPassword(launch: ImageLaunch, { mayDiffer }: DataDirectory): StartFailure | undefined {
  const hasPassword = readVariable(launch, 'POSTGRES_PASSWORD') || readVariable(launch, 'POSTGRES_PASSWORD_FILE')
  const mayTrust = ['trust', UNKNOWN_VALUE].includes(readVariable(launch, 'POSTGRES_HOST_AUTH_METHOD') ?? '')
  const [major = Infinity] = launch.version
  if (hasPassword || mayTrust || mayDiffer || major < PASSWORD_VERSION) return undefined
  return {
    log:
      'Error: Database is uninitialized and superuser password is not specified.\n' +
      '       You must specify POSTGRES_PASSWORD to a non-empty value for the\n' +
      '       superuser. For example, "-e POSTGRES_PASSWORD=password" on "docker run".\n',
    cause: 'PostgreSQL does not initialize an empty data directory without a password',
    fix: 'Set the variable POSTGRES_PASSWORD, best from a Secret.',
  }
}

/** Lists the places in which the entry point finds the data of another version (`docker_setup_env`). */
function listOldDatabases(launch: ImageLaunch): DataDirectory[] {
  const [major = 0] = launch.version
  const home = findMountForPath(launch.files, HOME)
  const prefix = `${home && toVolumePath(home, HOME)}/`
  const versioned = (home === undefined ? [] : listVolumeMarks(home, 'database'))
    .filter(({ path }) => path.startsWith(prefix) && /^[^/]+\/docker$/.test(path.slice(prefix.length)))
    .map(({ path }) => `${HOME}/${path.slice(prefix.length)}`)
  return [HOME, OLD_DIRECTORY, ...versioned]
    .map((path) => inspectDirectory(launch, path))
    .filter(({ storedVersion }) => storedVersion !== undefined && major >= MOVE_VERSION)
}

const formatOldDatabaseError = (places: string): string =>
  'Error: in 18+, these Docker images are configured to store database data in a\n' +
  '       format which is compatible with "pg_ctlcluster" (specifically, using\n' +
  '       major-version-specific directory names).\n\n' +
  `       Counter to that, there appears to be PostgreSQL data in:\n         ${places}\n`

function checkOldPaths(launch: ImageLaunch, data: DataDirectory): StartFailure | undefined {
  const [major] = launch.version
  const mountsOldDirectory = launch.files.mounts.some(
    ({ path, isImageVolume }) => path === OLD_DIRECTORY && !isImageVolume,
  )
  const unusedVolume = {
    log: formatOldDatabaseError(`${OLD_DIRECTORY} (unused mount/volume)`),
    fix: `Mount the volume at ${HOME}, or set PGDATA to ${OLD_DIRECTORY}/pgdata.`,
  }
  if (major === undefined) {
    const cause = `PostgreSQL ${MOVE_VERSION} and later refuse a volume at ${OLD_DIRECTORY}`
    return mountsOldDirectory && !readVariable(launch, 'PGDATA')
      ? { ...unusedVolume, cause, isDoubtful: true }
      : undefined
  }
  if (major < MOVE_VERSION || data.path !== `${HOME}/${major}/docker`) return undefined
  const old = listOldDatabases(launch)
  const paths = old.map(({ path }) => path).join(' ')
  if (old.length > 0)
    return {
      log: formatOldDatabaseError(paths),
      cause: `PostgreSQL ${major} refuses to initialize ${data.path} beside the existing data in ${paths}`,
      fix: `Keep the major version that wrote the data, or mount the volume at ${HOME} and migrate the data to ${data.path} with pg_upgrade.`,
      isDoubtful: old.every(({ mayDiffer }) => mayDiffer),
    }
  if (!mountsOldDirectory) return undefined
  return {
    ...unusedVolume,
    cause: `PostgreSQL ${major} refuses a volume at ${OLD_DIRECTORY}, because its data is now in ${data.path}`,
    isDoubtful: data.mayDiffer,
  }
}

const ENTRY_POINT = '/usr/local/bin/docker-entrypoint.sh'
const CONFIG_PATHS = ['/docker-entrypoint-initdb.d', '/usr/share/postgresql', '/usr/local/share/postgresql']

export function startPostgres(launch: ImageLaunch): ServerStart {
  const mountPaths = launch.files.mounts.filter(({ isImageVolume }) => !isImageVolume).map(({ path }) => path)
  const setting = readVariable(launch, 'PGDATA')
  const isPathKnown = !setting || /^\/[\w./-]+$/.test(setting)
  const path = setting && isPathKnown ? cleanPath(setting) : describePostgres(launch.version, mountPaths).directory
  const data = inspectDirectory(launch, path)

  // A flag overrides postgresql.conf, which overrides the variable.
  const flag = findLastOption(launch, /-p\s*|(?:-c\s*["']?|--)port=/)
  const mayHaveOwnConfig =
    !isPathKnown ||
    data.mayDiffer ||
    /config[_-]file|-D/.test(launch.argv.join(' ')) ||
    mountsAny(launch, CONFIG_PATHS) ||
    mountPaths.some((each) => each.endsWith('.conf')) ||
    readVariable(launch, 'POSTGRES_INITDB_ARGS')?.includes('port') === true
  const listeners = listenOn(flag ?? readVariable(launch, 'PGPORT'), PORT, flag === undefined && mayHaveOwnConfig)

  if (launch.config.command !== undefined || mountsAny(launch, [ENTRY_POINT])) return listeners
  const directory = { ...data, mayDiffer: data.mayDiffer || !isPathKnown }
  const failure =
    data.storedVersion === undefined
      ? (checkPassword(launch, directory) ?? checkOldPaths(launch, directory))
      : checkDataVersion(launch, directory)
  return { ...listeners, failure: failure && { ...failure, isDoubtful: failure.isDoubtful || !isPathKnown } }
}
