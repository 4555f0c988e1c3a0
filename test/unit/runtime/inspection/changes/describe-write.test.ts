import { expect, test } from 'vitest'
import type { ApiObject } from '#protocol/objects'
import { describeWrite } from '#runtime/inspection/changes/describe-write'

const create = (kind: string, fields: object) =>
  ({ apiVersion: 'v1', kind, metadata: { name: 'a' }, ...fields }) as ApiObject
const volume = (spec: object) => create('PersistentVolume', { spec })
const pod = (status: object) => create('Pod', { spec: {}, status })
const terminating = (finalizers: string[]) =>
  create('Pod', { metadata: { deletionTimestamp: '2025-01-01T00:00:00Z', finalizers } })
const bound = volume({ claimRef: { name: 'a' } })
const nominated = { nominatedNodeName: 'node-1' }
const unschedulable = { conditions: [{ type: 'PodScheduled', status: 'False' }] }

test.each([
  ['spec.claimRef.name=a', volume({}), bound],
  ['spec.claimRef.uid=1', bound, volume({ claimRef: { name: 'a', uid: '1' } })],
  ['remove spec.claimRef.name', bound, volume({})],
  ['remove spec.claimRef.name, add spec.mountOptions', bound, volume({ mountOptions: ['ro'] })],
  ['remove finalizer example.com/a', terminating(['example.com/a']), undefined],
  ['remove', terminating([]), undefined],
  ['PodScheduled=False, nominatedNodeName=node-1', pod({}), pod({ ...unschedulable, ...nominated })],
  ['nominatedNodeName=node-1', pod({}), pod(nominated)],
  ['clear nominatedNodeName', pod(nominated), pod({})],
])('a write is labelled "%s"', (label, before, after) => {
  expect(describeWrite(before, after).label).toBe(label)
})

const node = (spec: object) => create('Node', { spec })
const tainted = (...keys: string[]) => node({ taints: keys.map((key) => ({ key, effect: 'NoExecute' })) })
const ready = { type: 'Ready', status: 'True' }

test.each([
  [{ taints: { added: ['c'], removed: ['a'] } }, tainted('a', 'b'), tainted('b', 'c')],
  [{ taints: { added: ['a'], removed: ['a'] } }, tainted('a'), node({ taints: [{ key: 'a', effect: 'NoSchedule' }] })],
  [{ phase: 'Failed' }, pod({}), pod({ phase: 'Failed' })],
  [{ condition: ready }, pod({}), pod({ conditions: [ready] })],
  [{ isUnschedulable: true }, node({}), node({ unschedulable: true })],
  [{ isUnschedulable: false }, node({ unschedulable: true }), node({})],
  [{ isPaused: true }, create('Deployment', {}), create('Deployment', { spec: { paused: true } })],
])('a write has the facts %j', (facts, before, after) => {
  expect(describeWrite(before, after).facts).toEqual(facts)
})

const database = (conditions: string, fields = {}) =>
  create('Database', {
    apiVersion: 'example.com/v1',
    status: {
      ...fields,
      conditions: conditions.split(' ').map((each) => ({ type: each.split('=')[0], status: each.split('=')[1] })),
    },
  })

test.each([
  ['a problem after a healthy condition', 'Accepted=True ResolvedRefs=False', {}, ['ResolvedRefs=False', undefined]],
  ['a problem beside a leading condition', 'Available=True Degraded=True', {}, ['Degraded=True', undefined]],
  ['two problems', 'Synced=False Degraded=True', {}, ['Synced=False', 'Degraded=True']],
  ['a problem of a ready object', 'Ready=True Degraded=True', {}, ['Ready=True', 'Degraded=True']],
  ['a problem beside a phase', 'Degraded=True', { phase: 'Running' }, ['Running', 'Degraded=True']],
  ['a problem beside a count', 'Available=True Degraded=True', { readyReplicas: 1 }, ['1 ready', 'Degraded=True']],
  ['an operator that has finished', 'Progressing=False Available=True', {}, ['Available=True', undefined]],
])('a write of several conditions names what matters: %s', (_, conditions, fields, expected) => {
  const { label, detail } = describeWrite(database('Other=True'), database(conditions, fields))
  expect([label, detail]).toEqual(expected)
})
