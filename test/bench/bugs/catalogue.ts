/** The bugs of the catalogue and the independent ones, and how a search must report each. The search never sees these lists. */
import type { Fault } from '#runtime/faults/kinds'

export interface Bug {
  /** The name of the scenario's file. */
  readonly name: string
  /** The scenario's name for the condition or assertion that the bug violates. */
  readonly violates: string
  /** The kinds of fault that can expose the bug. `none` means that it needs no fault. */
  readonly causes: readonly (Fault['kind'] | 'none')[]
}

export interface Failure {
  readonly message: string
  readonly faults: readonly Pick<Fault, 'kind'>[]
}

const KILLS = ['crash', 'power'] as const
const STALLS = ['pause', 'partition', 'delay', 'delay-response'] as const
const LOSSES = ['lose-response', 'reset'] as const
const INTERRUPTIONS = [...KILLS, ...STALLS, ...LOSSES, 'fail-request'] as const

export const BUGS: readonly Bug[] = [
  { name: 'lost-update', violates: 'linearizable', causes: ['none', ...STALLS] },
  { name: 'unsafe-retry', violates: 'no order is charged twice', causes: [...LOSSES, ...STALLS] },
  { name: 'repeated-work', violates: 'no invoice is paid twice', causes: KILLS },
  { name: 'early-acknowledgement', violates: 'an accepted note is kept', causes: KILLS },
  { name: 'stale-leader', violates: 'the term of the report never decreases', causes: STALLS },
  { name: 'missing-timeout', violates: 'the new price is served', causes: ['lose-response'] },
  { name: 'ignored-error', violates: 'an accepted upload is stored', causes: ['fail-request'] },
  { name: 'abandoned-lock', violates: 'the draft is published', causes: INTERRUPTIONS },
  { name: 'partial-setup', violates: 'every Database has a claim', causes: INTERRUPTIONS },
  { name: 'stale-cache', violates: 'one password for each Database', causes: ['stale-cache', 'missed-event', 'reset'] },
  {
    name: 'missed-deletion',
    violates: 'no claim is left',
    causes: [...INTERRUPTIONS, 'missed-event', 'stale-cache', 'downtime'],
  },
  { name: 'leaked-resource', violates: 'no bucket is left', causes: [...INTERRUPTIONS, 'conflict'] },
]

const OUTAGES = [...KILLS, ...STALLS, 'fail-request'] as const

const INDEPENDENT_BUGS: readonly Bug[] = [
  { name: 'exhausted-reconnects', violates: 'the service answers', causes: OUTAGES },
  { name: 'forgotten-script', violates: 'the service answers', causes: KILLS },
  { name: 'popped-job', violates: 'an accepted job is done', causes: [...KILLS, ...STALLS, ...LOSSES] },
  { name: 'drained-pool', violates: 'the service answers', causes: OUTAGES },
  { name: 'stuck-breaker', violates: 'the service answers', causes: OUTAGES },
  { name: 'crossed-replies', violates: 'users get their own profile', causes: STALLS },
  { name: 'subscription-gap', violates: 'every revoked token is denied', causes: INTERRUPTIONS },
  { name: 'skipped-rollback', violates: 'every rollback takes effect', causes: INTERRUPTIONS },
]

export const CATALOGUE = { folder: 'docs/examples/bugs/scenarios', bugs: BUGS }
export const INDEPENDENT = { folder: 'test/bench/bugs/independent/scenarios', bugs: INDEPENDENT_BUGS }

/** Whether the expected check has failed, and the shrunk run still needs a fault that can expose the bug. */
export function hasRightCause({ violates, causes }: Bug, { message, faults }: Failure): boolean {
  if (!message.includes(violates)) return false
  if (faults.length === 0) return causes.includes('none')
  return faults.some(({ kind }) => causes.includes(kind))
}
