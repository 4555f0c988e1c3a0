/** Serves a document root as nginx, Apache's httpd and BusyBox's httpd do in their default configurations. */

import { tryCall } from '#actor-model/base/try-call'
import { encodeUtf8 } from '#base/encoding/base64'
import {
  type ContainerFileSystem,
  findMountForPath,
  getFileEntry,
  getFileMode,
  resolveAbsolutePath,
  UNKNOWN_CONTENT_KEY,
} from '../files.ts'
import { findSkippedWrite } from '../volume-marks.ts'

export interface FileServer {
  readonly kind: 'nginx' | 'apache' | 'busybox'
  readonly root: string
  /** The value of the `Server` header. */
  readonly signature?: string
  /** Whether the server starts as root and reads files as another user. */
  readonly dropsPrivileges?: boolean
  /** Whether the image may have files in the root that the simulator lacks. */
  readonly hasUnknownImageFiles?: boolean
  /** See `assumesPartialCluster` in `ImageBehaviour`. */
  readonly isClusterPartial?: boolean | undefined
}

export interface WebRequest {
  readonly method: string
  /** The path with its query string. */
  readonly target: string
  /** The host name that the client used, with the port unless that is 80. */
  readonly authority?: string
  /** Whether the request comes from a probe. */
  readonly isProbe?: boolean
}

export interface WebResponse {
  /** Undefined if the response is not HTTP. */
  readonly status: number | undefined
  /** Undefined if the content is unknown. */
  readonly body: string | undefined
  readonly headers?: Readonly<Record<string, string>>
  /** Set if it is unknown whether the server has the path. */
  readonly isAssumed?: boolean
  /** The detail of the assumption `skipped-write`, if commands that did not run may have changed the file. */
  readonly skippedWrite?: string
}

export const ASSUMED_RESPONSE: WebResponse = { status: 200, body: undefined, isAssumed: true }

const OTHERS_MAY_READ = 0o004

export function serveStaticFile(server: FileServer, files: ContainerFileSystem, request: WebRequest): WebResponse {
  const { kind, root } = server
  const { method, target } = request
  const [encodedPath = ''] = target.split('?', 1)
  const path = decodePath(encodedPath)
  if (path === undefined) return createErrorResponse(server, 400)
  if (kind === 'busybox' && dependsOnBusyBoxSetup(files, root, path)) return ASSUMED_RESPONSE
  if (kind !== 'nginx' && /%2f/i.test(encodedPath)) return createErrorResponse(server, 404)
  if (kind === 'apache' && method === 'OPTIONS') return ASSUMED_RESPONSE
  const isRead = method === 'GET' || method === 'HEAD'
  if (kind !== 'busybox' && !isRead && method !== 'POST') return createErrorResponse(server, 405)

  const location = path === '/' ? root : resolveAbsolutePath(`./${path}`, root)
  const isDirectory = getFileEntry(files, location)?.kind === 'directory'
  const wantsIndex = /(?:^|\/)\.{0,2}$/.test(path)
  if (isDirectory && !wantsIndex) {
    const withSlash = `${encodedPath}/${target.slice(encodedPath.length)}`
    return createRedirect(server, request, withSlash)
  }

  const filePath = wantsIndex ? selectIndexFile(server, files, location) : location
  const file = getFileEntry(files, filePath)
  const lacksIndex = wantsIndex && file === undefined
  if (kind === 'busybox' && !isRead && !lacksIndex) return createErrorResponse(server, 501)
  if (file?.kind !== 'file') {
    if (mayExist(server, files, filePath)) return ASSUMED_RESPONSE
    // Apache lists the directory.
    if (isDirectory && kind === 'apache') return { status: 200, body: undefined }
    return createErrorResponse(server, isDirectory && kind === 'nginx' ? 403 : 404)
  }
  if (server.dropsPrivileges && (getFileMode(file) & OTHERS_MAY_READ) === 0) return createErrorResponse(server, 403)
  if (kind === 'nginx' && !isRead) return createErrorResponse(server, 405)
  const isStored = file.size <= encodeUtf8(file.content).length
  const extension = filePath.slice(filePath.lastIndexOf('.') + 1)
  const response = { status: 200, body: isStored ? file.content : undefined, headers: createHeaders(server, extension) }
  const skippedWrite = request.isProbe ? undefined : findSkippedWrite(files, filePath)
  return skippedWrite === undefined ? response : { ...response, skippedWrite }
}

