import { expect, test } from 'vitest'
import type { ApiObject } from '#protocol/objects'
import { listPublicNames } from '#runtime/inspection/redaction/public-names'

const namespace = 'kube-system'

test.each<[string, object | undefined, string[]]>([
  ['Deployment', { name: 'a-bb.c' }, ['a-bb.c']],
  ['Pod', { name: 'db-0', namespace, ownerReferences: [{}] }, ['db-0']],
  ['Secret', { name: 'admin-login' }, ['admin-login']],
  ['Secret', { name: 'sh.helm.release.v1.shop.v12' }, ['sh.helm.release.v1.shop.v12', 'shop']],
  ['CustomResourceDefinition', { name: 'queues.mq.io' }, ['queues.mq.io', 'mq.io']],
  ['ClusterRole', { name: 'shop:admin' }, ['shop:admin']],
  ['ClusterRole', { name: 'admin' }, []],
  ['ClusterRole', { name: 'system:node' }, []],
  ['ServiceAccount', { name: 'admin', namespace }, ['admin']],
  ['ServiceAccount', { name: 'job-controller', namespace }, []],
  ['ServiceAccount', { name: 'lb-controller', namespace, labels: {} }, ['lb-controller']],
  ['ServiceAccount', { name: 'lb-controller', namespace, annotations: {} }, ['lb-controller']],
  ['Service', { name: 'lb-controller', namespace }, ['lb-controller']],
  ['Deployment', { name: 'coredns', namespace }, []],
  ['Deployment', { name: 'coredns', namespace: 'dns' }, ['coredns']],
  ['Event', { name: 'web.1886' }, []],
  ['Secret', { name: 'password=abcd' }, []],
  ['Secret', { name: 1234 }, []],
  ['Secret', undefined, []],
])('a %s with the metadata %j makes %j public', (kind, metadata, names) => {
  expect(listPublicNames({ kind, metadata } as ApiObject)).toEqual(names)
})

test.each<[object, string[]]>([
  [{ tls: [{ secretName: 'a' }], imagePullSecrets: [{ name: 'b' }] }, ['a', 'b']],
  [{ secretKeyRef: { name: 'a', key: 'password' }, configMap: { name: 'b' } }, ['a', 'b']],
  [{ secretKeyRef: { key: 'admin-password' }, tolerations: [{ key: 'a-b' }] }, ['admin-password']],
  [{ containers: [{ name: 'db', image: 'x.io/postgres:16' }] }, ['db', 'x.io/postgres:16']],
  [{ initContainers: [{ name: 'A=b', image: 'bob:hunter2@x.io/db' }, { image: 'postgres' }] }, []],
  [{ claimName: 'a', serviceAccountName: 'b' }, ['a', 'b']],
  [{ configMap: { name: 'kube-root-ca.crt' }, secretName: 'Hunter2!', secretRef: null }, []],
  [{ username: 'a', secret: 'b', env: [{ name: 'c' }] }, []],
])('the references in %j make %j public', (spec, names) => {
  const object = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'web' },
    spec: Object.assign(spec, { cycle: spec }),
  }
  expect(listPublicNames(object)).toEqual(['web', ...names])
})

test('a kind may have the name of a property of every object', () => {
  expect(listPublicNames({ kind: 'constructor', metadata: { name: 'shop' } } as never)).toEqual(['shop'])
})
