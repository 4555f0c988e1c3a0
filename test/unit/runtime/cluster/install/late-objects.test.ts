import { expect, test } from 'vitest'
import type { HookEvent } from '#manifests/hooks'
import type { ApiObject } from '#protocol/objects'
import {
  describeLaterOrder,
  describeUnmetNeed,
  findGrant,
  toRequestedHost,
} from '#runtime/cluster/install/late-objects'
import { createRights, withMetadata } from '#test/support/secret-writers'

const create = (kind: string, metadata = {}, fields = {}): ApiObject => ({
  apiVersion: 'v1',
  kind,
  metadata: { name: 'a', namespace: 'shop', ...metadata },
  ...fields,
})
const annotate = (events: string, weight: number) =>
  events ? { annotations: { 'helm.sh/hook': events, 'helm.sh/hook-weight': String(weight) } } : {}

test.each<[HookEvent, string, number, string | undefined]>([
  ['pre-install', '', 0, 'after the pre-install hooks'],
  ['pre-upgrade', 'post-upgrade', 0, 'as a post-upgrade hook'],
  ['test', 'test', 1, 'as a later test hook'],
  ['test', 'test', 0, undefined],
  ['pre-install', 'pre-upgrade', 1, undefined],
  ['post-install', '', 0, undefined],
  ['pre-delete', '', 0, undefined],
])('for a %s hook, an object with the events %j and weight %i comes %s', (event, events, weight, expected) => {
  const hook = { resource: 'pods', object: create('Pod', annotate(event, 0)) }
  const other = { resource: 'secrets', object: create('Secret', annotate(events, weight)) }
  expect(describeLaterOrder(hook, event, other)?.split('.')[0]).toBe(expected)
})

const env = [{ name: 'A', valueFrom: { secretKeyRef: { name: 'a', key: 'url' } } }]
const HOOK = create(
  'Pod',
  {},
  {
    spec: { priorityClassName: 'a', containers: [{ env, envFrom: [{ configMapRef: { name: 'a', optional: true } }] }] },
  },
)
const WITH_KEY = create('Secret', {}, { data: { url: '' } })

test.each([
  [WITH_KEY, undefined, 'Secret/shop/a'],
  [WITH_KEY, create('Secret'), 'the key url of Secret/shop/a'],
  [WITH_KEY, WITH_KEY, undefined],
  [create('Secret'), create('Secret'), undefined],
  [create('Secret', { name: 'db' }), undefined, undefined],
  [create('Secret', { namespace: 'other' }), undefined, undefined],
  [create('ConfigMap'), undefined, undefined],
  [create('PriorityClass', { namespace: undefined }), undefined, 'PriorityClass/a'],
  [create('Service', { name: 'db' }), undefined, 'Service/shop/db'],
  [create('Service', { name: 'db' }), create('Service'), undefined],
  [create('Service'), undefined, undefined],
])('finds the unmet need %#', (object, live, expected) => {
  expect(describeUnmetNeed(HOOK, ['cache', 'db'], object, () => live)).toBe(expected)
})

test('a key that is only a subPath is not needed, because the kubelet mounts a directory in its place', () => {
  const volumes = [{ name: 'v', secret: { secretName: 'a' } }]
  const containers = [{ volumeMounts: [{ name: 'v', mountPath: '/url', subPath: 'url' }] }]
  const hook = create('Pod', {}, { spec: { volumes, containers } })
  expect(describeUnmetNeed(hook, [], WITH_KEY, () => undefined)).toBe('Secret/shop/a')
  expect(describeUnmetNeed(hook, [], WITH_KEY, () => create('Secret'))).toBeUndefined()
})

test.each([
  [
    'Secret',
    'secrets',
    'Make that a pre-install hook with a lower weight, or run this hook post-install if no pod needs its work',
  ],
  ['Service', 'services', 'Run this hook post-install'],
])('advises on a late %s', (kind, resource, advice) => {
  const hook = { resource: 'pods', object: create('Pod', annotate('pre-install', 0)) }
  expect(describeLaterOrder(hook, 'pre-install', { resource, object: create(kind) })?.split('. ')[1]).toBe(advice)
})

test.each([
  ['web:80', 'web'],
  ['web.cluster.local.', 'web'],
  ['web.svc.cluster.local', 'web'],
  ['web.shop.svc.cluster.local', 'web.shop.svc.cluster.local'],
])('the destination %s stands for the host %s', (destination, host) => {
  expect(toRequestedHost(destination)).toBe(host)
})

const DENIAL =
  'User "system:serviceaccount:default:certs" cannot create resource "secrets" in API group "" in the namespace "default"'

test.each([
  ['', '', ['RoleBinding', 'Role']],
  [':certs', ':web', []],
  ['create', 'delete', []],
  ['secrets', 'secrets/status', []],
  ['""', '"apps"', []],
  ['"default"', '"shop"', []],
  ['in the namespace "default"', 'at the cluster scope', []],
])('a denial with %j replaced by %j is cured by %j', (text, replacement, kinds) => {
  const objects = createRights().map((each) => withMetadata(each, { namespace: 'default' }))
  expect(findGrant(DENIAL.replace(text, replacement), objects).map(({ kind }) => kind)).toEqual(kinds)
})

test.each([{ subjects: [null] }, { subjects: {} }, { rules: {} }, { rules: [null, { verbs: null }] }])(
  'a role and a binding with %j grant nothing',
  (fields) => {
    const objects = createRights().map((each) => ({ ...withMetadata(each, { namespace: 'default' }), ...fields }))
    expect(findGrant(DENIAL, objects)).toEqual([])
  },
)