/** The images of nginx configure `index index.html index.htm`. */
function selectIndexFile({ kind }: FileServer, files: ContainerFileSystem, directory: string): string {
  const usual = resolveAbsolutePath('index.html', directory)
  if (kind !== 'nginx') return usual
  return [usual, resolveAbsolutePath('index.htm', directory)].find((path) => getFileEntry(files, path)) ?? usual
}

/** Returns undefined if the path is malformed or leaves the root. */
function decodePath(encodedPath: string): string | undefined {
  const path = tryCall(() => decodeURIComponent(encodedPath))
  if (path === undefined) return undefined
  let depth = 0
  for (const segment of path.split('/')) {
    if (segment === '..') depth--
    else if (segment !== '' && segment !== '.') depth++
    if (depth < 0) return undefined
  }
  return path
}

/** Neither CGI scripts nor configuration files are interpreted. */
function dependsOnBusyBoxSetup(files: ContainerFileSystem, root: string, path: string): boolean {
  const exists = (name: string) => getFileEntry(files, resolveAbsolutePath(name, root)) !== undefined
  return exists('/etc/httpd.conf') || exists('httpd.conf') || (path.startsWith('/cgi-bin/') && exists('cgi-bin'))
}

/** Whether the real container may have a file that the simulator lacks. */
function mayExist(server: FileServer, files: ContainerFileSystem, path: string): boolean {
  if (files.deletedPaths?.has(path)) return false
  const mount = findMountForPath(files, path)
  if ((mount ?? files).files.has(UNKNOWN_CONTENT_KEY)) return true
  if (mount === undefined) return server.hasUnknownImageFiles === true
  // In a partial cluster, a volume or an empty ConfigMap may stand in for one that has content.
  const hasDeclaredFiles = mount.ownerGroup !== undefined && mount.files.size > 0
  return mount.mayHaveEarlierFiles === true || (server.isClusterPartial === true && !hasDeclaredFiles)
}

/** The types on which the three servers agree. */
const CONTENT_TYPES: ReadonlyMap<string, string> = new Map([
  ['html', 'text/html'],
  ['css', 'text/css'],
  ['txt', 'text/plain'],
])

function createHeaders({ kind, signature }: FileServer, extension: string): Record<string, string> {
  const type = extension === 'json' && kind !== 'busybox' ? 'application/json' : CONTENT_TYPES.get(extension)
  const headers: Record<string, string> = {}
  if (signature !== undefined) headers['server'] = signature
  if (type !== undefined) headers['content-type'] = type
  return headers
}

function createRedirect(server: FileServer, { authority }: WebRequest, target: string): WebResponse {
  const headers = createHeaders(server, 'html')
  if (server.kind === 'busybox') return { status: 302, body: '', headers: { ...headers, location: target } }
  const location = `http://${authority ?? 'localhost'}${target}`
  return { ...createErrorResponse(server, 301), headers: { ...headers, location } }
}

const REASONS = {
  301: 'Moved Permanently',
  400: 'Bad Request',
  403: 'Forbidden',
  404: 'Not Found',
  405: 'Not Allowed',
  501: 'Not Implemented',
} as const
type PageStatus = keyof typeof REASONS

const BUSYBOX_EXPLANATIONS: Partial<Record<PageStatus, string>> = {
  400: 'Unsupported method',
  404: 'The requested URL was not found',
  501: 'The requested method is not recognized',
}

const createErrorResponse = (server: FileServer, status: PageStatus): WebResponse => ({
  status,
  body: formatErrorPage(server, status),
  headers: createHeaders(server, 'html'),
})

function formatErrorPage({ kind, signature }: FileServer, status: PageStatus): string | undefined {
  const title = `${status} ${REASONS[status]}`
  if (kind === 'apache') return undefined
  if (kind === 'busybox')
    return `<HTML><HEAD><TITLE>${title}</TITLE></HEAD>\n<BODY><H1>${title}</H1>\n${BUSYBOX_EXPLANATIONS[status]}\n</BODY></HTML>\n`
  return `<html>\r\n<head><title>${title}</title></head>\r\n<body>\r\n<center><h1>${title}</h1></center>\r\n<hr><center>${signature}</center>\r\n</body>\r\n</html>\r\n`
}
