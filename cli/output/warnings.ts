/** The warnings of commands that run no test. They have no ID, because the option `warnings` does not apply to them. */
import { formatAdvice, type WarningAdvice } from '#runtime/testing/engine/verdict'
import { printErrorLine } from './terminal.ts'

/** Prints each message to standard error, and then the advice that they share. */
export function printWarnings(messages: readonly string[], advice: WarningAdvice): void {
  if (messages.length === 0) return
  for (const message of messages) printErrorLine(`WARN  ${message}`)
  for (const line of formatAdvice(advice)) printErrorLine(`  ${line}`)
}
