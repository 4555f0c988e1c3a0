/**
 * The host of the leading controller manager loses power during a rollout. Another instance takes over and finishes it.
 */
import { type ApiObject, type Cluster, type ReplicaSet, scenario } from 'kube-orrery'
import { createWebDeployment } from './web.ts'

const OLD_IMAGE = 'nginx:1.27'
const NEW_IMAGE = 'nginx:1.28'

export const controlPlaneLossScenario = scenario(
  'a control plane is lost during a rollout',
  { nodes: 2, controlPlanes: 3 },
  ({ cluster, kubectl, faults, apply, run, runUntil, always, eventually, sometimes }) => {
    const isRolledOut = (c: Cluster): boolean =>
      c.deployment('web').rolledOut && c.deployment('web').image === NEW_IMAGE

    let lostHost = ''
    apply(createWebDeployment({ replicas: 4, image: OLD_IMAGE }))
    runUntil((c) => c.deployment('web').rolledOut, { within: '10m' })
    always('desired replicas stay within maxSurge', () => sumDesiredReplicas(cluster) <= 5)
    always(
      'active pods stay within maxSurge once the ReplicaSets have scaled down',
      () => listActivePods(cluster).length <= 5 || listReplicaSets(cluster).some(mayHaveSurplusPods),
    )
    sometimes('both versions are running', () => new Set(listActivePods(cluster).map((pod) => pod.image)).size === 2)
    sometimes('another controller manager becomes leader', () => lostHost !== '' && getLeaderHost(cluster) !== lostHost)

    kubectl.setImage('deployment/web', { web: NEW_IMAGE })
    run('3s')
    lostHost = getLeaderHost(cluster)
    faults.powerOff(lostHost)
    runUntil(isRolledOut, { within: '20m' })
    faults.powerOn(lostHost)
    run('1m')
    eventually(
      'only the new version is running',
      () => isRolledOut(cluster) && listActivePods(cluster).every((pod) => pod.image === NEW_IMAGE),
    )
  },
)

/** Returns the host that holds the controller manager's leader Lease. */
function getLeaderHost(cluster: Cluster): string {
  const lease = cluster.get<ApiObject & { readonly spec?: { readonly holderIdentity?: string } }>(
    'leases',
    'kube-controller-manager',
    { namespace: 'kube-system' },
  )
  return lease?.spec?.holderIdentity?.split('_')[0] ?? 'cp-1'
}

/**
 * `maxSurge` limits the sum of the ReplicaSets' `spec.replicas`, not the number of pods (see `NewRSNewReplicas`). The
 * new ReplicaSet can briefly create a pod before the old one has deleted one.
 */
const sumDesiredReplicas = (cluster: Cluster): number =>
  listReplicaSets(cluster).reduce((sum, { spec }) => sum + (spec.replicas ?? 1), 0)
const listReplicaSets = (cluster: Cluster): readonly ReplicaSet[] => cluster.get<ReplicaSet>('replicasets')
const mayHaveSurplusPods = ({ metadata, spec, status }: ReplicaSet): boolean =>
  (status?.observedGeneration ?? 0) < (metadata.generation ?? 0) || (status?.replicas ?? 0) > (spec.replicas ?? 1)

const listActivePods = (cluster: Cluster) =>
  cluster
    .pods()
    .filter(({ phase, statusText }) => ['Pending', 'Running'].includes(phase) && statusText !== 'Terminating')
