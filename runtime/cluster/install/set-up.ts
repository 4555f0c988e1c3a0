/**
 * Carries out the cluster options `namespace`, `provided` and `manifests`. They are recorded as operations after the
 * boot, so that clusters with different values share one boot, and a replay reads no files.
 */

import { listNamespacePlaceholders } from '#manifests/placeholders'
import { setDefaultNamespace } from '#runtime/cluster-state/names/default-namespace'
import type { SetupOptions } from '#runtime/cluster-state/options/options'
import { type ApplyTarget, applyManifests } from './apply.ts'
import { applyObjects } from './apply-objects.ts'
import { supplyProvidedObjects } from './provided.ts'
import { awaitUsable, findLive } from './target.ts'

/** Forks inherit this note. A scenario may be given a cluster that was created with the scenario's own options. */
const TOPIC = 'initial-manifests'

/** Creates the default namespace and the provided objects, and then applies the manifests. A second call does nothing. */
export function setUpCluster(cluster: ApplyTarget, { namespace, manifests, provided }: SetupOptions): void {
  if (namespace !== undefined) enterNamespace(cluster, namespace)
  const { system } = cluster
  if (system.notes.get(TOPIC) !== undefined) return
  if (manifests === undefined) {
    if (provided !== undefined) supplyProvidedObjects(cluster, provided, [], undefined)
    return
  }
  system.operate({ op: 'diagnose', note: { do: 'note', topic: TOPIC, key: 'applied', value: {} } })
  applyManifests(cluster, manifests, {}, provided)
}

function enterNamespace(cluster: ApplyTarget, namespace: string): void {
  setDefaultNamespace(cluster.system, namespace)
  // The manifests may define the Namespace too. Unlike after `kubectl create`, applying it then gives no warning.
  const missing = listNamespacePlaceholders(namespace).filter((each) => findLive(cluster, each) === undefined)
  applyObjects(cluster, missing, [], undefined)
  awaitUsable(cluster, missing)
}
