import { expect, test } from 'vitest'
import { applyDefaults } from '#api/defaults/defaults'
import { getCompiledSchema } from '#api/schema/compiled-schema'
import { decodeObject } from '#api/schema/decoding'
import { findResourceByName, type ResourceInfo } from '#api/schema/schema'
import { profile } from '#test/support/profile'

const pods = findResourceByName(profile, 'pods') as ResourceInfo

test('classifies each node of a schema', () => {
  const containers = getCompiledSchema(pods.schema).field('spec')?.field('containers')
  const limits = containers?.element.field('resources')?.field('limits')
  expect([containers, containers?.element, limits, limits?.element].map((compiled) => compiled?.kind)).toEqual([
    'list',
    'struct',
    'map',
    'quantity',
  ])
})

test('treats the name of an Object.prototype property as an unknown field', () => {
  expect(decodeObject(pods.schema, { spec: { constructor: 'x' } }).unknown).toEqual(['spec.constructor'])
})

test('decodes and defaults new fields next to subtrees shared with the stored object', () => {
  const previous = applyDefaults(pods, {
    metadata: { name: 'web' },
    spec: { containers: [{ name: 'web', image: 'nginx' }] },
  })
  const body = {
    ...previous,
    spec: { ...previous.spec, initContainers: [{ name: 'first', image: 'busybox', colour: 'red' }] },
  }
  const { value, unknown } = decodeObject(pods.schema, body, false, previous)
  expect(unknown).toEqual(['spec.initContainers[0].colour'])
  expect(applyDefaults(pods, value, previous)).toEqual(applyDefaults(pods, decodeObject(pods.schema, body).value))
})
