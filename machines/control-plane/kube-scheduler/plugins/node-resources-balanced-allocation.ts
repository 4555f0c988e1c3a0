/** The NodeResourcesBalancedAllocation plugin prefers nodes whose resources would be utilized evenly. */

import type { NodeInfo } from '../cache/node-info.ts'
import { MAX_NODE_SCORE, type SchedulerPlugin, SKIP_PLUGIN } from '../framework/plugin.ts'
import {
  getPodRequestList,
  getResourceAllocatableAmount,
  getResourceRequestedAmount,
  type ResourceWeight,
} from './scoring-strategy.ts'

export interface BalancedAllocationArgs {
  readonly resources: readonly ResourceWeight[]
}

export function createBalancedAllocationPlugin(
  { resources }: BalancedAllocationArgs,
  { skipsBestEffort = false, scoresChange = false } = {},
): SchedulerPlugin<unknown, readonly number[]> {
  const noRequests = resources.map(() => 0)
  /** Models `balancedResourceScore`, including its floating-point truncation: 0.29 × 100 is less than 29. */
  const scoreBalance = (node: NodeInfo, requestList: readonly number[]) =>
    Math.trunc((1 - computeStandardDeviation(computeUtilizations(node, resources, requestList))) * MAX_NODE_SCORE)
  return {
    name: 'NodeResourcesBalancedAllocation',
    sign: ({ requests, nonZero }) => [requests, nonZero],
    preScore(pod) {
      const state = getPodRequestList(pod, resources, false)
      // Pods without requests change no balance, so they would all go to the same node.
      return skipsBestEffort && state.every((request) => request === 0) ? SKIP_PLUGIN : { state }
    },
    score(_, node, requestList) {
      const withPod = scoreBalance(node, requestList)
      if (!scoresChange) return withPod
      // `balancedResourceScorer` maps the change to the upper half of the range, so that no change scores 75.
      const half = MAX_NODE_SCORE / 2
      return half + Math.trunc((half + withPod - scoreBalance(node, noRequests)) / 2)
    },
  }
}

function computeUtilizations(
  node: NodeInfo,
  resources: readonly ResourceWeight[],
  requestList: readonly number[],
): readonly number[] {
  const fractions: number[] = []
  for (let i = 0; i < resources.length; i++) {
    const { name } = resources[i] as ResourceWeight
    const request = requestList[i] as number
    const capacity = getResourceAllocatableAmount(node, name, request)
    if (capacity !== 0)
      fractions.push(Math.min(1, (getResourceRequestedAmount(node, name, false) + request) / capacity))
  }
  return fractions
}

/** For two values, the standard deviation is half their difference. */
function computeStandardDeviation(fractions: readonly number[]): number {
  if (fractions.length < 2) return 0
  if (fractions.length === 2) return Math.abs(((fractions[0] as number) - (fractions[1] as number)) / 2)
  const mean = fractions.reduce((sum, fraction) => sum + fraction, 0) / fractions.length
  const squares = fractions.reduce((sum, fraction) => sum + (fraction - mean) * (fraction - mean), 0)
  return Math.sqrt(squares / fractions.length)
}
