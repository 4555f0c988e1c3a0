/** Formats the time since a timestamp as in the AGE column of `kubectl get`. */
import { formatHumanDuration } from '#base/time/duration'
import { parseTime } from '#base/time/time'

export const formatAge = (timestamp: string | null | undefined, now: number): string =>
  timestamp === undefined || timestamp === null || timestamp === ''
    ? '<unknown>'
    : formatHumanDuration(now - parseTime(timestamp))
