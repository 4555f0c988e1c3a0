/** Words the footnote for lost and timed-out requests, which almost every state that sends a request handles. */
import { groupBy } from '#actor-model/base/collections'
import type { StatechartTransition } from './model.ts'

const LOST_EVENT = 'call.lost'
const REQUEST_TIMEOUT = /^after (?:(?<delay>.+) \()?[a-z ]*request timeout\)?$/

export const isLostRequest = ({ trigger }: StatechartTransition): boolean =>
  trigger === LOST_EVENT || REQUEST_TIMEOUT.test(trigger)

/** Returns a text such as `request lost, or timed out after 60 s → backingOff`. */
export function describeLostRequests(transitions: readonly StatechartTransition[]): string {
  const formatOutcome = ({ guard, targets }: StatechartTransition) =>
    `${guard === undefined ? '' : `[${guard}] `}→ ${targets.join(', ')}`
  const clauses = groupBy(transitions, formatOutcome).map((group) => {
    const triggers = [...new Set(group.map(({ trigger }) => trigger))]
    const causes = triggers.filter((trigger) => trigger !== LOST_EVENT).map(describeTimeout)
    if (triggers.includes(LOST_EVENT)) causes.unshift('lost')
    return `request ${causes.join(', or ')} ${formatOutcome(group[0])}`
  })
  return clauses.join('; ')
}

function describeTimeout(trigger: string): string {
  const delay = REQUEST_TIMEOUT.exec(trigger)?.groups?.['delay']
  return delay === undefined ? 'timed out' : `timed out after ${delay}`
}
