import { expect, test } from 'vitest'
import { resolveFeatures } from '#api/versions/features'
import { checkExistingPodSecurity } from '#machines/control-plane/kube-apiserver/admission/pod-security/existing-pods'
import { makeApiObject, makeWatchCache } from '#test/unit/machines/control-plane/kube-apiserver/fixtures'

const FEATURES = resolveFeatures({ kubernetesVersion: '1.32' })

const ENFORCE = 'pod-security.kubernetes.io/enforce'
const namespace = (level?: string) =>
  makeApiObject('Namespace', {}, { name: 'default', labels: level === undefined ? {} : { [ENFORCE]: level } })
const pod = (name: string, spec = {}, metadata = {}) => ({
  [`pods/${'default'}/${name}`]: makeApiObject(
    'Pod',
    { spec: { containers: [{ name: 'c' }], ...spec } },
    { name, ...metadata },
  ),
})
const hostPidSpec = { hostPID: true }
const cache = makeWatchCache({
  ...pod('b', hostPidSpec),
  ...pod('a', hostPidSpec),
  ...pod('c', hostPidSpec),
  ...pod('d', { hostPID: true, hostNetwork: true, volumes: [{ name: 'v', hostPath: {} }] }),
  ...pod('good'),
  'pods/default2/x': makeApiObject(
    'Pod',
    { spec: { containers: [], ...hostPidSpec } },
    { name: 'x', namespace: 'default2' },
  ),
})

test('warns about violating Pods, with one line for Pods that have the same violations', () => {
  expect(checkExistingPodSecurity(cache, namespace('baseline'), namespace(), FEATURES)).toEqual([
    'existing pods in namespace "default" violate the new PodSecurity enforce level "baseline:latest"',
    'a (and 2 other pods): host namespaces',
    'd: host namespaces, hostPath volumes',
  ])
})
test('does not warn if the level is no stricter or all Pods comply', () => {
  expect(checkExistingPodSecurity(cache, namespace('baseline'), namespace('restricted'), FEATURES)).toEqual([])
  expect(checkExistingPodSecurity(cache, namespace('baseline'), namespace('baseline'), FEATURES)).toEqual([])
  expect(checkExistingPodSecurity(makeWatchCache(pod('good')), namespace('baseline'), namespace(), FEATURES)).toEqual(
    [],
  )
})
test('checks at most 3000 Pods, starting with one of each controller', () => {
  const metadata = { ownerReferences: [{ uid: 'u', controller: true }] }
  const replicas = Array.from({ length: 3_000 }, (_, i) => pod(`a${i}`, i === 0 ? {} : hostPidSpec, metadata))
  const largeCache = makeWatchCache(Object.assign({}, ...replicas, pod('z', hostPidSpec)))
  expect(checkExistingPodSecurity(largeCache, namespace('baseline'), namespace(), FEATURES)).toEqual([
    'new PodSecurity enforce level only checked against the first 3000 of 3001 existing pods',
    'existing pods in namespace "default" violate the new PodSecurity enforce level "baseline:latest"',
    'a1 (and 2998 other pods): host namespaces',
  ])
})
