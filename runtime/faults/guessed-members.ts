/** What to write in place of the methods that `faults` does not have: old spellings, and natural guesses. */
import type { MemberCures } from '#actor-model/options/members'

const INJECT_AND_STOP = 'It returns a handle, whose stop() ends the fault.'

export const FAULT_METHOD_CURES: MemberCures = {
  kill: 'Write faults.crash(name).',
  restart: 'Write faults.crash(name), after which it restarts by itself.',
  isolate: 'Write faults.partition(name).',
  reset: "Write faults.inject({ kind: 'reset', from: 'node-1', to: 'cp-1' }).",
  delay: `Write faults.inject({ kind: 'delay', from: 'node-1', to: 'cp-1', latency: '2s' }). ${INJECT_AND_STOP}`,
  skew: `Write faults.inject({ kind: 'skew', host: 'node-1', offset: '90s' }). ${INJECT_AND_STOP}`,
  fillDisk: `Write faults.inject({ kind: 'fill-disk', host: 'node-1' }). ${INJECT_AND_STOP}`,
  freeDisk: "Call stop() on the result of faults.inject({ kind: 'fill-disk', host: 'node-1' }).",
  zoneOutage: `Write faults.inject({ kind: 'zone-outage', zone: 'zone-a' }). ${INJECT_AND_STOP}`,
  restoreZone: "Call stop() on the result of faults.inject({ kind: 'zone-outage', zone: 'zone-a' }).",
}
