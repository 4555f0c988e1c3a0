import { describe, expect, test } from 'vitest'
import type { SchedulerCache } from '#machines/control-plane/kube-scheduler/cache/cache'
import { explainScheduling } from '#machines/control-plane/kube-scheduler/explain'
import { DEFAULT_SCHEDULER_PROFILE } from '#machines/control-plane/kube-scheduler/framework/profile'
import { addNominatedPod } from '#machines/control-plane/kube-scheduler/queue/nominations'
import { toSchedulerSimulatorAnnotations } from '#machines/control-plane/kube-scheduler/simulator-annotations'
import type { Pod } from '#protocol/objects'
import { makeNode, makePodWithRequests, makeSchedulerCache } from '#test/support/fixtures/scheduler'

const nodeWithCpu = (name: string, cpu: string, spec: object = {}) =>
  makeNode(name, { spec, status: { allocatable: { cpu, memory: '8Gi', pods: '110' } } } as object)
const tainted = nodeWithCpu('c', '8', { taints: [{ key: 'gpu', effect: 'NoSchedule' }] })
const explainPod = (cache: SchedulerCache, target: Pod = makePodWithRequests('web'), overrides: object = {}) =>
  explainScheduling({ cache, profiles: [DEFAULT_SCHEDULER_PROFILE], nextNode: 0, ...overrides }, target)
const podWithCpu = (cpu: string, overrides: object = {}) =>
  makePodWithRequests('web', {
    spec: { containers: [{ name: 'c', resources: { requests: { cpu } } }], ...overrides },
  } as object)

describe('an explanation', () => {
  const explanation = explainPod(makeSchedulerCache([nodeWithCpu('a', '4'), nodeWithCpu('b', '8'), tainted]))
  test('reports the best node and the result of every plugin for every node', () => {
    expect(explanation).toMatchObject({
      pod: 'default/web',
      profile: 'default-scheduler',
      best: ['b'],
      message: undefined,
    })
    expect(explanation.preFilter).toMatchObject({ NodeResourcesFit: 'passed', NodePorts: 'skipped' })
    expect(explanation.nodes.map(({ node, fits, passedOver }) => [node, fits, passedOver])).toEqual([
      ['a', true, false],
      ['b', true, false],
      ['c', false, false],
    ])
    expect(explanation.nodes[2]?.filter).toMatchObject({
      NodeName: 'passed',
      TaintToleration: { reasons: ['node(s) had untolerated taint {gpu: }'] },
      NodeResourcesFit: 'passed',
    })
  })
  test('reports raw, normalized and weighted scores', () => {
    expect(explanation.nodes[1]?.scores['TaintToleration']).toEqual({
      raw: 0,
      normalized: 100,
      weight: 3,
      weighted: 300,
    })
    const total = Object.values(explanation.nodes[1]?.scores ?? {}).reduce((sum, { weighted }) => sum + weighted, 0)
    expect(explanation.nodes[1]?.total).toBe(total)
    expect(explanation.nodes[2]).toMatchObject({ scores: {}, total: undefined })
  })
  test('treats a bound pod as if it were scheduled again', () => {
    const running = makePodWithRequests('web', { spec: { nodeName: 'a', ...podWithCpu('3').spec } } as object)
    expect(explainPod(makeSchedulerCache([nodeWithCpu('a', '4')], [running]), running).best).toEqual(['a'])
  })
  test('reports why a pod is unschedulable and which pods it would preempt', () => {
    const low = makePodWithRequests('low', { spec: { nodeName: 'a', ...podWithCpu('2').spec } } as object)
    const stuck = explainPod(makeSchedulerCache([nodeWithCpu('a', '4')], [low]), podWithCpu('3', { priority: 5 }))
    expect(stuck).toMatchObject({
      best: [],
      message: '0/1 nodes are available: 1 Insufficient cpu.',
      preemption: [{ node: 'a', victims: ['default/low'], violations: 0, best: true }],
    })
  })
  test('handles scheduling gates, other profiles and an empty cluster', () => {
    const gated = explainPod(
      makeSchedulerCache([]),
      makePodWithRequests('web', { spec: { schedulingGates: [{ name: 'g' }] } } as object),
    )
    expect(gated).toMatchObject({
      gated: { plugin: 'SchedulingGates' },
      message: 'no nodes available to schedule pods',
    })
    const customProfile = { ...DEFAULT_SCHEDULER_PROFILE, schedulerName: 'mine' }
    const named = makePodWithRequests('web', { spec: { schedulerName: 'mine' } })
    expect(
      explainPod(makeSchedulerCache([]), named, { profiles: [DEFAULT_SCHEDULER_PROFILE, customProfile] }).profile,
    ).toBe('mine')
    expect(explainPod(makeSchedulerCache([]), named, { profiles: [] }).profile).toBe('default-scheduler')
  })
  test('reports a rejection caused only by nominated pods', () => {
    const cache = makeSchedulerCache([nodeWithCpu('a', '4')])
    const nominations = addNominatedPod(
      cache.nominations,
      makePodWithRequests('other', { spec: podWithCpu('3').spec } as object),
      'a',
    )
    const [nodeResult] = explainPod({ ...cache, nominations }, podWithCpu('2')).nodes
    expect(nodeResult).toMatchObject({ fits: false, rejectionWithNominatedPods: { reasons: ['Insufficient cpu'] } })
    expect(nodeResult?.filter['NodeResourcesFit']).toBe('passed')
  })
  test('reports nodes skipped by sampling and nodes excluded by PreFilter', () => {
    const many = makeSchedulerCache(Array.from({ length: 200 }, (_, i) => nodeWithCpu(`n${i}`, '4')))
    expect(explainPod(many).nodes.filter(({ passedOver }) => passedOver)).toHaveLength(100)
    const names = (values: string[]) => ({ matchFields: [{ key: 'metadata.name', operator: 'In', values }] })
    const required = (...nodeSelectorTerms: object[]) =>
      podWithCpu('1', {
        affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
      })
    const narrowed = explainPod(
      makeSchedulerCache([nodeWithCpu('a', '4'), nodeWithCpu('b', '4')]),
      required(names(['b'])),
    )
    expect(narrowed.nodes.map(({ fits }) => fits)).toEqual([false, true])
    const conflicting = { matchFields: [...names(['a']).matchFields, ...names(['b']).matchFields] }
    const rejected = explainPod(makeSchedulerCache([nodeWithCpu('a', '4')]), required(conflicting))
    expect(rejected.preFilter).toEqual({
      NodeAffinity: { code: 'UnschedulableAndUnresolvable', reasons: ['pod affinity terms conflict'] },
    })
    expect(rejected.nodes[0]?.fits).toBe(false)
  })
  test('reports a plugin error', () => {
    const term = { matchExpressions: [{ key: 'gen', operator: 'Gt', values: ['-1'] }] }
    const preferred = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference: term }] }
    const invalidPod = podWithCpu('1', { affinity: { nodeAffinity: preferred } })
    expect(explainPod(makeSchedulerCache([nodeWithCpu('a', '4'), nodeWithCpu('b', '4')]), invalidPod).message).toMatch(
      /^NodeAffinity: /,
    )
  })
})

