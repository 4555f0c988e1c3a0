/** Formats timeline entries for the terminal. */
import type { TimelineEntry } from '#inspection/timeline'
import { formatVirtualTime } from '#runtime/options/duration'
import { toSingleLine } from './filter.ts'
import { colorize } from './terminal.ts'

const COLOURS = { command: 'cyan', fault: 'red', event: 'reset', warning: 'yellow', node: 'magenta' } as const

export const formatTimelineEntry = ({ at, source, text, kind }: TimelineEntry): string =>
  `${colorize('dim', formatVirtualTime(at).padStart(10))}  ${colorize('bold', toSingleLine(source).padEnd(30))}  ${colorize(COLOURS[kind], toSingleLine(text))}`
