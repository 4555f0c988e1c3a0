/**
 * The VolumeBinding plugin requires that the pod's volumes are accessible from the node or can be bound or provisioned
 * there.
 */
import { checkEphemeralClaimOwner, getPodClaims } from '#api/storage/pod-claims'
import type { PodInfo } from '../cache/pod-info.ts'
import type { SchedulerStorageCache } from '../cache/storage.ts'
import {
  createPluginErrorStatus,
  createUnresolvableStatus,
  type SchedulerPlugin,
  SKIP_PLUGIN,
} from '../framework/plugin.ts'
import {
  findPodVolumes,
  getPodVolumeClaims,
  type PodVolumeClaims,
  REASON_NODE_CONFLICT,
} from '../volumes/pod-volumes.ts'

interface PreFilterState {
  readonly claims: PodVolumeClaims
  readonly storage: SchedulerStorageCache
}

const EARLIER_REASON_NODE_CONFLICT = 'node(s) had volume node affinity conflict'

export const createVolumeBindingPlugin = (hasRewordedConflict: boolean): SchedulerPlugin<PreFilterState> => ({
  name: 'VolumeBinding',
  preFilter(pod, { storage }) {
    if ((pod.pod.spec.volumes ?? []).length === 0 || getPodClaims(pod.pod).length === 0) return SKIP_PLUGIN
    const problem = findClaimProblem(pod, storage)
    if (problem !== undefined) return { verdict: createUnresolvableStatus(problem) }
    const claims = getPodVolumeClaims(pod.pod, storage)
    if (typeof claims === 'string') return { verdict: createPluginErrorStatus(claims) }
    if (claims.immediate.length > 0)
      return { verdict: createUnresolvableStatus('pod has unbound immediate PersistentVolumeClaims') }
    return { state: { claims, storage } }
  },
  filter(_, node, { claims, storage }) {
    const { reasons, error } = findPodVolumes(claims, node, storage)
    if (error !== undefined) return createPluginErrorStatus(error)
    if (reasons.length === 0) return undefined
    if (hasRewordedConflict) return createUnresolvableStatus(...reasons)
    return createUnresolvableStatus(
      ...reasons.map((reason) => (reason === REASON_NODE_CONFLICT ? EARLIER_REASON_NODE_CONFLICT : reason)),
    )
  },
})

/** Reports a PVC that is missing, lost, being deleted or not owned by the pod (`podHasPVCs`). */
function findClaimProblem({ pod, namespace }: PodInfo, { claims }: SchedulerStorageCache): string | undefined {
  for (const { name, ephemeral } of getPodClaims(pod)) {
    const claim = claims.get(`${namespace}/${name}`)
    if (claim === undefined)
      return ephemeral
        ? `waiting for ephemeral volume controller to create the persistentvolumeclaim "${name}"`
        : `persistentvolumeclaim "${name}" not found`
    if (claim.status?.phase === 'Lost')
      return `persistentvolumeclaim "${name}" bound to non-existent persistentvolume "${claim.spec.volumeName ?? ''}"`
    if (claim.metadata.deletionTimestamp !== undefined) return `persistentvolumeclaim "${name}" is being deleted`
    const ownerError = ephemeral ? checkEphemeralClaimOwner(pod, claim) : undefined
    if (ownerError !== undefined) return ownerError
  }
  return undefined
}
