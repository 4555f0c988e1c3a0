/** What to write in place of the methods that `faults` does not have, but that a user may guess. */
import type { MemberCures } from '#actor-model/options/members'

export const FAULT_METHOD_CURES: MemberCures = {
  kill: 'Write faults.crash(name).',
  restart: 'Write faults.crash(name), after which it restarts by itself.',
  isolate: 'Write faults.partition(name).',
}
