import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { ClusterPredicate } from '#runtime/testing/engine/evaluation/condition'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runModel } from '#runtime/testing/model/run-model'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'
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
])('an eventually that ends on every() over the empty %s gets a warning', (list, condition) => {
  expect(report(refused, condition)).toContain(`was true while ${list} was empty. [empty-list:x]`)
})

test("a model's state gets the warning too", async () => {
  const machine = createMachine({ initial: 'up', states: { up: { on: { go: 'up' } } } })
  const verdict = await runModel({
    machine,
    events: { go: () => undefined },
    setup: () => refused.fork(),
    states: { up: isApiReady },
  })
  expect(formatDiagnostics(verdict)).toContain('[empty-list:')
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
