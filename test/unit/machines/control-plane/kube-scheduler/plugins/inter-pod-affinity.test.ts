import { describe, expect, test } from 'vitest'
import {
  createInterPodAffinityPlugin,
  DEFAULT_INTER_POD_AFFINITY_ARGS,
} from '#machines/control-plane/kube-scheduler/plugins/inter-pod-affinity'
import { makeNode, makePodWithRequests, makeSchedulerCache } from '#test/support/fixtures/scheduler'
import { runPluginFilter, runPluginPrePhase, runPluginScore } from './helpers.ts'

const interPodAffinity = createInterPodAffinityPlugin(DEFAULT_INTER_POD_AFFINITY_ARGS)
const nodeInZone = (name: string, zone: string) => makeNode(name, { metadata: { labels: { zone } } } as object)
const term = (app: string, topologyKey = 'zone') => ({ topologyKey, labelSelector: { matchLabels: { app } } })
const required = (kind: string, ...terms: object[]) => ({
  affinity: { [kind]: { requiredDuringSchedulingIgnoredDuringExecution: terms } },
})
const preferred = (kind: string, weight: number, app: string) => ({
  affinity: { [kind]: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight, podAffinityTerm: term(app) }] } },
})
const boundPod = (nodeName: string, app: string, spec: object = {}) =>
  makePodWithRequests(`${app}-${nodeName}`, { metadata: { labels: { app } }, spec: { nodeName, ...spec } } as object)
const nodes = [nodeInZone('a1', 'a'), nodeInZone('a2', 'a'), nodeInZone('b1', 'b'), makeNode('c')]
const cache = makeSchedulerCache(nodes, [boundPod('a1', 'db')])
const filterAllNodes = (spec: object, snapshot = cache, labels: object = {}) =>
  nodes.map(({ metadata }) => runPluginFilter(interPodAffinity, spec, snapshot, metadata.name, labels))

const AFFINITY_REASON = "node(s) didn't match pod affinity rules"
const ANTI_AFFINITY_REASON = "node(s) didn't match pod anti-affinity rules"
const EXISTING_ANTI_AFFINITY_REASON = "node(s) didn't satisfy existing pods anti-affinity rules"

describe('required rules', () => {
  test('affinity allows only domains with a matching pod', () => {
    expect(filterAllNodes(required('podAffinity', term('db')))).toEqual(['', '', AFFINITY_REASON, AFFINITY_REASON])
  })
  test('a single existing pod must match all terms', () => {
    expect(filterAllNodes(required('podAffinity', term('db'), term('x')))).toEqual(nodes.map(() => AFFINITY_REASON))
  })
  test('the first pod that matches its own affinity may use any node with the topology key', () => {
    expect(filterAllNodes(required('podAffinity', term('web')), cache, { app: 'web' })).toEqual([
      '',
      '',
      '',
      AFFINITY_REASON,
    ])
  })
  test('anti-affinity excludes domains with a matching pod', () => {
    expect(filterAllNodes(required('podAntiAffinity', term('db')))).toEqual([
      ANTI_AFFINITY_REASON,
      ANTI_AFFINITY_REASON,
      '',
      '',
    ])
  })
  test('the anti-affinity of existing pods excludes their domains', () => {
    const withAntiAffinity = makeSchedulerCache(nodes, [boundPod('b1', 'db', required('podAntiAffinity', term('web')))])
    expect(filterAllNodes({}, withAntiAffinity, { app: 'web' })).toEqual(['', '', EXISTING_ANTI_AFFINITY_REASON, ''])
    expect(runPluginPrePhase(interPodAffinity, 'preFilter', {}, withAntiAffinity)).toBe('skip')
  })
})
describe('preferred rules', () => {
  test('of the incoming pod affect the scores', () => {
    expect(runPluginScore(interPodAffinity, preferred('podAffinity', 5, 'db'), cache)).toEqual({
      raw: [5, 5, 0, 0],
      normalized: [100, 100, 0, 0],
    })
    expect(runPluginScore(interPodAffinity, preferred('podAntiAffinity', 5, 'db'), cache)).toEqual({
      raw: [-5, -5, 0, 0],
      normalized: [0, 0, 100, 100],
    })
  })
  test('of existing pods affect the scores, with weight 1 for required affinity', () => {
    const snapshot = makeSchedulerCache(nodes, [
      boundPod('a1', 'x', required('podAffinity', term('web'))),
      boundPod('b1', 'y', preferred('podAffinity', 9, 'web')),
      boundPod('b1', 'z', preferred('podAntiAffinity', 3, 'web')),
    ])
    expect(runPluginScore(interPodAffinity, {}, snapshot, { app: 'web' }).raw).toEqual([1, 1, 6, 0])
  })
  test('are skipped if absent, and equal scores normalize to 0', () => {
    expect(runPluginPrePhase(interPodAffinity, 'preScore', {}, cache)).toBe('skip')
    const singleNode = makeSchedulerCache([nodeInZone('a1', 'a')], [boundPod('a1', 'db')])
    expect(runPluginScore(interPodAffinity, preferred('podAffinity', 5, 'db'), singleNode).normalized).toEqual([0])
  })
})
