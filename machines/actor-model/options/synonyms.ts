/** Says which option a user probably meant by an unknown key. */
import { findSimilarName } from '../base/nearest.ts'

/** Each group has words for one idea. For an unknown word, the first one of its group that the call takes is meant. */
const SYNONYMS: readonly (readonly string[])[] = [
  ['within', 'timeout', 'realTimeout', 'timeoutMs', 'timeoutSeconds', 'deadline', 'maxWait', 'limit'],
  ['stableFor', 'for', 'holdFor', 'window', 'duration'],
  ['namespace', 'ns', 'n'],
  ['container', 'c'],
  ['labelSelector', 'selector', 'labels', 'label', 'matchLabels', 'matchingLabels', 'l'],
  ['fieldSelector', 'fields'],
  ['nodes', 'workers', 'workerNodes', 'numNodes'],
  ['size', 'count', 'replicas', 'nodes'],
  ['controlPlanes', 'masters', 'controlPlaneNodes'],
  ['kubernetesVersion', 'version', 'k8sVersion', 'kubeVersion'],
  ['images', 'profiles', 'profile', 'behaviour', 'behaviours', 'behavior', 'behaviors', 'containers'],
  ['capacity', 'resources', 'allocatable'],
  ['host', 'node', 'nodeName'],
  ['from', 'source'],
  ['perSecond', 'rps', 'qps', 'rate', 'requestsPerSecond'],
  ['stdin', 'input'],
  ['seeds', 'runs', 'iterations', 'repeat', 'numRuns'],
  ['faults', 'chaos', 'failures'],
]

/** Returns the one of `names` for which `name` is a synonym, or to which it is similar. */
export function findMeantOption(name: string, names: readonly string[]): string | undefined {
  const synonyms = SYNONYMS.filter((group) => group.includes(name)).flat()
  return synonyms.find((each) => names.includes(each)) ?? findSimilarName(name, names)
}
