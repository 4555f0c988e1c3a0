/** A check over a dump of a live cluster, whose other workloads are not the input's concern. */
import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { type CheckManifestsOptions, checkManifests } from '#runtime/manifest-check/check-manifests'
import { IS_SOAK } from '#test/support/soak'

const deployment = (name: string, { cpu = '100m', port = 80, container = '' } = {}) => `---
apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name} }
spec:
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec:
      containers:
        - { name: app, image: app, ports: [{ name: p${port}, containerPort: ${port} }], resources: { requests: { cpu: ${cpu} } }, ${container} }
`
const service = (name: string, app = name) => `---
{ apiVersion: v1, kind: Service, metadata: { name: ${name} }, spec: { selector: { app: ${app} }, ports: [{ port: 80, targetPort: p80 }] } }
`
const OTHERS = `${deployment('large', { cpu: '2' })}${service('large')}${service('dangling')}
${deployment('broken', { container: 'envFrom: [{ secretRef: { name: absent } }]' })}---
{ apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: { name: large }, spec: { maxUnavailable: 0, selector: { matchLabels: { app: large } } } }
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: report }
spec:
  schedule: '* * * * *'
  jobTemplate: { spec: { template: { spec: { restartPolicy: Never, containers: [{ name: a, image: app, command: ['false'] }] } } } }
`

const live = createCluster({ nodes: 1 })
live.apply(OTHERS + deployment('web') + service('web'))
live.run('20s')
const objects = ['nodes', 'pods', 'services', 'deployments', 'replicasets', 'cronjobs', 'pdb'].flatMap((resource) =>
  live.get(resource),
)
const check = (input: string, options: CheckManifestsOptions = {}) =>
  checkManifests(input, {
    cluster: { objects },
    experiments: ['deploy'],
    verify: false,
    timeout: '1m',
    lookAhead: '2m',
    ...options,
  })

test('only the input is tested and blamed', () => {
  const { ok, findings, workloads } = check(deployment('new') + service('front', 'large'))
  expect(findings).toEqual([])
  expect(workloads.map(({ object }) => object)).toEqual(['Deployment/default/new'])
  expect(ok).toBe(true)
})

test.runIf(IS_SOAK)('the other workloads take up room', () => {
  const { allocatable } = live.get('nodes')[0]?.status ?? {}
  const cpu = `${Number.parseInt(String(allocatable?.['cpu']), 10) - 1}`
  expect(check(deployment('new', { cpu })).findings).toMatchObject([
    { object: 'Deployment/default/new', cause: 'capacity' },
  ])
})

test('a Service of the dump is checked if the input changes its pods', () => {
  const { findings } = check(deployment('web', { port: 81 }))
  expect(findings).toMatchObject([{ object: 'Service/default/web', severity: 'error' }])
})
