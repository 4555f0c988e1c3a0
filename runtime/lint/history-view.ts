/** The view of a test, which has no fixed manifests. It takes the last version of each object that the run has had. */

import { INGRESSES } from '#machines/addons/ingress/ingresses/routing'
import { getPlaceholderReason } from '#manifests/placeholders'
import type { ApiObject, Secret, StatefulSet } from '#protocol/objects'
import { isAddon } from '#runtime/cluster-state/queries/addons'
import type { ObjectHistory } from '#runtime/cluster-state/queries/object-history'
import { RELEASE_SECRET_TYPE } from '#runtime/cluster-state/queries/release-view'
import { ROOT_CA_CONFIG_MAP } from '#runtime/cluster-state/queries/settings'
import { getController } from '#runtime/cluster-state/queries/workloads'
import { listPodTemplates } from './references/reference.ts'
import { listCustomHistory } from './references/suppliers.ts'
import type { ManifestView } from './view.ts'

/** The built-in resources, other than workloads, whose objects a rule in tests examines. */
const RESOURCES = [
  'configmaps',
  'secrets',
  'serviceaccounts',
  'services',
  'persistentvolumeclaims',
  'networkpolicies.networking.k8s.io',
  INGRESSES,
]

/** Whether Kubernetes, Helm or the simulator has made the object, so that it is in nobody's manifests. */
function isGenerated(object: ApiObject, workloads: readonly ApiObject[]): boolean {
  const { name } = object.metadata
  if (getController(object) !== undefined || getPlaceholderReason(object) !== undefined) return true
  if (object.kind !== 'PersistentVolumeClaim')
    return name === ROOT_CA_CONFIG_MAP || (object as Secret).type === RELEASE_SECRET_TYPE
  return (workloads as readonly StatefulSet[]).some(({ metadata, spec }) =>
    spec.volumeClaimTemplates?.some((each) => name.replace(/-\d+$/, '') === `${each.metadata?.name}-${metadata.name}`),
  )
}

export function createHistoryView(history: ObjectHistory, options: ManifestView['options']): ManifestView {
  const workloads = listPodTemplates(history)
    .map(({ workload }) => workload)
    .filter((workload) => !isAddon(workload))
  const others = [...RESOURCES.flatMap(history.list), ...listCustomHistory(history)]
  const objects = [...workloads, ...others.filter((object) => !isGenerated(object, workloads))]
  return {
    manifests: objects.map((object) => ({ resource: '', object })),
    workloads,
    objects,
    stored: objects,
    reader: history,
    history,
    options,
    hasFailed: () => false,
    formatValue: () => undefined,
  }
}
