/** A diagnosis follows what an object waits for, down to the pod or claim. */
import { beforeAll, expect, test } from 'vitest'
import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { describeBlockers } from '#runtime/cluster/waits/readiness'

const IMAGE = 'registry.invalid/app'
const CANNOT_PULL = /cannot start: .*registry\.invalid/
const CLAIM_SPEC = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
const FINALIZERS = ['example.com/hold']

const build = (apiVersion: string, kind: string, name: string, spec: object, metadata = {}) => ({
  apiVersion,
  kind,
  metadata: { name, ...metadata },
  spec,
})

function buildCronJob(name: string, concurrencyPolicy: string, container: object) {
  const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'main', ...container }] } }
  const jobTemplate = { spec: { backoffLimit: 0, template } }
  return build('batch/v1', 'CronJob', name, { schedule: '* * * * *', concurrencyPolicy, jobTemplate })
}

function buildConsumer(name: string, claimName: string, spec = {}) {
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName } }]
  return build('v1', 'Pod', name, { containers: [{ name: 'main', image: 'nginx' }], volumes, ...spec })
}

const buildDefinition = (kind: string, plural: string) =>
  build('apiextensions.k8s.io/v1', 'CustomResourceDefinition', `${plural}.example.com`, {
    group: 'example.com',
    scope: 'Namespaced',
    names: { kind, plural },
    versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
  })

let cluster: Cluster
beforeAll(() => {
  cluster = createCluster({ nodes: 1 })
  const { kubectl } = cluster
  const labels = { app: 'db' }
  cluster.apply([
    buildCronJob('forbid', 'Forbid', { image: IMAGE }),
    buildCronJob('allow', 'Allow', { image: IMAGE }),
    buildCronJob('fails', 'Allow', { image: 'busybox', command: ['sh', '-c', 'exit 2'] }),
    buildCronJob('works', 'Allow', { image: 'busybox', command: ['true'] }),
    buildCronJob('runs', 'Allow', { image: 'busybox', command: ['sleep', '50'] }),
    build('v1', 'PersistentVolumeClaim', 'unbound', CLAIM_SPEC),
    buildConsumer('picky', 'unbound', { nodeSelector: { disk: 'none' } }),
    build('v1', 'PersistentVolumeClaim', 'used', CLAIM_SPEC),
    buildConsumer('first', 'used'),
    build('apps/v1', 'StatefulSet', 'db', {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'nginx' }] } },
      volumeClaimTemplates: [{ metadata: { name: 'data', finalizers: FINALIZERS }, spec: CLAIM_SPEC }],
    }),
    buildDefinition('Widget', 'widgets'),
    buildDefinition('Gadget', 'gadgets'),
  ])
  kubectl(`create deployment web --image=${IMAGE}`)
  kubectl('expose deployment web --port=80')
  kubectl('autoscale deployment web --max=3')
  kubectl('create pdb web --selector=app=web --min-available=1')
  cluster.run('30s')
  cluster.apply({ apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'a' } })
  cluster.apply({ apiVersion: 'example.com/v1', kind: 'Gadget', metadata: { name: 'a', finalizers: FINALIZERS } })
  const uid = cluster.get('widgets', 'a')?.metadata.uid ?? ''
  kubectl.patch('deployment/web', {
    metadata: { ownerReferences: [{ apiVersion: 'example.com/v1', kind: 'Widget', name: 'a', uid }] },
  })
  kubectl('delete pvc/used pvc/data-db-0 pod/db-0 crd/gadgets.example.com --wait=false')
  cluster.apply(buildConsumer('second', 'used'))
  cluster.run('110s')
})

const diagnose = (resource: string, name: string): string =>
  describeBlockers(cluster, [cluster.get(resource, name) as ApiObject]).join('\n')

test.each([
  ['cronjobs', 'forbid', /is still active/, CANNOT_PULL],
  ['cronjobs', 'allow', /has started Job/, CANNOT_PULL],
  ['cronjobs', 'fails', /BackoffLimitExceeded/, /exit code 2/],
  ['horizontalpodautoscalers', 'web', /ScalingActive=False.*scales Deployment/s, CANNOT_PULL],
  ['poddisruptionbudgets', 'web', /allows 0 disruptions/, CANNOT_PULL],
  ['endpoints', 'web', /belongs to Service/, CANNOT_PULL],
  ['widgets', 'a', /owns Deployment default\/web/, CANNOT_PULL],
  ['persistentvolumeclaims', 'unbound', /no node for Pod default\/picky/, /disk=none/],
  ['pods', 'second', /Claim default\/used is still Terminating/, /in use by Pod default\/first/],
  ['statefulsets', 'db', /Claim default\/data-db-0 is still Terminating/, /finalizer example.com\/hold/],
  ['customresourcedefinitions', 'gadgets.example.com', /its instance Gadget/, /finalizer example.com\/hold/],
])('the diagnosis of %s/%s reaches its root', (resource, name, link, root) => {
  const text = diagnose(resource, name)
  expect(text).toMatch(link)
  expect(text.split('\n').at(-1)).toMatch(root)
})

test.each(['works', 'runs'])('nothing blocks a CronJob that %s', (name) => {
  expect(diagnose('cronjobs', name)).toBe('')
})
