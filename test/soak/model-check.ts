/**
 * Explores every state of a three-member etcd within increasing bounds, up to three terms, two writes and one crash.
 * Then cross-checks the state counts against a naive search at smaller bounds.
 */
import { checkModel } from '#test/support/model-checker/model-checker'
import { createBoundedEtcdModel, type EtcdModelBounds } from '../support/systems/bounded-etcd.ts'
import { enumerateEtcdStates } from '../support/systems/reference-etcd-search.ts'
import { canonicalizeMemberNames } from '../support/systems/reference-etcd-state.ts'
import { type SoakTotals, ThrottledLogger } from './outcome.ts'

const BASE_BOUNDS: EtcdModelBounds = { terms: 2, writes: 0, crashes: 0, beats: 0, room: 2, disks: 'at once' }
const SEARCH_BOUNDS: readonly EtcdModelBounds[] = [
  BASE_BOUNDS,
  { ...BASE_BOUNDS, room: 3 },
  { ...BASE_BOUNDS, disks: 'any time' },
  { ...BASE_BOUNDS, writes: 1 },
  { ...BASE_BOUNDS, writes: 2 },
  { ...BASE_BOUNDS, crashes: 1 },
  { ...BASE_BOUNDS, crashes: 1, beats: 1 },
  { ...BASE_BOUNDS, writes: 1, crashes: 1 },
  { ...BASE_BOUNDS, terms: 3 },
  { ...BASE_BOUNDS, terms: 3, writes: 1 },
  { ...BASE_BOUNDS, terms: 3, elections: 2 },
  { ...BASE_BOUNDS, terms: 3, elections: 2, writes: 1 },
  { ...BASE_BOUNDS, terms: 3, elections: 2, writes: 2 },
  { ...BASE_BOUNDS, terms: 3, elections: 2, crashes: 1 },
  { ...BASE_BOUNDS, terms: 3, elections: 2, writes: 1, crashes: 1 },
  { ...BASE_BOUNDS, terms: 3, elections: 2, writes: 2, crashes: 1, room: 1 },
  { ...BASE_BOUNDS, terms: 3, elections: 2, writes: 2, crashes: 1 },
  { ...BASE_BOUNDS, terms: 3, writes: 2 },
  { ...BASE_BOUNDS, terms: 3, writes: 1, crashes: 1 },
  { ...BASE_BOUNDS, terms: 3, writes: 2, crashes: 1 },
]
const CROSS_CHECK_BOUNDS: readonly EtcdModelBounds[] = [
  { ...BASE_BOUNDS, room: 1, disks: 'any time' },
  BASE_BOUNDS,
  { ...BASE_BOUNDS, room: 1, writes: 2 },
  { ...BASE_BOUNDS, terms: 3, elections: 2 },
  { ...BASE_BOUNDS, room: 1, writes: 1, crashes: 1 },
]

/**
 * @param maxStates The limit per search. A search that reaches it is reported as `incomplete`, and neither passes nor
 *   fails.
 * @param boundsCount The number of searches, and of cross-checks. Default: all.
 */
export function modelCheckEtcd(outcome: SoakTotals, maxStates: number, boundsCount?: number): void {
  const progress = new ThrottledLogger()
  for (const bounds of SEARCH_BOUNDS.slice(0, boundsCount)) {
    const label = formatBounds(bounds)
    const result = checkModel(createBoundedEtcdModel(bounds), {
      limit: maxStates,
      onDepthComplete: (depth, states) => progress.log(() => `${label}: ${states} states within ${depth} steps`),
    })
    const { states, steps, depth, complete, violation } = result
    console.log(`${label}: ${states} states, ${steps} steps, depth ${depth}${complete ? '' : ', incomplete'}`)
    if (violation !== undefined) fail(outcome, formatViolation(violation))
    else if (complete) outcome.passed++
  }
  for (const bounds of CROSS_CHECK_BOUNDS.slice(0, boundsCount)) {
    const naiveStates = enumerateEtcdStates(bounds)
    const [{ states }, distinctCount] = [
      checkModel(createBoundedEtcdModel(bounds)),
      new Set([...naiveStates.keys()].map(canonicalizeMemberNames)).size,
    ]
    console.log(
      `${formatBounds(bounds)}: ${states} states, ${distinctCount} by naive search, ${naiveStates.size} before symmetry reduction`,
    )
    if (states === distinctCount) outcome.passed++
    else fail(outcome, 'the state counts differ')
  }
}

const formatBounds = (bounds: EtcdModelBounds): string =>
  Object.entries(bounds)
    .map(([name, bound]) => `${name} ${bound}`)
    .join(', ')
const formatViolation = ({ message, path }: { readonly message: string; readonly path: readonly string[] }): string =>
  [message, ...path.map((step) => `  ${step}`)].join('\n')

function fail(outcome: SoakTotals, text: string): void {
  outcome.failed++
  console.log(text)
}
