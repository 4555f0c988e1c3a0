/**
 * Computes the final states that a systematic fault search expects: a run with faults must end with the same objects as
 * some run without faults. A value that differs even between the runs without faults, such as a generated password, is
 * masked, that is, replaced with a fixed label before the comparison.
 *
 * A script is one test function. An external operator may be tested with several, and what varies in one is masked in
 * the others too.
 */
import { memoize } from '#base/collections/memoize'
import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import {
  diffClusterStates,
  getId,
  parseObject,
  readStoredObjects,
  readVersions,
  type StateDifference,
} from '../normalized-state.ts'
import type { SystemUnderTest } from './system-under-test.ts'
import { type LearnedVariation, learnMask, learnVariation, type StateVariation } from './variation.ts'
import type { WriteObserver } from './writes.ts'

interface ExpectedStates extends Omit<StateVariation, 'mask'> {
  /** The `descriptions` that were learned from other scripts. */
  readonly inherited: readonly string[]
  /** What to share with other scripts and workers. */
  readonly learned: Pick<LearnedVariation, 'kinds' | 'samples'>
  /** Returns the state of a cluster, normalized so that it can be compared with `outcomes`. */
  read(cluster: Cluster): readonly string[]
}

/** Returns the expected final states of the kinds that the runs without faults wrote, and of `furtherKinds`. */
export type GetExpectedStates = (furtherKinds?: readonly string[]) => ExpectedStates

/**
 * Derives the acceptable final states from the runs without faults, of which `observers` has one each.
 *
 * @param learned Runs of the same script count as further samples. Whatever varies in another script is masked.
 */
export function learnExpectedStates(
  systemUnderTest: SystemUnderTest,
  observers: readonly WriteObserver[],
  learned: readonly LearnedVariation[] = [],
): GetExpectedStates {
  const written = observers.flatMap(({ writtenKinds }) => writtenKinds)
  const learn = memoize((kinds: string) => learnStatesOfKinds(systemUnderTest, observers, kinds, learned))
  return (furtherKinds = []) => learn([...new Set([...written, ...furtherKinds])].join())
}

function learnStatesOfKinds(
  systemUnderTest: SystemUnderTest,
  observers: readonly WriteObserver[],
  kinds: string,
  learned: readonly LearnedVariation[],
): ExpectedStates {
  const { operator } = systemUnderTest
  const same = learned.find((each) => each.script === operator?.script && each.kinds === kinds)
  const others = learned.filter((each) => each !== same).map(({ samples }) => learnMask(samples, false))
  const normalize = (cluster: Cluster) =>
    others.reduce(
      (state, { mask }) => mask(state, readVersions(cluster)),
      systemUnderTest.normalize(cluster, kinds.split(',')),
    )
  const samples = observers.map((observer) => ({
    state: normalize(observer.finalCluster),
    versions: [...readVersions(observer.finalCluster)],
    deleted: listDeletedObjects(observer),
  }))
  const { mask, uncompared, ...variation } = learnVariation([...(same?.samples ?? []), ...samples])
  const ids = samples.flatMap(({ state }) => state.map(parseObject).map(getId))
  const isPresent = (fieldPath: string): boolean => ids.some((id) => fieldPath.startsWith(`${id} `))
  const states = {
    ...variation,
    inherited: others.flatMap(({ descriptions }) => descriptions.filter(isPresent)),
    uncompared: [...uncompared, ...others.flatMap((other) => other.uncompared.filter(isPresent))],
    learned: { kinds, samples },
  }
  // Unlike Go operators, simulated controllers write lists in a fixed order, so only varying values need masking.
  if (operator === undefined && variation.descriptions.length === 0)
    return { ...states, outcomes: samples.map(({ state }) => state), read: normalize }
  return { ...states, read: (cluster) => mask(normalize(cluster), readVersions(cluster)) }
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
