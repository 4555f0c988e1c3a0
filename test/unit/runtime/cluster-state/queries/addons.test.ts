import { expect, test } from 'vitest'
import type { ApiObject } from '#protocol/objects'
import { isAddon } from '#runtime/cluster-state/queries/addons'

const spec = { containers: [{ image: 'orrery.dev/ingress-controller:1' }] }

test.each([
  ['v1', 'Pod', true],
  ['apps/v1', 'Deployment', true],
  ['v1', 'ReplicationController', false],
  ['example.com/v1', 'Pod', false],
  ['example.com/v1', 'CronJob', false],
])('whether a %s %s with the image of the ingress controller is an add-on', (apiVersion, kind, expected) => {
  const object = { apiVersion, kind, metadata: { name: 'a' }, spec: { ...spec, template: { spec } } }
  expect(isAddon(object as ApiObject)).toBe(expected)
})
