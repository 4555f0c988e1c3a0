/**
 * Invariants of each rollout step. They are checked against the informer caches that the sync saw, which may be stale.
 */

import type { ApiRequest } from '#protocol/api'
import type { ActorTransitionToCheck, Invariant } from '#protocol/invariants'
import type { Deployment, ReplicaSet } from '#protocol/objects'
import { isInState } from '#protocol/states'
import type { deploymentMachine } from './deployment.ts'
import { getOwnedReplicaSets } from './observed-state.ts'
import { getSpecReplicas, sumDesiredReplicas } from './replica-sets.ts'
import { computeMaxSurge, computeMaxUnavailable, isRecreateStrategy } from './surge.ts'
import type { DeploymentSyncContext } from './sync.ts'

/** A create or update request that sets a ReplicaSet's `spec.replicas`. */
interface ScaleRequest {
  readonly name: string
  readonly from: number
  readonly to: number
}

export const deploymentInvariants: readonly Invariant<DeploymentSyncContext>[] = [
  {
    machine: 'deployment',
    description: 'a Deployment never requests more pods than maxSurge allows',
    findViolation: checkMaxSurge,
  },
  {
    machine: 'deployment',
    description: 'a rollout never removes more available pods than maxUnavailable allows',
    findViolation: checkMaxUnavailable,
  },
]

function checkMaxSurge(step: ActorTransitionToCheck<DeploymentSyncContext>): string | undefined {
  const { deployment, replicaSets } = step.after
  const request = findScaleRequest(step)
  if (deployment === undefined || request === undefined || request.to <= request.from) return undefined
  const maxTotal = getSpecReplicas(deployment) + (isRecreateStrategy(deployment) ? 0 : computeMaxSurge(deployment))
  const total = sumDesiredReplicas(replicaSets) - request.from + request.to
  return total <= maxTotal ? undefined : `${formatScaleRequest(request)} makes ${total} pods; ${maxTotal} are allowed`
}

function checkMaxUnavailable(step: ActorTransitionToCheck<DeploymentSyncContext>): string | undefined {
  const { deployment, view } = step.after
  const request = findScaleRequest(step)
  if (deployment === undefined || view === undefined || request === undefined) return undefined
  if (request.to >= request.from || !isRolling(step.state)) return undefined
  const cachedReplicaSets = getOwnedReplicaSets(deployment, view)
  const target = cachedReplicaSets.find(({ metadata }) => metadata.name === request.name)
  if (target === undefined || countAvailablePodsLost(target, request.to) === 0) return undefined
  const remaining = cachedReplicaSets.reduce(
    (sum, set) => sum + getAvailable(set) - countAvailablePodsLost(set, getReplicasAfterStep(step, set, request)),
    0,
  )
  const minAvailable = getMinAvailable(deployment)
  return remaining >= minAvailable
    ? undefined
    : `${formatScaleRequest(request)} leaves ${remaining} available pods; ${minAvailable} are required`
}

/**
 * Only rolling updates must respect maxUnavailable; proportional scaling after a change of `spec.replicas` is exempt.
 */
const isRolling = (state: unknown): boolean => isInState<typeof deploymentMachine>(state, 'rolling')

const getMinAvailable = (deployment: Deployment): number =>
  getSpecReplicas(deployment) - computeMaxUnavailable(deployment)
const getAvailable = ({ status }: ReplicaSet): number => status?.availableReplicas ?? 0

/** Counts the available pods that a ReplicaSet loses when scaled to `to`. Unavailable pods are deleted first. */
function countAvailablePodsLost(set: ReplicaSet, to: number): number {
  const unhealthy = Math.max(0, getSpecReplicas(set) - getAvailable(set))
  return Math.max(0, getSpecReplicas(set) - to - unhealthy)
}

/** Returns a ReplicaSet's size after this request and all earlier writes of the same sync. */
function getReplicasAfterStep(
  { after }: ActorTransitionToCheck<DeploymentSyncContext>,
  { metadata }: ReplicaSet,
  { name, to }: ScaleRequest,
): number {
  if (metadata.name === name) return to
  const current = after.replicaSets.find((set) => set.metadata.name === metadata.name)
  return current === undefined ? 0 : getSpecReplicas(current)
}

function findScaleRequest({ after, effects }: ActorTransitionToCheck<DeploymentSyncContext>): ScaleRequest | undefined {
  const effect = effects.find((candidate) => candidate.do === 'call' && candidate.event.type === 'api.request')
  if (effect?.do !== 'call') return undefined
  const { resource, verb, subresource, body } = effect.event as ApiRequest
  if (resource !== 'replicasets.apps' || subresource !== undefined) return undefined
  if (verb !== 'create' && verb !== 'update') return undefined
  const set = body as ReplicaSet
  const existing = after.replicaSets.find(({ metadata }) => metadata.name === set.metadata.name)
  return {
    name: set.metadata.name,
    from: existing === undefined ? 0 : getSpecReplicas(existing),
    to: getSpecReplicas(set),
  }
}

const formatScaleRequest = ({ name, from, to }: ScaleRequest): string => `scaling ${name} from ${from} to ${to}`
