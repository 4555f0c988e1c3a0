/** Explanations as text. */

import * as v from 'valibot'
import { rejectArgumentsBeyondIndex } from '#actor-model/options/arguments'
import { formatSimulatedTime } from '#actor-model/options/duration'
import { parseOptions } from '#actor-model/options/parse'
import { listOf, openObject } from '#actor-model/options/schema'
import { addLabel } from '#runtime/cluster-state/queries/label'
import type { Explanation } from '../changes/types.ts'
import type { FaultPeriod } from '../trace/trace.ts'

const MIN_TIME_WIDTH = '59m59.999s'.length

/**
 * Formats the result of `cluster.why` as text: the question, each event with its simulated time, and the faults that
 * were in effect. For a failed condition, the text starts with the write that changed what the condition read, followed
 * by the causes of that write.
 *
 * @example
 * console.log(formatExplanation(cluster.why('deployment/web')))
 */
export function formatExplanation(explanation: Explanation): string {
  rejectArgumentsBeyondIndex('formatExplanation(explanation)', arguments)
  parseOptions(openObject({ faults: listOf(v.unknown()) }), explanation, 'formatExplanation: the result of cluster.why')
  return [formatCauses(explanation), ...formatFaults(explanation.faults)].join('\n')
}

/** @param shown The descriptions of the faults that the report lists elsewhere. */
export function formatFaults(faults: readonly FaultPeriod[], shown: readonly string[] = []): string[] {
  const lines = faults
    .filter(({ text }) => !shown.includes(text))
    .map((fault) => `${fault.text} (${formatPeriod(fault)})`)
  return addLabel('Faults', lines)
}

function formatPeriod({ atMs, endedAtMs }: FaultPeriod): string {
  const start = formatSimulatedTime(atMs)
  if (endedAtMs === undefined) return `in effect since ${start}`
  return endedAtMs === atMs ? `at ${start}` : `from ${start}, ended at ${formatSimulatedTime(endedAtMs)}`
}

/** Formats an explanation without its faults, for a failure, which lists those at its own time. */
export function formatCauses({ question, lines }: Explanation): string {
  const select = (label: string): string[] => lines.filter((line) => line.label === label).map(({ text }) => text)
  const [write] = select('Changed by')
  if (write === undefined) {
    const width = Math.max(MIN_TIME_WIDTH, ...lines.map(({ atMs }) => formatSimulatedTime(atMs).length))
    const rows = lines.map(({ atMs, text }) => `${formatSimulatedTime(atMs).padStart(width)}  ${text}`)
    return [question, ...rows].join('\n')
  }
  const causes = lines.length > 1 ? select('Because') : ['no earlier cause is known']
  return [...addLabel('Changed by', [write]), ...addLabel('Because', causes)].join('\n')
}
