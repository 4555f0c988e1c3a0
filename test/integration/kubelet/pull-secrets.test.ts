import { expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { getPodStatus } from './helpers.ts'

const images = [{ image: '*team/app', pull: 'private' }] as const
const base = createCluster({ nodes: 1, images })
const IMAGE = 'eu.reg.io/team/app:1'
const secret = (url: string, type = 'kubernetes.io/dockerconfigjson') =>
  `{apiVersion: v1, kind: Secret, metadata: {name: s}, type: ${type},
    stringData: {.dockerconfigjson: '{"auths": {"${url}": {"auth": "YTpi"}}}', .dockercfg: '{"${url}": {"auth": "YTpi"}}'}}`

function starts(cluster: Cluster, name: string, image = IMAGE, secrets = '[{name: s}]'): boolean {
  cluster.apply(`{apiVersion: v1, kind: Pod, metadata: {name: ${name}},
    spec: {imagePullSecrets: ${secrets}, containers: [{name: c, image: '${image}'}]}}`)
  cluster.run('10s')
  return getPodStatus(cluster, name).phase === 'Running'
}

test.each([
  ['https://eu.reg.io/v2/', IMAGE, true],
  ['*.reg.io/team', IMAGE, true],
  ['*.io', IMAGE, false],
  ['eu.reg.io/other', IMAGE, false],
  ['eu.reg.io:5000', IMAGE, false],
  ['https://index.docker.io/v1/', 'team/app:1', true],
  ['https://index.docker.io/v1/', IMAGE, false],
])('credentials for %s pull %s: %s', (url, image, expected) => {
  const cluster = base.fork()
  cluster.apply(secret(url))
  expect(starts(cluster, 'a', image)).toBe(expected)
  expect(cluster.assumptions.some(({ feature }) => feature === 'pull-credentials')).toBe(expected)
})

test.each([
  ['kubernetes.io/dockercfg', true],
  ['Opaque', false],
])('a Secret of the type %s is used: %s', (type, expected) => {
  const cluster = base.fork()
  cluster.apply(secret('eu.reg.io', type))
  expect(starts(cluster, 'a')).toBe(expected)
})

test('a corrected Secret ends the backoff', () => {
  const cluster = base.fork()
  cluster.apply(secret('us.reg.io'))
  expect(starts(cluster, 'a')).toBe(false)
  cluster.apply(secret('eu.reg.io'))
  cluster.run('1m')
  expect(getPodStatus(cluster, 'a').phase).toBe('Running')
})

test.each([true, false])(
  'with KubeletEnsureSecretPulledImages=%s, a pod without a secret meets a cached image',
  (isOn) => {
    const cluster = createCluster({ nodes: 1, images, featureGates: { KubeletEnsureSecretPulledImages: isOn } })
    cluster.apply(secret('eu.reg.io'))
    expect(starts(cluster, 'a')).toBe(true)
    expect(starts(cluster, 'b', IMAGE, '[]')).toBe(!isOn)
  },
)

test('a placeholder for a generated Secret is assumed to have the credentials', () => {
  const cluster = base.fork()
  cluster.apply('{apiVersion: v1, kind: Secret, metadata: {name: s, annotations: {orrery.dev/placeholder: assumed}}}')
  expect(starts(cluster, 'a')).toBe(true)
})
