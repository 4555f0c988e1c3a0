/** Reports the error that ended a command. */
import { getBuildVersion } from '../common/build-version.ts'
import { describeError, EXIT_CODES, INTERNAL_ERROR_ADVICE } from '../common/errors.ts'
import { saveResultFile } from './results.ts'
import { printErrorLine } from './terminal.ts'

/** Prints the error that ended a command and returns the exit code. The stack of an internal error goes to a file. */
export function reportError(thrown: unknown): number {
  const { message, exitCode, stack, recording = '{}' } = describeError(thrown)
  if (exitCode !== EXIT_CODES.internal) {
    printErrorLine(message)
    return exitCode
  }
  const failure = { name: 'internal error', messages: [message], kind: 'internal' }
  const args = process.argv.slice(2).map((argument) => argument.replace(/(?<=:\/\/).*@/, '***@'))
  const file = saveResultFile(failure.name, {
    ...JSON.parse(recording),
    build: getBuildVersion(),
    failure,
    args,
    stack,
  })
  const attachment = file === undefined ? stack : `Recording: ${file}`
  printErrorLine(`orrery: internal error: ${message}\n  ${INTERNAL_ERROR_ADVICE}\n  ${attachment}`)
  return exitCode
}
