/** The root command: shared settings, error handling and exit codes. */
import { Command, type CommandUnknownOpts } from '@commander-js/extra-typings'
import { EXIT_CODES, reportError } from './errors.ts'
import { printErrorLine, reserveStdout } from './output/terminal.ts'

export function createProgram(commands: readonly CommandUnknownOpts[]): CommandUnknownOpts {
  const program = new Command('orrery')
    .description('A deterministic Kubernetes simulator: run manifests, inject faults and inspect what happened.')
    .version('0.1.0')
    .showHelpAfterError('(orrery --help shows the commands)')
    .configureOutput({ outputError: (text) => printErrorLine(text.trimEnd().replace(/^error: /, 'orrery: ')) })
    .hook('preAction', (_, command) => {
      if (command.getOptionValue('json') === true) reserveStdout()
    })
    .exitOverride((error) => {
      process.exit(error.exitCode === 0 ? EXIT_CODES.success : EXIT_CODES.invalidInput)
    })
  for (const command of commands) program.addCommand(command.copyInheritedSettings(program))
  return program
}

/**
 * Parses the arguments and runs the command. Exit codes: 0 success, 1 failed check, 2 invalid input, 3 internal error.
 */
export async function runCli(commands: readonly CommandUnknownOpts[]): Promise<void> {
  // A closed pipe (`| head`) must not change the exit code.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') throw error
  })
  process.on('uncaughtException', (error) => {
    // Callbacks of a rejected scenario may still throw; the cause has been reported.
    if (process.exitCode === EXIT_CODES.invalidInput) process.exit()
    // `serve` installs its own handler and keeps running.
    if (process.listenerCount('uncaughtException') === 1) process.exit(reportError(error))
  })
  try {
    await createProgram(commands).parseAsync()
  } catch (error) {
    process.exitCode = reportError(error)
  }
}
