import { expect, test } from 'vitest'
import { EMPTY_SCHEDULER_CACHE } from '#machines/control-plane/kube-scheduler/cache/cache'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import {
  resolveAffinityTerm,
  resolvedAffinityTermMatchesPod,
} from '#machines/control-plane/kube-scheduler/topology/affinity-terms'
import type { Namespace } from '#protocol/objects'
import { makePodWithRequests } from '#test/support/fixtures/scheduler'

const term = { namespaces: ['x'], namespaceSelector: undefined, selector: {}, topologyKey: 'zone', text: 'x' }
const prod = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'prod', labels: { env: 'prod' } } } as Namespace
const bare = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'bare' } } as Namespace
const snapshot = {
  ...EMPTY_SCHEDULER_CACHE,
  namespaces: EMPTY_SCHEDULER_CACHE.namespaces.set('prod', prod).set('bare', bare),
}

test('resolves the namespaces that a term selects', () => {
  expect(resolveAffinityTerm(term, snapshot).namespaces).toEqual(['x'])
  expect(
    resolveAffinityTerm({ ...term, namespaceSelector: { matchLabels: { env: 'prod' } } }, snapshot).namespaces,
  ).toEqual(['x', 'prod'])
  expect(resolveAffinityTerm({ ...term, namespaceSelector: {}, weight: 5 }, snapshot)).toMatchObject({
    namespaces: undefined,
    weight: 5,
  })
})
test('a term matches only pods in its namespaces', () => {
  const web = toPodInfo(makePodWithRequests('web'))
  expect(resolvedAffinityTermMatchesPod(resolveAffinityTerm(term, snapshot), web)).toBe(false)
  expect(resolvedAffinityTermMatchesPod(resolveAffinityTerm({ ...term, namespaceSelector: {} }, snapshot), web)).toBe(
    true,
  )
})
