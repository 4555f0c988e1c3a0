import nodeAssert from 'node:assert/strict'
import { describe, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { ClusterPredicate } from '#runtime/testing/engine/evaluation/condition'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runModel } from '#runtime/testing/model/run-model'
import { runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { listFindings, runOnFork } from '../findings.ts'
import { deployed } from '../fixtures.ts'

const refused = createCluster({ nodes: 0 })
refused.kubectl('create quota pods --hard=pods=0')
refused.kubectl('create deployment api --image=nginx')
refused.kubectl('create deployment idle --image=nginx --replicas=0')
refused.kubectl('create job once --image=busybox')
refused.run('5s')

const isReady = ({ ready }: { readonly ready: boolean }): boolean => ready
const isApiReady: ClusterPredicate = (c) => c.deployment('api').pods.every(isReady)

function report(base: Cluster, condition: ClusterPredicate): string {
  const tested = scenario('test', {}, (t) => t.eventually('x', condition, { stableFor: '20s' }))
  return formatDiagnostics(runScenario(tested, { cluster: base.fork(), lookAhead: 0 }))
}

test.each<[string, ClusterPredicate]>([
  ["cluster.deployment('api').pods", isApiReady],
  ["cluster.deployment('api').activePods", (c) => c.deployment('api').activePods.every(isReady)],
  ["cluster.job('once').pods", (c) => c.job('once').pods.every(isReady)],
  ["cluster.deployment('api').pods", (c) => c.deployment('api').pods.map(isReady).every(Boolean)],
  ['cluster.nodes()', (c) => c.nodes().every(isReady)],
])('an eventually that ends on every() over the empty %s is inconclusive', (list, condition) => {
  expect(report(refused, condition)).toContain(
    `INCONCLUSIVE  The \`eventually\` condition "x" was true while ${list} was empty.`,
  )
})

test("a model's state is void too", async () => {
  const machine = createMachine({ initial: 'up', states: { up: { on: { go: 'up' } } } })
  const verdict = await runModel({
    machine,
    events: { go: () => undefined },
    setup: () => refused.fork(),
    states: { up: isApiReady },
  })
  expect(listFindings(verdict)).toContain('inconclusive: empty-list')
})

test.each<[string, ClusterPredicate]>([
  ['a workload that wants no pod', (c) => c.deployment('idle').pods.every(isReady)],
  ['a list that may be empty', (c) => c.deployment('api').pods.length === 0 || isApiReady(c)],
  ['a mapped list that is only measured', (c) => c.deployment('api').pods.map(isReady).length === 0],
  ['a selection of nodes', (c) => c.nodes({ fieldSelector: 'spec.unschedulable=true' }).every(isReady)],
])('%s is quiet', (_, condition) => expect(report(refused, condition)).toBe(''))

test('a drained node is quiet', () => {
  const drained = deployed.fork()
  drained.kubectl('drain node-1')
  expect(report(drained, (c) => c.node('node-1').pods.every(({ labels }) => labels['app'] !== 'web'))).toBe('')
})

test('a list that is empty only at first is quiet', () => {
  const starting = deployed.fork()
  starting.kubectl('create deployment api --image=nginx')
  expect(starting.deployment('api').pods).toEqual([])
  expect(report(starting, isApiReady)).toBe('')
})

const VOID = ['inconclusive: empty-list']
const WARNED = ['warning: empty-list']
const listPods = (c: Cluster) => c.deployment('api').pods

describe.each<[string, (condition: ClusterPredicate) => ScenarioBody]>([
  ['an eventually', (condition) => (t) => t.eventually('x', condition)],
  ['a runUntil', (condition) => (t) => void t.runUntil(condition)],
  ['an assertion', (condition) => (t) => t.assert(condition(t.cluster))],
  ['node:assert', (condition) => (t) => [t.assert(true), nodeAssert(condition(t.cluster))]],
])('%s about the pods that a quota refuses', (_, check) => {
  test.each<[string, ClusterPredicate, string[]]>([
    ['all are ready', isApiReady, VOID],
    ['all run the image', (c) => listPods(c).every(({ image }) => image === 'nginx'), VOID],
    ['none has restarted', (c) => listPods(c).every((pod) => pod.container('nginx')?.restartCount === 0), VOID],
    ['all answer a command', (c) => listPods(c).every((pod) => c.exec(pod, 'true').exitCode === 0), VOID],
    ['all of a Job have succeeded', (c) => c.job('once').pods.every(({ phase }) => phase === 'Succeeded'), VOID],
    ['none is ready', (c) => listPods(c).every(({ ready }) => !ready), WARNED],
    [
      'none runs the image',
      (c) =>
        listPods(c)
          .map(({ image }) => image)
          .every((image) => image !== 'nginx'),
      WARNED,
    ],
    ['there is none', (c) => listPods(c).length === 0, []],
    ['none is found', (c) => !listPods(c).some(isReady), []],
    ['they are not one ready pod', (c) => !(isApiReady(c) && listPods(c).length === 1), []],
    ['all of a workload without replicas are ready', (c) => c.deployment('idle').pods.every(isReady), []],
  ])('says that %s', (_, condition, findings) => {
    expect(listFindings(runOnFork(refused, check(condition)))).toEqual(findings)
  })
})

test('an empty list still equals an empty array', () => {
  const body: ScenarioBody = (t) => {
    expect(listPods(t.cluster)).toStrictEqual([])
    nodeAssert.deepEqual(listPods(t.cluster), [])
    t.assert.deepEqual(listPods(t.cluster), [])
  }
  expect(listFindings(runOnFork(refused, body))).toEqual([])
})

describe('a list that loses its last pod', () => {
  const isGone: ClusterPredicate = (c) => c.deployment('web').activePods.every(({ name }) => name !== oldPod)
  const oldPod = deployed.deployment('web').pods[0]?.name
  const findAfterLoss = (check: ScenarioBody): string[] => {
    const verdict = runOnFork(deployed, (t) => {
      t.kubectl('create quota pods --hard=pods=0')
      t.faults.inject({ kind: 'delete', object: `pod/${oldPod}`, start: { after: '2s' } })
      check(t)
      t.run('1s')
    })
    return listFindings(verdict)
  }

  test.each<[string, ScenarioBody, string[]]>([
    ['rightly ends a runUntil', (t) => void t.runUntil(isGone), []],
    ['may end an eventually without a window', (t) => t.eventually('x', isGone, { stableFor: 0 }), WARNED],
    ['voids an eventually if it stays empty', (t) => t.eventually('x', isGone), VOID],
    ['voids a later runUntil', (t) => [t.run('3s'), t.runUntil(isGone)], VOID],
  ])('%s', (_, check, findings) => expect(findAfterLoss(check)).toEqual(findings))
})

test('a loop of assertions may meet a moment without pods', () => {
  const verdict = runOnFork(deployed, (t) => {
    t.kubectl('create deployment api --image=nginx')
    for (let i = 0; i < 2; i++) {
      t.assert(listPods(t.cluster).every(({ restarts }) => restarts === 0))
      t.run('5s')
    }
  })
  expect(listFindings(verdict)).toEqual(WARNED)
})
