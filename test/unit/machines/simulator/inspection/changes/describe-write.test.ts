import { expect, test } from 'vitest'
import { describeWrite } from '#inspection/changes/describe-write'
import type { ApiObject } from '#protocol/objects'

const create = (kind: string, fields: object) =>
  ({ apiVersion: 'v1', kind, metadata: { name: 'a' }, ...fields }) as ApiObject
const volume = (spec: object) => create('PersistentVolume', { spec })
const pod = (status: object) => create('Pod', { status })
const terminating = (finalizers: string[]) =>
  create('Pod', { metadata: { deletionTimestamp: '2025-01-01T00:00:00Z', finalizers } })
const bound = volume({ claimRef: { name: 'a' } })
const nominated = { nominatedNodeName: 'node-1' }
const unschedulable = { conditions: [{ type: 'PodScheduled', status: 'False' }] }

test.each([
  ['set spec.claimRef', volume({}), bound],
  ['update spec.claimRef', bound, volume({ claimRef: { name: 'a', uid: '1' } })],
  ['clear spec.claimRef', bound, volume({})],
  ['update spec.mountOptions, spec.claimRef', bound, volume({ mountOptions: ['ro'] })],
  ['remove finalizer example.com/a', terminating(['example.com/a']), undefined],
  ['remove', terminating([]), undefined],
  ['PodScheduled=False, nominatedNodeName=node-1', pod({}), pod({ ...unschedulable, ...nominated })],
  ['nominatedNodeName=node-1', pod({}), pod(nominated)],
  ['clear nominatedNodeName', pod(nominated), pod({})],
])('a write is labelled "%s"', (label, before, after) => {
  expect(describeWrite(before, after).label).toBe(label)
})