test('converts an explanation to kube-scheduler-simulator annotations', () => {
  const explanation = explainPod(makeSchedulerCache([nodeWithCpu('a', '4'), nodeWithCpu('b', '8'), tainted]))
  const annotations = toSchedulerSimulatorAnnotations(explanation, 'b')
  const parseAnnotation = (name: string) =>
    JSON.parse(annotations[`kube-scheduler-simulator.sigs.k8s.io/${name}`] as string)
  expect(annotations['kube-scheduler-simulator.sigs.k8s.io/selected-node']).toBe('b')
  expect(parseAnnotation('filter-result').c).toEqual({
    NodeUnschedulable: 'passed',
    NodeName: 'passed',
    TaintToleration: 'node(s) had untolerated taint {gpu: }',
  })
  expect(parseAnnotation('score-result').a.TaintToleration).toBe('0')
  expect(parseAnnotation('finalscore-result').a.TaintToleration).toBe('300')
  expect(parseAnnotation('prefilter-result-status')).toMatchObject({ NodeResourcesFit: 'success', NodePorts: '' })
  const low = makePodWithRequests('low', { spec: { nodeName: 'a', ...podWithCpu('2').spec } } as object)
  const stuck = toSchedulerSimulatorAnnotations(
    explainPod(makeSchedulerCache([nodeWithCpu('a', '4')], [low]), podWithCpu('3', { priority: 5 })),
    undefined,
  )
  expect(stuck['kube-scheduler-simulator.sigs.k8s.io/postfilter-result']).toContain('"a"')
  expect(Object.keys(stuck)).not.toContain('kube-scheduler-simulator.sigs.k8s.io/selected-node')
})
