/** Compares one real run with the runs of several seeds. Each series may agree with a different seed. */
import type { Observations, Series } from './recording.ts'

/** How far the time of a change may lie outside the seeds' range. */
const TIME_TOLERANCE_SECONDS = 3
/** Values that last less than one of these may be ignored on both sides. */
const BRIEF_VALUE_SECONDS = [0, 2, 6]
/** The number of lost requests may lie outside the seeds' range by the larger of these. */
const LOSS_TOLERANCE = { requests: 10, percent: 20 }

/**
 * From best to worst. `TIME`: a change is early or late. `ORDER`: no seed has the real sequence of values. `OUTCOME`: no
 * seed ends with the real value.
 */
const SERIES_VERDICTS = ['ok', 'TIME', 'ORDER', 'OUTCOME'] as const
type SeriesVerdict = (typeof SERIES_VERDICTS)[number]

export interface Difference {
  readonly text: string
  /** Set if a field never changes, and differs only in when its pod appeared. The pod's `life` series judges that. */
  readonly isIgnored?: boolean
}

const formatValues = (series: Series): string => series.map(([, value]) => value).join(' ')
const listTimes = (runs: readonly Series[], index: number): number[] => runs.flatMap((run) => run[index]?.[0] ?? [])

function isNearRange(value: number, range: readonly number[], tolerance: number): boolean {
  return value >= Math.min(...range) - tolerance && value <= Math.max(...range) + tolerance
}

function isDipOrPeak(before: string, value: string, after: string): boolean {
  if (Number.isNaN(Number(value))) return before === after
  return (Number(value) - Number(before)) * (Number(after) - Number(value)) < 0
}

/** Dips and peaks stay, because an `always` condition would see them. The kubelet only samples container states. */
function dropBriefValues(series: Series, field: string, minSeconds: number): Series {
  const isContainerState = field === 'state' || field === 'lastState'
  const kept = series.filter(([seconds, value], index) => {
    const previous = series[index - 1]
    const next = series[index + 1]
    if (seconds < 0 || next === undefined) return true
    if (previous === undefined) return field !== 'state'
    if (next[0] - seconds >= minSeconds) return true
    return !isContainerState && isDipOrPeak(previous[1], value, next[1])
  })
  return kept.filter(([, value], index) => value !== kept[index - 1]?.[1])
}

function judgeSeries(real: Series, runs: readonly Series[]): SeriesVerdict {
  if (!runs.some((run) => run.at(-1)?.[1] === real.at(-1)?.[1])) return 'OUTCOME'
  const alike = runs.filter((run) => formatValues(run) === formatValues(real))
  if (alike.length === 0) return 'ORDER'
  const isOnTime = real.every(([seconds], index) =>
    isNearRange(seconds, listTimes(alike, index), TIME_TOLERANCE_SECONDS),
  )
  return isOnTime ? 'ok' : 'TIME'
}

/** Formats series that have the same values, with the range of each change's time: `true false@45-52`. */
function formatChanges(runs: readonly Series[]): string {
  const changes = (runs[0] ?? []).map(([seconds, value], index) => {
    if (seconds < 0) return value
    const times = listTimes(runs, index).map(Math.round)
    const bounds = new Set([Math.min(...times), Math.max(...times)])
    return `${value}@${[...bounds].join('-')}`
  })
  return changes.join(' ') || 'absent'
}

function formatRuns(runs: readonly Series[]): string {
  return [...new Set(runs.map(formatValues))]
    .map((values) => runs.filter((run) => formatValues(run) === values))
    .map((alike) => `${alike.length}x ${formatChanges(alike)}`)
    .join(' | ')
}

function compareSeries(key: string, real: Observations, runs: readonly Observations[]): Difference[] {
  const [object = '', field = ''] = key.split(' ')
  const isNewPod = object.includes('+')
  const hasPod = ({ series }: Observations): boolean => `${object} life` in series
  const isMissingPod = isNewPod && !(hasPod(real) && runs.some(hasPod))
  if (isMissingPod && field !== 'life') return []

  const attempts = BRIEF_VALUE_SECONDS.map((minSeconds) => {
    const read = ({ series }: Observations): Series => dropBriefValues(series[key] ?? [], field, minSeconds)
    const recorded = read(real)
    const simulated = runs.map(read)
    const verdict = judgeSeries(recorded, simulated)
    return { recorded, simulated, verdict, rank: SERIES_VERDICTS.indexOf(verdict) }
  })
  const { recorded, simulated, verdict } = attempts.reduce((best, next) => (next.rank < best.rank ? next : best))
  if (verdict === 'ok') return []
  const isConstant = [recorded, ...simulated].every((series) => series.length <= 1)
  const isIgnored = isConstant && verdict !== 'OUTCOME' && !(isNewPod && field === 'life')
  return [
    { text: `${verdict} ${key}: real ${formatChanges([recorded])}; simulated ${formatRuns(simulated)}`, isIgnored },
  ]
}

function compareCommands(real: Observations, runs: readonly Observations[]): Difference[] {
  return Object.entries(real.commands)
    .filter(([key, result]) => !runs.some(({ commands }) => commands[key] === result))
    .map(([key, result]) => ({
      text: `OUTCOME kubectl at ${key}: real ${result}; simulated ${runs[0]?.commands[key]}`,
    }))
}

function compareLostRequests(real: Observations, runs: readonly Observations[]): Difference[] {
  return Object.entries(real.lost).flatMap(([service, recorded]) => {
    const simulated = runs.map(({ lost }) => lost[service] ?? 0)
    const agreesOnAnyLoss = simulated.some((count) => Math.sign(count) === Math.sign(recorded))
    const tolerance = Math.max(LOSS_TOLERANCE.requests, (recorded * LOSS_TOLERANCE.percent) / 100)
    if (agreesOnAnyLoss && isNearRange(recorded, simulated, tolerance)) return []
    return { text: `LOSS ${service}: real ${recorded}; simulated ${simulated.join(', ')}` }
  })
}

/**
 * Returns how the runs differ from the real one. Another run only adds candidates and widens ranges, so an empty result
 * stays empty. An ignored difference may come to count, if the field changes in that run.
 */
export function compareObservations(real: Observations, runs: readonly Observations[]): readonly Difference[] {
  const keys = new Set([real, ...runs].flatMap(({ series }) => Object.keys(series)))
  return [
    ...[...keys].sort().flatMap((key) => compareSeries(key, real, runs)),
    ...compareCommands(real, runs),
    ...compareLostRequests(real, runs),
  ]
}
