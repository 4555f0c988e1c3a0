/** The root command: the settings that all commands share. */
import { Command, type CommandUnknownOpts } from '@commander-js/extra-typings'
import type { EXIT_CODES } from '../common/errors.ts'
import { PACKAGE_VERSION } from '../common/package-root.ts'
import { getHelpWidth, HELP_CONFIGURATION } from '../output/help.ts'
import { bindStreams, printErrorLine, reserveStdout } from '../output/terminal.ts'

/** The value is repeated here, because importing `errors.ts` would load the whole simulator. */
const INVALID_INPUT_EXIT_CODE: typeof EXIT_CODES.invalidInput = 2

/** Commander quotes an unknown option with its value, which may be a password that redaction has not seen. */
const formatUsageError = (text: string): string =>
  text
    .trimEnd()
    .replace(/^error: /, 'orrery: ')
    .replace(/(?<=unknown option '[^=']+=).*'/s, "…'")

export function createProgram(commands: readonly CommandUnknownOpts[]): CommandUnknownOpts {
  const program = new Command('orrery')
    .description('A deterministic Kubernetes simulator: draw state diagrams, run model-based tests and scenarios.')
    .version(PACKAGE_VERSION)
    .showHelpAfterError('(orrery --help shows the commands)')
    .helpCommand(false)
    .configureHelp({ ...HELP_CONFIGURATION, helpWidth: getHelpWidth() })
    .configureOutput({ outputError: (text) => printErrorLine(formatUsageError(text)) })
    .hook('preAction', (_, command) => {
      if (command.getOptionValue('json') === true) reserveStdout()
      else bindStreams()
    })
    .exitOverride((error) => {
      process.exit(error.exitCode === 0 ? 0 : INVALID_INPUT_EXIT_CODE)
    })
  for (const command of commands) {
    program.addCommand(command.copyInheritedSettings(program).helpCommand(false))
    command.showHelpAfterError(`(orrery ${command.name()} --help shows the usage)`)
    for (const subcommand of command.commands)
      subcommand
        .copyInheritedSettings(program)
        .showHelpAfterError(`(orrery ${command.name()} ${subcommand.name()} --help shows the usage)`)
  }
  return program
}
