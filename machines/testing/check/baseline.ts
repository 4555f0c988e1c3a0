/** The deployed application, from which every experiment forks. */

import type { Cluster } from '#cluster/cluster'
import type { ResolvedCheckSettings } from '#cluster/options/check-settings'
import { awaitReadiness, listWorkloads } from '#cluster/queries/readiness'
import { getContainerStatuses, type Workload } from '#cluster/queries/workloads'
import { toMilliseconds } from '#cluster/time'
import { listInstalledManifests } from '#manifests/hooks'
import type { LocatedManifest } from '#manifests/problems'
import type { ApiObject } from '#protocol/objects'
import { ConnectivityCheck } from './connectivity.ts'
import { diagnoseUnready } from './diagnose.ts'
import { getId, isLongRunning } from './objects.ts'
import type { Violation } from './types.ts'

export interface Baseline {
  readonly cluster: Cluster
  /** The whole input. `objects` lacks the hooks that an installation does not run. */
  readonly manifests: readonly LocatedManifest[]
  readonly objects: readonly ApiObject[]
  readonly settings: ResolvedCheckSettings
  readonly timeoutMs: number
  readonly workloads: readonly Workload[]
  /** The workloads that have ready pods and keep them. Only these take part in the experiments. */
  readonly running: readonly Workload[]
  readonly connectivity: ConnectivityCheck
  readonly violations: readonly Violation[]
}

/** Waits until the applied objects are ready, and finds out which requests succeed. */
export function createBaseline(
  cluster: Cluster,
  manifests: readonly LocatedManifest[],
  settings: ResolvedCheckSettings,
  hookFailures: readonly Violation[],
): Baseline {
  const objects = listInstalledManifests(manifests).map(({ object }) => object)
  const timeoutMs = toMilliseconds(settings.timeout)
  const statuses = new Map(
    awaitReadiness(cluster, { within: timeoutMs }).workloads.map((status) => [status.object, status]),
  )
  const workloads = listWorkloads(cluster)
  const healthy = workloads.filter(({ id }) => statuses.get(id)?.ready !== false)
  const running = healthy.filter(isLongRunning)
  const violations = workloads.flatMap((workload): Violation[] => {
    if (hookFailures.some(({ object }) => object === workload.id)) return []
    if (!healthy.includes(workload)) {
      const summary = workload.problem ?? 'it does not stay ready'
      const verb = workload.object.kind === 'Job' ? 'finish' : 'become ready'
      return [
        {
          ...diagnoseUnready(cluster, workload),
          property: 'ready',
          severity: 'error',
          message: `does not ${verb}: ${summary}`,
        },
      ]
    }
    const restarts = workload.pods
      .flatMap(getContainerStatuses)
      .reduce((sum, { restartCount }) => sum + restartCount, 0)
    if (restarts === 0) return []
    const fix = 'Wait for dependencies in an init container, or give the program more time with a startupProbe.'
    const message = `became ready only after ${restarts} container restarts`
    return [
      {
        property: 'ready',
        severity: 'warning',
        object: workload.id,
        cause: 'restarts',
        message,
        evidence: diagnoseUnready(cluster, workload).evidence,
        fix,
      },
    ]
  })
  const ids = new Set(objects.map(getId))
  const services = cluster
    .get('services')
    .filter((service) => ids.has(getId(service)) || service.metadata.ownerReferences)
  const connectivity = new ConnectivityCheck(cluster, workloads, running, services)
  return {
    cluster,
    manifests,
    objects,
    settings,
    timeoutMs,
    workloads,
    running,
    connectivity,
    violations: [...hookFailures, ...violations, ...connectivity.violations],
  }
}
