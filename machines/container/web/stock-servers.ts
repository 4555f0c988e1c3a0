/** Starts the web server of a stock image, as its row in the catalogue describes it. */
import type { ContainerConfig } from '#protocol/cri'
import {
  type ContainerFileSystem,
  createTextFile,
  DIRECTORY_ENTRY,
  type FileEntry,
  findMountForPath,
  type MountedVolume,
} from '../files.ts'
import { findImageFacts } from '../images/lookup.ts'
import type { StartFailure, WebImage } from '../images/types.ts'
import type { FileServer } from './static-files.ts'

export interface StockServer extends FileServer {
  readonly port: number
}

/** Lists the document root of an image and the files in it, by their absolute paths. */
export function listStockFiles(image: string): readonly (readonly [string, FileEntry])[] {
  const webImage = findImageFacts(image).web
  if (webImage === undefined) return []
  const { root } = webImage.server
  const pages = Object.entries(webImage.pages).map(([name, text]) => [`${root}/${name}`, createTextFile(text)] as const)
  return [[root, DIRECTORY_ENTRY], ...pages]
}

export interface ServerLaunch {
  readonly config: ContainerConfig
  readonly argv: readonly string[]
  readonly files: ContainerFileSystem
  readonly uid: number
  readonly isDiskFull?: boolean
}

function findLaunchedImage({ config, argv }: ServerLaunch): WebImage | undefined {
  const image = findImageFacts(config.image).web
  return argv.length === 0 || image?.command.test(argv.join(' ')) ? image : undefined
}

const overlaps = (a: string, b: string): boolean => `${a}/`.startsWith(`${b}/`) || `${b}/`.startsWith(`${a}/`)

const listConfigMounts = ({ configPaths }: WebImage, { mounts }: ContainerFileSystem): readonly MountedVolume[] =>
  mounts.filter((mount) => configPaths.some((path) => overlaps(mount.path, path)))

const hasConfigVariable = ({ configVariable }: WebImage, { config }: ServerLaunch): boolean =>
  config.envs.some(({ key }) => key === configVariable)

/** Returns the container's server, unless it has another image, another command or a mounted configuration. */
export function findStockServer(launch: ServerLaunch): StockServer | undefined {
  const image = findLaunchedImage(launch)
  if (image === undefined || listConfigMounts(image, launch.files).length > 0) return undefined
  if (hasConfigVariable(image, launch)) return undefined
  const name = image.server.kind === 'nginx' ? 'nginx' : 'Apache'
  const version = /:(\d+\.\d+\.\d+)/.exec(launch.config.image)?.[1]
  const signature = version === undefined ? name : `${name}/${version}`
  return { ...image.server, signature, dropsPrivileges: launch.uid === 0 }
}

/** Mounted `server` blocks leave the paths of the main configuration file in force. */
const keepsWritePaths = ({ siteFolders }: WebImage, { path, files, ownerGroup }: MountedVolume): boolean =>
  siteFolders?.test(path) === true &&
  ownerGroup !== undefined &&
  files.values().every(({ content }) => !content.includes('_temp_path'))

const createWriteFailure = (path: string, log: string): StartFailure => ({
  log,
  cause: `the web server cannot create ${path}`,
  fix: `Make ${path.slice(0, path.lastIndexOf('/'))} writable, for example by mounting an emptyDir there.`,
})

/** Tells how the server exits if it cannot write its cache or its PID file. */
export function findStartupError(launch: ServerLaunch): StartFailure | undefined {
  const image = findLaunchedImage(launch)
  if (image === undefined) return undefined
  if (!listConfigMounts(image, launch.files).every((mount) => keepsWritePaths(image, mount))) return undefined
  const { cache, pid } = image.writes
  const cacheError = cache && findWriteError(launch, cache)
  if (cache && cacheError)
    return createWriteFailure(cache, `nginx: [emerg] mkdir() "${cache}" failed (${cacheError})\n`)
  const pidError = findWriteError(launch, pid)
  if (pidError === undefined) return undefined
  if (image.server.kind === 'apache') return createWriteFailure(pid, `AH00099: could not create ${pid} (${pidError})\n`)
  return createWriteFailure(pid, `nginx: [emerg] open() "${pid}" failed (${pidError})\n`)
}

function findWriteError({ files, uid, isDiskFull }: ServerLaunch, path: string): string | undefined {
  // `/var/run` is a link to `/run`.
  const mount = findMountForPath(files, path) ?? findMountForPath(files, path.replace(/^\/var\/run\//, '/run/'))
  if ((mount ?? files).readOnly) return '30: Read-only file system'
  const belongsToRoot = mount === undefined && !path.startsWith('/tmp/')
  if (belongsToRoot && uid !== 0) return '13: Permission denied'
  return isDiskFull && !mount?.isOffNodeDisk ? '28: No space left on device' : undefined
}

/** Whether the writable layer or a volume of the document root differs. */
export function mayRootDiffer({ root }: StockServer, before: ContainerFileSystem, after: ContainerFileSystem): boolean {
  if (before.files !== after.files) return true
  return after.mounts.some((mount, i) => overlaps(mount.path, root) && mount.files !== before.mounts[i]?.files)
}

/** nginx tries five times to bind its port (`ngx_open_listening_sockets`). Apache tries once. */
export const getBindAttempts = ({ kind }: StockServer): number => (kind === 'nginx' ? 5 : 1)
export const BIND_RETRY_MS = 500

/** @param attempt Counts from 1. */
export function formatBindError(server: StockServer, attempt: number): string {
  const address = `0.0.0.0:${server.port}`
  if (server.kind === 'apache')
    return `(98)Address already in use: AH00072: make_sock: could not bind to address ${address}\n`
  const error = `nginx: [emerg] bind() to ${address} failed (98: Address already in use)\n`
  return attempt < getBindAttempts(server) ? error : `${error}nginx: [emerg] still could not bind()\n`
}
