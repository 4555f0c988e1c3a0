/** `orrery tools completion`: prints a completion script. */
import { Argument, Command, type CommandUnknownOpts } from '@commander-js/extra-typings'
import { renderCompletionScript, SHELLS } from '../output/completion.ts'
import { printLine } from '../output/terminal.ts'
import { createProgram } from './root-command.ts'

const SETUP_HELP = `
Add the line for your shell to its startup file:
  bash        eval "$(orrery tools completion bash)"
  zsh         eval "$(orrery tools completion zsh)"    # after compinit
  fish        orrery tools completion fish | source
  powershell  orrery tools completion powershell | Out-String | Invoke-Expression`

export const completionCommand = (loadCommands: () => Promise<readonly CommandUnknownOpts[]>) =>
  new Command('completion')
    .addArgument(new Argument('<shell>', 'the shell for which to print the completion script').choices(SHELLS))
    .addHelpText('after', SETUP_HELP)
    .action(async (shell) => printLine(renderCompletionScript(createProgram(await loadCommands()), shell)))
