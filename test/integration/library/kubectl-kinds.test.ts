/** Runs the kubectl commands for workloads on kinds other than Deployment. */
import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'

const spec = { restartPolicy: 'Never', containers: [{ name: 'c', image: 'nginx:1.26' }] }
const metadata = { name: 'x' }
const selector = { matchLabels: { app: 'x' } }
const template = { metadata: { labels: selector.matchLabels }, spec: { containers: spec.containers } }

function createObjects() {
  const cluster = createCluster({ nodes: 1 })
  const jobSpec = { template: { spec } }
  cluster.apply([
    { apiVersion: 'v1', kind: 'Pod', metadata, spec: { ...spec, initContainers: [{ name: 'i', image: 'busybox' }] } },
    { apiVersion: 'v1', kind: 'ConfigMap', metadata },
    { apiVersion: 'batch/v1', kind: 'Job', metadata, spec: jobSpec },
    { apiVersion: 'batch/v1', kind: 'CronJob', metadata, spec: { schedule: '@daily', jobTemplate: { spec: jobSpec } } },
    { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata, spec: { selector, template } },
    { apiVersion: 'apps/v1', kind: 'DaemonSet', metadata, spec: { selector, template } },
  ])
  return cluster
}

test('set image finds the containers of each kind', () => {
  const cluster = createObjects()
  const images = { c: 'nginx:1.27' }
  cluster.kubectl.setImage('pod/x', { ...images, i: 'busybox:1.37' })
  expect(cluster.get('pods', 'x')?.spec).toMatchObject({
    containers: [{ image: images.c }],
    initContainers: [{ image: 'busybox:1.37' }],
  })
  cluster.kubectl.setImage('cronjob/x', images)
  expect(cluster.get('cronjobs.batch', 'x')?.spec.jobTemplate.spec?.template.spec?.containers).toMatchObject([
    { image: images.c },
  ])
  expect(() => cluster.kubectl.setImage('job/x', images)).toThrow('field is immutable')
  expect(() => cluster.kubectl.setImage('configmap/x', images)).toThrow('does not have a pod template')
})

test('rollout commands refuse the kinds that they do not support', () => {
  const { kubectl } = createObjects()
  for (const object of ['pod/x', 'configmap/x', 'job/x', 'cronjob/x']) {
    expect(() => kubectl.rolloutRestart(object)).toThrow('restarting is not supported')
    expect(() => kubectl.rolloutUndo(object)).toThrow('has no revisions')
    expect(() => kubectl.rolloutStatus(object, { within: '5s' })).toThrow('no status viewer has been implemented')
  }
  expect(() => kubectl('rollout pause cm/x')).toThrow('pausing is not supported')
  expect(() => kubectl('rollout resume cm/x')).toThrow('resuming is not supported')
  expect(kubectl.rolloutRestart('statefulset/x').stdout).toBe('statefulset.apps/x restarted\n')
})

test.for([
  ['statefulset', 'partitioned roll out complete: 1 new pods have been updated...'],
  ['daemonset', 'daemon set "x" successfully rolled out'],
])('rollout status waits for the new pods of a %s', ([kind, line]) => {
  const cluster = createObjects()
  cluster.kubectl.setImage(`${kind}/x`, { c: 'nginx:1.27' })
  expect(cluster.kubectl.rolloutStatus(`${kind}/x`, { within: '5m' }).stdout).toContain(line)
  const pods = cluster.get('pods').filter((pod) => pod.metadata.ownerReferences?.[0]?.kind.toLowerCase() === kind)
  expect(pods.filter((pod) => pod.metadata.namespace === 'default')).toMatchObject([
    { spec: { containers: [{ image: 'nginx:1.27' }] }, status: { containerStatuses: [{ ready: true }] } },
  ])
})

test.for(['statefulset', 'daemonset'])('rollout undo restores the template of a %s', (kind) => {
  const cluster = createObjects()
  const getImage = () => cluster.kubectl(`get ${kind}/x -o jsonpath={.spec.template.spec.containers[0].image}`)
  const before = getImage()
  expect(() => cluster.kubectl.rolloutUndo(`${kind}/x`)).toThrow('error: no last revision to roll back to')
  cluster.kubectl.setImage(`${kind}/x`, { c: 'nginx:1.27' })
  cluster.kubectl.rolloutStatus(`${kind}/x`)
  expect(getImage()).not.toBe(before)
  cluster.kubectl.rolloutUndo(`${kind}/x`)
  expect(getImage()).toBe(before)
})
