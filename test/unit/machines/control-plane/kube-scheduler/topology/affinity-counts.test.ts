import { expect, test } from 'vitest'
import {
  countPodsMatchingAllAffinityTerms,
  countWeightedAffinityTermMatches,
  findCandidatePodsForAllAffinityTerms,
} from '#machines/control-plane/kube-scheduler/topology/affinity-counts'
import { resolveAffinityTerm } from '#machines/control-plane/kube-scheduler/topology/affinity-terms'
import { makeNode, makePodWithRequests, makeSchedulerCache } from '#test/support/fixtures/scheduler'

const nodeInZone = (name: string, zone: string) => makeNode(name, { metadata: { labels: { zone } } } as object)
const podWithLabels = (name: string, nodeName: string, labels: object) =>
  makePodWithRequests(name, { metadata: { labels }, spec: { nodeName } } as object)
const cache = makeSchedulerCache(
  [nodeInZone('n1', 'a'), nodeInZone('n2', 'b')],
  [
    podWithLabels('p', 'n1', { app: 'web' }),
    podWithLabels('q', 'n1', { app: 'web', tier: 'front' }),
    podWithLabels('r', 'n2', { tier: 'front' }),
  ],
)
const makeTerm = (matchLabels: Record<string, string>, weight = 1) =>
  resolveAffinityTerm(
    {
      namespaces: ['default'],
      namespaceSelector: undefined,
      selector: { matchLabels },
      topologyKey: 'zone',
      weight,
      text: JSON.stringify(matchLabels),
    },
    cache,
  )
const [web, front] = [makeTerm({ app: 'web' }), makeTerm({ tier: 'front' }, -5)]

test('countPodsMatchingAllTerms counts only pods that match every term', () => {
  expect(countPodsMatchingAllAffinityTerms([web], cache).counts).toEqual(new Map([['zone\0a', 2]]))
  expect(countPodsMatchingAllAffinityTerms([web, front], cache).counts).toEqual(new Map([['zone\0a', 2]]))
  expect(countPodsMatchingAllAffinityTerms([], cache).hits).toBe(0)
})
test('countWeightedTermMatches adds the weight of each matching term', () => {
  expect(countWeightedAffinityTermMatches([web, front], cache).counts).toEqual(
    new Map([
      ['zone\0a', -3],
      ['zone\0b', -5],
    ]),
  )
})
test('the candidates are the pods with the rarest required label', () => {
  expect([...findCandidatePodsForAllAffinityTerms([web, front], cache).keys()]).toEqual(['n1'])
  expect(findCandidatePodsForAllAffinityTerms([], cache).size).toBe(0)
})
