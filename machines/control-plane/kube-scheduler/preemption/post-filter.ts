/** The PostFilter phase (DefaultPreemption): finds victims for an unschedulable pod or explains why there are none. */
import { countRejectionReasons, formatReasonHistogram } from '../framework/diagnosis.ts'
import { EXTENSION_POINTS_BY_PLUGIN, hasFeature } from '../framework/profile.ts'
import { getFrameworkForProfile } from '../framework/registry.ts'
import { getNominatedNodeName } from '../queue/nominations.ts'
import {
  checkPreemptionEligibility,
  dryRunPreemption,
  findNodesWherePreemptionMightHelp,
  type PreemptionCandidate,
  type PreemptionDryRunResult,
  type PreemptionInput,
  pickNodesForPreemption,
} from './dry-run.ts'

const PREEMPTION_NOT_HELPFUL_MESSAGE = 'Preemption is not helpful for scheduling'

export interface PostFilterResult {
  /** The `preemption: …` suffix of the failure message. Empty if victims were found or preemption is disabled. */
  readonly message: string
  /** Nodes on which the pod would fit without some pods of lower priority. */
  readonly candidates: readonly PreemptionCandidate[]
  /** The lowest-cost candidates. The scheduler picks one at random. */
  readonly best: readonly PreemptionCandidate[]
  /** The reason why preemption would not help, by node name. */
  readonly rejected: PreemptionDryRunResult['rejected']
  /** The pod's nomination if no candidate is selected. An empty string clears it; undefined keeps it. */
  readonly nominate: string | undefined
  /** True if preemption can help on no node, so the pod's nomination is cleared before the failure is reported. */
  readonly clearNomination: boolean
}
const EMPTY_RESULT: PostFilterResult = {
  message: '',
  candidates: [],
  best: [],
  rejected: {},
  nominate: undefined,
  clearNomination: false,
}

/** @param offset Picks the index at which the dry run starts, given the number of nodes. */
export function runPostFilterPlugins(
  input: PreemptionInput,
  offset: (nodes: number) => number = () => 0,
): PostFilterResult {
  if (!getFrameworkForProfile(input.profile).preempts) return EMPTY_RESULT
  if (!hasFeature(input.profile, 'DynamicResourceAllocation')) return runDefaultPreemption(input, offset)
  // The PostFilter of DynamicResources runs first. It fails to read its state if its PreFilter was not reached.
  if (endsBeforeDynamicResources(input.preFiltered)) return { ...EMPTY_RESULT, message: 'not found' }
  const result = runDefaultPreemption(input, offset)
  return result.message === '' ? result : { ...result, message: `no new claims to deallocate, ${result.message}` }
}

const endsBeforeDynamicResources = ({ rejection }: PreemptionInput['preFiltered']): boolean =>
  rejection?.code === 'UnschedulableAndUnresolvable' &&
  rejection.plugin !== 'DynamicResources' &&
  Object.hasOwn(EXTENSION_POINTS_BY_PLUGIN, rejection.plugin)

function runDefaultPreemption(input: PreemptionInput, offset: (nodes: number) => number): PostFilterResult {
  const reason = checkPreemptionEligibility(input)
  if (reason !== undefined) return { ...EMPTY_RESULT, message: `preemption: ${reason}` }
  const nodes = findNodesWherePreemptionMightHelp(input)
  const result = dryRunPreemption(input, nodes, nodes.length === 0 ? 0 : offset(nodes.length))
  const { candidates, rejected } = result
  if (candidates.length > 0) return { ...EMPTY_RESULT, candidates, rejected, best: pickNodesForPreemption(candidates) }
  const error = Object.values(rejected).find(({ code }) => code === 'Error')
  if (error !== undefined) return { ...EMPTY_RESULT, message: `preemption: ${error.reasons.join(', ')}` }
  const clearNomination = nodes.length === 0 && getNominatedNodeName(input.pod.pod) !== ''
  return {
    ...EMPTY_RESULT,
    message: formatDryRunFailure(input.snapshot.order.positions.size, rejected),
    rejected,
    nominate: '',
    clearNomination,
  }
}

/** Formats the dry run's rejections like `FitError.Error`. */
function formatDryRunFailure(nodes: number, rejected: PreemptionDryRunResult['rejected']): string {
  const rejections = Object.values(rejected)
  const counts = countRejectionReasons(rejections)
  const untriedCount = nodes - rejections.length
  if (untriedCount > 0)
    counts.set(PREEMPTION_NOT_HELPFUL_MESSAGE, (counts.get(PREEMPTION_NOT_HELPFUL_MESSAGE) ?? 0) + untriedCount)
  return `preemption: 0/${nodes} nodes are available: ${formatReasonHistogram(counts)}.`
}
