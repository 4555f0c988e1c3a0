import { expect, test } from 'vitest'
import {
  countPodsWithAffinityTermByTopology,
  findAffinityTermsMatchingPod,
} from '#machines/control-plane/kube-scheduler/cache/affinity-term-index'
import { removeCachedPod } from '#machines/control-plane/kube-scheduler/cache/cache'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import { HOSTNAME_TOPOLOGY_KEY } from '#machines/control-plane/kube-scheduler/topology/tally'
import { makeNode, makePodWithRequests, makeSchedulerCache } from '#test/support/fixtures/scheduler'

const antiAffinity = (app: string, topologyKey: string, weight?: number, overrides: object = {}) => {
  const podAffinityTerm = { topologyKey, labelSelector: { matchLabels: { app } }, ...overrides }
  return {
    affinity: {
      podAntiAffinity:
        weight === undefined
          ? { requiredDuringSchedulingIgnoredDuringExecution: [podAffinityTerm] }
          : { preferredDuringSchedulingIgnoredDuringExecution: [{ weight, podAffinityTerm }] },
    },
  }
}
const podWithAffinity = (name: string, nodeName: string, rules: object) =>
  makePodWithRequests(name, { spec: { nodeName, ...rules } } as object)
const nodeInZone = (name: string) => makeNode(name, { metadata: { labels: { zone: 'a' } } } as object)
const web = toPodInfo(makePodWithRequests('web', { metadata: { labels: { app: 'web' } } } as object))
const cache = makeSchedulerCache(
  [nodeInZone('n1'), nodeInZone('n2')],
  [
    podWithAffinity('p', 'n1', antiAffinity('web', 'zone')),
    podWithAffinity('q', 'n2', antiAffinity('web', 'zone')),
    podWithAffinity('r', 'n2', antiAffinity('db', 'zone', 5)),
    podWithAffinity('s', 'n2', antiAffinity('web', HOSTNAME_TOPOLOGY_KEY, 7, { namespaceSelector: {} })),
    podWithAffinity('t', 'n2', antiAffinity('web', 'zone', 9, { namespaces: ['other'] })),
  ],
)

test('stores a term shared by several pods once, with a pod count', () => {
  const [term] = findAffinityTermsMatchingPod(cache.antiAffinityTerms, web, {})
  expect(findAffinityTermsMatchingPod(cache.antiAffinityTerms, web, {}).length).toBe(1)
  expect(countPodsWithAffinityTermByTopology(term as never, true)).toEqual({
    counts: new Map([['zone\0a', 2]]),
    hits: 2,
  })
})
test('finds only the terms that match the pod', () => {
  expect(findAffinityTermsMatchingPod(cache.scoringTerms, web, {}).map(({ weight }) => weight)).toEqual([-7])
  expect(findAffinityTermsMatchingPod(makeSchedulerCache([], []).scoringTerms, web, {})).toEqual([])
})
test('omits per-host counts when hostnames are unique', () => {
  const [term] = findAffinityTermsMatchingPod(cache.scoringTerms, web, {})
  expect(countPodsWithAffinityTermByTopology(term as never, true)).toEqual({ counts: new Map(), hits: 1 })
  expect(countPodsWithAffinityTermByTopology(term as never, false).counts.get(`${HOSTNAME_TOPOLOGY_KEY}\0n2`)).toBe(1)
})
test('removes a term together with its last pod', () => {
  const afterRemoval = removeCachedPod(removeCachedPod(cache, 'default/p'), 'default/q')
  expect([afterRemoval.antiAffinityTerms.size, afterRemoval.scoringTerms.size]).toEqual([0, cache.scoringTerms.size])
})
