/** For each way in which an upgrade fails: a base, a faulty change to it and a sound one. */
import type { Manifest } from '#runtime/public-api/index'
import type { CheckManifestsOptions } from '#runtime/public-api/testing'
import {
  annotatePods,
  client,
  configMap,
  crd,
  job,
  object,
  service,
  targeting,
  web,
} from '#test/support/fixtures/manifest-check'

export const rename = <T extends { metadata: object }>(manifest: T, name: string, metadata = {}): T => ({
  ...manifest,
  metadata: { ...manifest.metadata, name, ...metadata },
})
function labelled(labels: object, spec = {}) {
  const { template } = web().spec as { template: object }
  return web({ template: { ...template, metadata: { labels } }, ...spec })
}
export const app = (name: string) => rename(labelled({ app: name }, { selector: { matchLabels: { app: name } } }), name)
const blue = { app: 'web', team: 'blue' }
const namingPort = (name: string) => web({}, {}, { ports: [{ name, containerPort: 80 }] })
const serving = (port: number) =>
  web({}, {}, { image: 'shop/web', ports: [{ containerPort: port }], readinessProbe: { tcpSocket: { port } } })
export const calling = (url: string) => {
  const { spec } = client(url)
  const template = { metadata: { labels: { app: 'client' } }, spec }
  return object('apps/v1', 'Deployment', { selector: { matchLabels: { app: 'client' } }, template }, { name: 'client' })
}
export const reading = (name: string) => web({}, {}, { envFrom: [{ configMapRef: { name } }] })
const claim = (name: string, storage = '1Gi', metadata = {}) =>
  object(
    'v1',
    'PersistentVolumeClaim',
    { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } },
    { name, ...metadata },
  )
const storing = (claimName: string) => web({}, { volumes: [{ name: 'v', persistentVolumeClaim: { claimName } }] })
export const hook = (event: string, text: string) =>
  object('batch/v1', 'Job', job(text), { name: 'hook', annotations: { 'helm.sh/hook': event } })
export const KEEP = { annotations: { 'helm.sh/resource-policy': 'keep' } }
const account = (metadata = {}) => ({
  apiVersion: 'v1',
  kind: 'ServiceAccount',
  metadata: { name: 'web', ...metadata },
})
const FORCE = { annotations: { 'argocd.argoproj.io/sync-options': 'Force=true,Replace=true' } }
const ON_AWS: CheckManifestsOptions = { cluster: { nodes: 1, zones: 1, cloud: 'aws' } }

type Case = [
  title: string,
  finding: string,
  base: Manifest[],
  faulty: Manifest[],
  sound: Manifest[],
  options?: CheckManifestsOptions,
  soundWarnings?: string[],
]
export const UPGRADE_CASES: Case[] = [
  [
    'a Service selects a label that the old pods lack',
    'error mixed-versions Service/default/web',
    [web(), service()],
    [labelled(blue), service({ selector: blue })],
    // Charts often render an empty `annotations:`.
    [labelled(blue), rename(service(), 'web', { annotations: null })],
  ],
  [
    'a port is renamed',
    'error mixed-versions Service/default/web',
    [namingPort('http'), targeting('http')],
    [namingPort('main'), targeting('main')],
    [namingPort('main'), targeting(80)],
  ],
  [
    'a port is renumbered',
    'warning mixed-versions Service/default/web',
    [serving(8080), targeting(8080)],
    [serving(9090), targeting(9090)],
    [
      web(
        { replicas: 3 },
        {},
        { image: 'shop/web', ports: [{ containerPort: 8080 }], readinessProbe: { tcpSocket: { port: 8080 } } },
      ),
      targeting(8080),
    ],
  ],
  [
    'a workload is renamed',
    'warning mixed-versions Service/default/web',
    [web(), service()],
    [rename(web(), 'site'), service()],
    [web(), rename(web(), 'site'), service()],
    {},
    // Until the old workload is removed, the Service selects both.
    ['warning broad-selector Service/default/web'],
  ],
  [
    'a selector changes',
    'error rejected Deployment/default/web',
    [web()],
    [labelled(blue, { selector: { matchLabels: blue } })],
    [labelled(blue)],
  ],
  [
    'a ConfigMap of the old pods is pruned',
    'warning old-pods-stranded Deployment/default/web',
    [reading('web'), configMap()],
    [reading('next'), rename(configMap(), 'next')],
    [reading('next'), rename(configMap(), 'next'), configMap()],
  ],
  [
    "a Job's template changes",
    'error rejected Job/default/web',
    [web(), object('batch/v1', 'Job', job('true'))],
    [web(), object('batch/v1', 'Job', job('echo'))],
    [
      web(),
      object('batch/v1', 'Job', job('echo'), { annotations: { 'kustomize.toolkit.fluxcd.io/force': 'enabled' } }),
    ],
  ],
  [
    'a CRD is pruned',
    'warning deleted-data CustomResourceDefinition/releases.example.test',
    [web(), crd],
    [web()],
    [web({ replicas: 3 }), crd],
  ],
  [
    'a variable changes without a rollout',
    'warning stale-configuration Deployment/default/web',
    [reading('web'), configMap()],
    [reading('web'), configMap({ data: { a: 'c' } })],
    [annotatePods(reading('web'), { 'checksum/config': 'c' }), configMap({ data: { a: 'c' } })],
  ],
  [
    'a ServiceAccount is a hook',
    'warning revoked-token ServiceAccount/default/web',
    [web({}, { serviceAccountName: 'web' }), account()],
    [web({}, { serviceAccountName: 'web' }), account({ annotations: { 'helm.sh/hook': 'pre-install,pre-upgrade' } })],
    [web({}, { serviceAccountName: 'web' }), account({ labels: { a: 'b' } })],
  ],
  [
    'a change of the selector is forced',
    'warning recreated Deployment/default/web',
    [web()],
    [rename(labelled(blue, { selector: { matchLabels: blue } }), 'web', FORCE)],
    [rename(labelled(blue), 'web', FORCE)],
  ],
  [
    'an upgrade hook fails',
    'error hook-failed Job/default/hook',
    [web()],
    [web(), hook('pre-upgrade', 'false')],
    [web(), hook('pre-upgrade', 'true')],
  ],
  [
    'the replica count is left to an autoscaler',
    'warning replicas-reset Deployment/default/web',
    [web()],
    [web({ replicas: undefined })],
    [web({ replicas: 1 })],
  ],
  [
    'a claim is renamed',
    'warning deleted-data PersistentVolumeClaim/default/old',
    [storing('old'), claim('old')],
    [web()],
    [web(), claim('old')],
    ON_AWS,
  ],
  [
    'a claim cannot shrink again',
    'warning failed-rollback PersistentVolumeClaim/default/data',
    [storing('data'), claim('data')],
    [storing('data'), claim('data', '2Gi')],
    [storing('data'), claim('data', '1Gi', KEEP)],
    ON_AWS,
  ],
]
