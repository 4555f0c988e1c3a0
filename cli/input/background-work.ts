/** The file of a machine may start its application. This keeps that from disturbing a command that only reads the machine. */
import { flushOutput, printErrorLine, reserveStdout } from '../output/terminal.ts'
import { replaceExit } from './intercept-exit.ts'

/** False if the command runs inside another program, whose process is not ours to change. */
let ownsProcess = false
let hasBackgroundWork = false

/** Runs the command of this process. Timers and servers that were contained meanwhile end with it. */
export async function runAsProcess(command: () => Promise<void>): Promise<void> {
  const { exit } = process
  ownsProcess = true
  await command()
  if (!hasBackgroundWork) return
  await flushOutput()
  exit()
}

/** From now on, the user's code prints to stderr. Unlike silence, that also covers what it prints after an `await`. */
export function keepStdoutForCommand(): void {
  if (ownsProcess) reserveStdout()
}

/** From now on, the user's code prints to stderr, cannot end the process, and gets a warning for uncaught errors. */
export function containBackgroundWork(describeError: (error: unknown) => string): void {
  if (!ownsProcess) return
  hasBackgroundWork = true
  reserveStdout()
  replaceExit(() => {
    throw new Error('its call of process.exit was ignored')
  })
  const warnings = new Set<string>()
  process.removeAllListeners('uncaughtException').on('uncaughtException', (error) => {
    const warning = `warning: ${describeError(error)}`
    if (!warnings.has(warning)) printErrorLine(warning)
    warnings.add(warning)
  })
}
