/** Formats entries of the log store for the terminal. */
import { formatRfc3339 } from '#base/time/time'
import type { LogEntry } from '#cluster/queries/logs'

/** Control characters are replaced, because containers choose the text. */
export const formatLogEntry = ({ at, namespace, pod, container, text }: LogEntry): string =>
  `${formatRfc3339(at)}  ${namespace}/${pod}/${container}  ${text.replace(/\p{Cc}/gu, ' ')}`
