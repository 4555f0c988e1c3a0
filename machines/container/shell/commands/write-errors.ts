/** What each tool does when its output does not fit on the disk. */
import { isBusyBoxImage, writeShellError } from '../dialect.ts'
import { WriteFailedError } from '../errors.ts'
import { NO_SPACE, type ShellProcess, type ShellRunContext } from '../process.ts'

interface WriteFailure {
  /** Follows the tool's name on stderr. Without it, the tool says nothing. */
  readonly message?: string
  /** With 0, the tool goes on as if the write had worked. */
  readonly status: number
}

const WRITE_ERROR: WriteFailure = { message: `write error: ${NO_SPACE}`, status: 1 }
const CURL_ERROR: WriteFailure = { message: '(23) Failure writing output to destination', status: 23 }

const forTools = (names: string, failure: WriteFailure) => names.split(' ').map((name) => [name, failure] as const)

/** The tools of BusyBox 1.35 that do not fail with `WRITE_ERROR`. Many succeed, so that `set -e` misses the loss. */
const BUSYBOX_FAILURES: ReadonlyMap<string, WriteFailure> = new Map([
  ...forTools('awk date grep hostname ls nproc ps sed stat tee', { status: 0 }),
  ...forTools('base64 cut env expr head id sort uname uniq wc', { message: `standard output: ${NO_SPACE}`, status: 0 }),
  ...forTools('basename export printf pwd set trap umask', { status: 1 }),
  ...forTools('dirname seq whoami', { status: 255 }),
  ...forTools('yes', { message: `(null): ${NO_SPACE}`, status: 1 }),
])

function findFailure({ image }: ShellRunContext, tool: string): WriteFailure {
  if (tool === 'curl') return CURL_ERROR
  // GNU's tools all fail.
  if (!isBusyBoxImage(image)) return WRITE_ERROR
  return BUSYBOX_FAILURES.get(tool) ?? WRITE_ERROR
}

/** @throws {WriteFailedError} Unless the tool ignores the error. */
export function handleFailedWrite(run: ShellRunContext, process: ShellProcess, command: string): void {
  const tool = command.slice(command.lastIndexOf('/') + 1)
  const { message, status } = findFailure(run, tool)
  const isBuiltinEcho = command === 'echo' && process.isShell
  if (message !== undefined) writeShellError(run, process, isBuiltinEcho ? 'sh' : tool, message)
  if (status !== 0) throw new WriteFailedError(status)
}
