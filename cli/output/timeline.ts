/** Formats timeline entries for the terminal. */

import { formatSimulatedTime, isLongDuration } from '#actor-model/options/duration'
import type { TimelineEntry } from '#runtime/inspection/recording/timeline'
import { toSingleLine } from './filter.ts'
import { colorize } from './terminal.ts'

const COLOURS = {
  command: 'cyan',
  fault: 'red',
  event: 'reset',
  warning: 'yellow',
  node: 'magenta',
  skip: 'dim',
} as const

const formatTime = (atMs: number): string => formatSimulatedTime(atMs).padStart(isLongDuration(atMs) ? 16 : 10)

export const formatTimelineEntry = ({ at, source, text, kind }: TimelineEntry): string =>
  `${colorize('dim', formatTime(at))}  ${colorize('bold', toSingleLine(source).padEnd(30))}  ${colorize(COLOURS[kind], toSingleLine(text))}`
