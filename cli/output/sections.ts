/** The titled lists of which reports consist. */
import { type Diagnostic, formatMessage } from '#runtime/testing/engine/verdict'

/** A titled list in a report. It is left out if it has no items. */
export interface Section {
  readonly title: string
  readonly items: readonly string[]
  /** The source of each item, for formats that give every diagnostic an entry of its own. */
  readonly diagnostics?: readonly Diagnostic[]
  /** The lines below each item, for formats that have nested lists. */
  readonly subitems?: readonly (readonly string[])[]
}

export const formatDiagnostic = ({ message, details }: Diagnostic): string => [message, ...details].join(' – ')

/** Like `formatDiagnostic`, with the ID by which the option `warnings` selects the warning. */
export const formatWarning = (warning: Diagnostic): string =>
  formatDiagnostic({ ...warning, message: formatMessage(warning) })

/** Like `formatWarning`, with an indented line for each detail, for a report that keeps line breaks. */
export const formatWarningLines = (warning: Diagnostic): string[] => [
  `Warning: ${formatMessage(warning)}`,
  ...warning.details.map((line) => `  ${line}`),
]

export const createDiagnosticSection = (title: string, diagnostics: readonly Diagnostic[]): Section => ({
  title,
  items: diagnostics.map(formatDiagnostic),
  diagnostics,
})

/** Lists the details below each message, because Markdown cuts a long item short, and a warning's fix comes last. */
export const createNestedSection = (title: string, diagnostics: readonly Diagnostic[]): Section => ({
  title,
  items: diagnostics.map(formatMessage),
  subitems: diagnostics.map(({ details }) => details),
})
