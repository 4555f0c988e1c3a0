/** Formats entries of the log store for the terminal. */
import { formatRfc3339 } from '#base/time/time'
import type { LogEntry } from '#runtime/cluster-state/queries/logs'
import { toSingleLine } from './filter.ts'

export const formatLogEntry = ({ at, namespace, pod, container, text }: LogEntry): string =>
  `${formatRfc3339(at)}  ${namespace}/${pod}/${container}  ${toSingleLine(text)}`
