/** Rejects the cluster options that are valid, but with which manifests cannot be checked. */

import { UsageError } from '#actor-model/options/usage-error'
import { type ClusterOptions, findSetupOption } from '#runtime/cluster-state/options/options'
import type { Cluster } from './cluster.ts'
import { createCluster } from './create.ts'
import { WaitTimeoutError } from './waits/checked-waits.ts'

export function requireCheckableOptions(options: ClusterOptions = {}): void {
  const { apiOnly, fakeNodes, nodePools, nodes = nodePools?.length ? 0 : undefined, ready } = options
  if (
    apiOnly ||
    fakeNodes ||
    (nodes === 0 && !nodePools?.some(({ size, maxSize }) => size !== 0 || maxSize !== undefined))
  )
    throw new UsageError('a manifest check needs nodes with kubelets, and no fake nodes')
  if (ready === false) throw new UsageError('a manifest check needs a cluster that has booted; remove `ready: false`')
  const setupOption = findSetupOption({ ...options, provided: undefined })
  if (setupOption !== undefined)
    throw new UsageError(
      `a manifest check installs the manifests itself, so remove cluster.${setupOption}. Write checkManifests(manifests, { namespace }).`,
    )
}

/** Boots a cluster for a check. A failed boot is not reported as a failure of the manifests. */
export function bootForCheck(options: ClusterOptions): Cluster {
  try {
    return createCluster(options)
  } catch (error) {
    if (!(error instanceof WaitTimeoutError)) throw error
    throw new UsageError(
      'the empty cluster did not become Ready; review options such as bootTime, diskTime and latencies',
    )
  }
}
