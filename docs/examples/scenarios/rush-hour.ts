/**
 * CPU load rises beyond what two pods can handle, and a HorizontalPodAutoscaler scales up. When the load ends, it
 * scales down after the five-minute stabilization window.
 */
import { type Cluster, type HorizontalPodAutoscaler, scenario } from 'kube-orrery'
import { createWebDeployment } from './web.ts'

const [MIN_REPLICAS, MAX_REPLICAS] = [2, 10]

const autoscaler: HorizontalPodAutoscaler = {
  apiVersion: 'autoscaling/v2',
  kind: 'HorizontalPodAutoscaler',
  metadata: { name: 'web', namespace: 'default' },
  spec: {
    minReplicas: MIN_REPLICAS,
    maxReplicas: MAX_REPLICAS,
    scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
    metrics: [{ type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 60 } } }],
  },
}

export const autoscalingScenario = scenario(
  'an autoscaler follows a load spike',
  { nodes: 3, metricsServer: true, images: [{ image: 'nginx*', cpu: '10m', memory: '32Mi' }] },
  ({ cluster, apply, load, runUntil, always, eventually, sometimes }) => {
    const getDesiredReplicas = (): number => cluster.deployment('web').object?.spec.replicas ?? MIN_REPLICAS
    apply([createWebDeployment({ replicas: MIN_REPLICAS, image: 'nginx:1.27', cpu: '200m' }), autoscaler])
    always(
      'replicas stay between minReplicas and maxReplicas',
      () => getDesiredReplicas() >= MIN_REPLICAS && getDesiredReplicas() <= MAX_REPLICAS,
    )
    sometimes('the stabilization window delays the scale-down', () =>
      hasHpaConditionReason(cluster, 'ScaleDownStabilized'),
    )
    runUntil(() => cluster.deployment('web').available, { within: '10m' })

    load('deployment/web', { cpu: '900m' })
    runUntil(() => getDesiredReplicas() >= 8 && cluster.deployment('web').available, { within: '15m' })
    load('deployment/web')
    runUntil(() => getDesiredReplicas() === MIN_REPLICAS, { within: '20m' })
    eventually(
      'the Deployment stays at minReplicas',
      () => getDesiredReplicas() === MIN_REPLICAS && cluster.deployment('web').activePods.length === MIN_REPLICAS,
    )
  },
)

const hasHpaConditionReason = (cluster: Cluster, reason: string): boolean =>
  cluster
    .get<HorizontalPodAutoscaler>('hpa', 'web')
    ?.status?.conditions?.some((condition) => condition.reason === reason) === true
