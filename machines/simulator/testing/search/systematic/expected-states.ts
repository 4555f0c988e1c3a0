/** Computes the expected final states: a run with faults must end in the same state as some run without faults. */
import { memoize } from '#base/collections/memoize'
import type { Cluster } from '#cluster/cluster'
import type { ApiObject } from '#protocol/objects'
import { diffClusterStates, readStoredObjects, readVersions, type StateDifference } from '../normalized-state.ts'
import type { SystemUnderTest } from './system-under-test.ts'
import { learnVariation, type StateVariation } from './variation.ts'
import type { WriteObserver } from './writes.ts'

interface ExpectedStates extends Omit<StateVariation, 'mask'> {
  /** Returns the state of a cluster, normalized so that it can be compared with `outcomes`. */
  read(cluster: Cluster): readonly string[]
}

/** Returns the expected final states of the kinds that the runs without faults wrote, and of `furtherKinds`. */
export type GetExpectedStates = (furtherKinds?: readonly string[]) => ExpectedStates

/** Derives the acceptable final states from the runs without faults, of which `observers` has one each. */
export function learnExpectedStates(
  systemUnderTest: SystemUnderTest,
  observers: readonly WriteObserver[],
): GetExpectedStates {
  const written = observers.flatMap(({ writtenKinds }) => writtenKinds)
  const learn = memoize((kinds: string) => learnStatesOfKinds(systemUnderTest, observers, kinds.split(',')))
  return (furtherKinds = []) => learn([...new Set([...written, ...furtherKinds])].join())
}

function learnStatesOfKinds(
  systemUnderTest: SystemUnderTest,
  observers: readonly WriteObserver[],
  kinds: readonly string[],
): ExpectedStates {
  const normalize = (cluster: Cluster) => systemUnderTest.normalize(cluster, kinds)
  const samples = observers.map((observer) => ({
    state: normalize(observer.finalCluster),
    versions: readVersions(observer.finalCluster),
    deleted: listDeletedObjects(observer),
  }))
  const { mask, ...variation } = learnVariation(samples)
  // Unlike Go operators, simulated controllers write lists in a fixed order, so only varying values need masking.
  if (systemUnderTest.operator === undefined && variation.descriptions.length === 0)
    return { ...variation, outcomes: samples.map(({ state }) => state), read: normalize }
  return { ...variation, read: (cluster) => mask(normalize(cluster), readVersions(cluster)) }
}

/** Lists the objects that were created and later deleted, except those with `generateName`, which need no masking. */
function listDeletedObjects({ writes, finalCluster }: WriteObserver): readonly ApiObject[] {
  const remaining = new Set([...readStoredObjects(finalCluster).keys()].map(({ metadata }) => metadata.uid))
  return writes
    .flatMap(({ response }) => (response?.code === 201 && response.object) || [])
    .filter(({ metadata }) => metadata?.name && !metadata.generateName && !remaining.has(metadata.uid))
}

/** Returns the differences between the cluster and the most similar of the expected final states. */
export function diffFinalState(cluster: Cluster, { read, outcomes }: ExpectedStates): readonly StateDifference[] {
  const state = read(cluster)
  return outcomes
    .map((outcome) => diffClusterStates(state, outcome))
    .reduce((nearest, differences) => (differences.length < nearest.length ? differences : nearest))
}
