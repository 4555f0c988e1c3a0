import { describe, expect, test } from 'vitest'
import { type AnyActorLogic, createMachine } from 'xstate'
import { defineController } from '#runtime/cluster/controller-runtime/define-controller'
import { fromClient } from '#runtime/cluster/controller-runtime/from-client'
import { fromWatch } from '#runtime/cluster/controller-runtime/from-watch'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { deployed } from '../fixtures.ts'

const report = (body: ScenarioBody): string =>
  formatDiagnostics(runScenario(scenario('test', {}, body), { cluster: deployed.fork(), lookAhead: 0 }))

const invoking =
  (src: AnyActorLogic, input?: object): ScenarioBody =>
  (t) => {
    t.cluster.spawn(createMachine({ id: 'agent', invoke: { src, input } }))
    t.run('2s')
    t.assert(t.exists('deployment/web'))
  }

describe('a field selector', () => {
  test.each([
    ['pods', 'status.phase=pending', 'Write Pending'],
    ['pods', 'status.phase!=CrashLoopBackOff', 'Write one of Pending, Running'],
    ['pods', 'status.phase=Failed,status.phase=Pending', 'cannot be both'],
    ['events', 'type=warning', 'Write Warning'],
    ['events', 'involvedObject.kind=pod', 'such as Pod'],
  ])('of %s with %s is refused', (resource, fieldSelector, message) => {
    expect(() => deployed.exists(resource, { fieldSelector })).toThrow(message)
  })

  test('with an impossible value is refused by fromWatch, and gives kubectl a warning', () => {
    expect(() => report(invoking(fromWatch('pods'), { fieldSelector: 'status.phase=pending' }))).toThrow(
      'Write Pending',
    )
    for (const verb of ['get', 'delete'])
      expect(
        report((t) => t.assert(!t.kubectl(`${verb} pods --field-selector status.phase=running`).includes('web'))),
      ).toContain('Write Running')
  })

  test.each([
    ['spec.nodeName=node1', /Node\/node1 never existed.*Did you mean Node\/node-1/],
    ['metadata.namespace=defualt', /Namespace\/defualt never existed/],
    ['spec.nodeName=node-1,status.phase=Failed', /^$/],
    ['spec.nodeName=', /^$/],
    ['status.phase!=Running,status.phase!=Pending', /^$/],
  ])('%s must name only what exists', (fieldSelector, expected) => {
    expect(report((t) => t.assert(!t.exists('pods', { fieldSelector })))).toMatch(expected)
    expect(report((t) => t.assert.equal(t.pods({ fieldSelector }).length, 0))).toMatch(expected)
  })
})

describe.each<[string, (fieldSelector: string) => ScenarioBody]>([
  ['kubectl', (selector) => (t) => t.assert.equal(t.kubectl(`get pods -o name --field-selector ${selector}`), '')],
  ['fromWatch', (fieldSelector) => invoking(fromWatch('pods'), { fieldSelector })],
  ['client.list', (fieldSelector) => invoking(fromClient((client) => client.list('pods', { fieldSelector })))],
])('the node in a field selector of %s', (_, select) => {
  test.each(['nod-1', 'node1'])('%s is a misspelling', (node) => {
    expect(report(select(`spec.nodeName=${node}`))).toContain(`Node/${node} never existed. Did you mean Node/node-1?`)
  })

  test.each(['node-1,status.phase=Failed', 'node-2', 'gpu-a'])('%s may be meant', (node) => {
    expect(report(select(`spec.nodeName=${node}`))).toBe('')
  })

  test('may have been deleted', () => {
    const body: ScenarioBody = (t) => {
      t.apply({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'node1' } })
      t.kubectl('delete node node1')
      select('spec.nodeName=node1')(t)
    }
    expect(report(body)).toBe('')
  })
})

describe("a label selector in the user's code", () => {
  const WARNING = 'Did you mean "app=web"? [unmatched-name]'

  test.each(['app=wbe', 'app=Web', 'apps=web', 'ap=web'])('%s is a misspelling', (labelSelector) => {
    expect(report(invoking(fromWatch('pods'), { labelSelector }))).toContain(WARNING)
  })

  test.each(['app=web', 'app=api', 'app=web2', 'app=web-canary', 'app=web,canary', 'pp=web', 'ap=api', 'app=we'])(
    '%s may be meant',
    (labelSelector) => {
      expect(report(invoking(fromWatch('pods'), { labelSelector }))).toBe('')
    },
  )

  test.each(['app=wbe', 'ap=web'])('%s is noticed in fromClient', (labelSelector) => {
    const list = fromClient((client) => client.list('pods', { labelSelector }))
    expect(report(invoking(list))).toContain(WARNING)
  })

  test('is checked in a controller', () => {
    const controller = defineController({
      name: 'counter',
      for: 'deployments',
      reconcile: (_, { client }) => void client.list('pods', { labelSelector: 'app=wbe' }),
    })
    const tested = scenario('test', { nodes: 0, controllers: [controller] }, (t) => {
      t.kubectl('create deployment web --image=nginx')
      t.eventually('there is a pod', (c) => c.exists('pods'), { stableFor: '2s' })
    })
    expect(formatDiagnostics(runScenario(tested))).toContain(WARNING)
  })
})
