/** A result file that cannot be written must cost neither the verdict nor the other files. */
import { EXIT_CODES } from '../common/errors.ts'
import { writeOutputFile } from './files.ts'
import { UnsafeLinkError } from './links.ts'
import { printErrorLine } from './terminal.ts'

/**
 * Returns why the file system, or the check for links, has refused a write.
 *
 * @throws The error itself, if it has another cause.
 */
export function describeWriteError(error: unknown): string {
  const isRefusal = error instanceof UnsafeLinkError || (error instanceof Error && 'syscall' in error)
  if (!isRefusal) throw error
  return error.message
}

/**
 * Writes a report that a flag asks for, or says why it cannot. Call it after the verdict has set the exit code, which
 * it changes only from success to that of invalid input.
 *
 * @returns Whether the file was written.
 */
export function writeReportFile(...[file, content, format]: Parameters<typeof writeOutputFile>): boolean {
  try {
    writeOutputFile(file, content, format)
    return true
  } catch (error) {
    printErrorLine(`${file} was not written: ${describeWriteError(error)}`)
    process.exitCode ||= EXIT_CODES.invalidInput
    return false
  }
}
