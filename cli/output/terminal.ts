/** The only module that writes to stdout and stderr, always through the output filter. */
import { writeSync } from 'node:fs'
import { isatty } from 'node:tty'
import { styleText } from 'node:util'
import {
  filterDocument,
  filterText,
  type OutputFormat,
  TRUSTED_ESCAPE,
  toSanitizedJson,
  toSingleLine,
} from './filter.ts'

const supportsColor = (stream: { isTTY?: boolean }): boolean =>
  stream.isTTY === true && process.env['NO_COLOR'] === undefined

/** A placeholder that is styled instead of the text, so that escape characters in the text stay untrusted. */
const TEXT_PLACEHOLDER = '%'

const CLEAR_LINE = '\r\u001b[2K'

type Style = Parameters<typeof styleText>[0]

let writeStdout = (text: string, onWritten?: () => void): unknown => process.stdout.write(text, onWritten)
let writeStderr = (text: string, onWritten?: () => void): unknown => process.stderr.write(text, onWritten)

/** Keeps this module's output visible while a repeated run of a test silences stdout and stderr. */
export function bindStreams(): void {
  writeStdout = process.stdout.write.bind(process.stdout)
  writeStderr = process.stderr.write.bind(process.stderr)
}

/** Keeps stdout for this module. What the user's code prints, in worker threads too, goes to stderr from now on. */
export function reserveStdout(): void {
  if (process.stdout.write === redirectToStderr) return
  bindStreams()
  process.stdout.write = redirectToStderr
}

function redirectToStderr(...args: unknown[]): boolean {
  process.stderr.write(...(args as [string]))
  // This never signals backpressure, because a worker thread would then wait forever for stdout to drain.
  return true
}

/** Resolves once all that was printed has left the process. `process.exit` would cut off a write to a pipe. */
export async function flushOutput(): Promise<void> {
  for (const write of [writeStdout, writeStderr]) await new Promise<void>((resolve) => write('', resolve))
}

/** Styles the text if stdout is a TTY and `NO_COLOR` is not set. */
export const colorize = (style: Style, text: string): string =>
  supportsColor(process.stdout)
    ? styleText(style, TEXT_PLACEHOLDER)
        .replaceAll('\u001b', TRUSTED_ESCAPE)
        .replace(TEXT_PLACEHOLDER, () => text)
    : text

export const printLine = (text: string): void => {
  writeStdout(`${filterText(text)}\n`)
}

/** @param onWritten Called once the line has left the process. */
export const printErrorLine = (text: string, onWritten?: () => void): void => {
  writeStderr(`${filterText(text)}\n`, onWritten)
}

/** Prints from a run that blocks its thread. `process.stderr` of a blocked worker thread delivers nothing. */
export const printErrorLineSync = (text: string): void => writeErrorSync(`${filterText(text)}\n`)

/** Like `printErrorLineSync`, but first clears a {@link ProgressLine} that the terminal may show. */
export function printProgressSync(text: string): void {
  writeErrorSync(`${supportsColor({ isTTY: isatty(2) }) ? CLEAR_LINE : ''}${filterText(toSingleLine(text))}\n`)
}

function writeErrorSync(text: string): void {
  try {
    writeSync(2, text)
  } catch {
    // A full or closed pipe must not fail the test.
  }
}

/** @param indent 0 prints one line. */
export const printJson = (value: unknown, indent = 2): void => {
  writeStdout(`${toSanitizedJson(value, indent)}\n`)
}

/** Prints a document as it is, apart from the filter. */
export const printDocument = (content: string, format: OutputFormat): void => {
  writeStdout(filterDocument(content, format))
}

/** A message that GitHub shows beside a line of a file. */
export interface Annotation {
  readonly level: 'error' | 'warning'
  /** Relative to the root of the repository. */
  readonly file: string
  readonly line: number
  readonly title: string
  readonly message: string
}

/** Prints a workflow command of GitHub Actions, which reads stderr too. A test runner may have JSON or TAP on stdout. */
export function printAnnotation({ level, file, line, title, message }: Annotation): void {
  const toProperty = (text: string): string => filterText(text).replaceAll(/[%\r\n:,]/g, encodeURIComponent)
  const data = filterText(message).replaceAll(/[%\r\n]/g, encodeURIComponent)
  writeStderr(`::${level} file=${toProperty(file)},line=${line},title=${toProperty(title)}::${data}\n`)
}

/** A status line on stderr that is overwritten in place. It is shown only on a TTY. */
export class ProgressLine {
  private shownAt = 0
  private readonly out = process.stderr

  show(text: string): void {
    const now = performance.now()
    if (!supportsColor(this.out) || now - this.shownAt < 60) return
    this.shownAt = now
    writeStderr(`${CLEAR_LINE}${filterText(toSingleLine(text)).slice(0, (this.out.columns ?? 80) - 1)}`)
  }

  done(): void {
    if (supportsColor(this.out)) writeStderr(CLEAR_LINE)
  }
}

const BAR_WIDTH = 24

export const formatProgressBar = (finished: number, total: number): string =>
  `${'█'.repeat((BAR_WIDTH * finished) / total).padEnd(BAR_WIDTH, '░')} ${finished}/${total}`

export const pluralize = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`
