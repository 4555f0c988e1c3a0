/**
 * What a test reports about whether its faults have reached the user's programs, controllers and actors. A generated
 * fault is one that a search has injected, and its `hits` are the parts of the user's code that it has affected.
 */
import type { Cluster } from '#runtime/cluster/cluster'
import { addLabel } from '#runtime/cluster-state/queries/label'
import { canHit, isKilling } from '#runtime/faults/aim'
import { CALL_FAULT_KINDS } from '#runtime/faults/program-calls'
import type { RandomFaultKind } from '#runtime/faults/random'
import { listScheduledFaults } from '#runtime/faults/schedule'
import { listUserCode, type UserCode } from '#runtime/faults/user-code'
import { createRequirement, type RunResult } from '../verdict.ts'

const MAX_LISTED = 5

const formatNames = (names: readonly string[]): string =>
  names.slice(0, MAX_LISTED).join(', ') + (names.length > MAX_LISTED ? ', …' : '')

const listFiredFaults = ({ system }: Cluster) =>
  listScheduledFaults(system).filter(({ owner, injected }) => owner === 'generated' && injected > 0)

/** Counts the generated faults that have hit the user's code, or returns undefined if the run has no such code. */
export function countFaultsOnUserCode(cluster: Cluster): number | undefined {
  if (listUserCode(cluster).length === 0) return undefined
  return listFiredFaults(cluster).filter(({ hits = [] }) => hits.length > 0).length
}

/** Whether a kind of random fault can affect a program, controller or actor of the user. */
function canReach(kind: RandomFaultKind, code: UserCode): boolean {
  const isProgram = code.type === 'program'
  if (kind === 'pods') return isProgram
  return canHit(kind, code) || (isProgram && CALL_FAULT_KINDS.includes(kind))
}

/**
 * Adds the requirement that a generated fault hits the user's code in some run, if one of `kinds` can. Otherwise a
 * search whose faults all hit other components would seem to have tested that code.
 */
export function requireFaultOnUserCode(
  cluster: Cluster,
  result: RunResult,
  kinds: readonly RandomFaultKind[],
): RunResult {
  const isReachable = (code: UserCode): boolean => kinds.some((kind) => canReach(kind, code))
  const names = listUserCode(cluster)
    .filter(isReachable)
    .map(({ name }) => name)
  // A search in which no fault fires has a diagnostic of its own.
  if (names.length === 0 || result.faults.length === 0) return result
  const property = 'hits'
  const warning = {
    id: 'spared-code',
    property,
    message: `None of the injected faults hit your code (${formatNames(names)}).`,
    why: 'The faults hit only other parts of the cluster, so the pass does not show that your code survives a fault.',
    fix: "let time pass while your code is running, for example with run('2m'), or raise `seeds` (--seeds).",
  } as const
  const requirement = createRequirement(property, result.hits === 0 ? warning : undefined)
  return { ...result, requirements: [...result.requirements, requirement] }
}

/** Returns a hint for a failure if a generated fault has killed a program, which may be only an in-memory fake. */
export function suggestStandInForKilledProgram(cluster: Cluster): string[] {
  const killed = listFiredFaults(cluster)
    .filter(({ fault }) => isKilling(fault.kind))
    .flatMap(({ hits = [] }) => hits.filter(({ type }) => type === 'program'))
  if (killed.length === 0) return []
  const names = formatNames([...new Set(killed.map(({ name }) => name))])
  return addLabel('Killed', [
    `${names}. If such a program is only a fake of a dependency, set standIn: true in its entry of \`images\`, so that random faults spare it.`,
  ])
}
