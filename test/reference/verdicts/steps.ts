/** Steps and queries for the objects of `manifests.ts`. */
import type { Cluster } from '#runtime/cluster/cluster'
import type { VersionedManifest } from '#runtime/cluster-state/queries/resource-types'
import type { ScenarioContext } from '#runtime/testing/scenario/context'
import { NEW_IMAGE } from './manifests.ts'

/** The limit of most waits. A test that fails on purpose takes this long on a real cluster. */
export const SOON = { within: '2m' } as const

export function deploy(s: ScenarioContext, ...manifests: VersionedManifest[]): void {
  s.apply(manifests)
  s.waitForReady(SOON)
}

export function updateImage(s: Pick<Cluster, 'kubectl'>, image = NEW_IMAGE, workload = 'deployment/web'): void {
  s.kubectl.setImage(workload, { main: image })
}

export function expectRollout(s: ScenarioContext): void {
  s.eventually('web is rolled out', (c) => c.deployment('web').rolledOut, SOON)
}

export function expectCompletion(s: ScenarioContext): void {
  s.eventually('the Job is complete', (c) => c.job('task').complete, SOON)
}

export function requireAvailable(s: ScenarioContext, replicas: number): void {
  s.always('enough replicas are available', (c) => c.deployment('web').availableReplicas >= replicas)
}

export function forbidRestarts(s: ScenarioContext): void {
  s.always('no container restarts', (c) => c.pod('app').restarts === 0)
}

export function getFirstPodName(s: ScenarioContext): string {
  const [first] = s.deployment('web').pods
  if (first === undefined) throw new Error('the Deployment web has no pod')
  return first.name
}

export function findContainerStatus(c: Pick<Cluster, 'pod'>, name = 'main') {
  const { containerStatuses = [], initContainerStatuses = [] } = c.pod('app').object?.status ?? {}
  return [...containerStatuses, ...initContainerStatuses].find((status) => status.name === name)
}

export const isRunning = (c: Pick<Cluster, 'pod'>, name = 'main'): boolean =>
  findContainerStatus(c, name)?.state?.running !== undefined

export const findPodCondition = (c: Pick<Cluster, 'pod'>, type: string) =>
  c.pod('app').object?.status?.conditions?.find((condition) => condition.type === type)

export const getObservedGeneration = (s: ScenarioContext): string =>
  s.kubectl('get pod app -o jsonpath={.status.observedGeneration}')

/** Lists the distinct reasons of the pod's Events that match `pattern`, in alphabetical order. */
export function listEventReasons(s: ScenarioContext, pattern: RegExp): string[] {
  const reasons = new Set(s.events('pod/app').map(({ reason = '' }) => reason))
  return [...reasons].filter((reason) => pattern.test(reason)).sort()
}

/** Waits for `condition` without a stability window, and returns how many seconds that took. */
export function waitUntil(s: ScenarioContext, condition: (cluster: Cluster) => boolean): number {
  const startMs = s.cluster.now
  s.runUntil(condition, SOON)
  return (s.cluster.now - startMs) / 1_000
}
