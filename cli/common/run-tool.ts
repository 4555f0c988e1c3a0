/** Runs the user's own Helm, kustomize or kubectl. */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { LIMITS } from '#actor-model/options/limits'
import { FILE_SIZE_EXCESS } from '#manifests/size-limits'
import { toRelativePath } from './confine.ts'
import { requireTextWithinLimits } from './encoding.ts'
import { InputLimitError, InvalidInputError } from './errors.ts'

/** What an input may do besides being read. Only the caller can grant these; no file can. See docs/SECURITY.md. */
export interface InputPermissions {
  /** Lets kustomizations inflate Helm charts. Default false. */
  readonly enableHelm?: boolean | undefined
  /** Lets kustomizations and charts fetch URLs and Git repositories, and Flux and Argo CD objects their charts. Default false. */
  readonly allowRemote?: boolean | undefined
}

/** Thrown when rendering needs something that is not here, or that may not be fetched or run. */
export class UnavailableSourceError extends InvalidInputError {
  override name = 'UnavailableSourceError'
}

export function withTemporaryFolder<T>(use: (folder: string) => T, parent = tmpdir()): T {
  const folder = realpathSync(mkdtempSync(join(parent, 'orrery-input-')))
  try {
    return use(folder)
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/**
 * Blocks network access in case the audit misses a URL: Git may use no transport, and the HTTP proxy does not exist.
 */
export const OFFLINE_ENVIRONMENT = {
  GIT_ALLOW_PROTOCOL: 'none',
  HTTP_PROXY: 'http://127.0.0.1:0',
  HTTPS_PROXY: 'http://127.0.0.1:0',
  NO_PROXY: '',
  no_proxy: '',
}

/** Before the cause of an error, kustomize lists each folder that it has entered, and each way it has tried to read it. */
const KUSTOMIZE_ERROR_PREFIX =
  /(?<=^Error: )accumulating .*(recursed accumulation of path '[^']*': |evalsymlink failure on '[^']*' : )/m

/** The first two segments of a path, which tell a file on this machine from a JSON pointer or a container's path. */
const PATH_START = /(?:[A-Za-z]:)?(?:[\\/][^\s'":\\/]+){2}/

/** Makes the paths in a tool's message relative, because reports are read on other machines. */
export function toRelativePaths(message: string): string {
  // A space or a quote ends a path, unless it is in the working directory or a folder above it.
  const starts: string[] = []
  for (let folder = process.cwd(); /[\s'"]/.test(folder); folder = dirname(folder)) starts.push(RegExp.escape(folder))
  starts.push(PATH_START.source)
  const absolutePath = new RegExp(`(?<=[\\s'"(])(${starts.join('|')})[^\\s'":]*`, 'g')
  return message.replaceAll(absolutePath, (path, start) => (existsSync(start) ? toRelativePath(path) : path))
}

/**
 * Returns a program's output, or undefined if it is not on the PATH.
 *
 * @throws {InvalidInputError} When it fails or prints too much; names `input` and includes the program's message.
 */
export function runTool(
  input: string,
  program: string,
  args: readonly string[],
  { allowRemote }: InputPermissions,
): string | undefined {
  if (args.some((arg) => arg.includes('\0')))
    throw new InvalidInputError(`${input}: a name or value for ${program} contains a null character`)
  const env = { ...process.env, ...(allowRemote ? {} : OFFLINE_ENVIRONMENT) }
  const maxBuffer = LIMITS.fileSize.max
  const { error, status, stdout, stderr } = spawnSync(program, args, { env, encoding: 'utf8', maxBuffer })
  if (error !== undefined && 'code' in error && error.code === 'ENOENT') return undefined
  const output = `${input}: the output of ${program} ${args[0]}`
  if (error !== undefined && 'code' in error && error.code === 'ENOBUFS')
    throw new InputLimitError(`${output}: ${FILE_SIZE_EXCESS}`)
  if (status === 0) return requireTextWithinLimits(output, stdout)
  // Each line is marked as a quotation, because an untrusted template controls the text of its errors.
  const message = toRelativePaths(error?.message ?? stderr.trim())
    .replace(KUSTOMIZE_ERROR_PREFIX, '')
    .replaceAll(/^/gm, '  | ')
  throw new InvalidInputError(`${input}: ${program} ${args[0]} failed:\n${message}`)
}
