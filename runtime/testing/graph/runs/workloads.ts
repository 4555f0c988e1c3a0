/** Sample runs for the workload controllers and the kubelet. */
import type { Cluster } from '#runtime/cluster/cluster'
import { buildClaimSpec, buildObject, buildPod, buildService, buildTemplate, buildWorkload } from '../manifests.ts'
import { callApi } from './requests.ts'

export function runRolloutsScenario(cluster: Cluster): void {
  const { kubectl } = cluster
  const template = buildTemplate('web', { image: 'example.com/app:0' })
  const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: buildClaimSpec() }]
  const spec = { replicas: 0, selector: { matchLabels: { app: 'web' } }, template }
  cluster.apply([
    // The workloads below adopt these objects.
    ...['web', 'agent', 'legacy'].map((name) => buildPod(name)),
    buildObject('apps/v1', 'ReplicaSet', 'old', { spec }, template.metadata),
    buildWorkload('Deployment', 'web', { replicas: 2 }),
    buildWorkload('Deployment', 'single', { strategy: { type: 'Recreate' }, revisionHistoryLimit: 0 }),
    buildWorkload('DaemonSet', 'agent', { revisionHistoryLimit: 0 }),
    buildWorkload('StatefulSet', 'db', { serviceName: 'db', revisionHistoryLimit: 0, volumeClaimTemplates }),
    buildObject('v1', 'ReplicationController', 'legacy', { spec: { replicas: 2, template: buildTemplate('legacy') } }),
    buildObject('policy/v1', 'PodDisruptionBudget', 'web', { spec: { minAvailable: 1, selector: spec.selector } }),
    buildService('web'),
  ])
  cluster.run('15s')
  cluster.apply(buildService('web', { sessionAffinity: 'ClientIP' }))
  kubectl.attempt('drain node-1 --ignore-daemonsets --delete-emptydir-data --force --timeout=10s')
  kubectl.uncordon('node-1')
  for (const workload of ['deploy/web', 'deploy/single', 'ds/agent', 'sts/db'])
    kubectl.setImage(workload, { app: 'example.com/app:2' })
  kubectl.rolloutStatus('deploy/web')
  kubectl.rolloutUndo('deploy/web')
  kubectl.scale('deploy/web', 3)
  kubectl.scale('rc/legacy', 0)
  kubectl('rollout pause deploy/web')
  kubectl.scale('deploy/web', 1)
  cluster.run('10s')
  for (const [resource, name, propagationPolicy] of [
    ['deployments.apps', 'web', 'Foreground'],
    ['daemonsets.apps', 'agent', 'Orphan'],
    ['statefulsets.apps', 'db', 'Orphan'],
  ] as const)
    callApi(cluster, { verb: 'delete', resource, name, options: { propagationPolicy } })
  cluster.run('2s')
  cluster.apply([
    buildWorkload('DaemonSet', 'agent'),
    buildWorkload('StatefulSet', 'db', { serviceName: 'db', replicas: 0 }),
  ])
  cluster.run('5s')
  // The DaemonSet releases a revision that no longer matches its selector.
  kubectl('label controllerrevisions -l app=agent app-')
  for (const object of ['sts/db', 'rc/legacy', 'svc/web', 'pdb/web', 'pvc/data-db-0']) kubectl.delete(object)
  cluster.run('10s')
  failStatusUpdates(cluster)
}

/** Makes controllers retry, and deletes their objects between two attempts. */
function failStatusUpdates(cluster: Cluster): void {
  const resources = ['replicasets', 'statefulsets']
  const request = { verb: 'update', subresource: 'status', name: 'contested' } as const
  for (const resource of resources) cluster.faults.inject({ kind: 'fail-request', ...request, resource, status: 409 })
  cluster.apply(['ReplicaSet', 'StatefulSet'].map((kind) => buildWorkload(kind, 'contested', { replicas: 0 })))
  cluster.run(100)
  for (const resource of resources) cluster.kubectl.delete(`${resource}/contested`)
  cluster.run('1s')
}

export function runJobsScenario(cluster: Cluster): void {
  const job = (script: string, spec = {}) => ({
    spec: {
      template: buildTemplate('job', { image: 'busybox', command: ['sh', '-c', script] }, { restartPolicy: 'Never' }),
      ...spec,
    },
  })
  const cronJob = (concurrencyPolicy: string, script: string) =>
    buildObject('batch/v1', 'CronJob', concurrencyPolicy.toLowerCase(), {
      spec: { schedule: '* * * * *', concurrencyPolicy, successfulJobsHistoryLimit: 0, jobTemplate: job(script) },
    })
  cluster.apply([
    buildObject('batch/v1', 'Job', 'succeeds', job('true', { ttlSecondsAfterFinished: 5 })),
    buildObject('batch/v1', 'Job', 'fails', job('false', { backoffLimit: 1 })),
    buildObject('batch/v1', 'Job', 'expires', job('sleep 99', { activeDeadlineSeconds: 5 })),
    buildObject('batch/v1', 'Job', 'suspended', job('true', { suspend: true })),
    cronJob('Allow', 'true'),
    cronJob('Forbid', 'sleep 99'),
    cronJob('Replace', 'sleep 99'),
  ])
  cluster.run('125s')
  cluster.kubectl.delete('cronjob/replace')
  cluster.run('2s')
}

