import { describe, expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import {
  areExpectationsSatisfied,
  expectCreation,
  NO_EXPECTATIONS,
  pruneExpectations,
  toExpectedDeletion,
} from '#client/controller/expectations'
import type { InformerCache } from '#protocol/cache'
import type { ApiObject } from '#protocol/objects'

const pod = (name: string, version: number, uid = name, deleted = false): ApiObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    name,
    namespace: 'default',
    uid,
    resourceVersion: `${version}`,
    ...(deleted ? { deletionTimestamp: '2026-01-01T00:00:00Z' } : {}),
  },
})
const cache = (version: number, ...pods: ApiObject[]): InformerCache => ({
  view: '',
  resourceVersion: `${version}`,
  objects: SortedMap.of(pods.map((item) => [`default/${item.metadata.name}`, item] as const)),
  indexes: {},
})
const created = expectCreation(NO_EXPECTATIONS, pod('a', 7), 0)
const deleted = { resourceVersion: '', deletions: [toExpectedDeletion(pod('a', 7))], since: 0 }

describe('expectations', () => {
  test('a creation is observed once the cache reaches its version, even if the object was deleted', () => {
    expect(areExpectationsSatisfied(pruneExpectations(created, cache(6), 1))).toBe(false)
    expect(areExpectationsSatisfied(pruneExpectations(created, cache(7, pod('a', 7)), 1))).toBe(true)
    expect(areExpectationsSatisfied(pruneExpectations(created, cache(9), 1))).toBe(true)
  })

  test('several creations are observed with the newest one, regardless of response order', () => {
    for (const versions of [
      [7, 12],
      [12, 7],
    ]) {
      const both = versions.reduce(
        (expectations, version) => expectCreation(expectations, pod(`${version}`, version), 0),
        NO_EXPECTATIONS,
      )
      expect(areExpectationsSatisfied(pruneExpectations(both, cache(7, pod('7', 7)), 1))).toBe(false)
      expect(areExpectationsSatisfied(pruneExpectations(both, cache(12), 1))).toBe(true)
    }
  })

  test('a deletion is observed once the object is missing, replaced or terminating', () => {
    expect(areExpectationsSatisfied(pruneExpectations(deleted, cache(9, pod('a', 7)), 1))).toBe(false)
    expect(areExpectationsSatisfied(pruneExpectations(deleted, cache(9), 1))).toBe(true)
    expect(areExpectationsSatisfied(pruneExpectations(deleted, cache(9, pod('a', 8, 'another')), 1))).toBe(true)
    expect(areExpectationsSatisfied(pruneExpectations(deleted, cache(9, pod('a', 8, 'a', true)), 1))).toBe(true)
  })

  test('expire after five minutes', () => {
    expect(areExpectationsSatisfied(pruneExpectations(created, cache(6), 300_001))).toBe(true)
    expect(areExpectationsSatisfied(pruneExpectations(created, undefined, 1))).toBe(true)
    expect(pruneExpectations(NO_EXPECTATIONS, undefined, 1)).toBe(NO_EXPECTATIONS)
  })
})
