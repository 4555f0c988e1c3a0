import { expect, test } from 'vitest'
import { TestNoteSelector } from '#cli/output/assumptions'
import { replayRecording } from '#runtime/actor-system/replay/record'
import type { Cluster } from '#runtime/cluster/cluster'
import { parseConfig } from '#runtime/cluster/config/config'
import { createCluster } from '#runtime/cluster/create'
import { resolveWithAddOns } from '#runtime/cluster/install/add-ons'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { toOptionsKey } from '#runtime/cluster-state/options/options-key'

const object = (apiVersion: string, kind: string, spec: string) =>
  `---\n{ apiVersion: ${apiVersion}, kind: ${kind}, metadata: { name: web }, spec: { ${spec} } }\n`
const BACKEND = 'backend: { service: { name: web, port: { number: 80 } } }'
const INGRESS = object(
  'networking.k8s.io/v1',
  'Ingress',
  `rules: [{ host: a.example.com, http: { paths: [{ path: /, pathType: Prefix, ${BACKEND} }] } }]`,
)
const INGRESS_CLASS = object('networking.k8s.io/v1', 'IngressClass', 'controller: example.com/own')
const AUTO_MODE_CLASS = object('networking.k8s.io/v1', 'IngressClass', 'controller: eks.amazonaws.com/alb')
const AUTOSCALER = object(
  'autoscaling/v2',
  'HorizontalPodAutoscaler',
  'maxReplicas: 2, scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web }',
)
const APP =
  object('v1', 'Service', 'selector: { app: web }, ports: [{ port: 80 }]') +
  object(
    'apps/v1',
    'Deployment',
    'selector: { matchLabels: { app: web } }, template: { metadata: { labels: { app: web } }, spec: { tolerations: [{ key: team, operator: Exists }], containers: [{ name: web, image: nginx }] } }',
  )

const listInferred = ({ assumptions }: Cluster) =>
  assumptions.filter(({ feature }) => feature === 'inferred-add-on').map(({ object, detail }) => `${object} ${detail}`)

test.each<[string, ClusterOptions, ingress: boolean, metricsServer: boolean]>([
  ['an Ingress', { manifests: INGRESS }, true, false],
  ['an HTTPRoute', { manifests: object('gateway.networking.k8s.io/v1', 'HTTPRoute', '') }, true, false],
  ['a Gateway', { manifests: object('gateway.networking.k8s.io/v1', 'Gateway', '') }, true, false],
  ["Istio's own Gateway", { manifests: object('networking.istio.io/v1', 'Gateway', '') }, false, false],
  ["an Ingress with a cloud's class", { manifests: INGRESS + AUTO_MODE_CLASS }, true, false],
  ['an autoscaler', { manifests: AUTOSCALER }, false, true],
  ['neither', { manifests: APP }, false, false],
  ['an Ingress with its own class', { manifests: INGRESS + INGRESS_CLASS }, false, false],
  ['options that say false', { manifests: INGRESS + AUTOSCALER, ingress: false, metricsServer: false }, false, false],
  ['a cluster with only an API', { manifests: INGRESS + AUTOSCALER, apiOnly: true }, false, false],
])('the add-ons for %s', (_, options, ingress, metricsServer) => {
  expect(resolveWithAddOns(options)).toMatchObject({ ingress, metricsServer })
})

test('an inferred add-on is an assumption, also in a replay, and an explicit one is none', () => {
  const cluster = createCluster({ nodes: 1, manifests: INGRESS + AUTOSCALER, metricsServer: true })
  expect(listInferred(cluster)).toEqual(['Ingress/default/web ingress: true'])
  const replayed = createCluster(JSON.parse(JSON.stringify(cluster.recording.setting)))
  replayRecording(replayed.system, cluster.recording)
  expect(listInferred(replayed)).toEqual(listInferred(cluster))
})

const toIngress = (fields: string) =>
  object(
    'networking.k8s.io/v1',
    'Ingress',
    `${fields} defaultBackend: { service: { name: web, port: { number: 80 } } }`,
  )

test.each([
  ['an Ingress of another class', toIngress('ingressClassName: traefik,'), true],
  ['an Ingress without a class', toIngress(''), true],
  ['an Ingress of ingress-nginx', toIngress('ingressClassName: nginx,'), false],
])('for %s, a pass prints that retries are assumed, even without a request', (_, manifests, isShown) => {
  const cluster = createCluster({ nodes: 1, manifests })
  cluster.run('2s')
  const verdict = { ok: true, assumptions: cluster.assumptions, warnings: [] }
  const { assumptions } = new TestNoteSelector().select(verdict, { file: 'a.test.ts' })
  expect(assumptions.map(({ feature }) => feature)).toEqual(isShown ? ['ingress-class'] : [])
})

test('the reason for an add-on is no option, and does not keep a cluster from sharing a boot', () => {
  const inferredAddOns = { ingress: 'Ingress/default/web' }
  expect(() => createCluster({ inferredAddOns })).toThrow('inferredAddOns: unknown field')
  expect(() => parseConfig({ ingress: true, inferredAddOns })).toThrow('inferredAddOns: unknown field')
  const inferred = resolveWithAddOns({ manifests: INGRESS })
  expect(inferred).toMatchObject({ inferredAddOns })
  expect(toOptionsKey(inferred)).toBe(toOptionsKey(resolveWithAddOns({ ingress: true })))
})

test('a later apply infers nothing, and its assumption names the option', () => {
  const cluster = createCluster({ nodes: 1 })
  cluster.apply(INGRESS)
  expect(cluster.assumptions).toMatchObject([
    { feature: 'ingress', override: expect.stringContaining('ingress: true') },
  ])
})

test.each<[string, ClusterOptions]>([
  ['a tainted pool', { nodePools: [{ name: 'a', size: 1, taints: ['team=a:NoSchedule', 'team=a:NoExecute'] }] }],
  ['a labelled pool', { nodes: 0, nodePools: [{ name: 'a', size: 1, labels: { team: 'a' } }] }],
])('the ingress controller serves on %s', (_, options) => {
  const cluster = createCluster({ ...options, manifests: APP + INGRESS })
  cluster.waitForReady({ stableFor: '5s' })
  expect(cluster.request('http://a.example.com/', { from: 'outside' })).toMatchObject({ status: 200 })
})

test.each([1, 0])('the ingress controller is no workload of the user, with %i nodes', (nodes) => {
  const cluster = createCluster({ nodes, manifests: INGRESS })
  expect(() => cluster.waitForReady({ stableFor: 0 })).toThrow('the cluster has no workloads')
})