export function runPodsScenario(cluster: Cluster): void {
  const probe = { httpGet: { port: 80 }, periodSeconds: 2 }
  const hooks = (handler: object) => ({
    image: 'busybox',
    command: ['sleep', '999'],
    lifecycle: { postStart: handler, preStop: handler },
  })
  const mount = { volumeMounts: [{ name: 'data', mountPath: '/data' }] }
  cluster.apply([
    buildObject('v1', 'ConfigMap', 'settings', { data: { mode: 'a' } }),
    buildPod('web', { ports: [{ containerPort: 80 }], readinessProbe: probe, startupProbe: probe }),
    buildPod(
      'unhealthy',
      { ...hooks({ sleep: { seconds: 1 } }), livenessProbe: probe },
      { terminationGracePeriodSeconds: 2 },
    ),
    buildPod('failing-hook', hooks({ exec: { command: ['false'] } }), { terminationGracePeriodSeconds: 2 }),
    buildPod(
      'configured',
      { ...mount, envFrom: [{ configMapRef: { name: 'settings' } }] },
      { volumes: [{ name: 'data', configMap: { name: 'settings' } }] },
    ),
    buildPod('missing-secret', { envFrom: [{ secretRef: { name: 'missing' } }] }),
    buildPod('missing-image', { image: 'registry.invalid/app' }),
    buildPod('invalid-image', { image: 'App:1' }),
    buildPod('too-large', { resources: { requests: { cpu: '99' } } }, { nodeName: 'node-1' }),
    buildPod('scratch', mount, {
      volumes: [{ name: 'data', ephemeral: { volumeClaimTemplate: { spec: buildClaimSpec() } } }],
    }),
    buildService('web'),
  ])
  cluster.run('30s')
  cluster.traffic('http://web', { perSecond: 1 })
  const pod = { resource: 'pods', name: 'web' }
  callApi(cluster, { ...pod, verb: 'get', subresource: 'log' })
  callApi(cluster, { ...pod, verb: 'get', subresource: 'proxy', body: { path: '/' } })
  callApi(cluster, {
    ...pod,
    verb: 'create',
    subresource: 'exec',
    body: { command: ['true'], stdin: false, tty: false, isUpgrade: true },
  })
  cluster.faults.crash('kubelet/node-1')
  cluster.faults.crash('containerd/node-1')
  cluster.run('15s')
  callApi(cluster, { verb: 'deletecollection', resource: 'pods' })
  cluster.run('10s')
}

export function runNodeFailureScenario(cluster: Cluster): void {
  const tolerations = [{ operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 5 }]
  cluster.apply(['node-1', 'node-2'].map((nodeName) => buildPod(nodeName, {}, { nodeName, tolerations })))
  cluster.run('5s')
  cluster.faults.powerOff('node-1')
  cluster.faults.stop('kubelet/node-2')
  cluster.run('80s')
  cluster.faults.start('kubelet/node-2')
  cluster.kubectl.delete('node/node-1')
  cluster.run('70s')
}

export function runAutoscalingScenario(cluster: Cluster): void {
  const template = buildTemplate('web', { resources: { requests: { cpu: '100m' } } })
  const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }
  cluster.apply([
    buildWorkload('Deployment', 'web', { template }),
    buildObject('autoscaling/v2', 'HorizontalPodAutoscaler', 'web', { spec: { scaleTargetRef, maxReplicas: 2 } }),
  ])
  cluster.load('deployment/web', { cpu: '1' })
  cluster.run('90s')
  cluster.kubectl.delete('hpa/web')
  cluster.run('20s')
}

export function runFakeNodesScenario(cluster: Cluster): void {
  const spec = { tolerations: [{ operator: 'Exists' }] }
  cluster.apply(buildPod('web', {}, spec))
  cluster.run('15s')
  // Slow responses keep all of KWOK's workers busy.
  cluster.faults.inject({ kind: 'delay-response', verb: 'patch', resource: 'pods', delay: '1s', times: 4 })
  cluster.apply(buildWorkload('ReplicaSet', 'many', { replicas: 5, template: buildTemplate('many', {}, spec) }))
  cluster.kubectl.patch('lease/kwok-node-0', { spec: { holderIdentity: 'other' } }, { namespace: 'kube-node-lease' })
  cluster.run('60s')
  cluster.kubectl.patch('pod/web', { metadata: { finalizers: ['example.com/hold'] } })
  cluster.kubectl.delete('pod/web')
  cluster.kubectl.delete('node/kwok-node-0')
  cluster.run('2s')
}

/** Resizes a pod that has a ResourceClaim, first within the node's free resources and then beyond them. */
export function runPodResourcesScenario(cluster: Cluster): void {
  const define = (name: string, cpu: string, fields = '') => `{apiVersion: v1, kind: Pod, metadata: {name: ${name}},
  spec: {${fields} containers: [{name: app, image: nginx, resources: {requests: {cpu: ${cpu}}}}]}}`
  cluster.apply(define('trainer', '100m', 'resourceClaims: [{name: gpu, resourceClaimTemplateName: gpu}],'))
  cluster.apply(define('neighbour', '2'))
  cluster.run('1s')
  cluster.apply(`{apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate, metadata: {name: gpu},
  spec: {spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu}}]}}}}`)
  cluster.run('30s')
  for (const cpu of ['1', '3']) {
    const containers = [{ name: 'app', resources: { requests: { cpu } } }]
    cluster.kubectl.patch('pod/trainer', { spec: { containers } }, { subresource: 'resize' })
    cluster.run('6s')
  }
  cluster.kubectl.delete('pod/trainer')
  cluster.run('1s')
}
