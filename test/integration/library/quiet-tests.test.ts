/** What the passing tests of a file print. */
import { type ScenarioBody, scenario } from 'kube-orrery'
import { runScenario } from 'kube-orrery/testing'
import { describe, expect, test } from 'vitest'
import { TestNoteSelector } from '#cli/output/assumptions'
import { mergeSimulatorAssumptions, toSimulatorAssumption } from '#cluster-core/queries/assumptions'
import { createTempDirectory } from '#test/support/cli'
import { useHelm, writeChartOf } from '#test/support/helm'
import { createWarning } from '#testing/engine/verdict'

const directory = createTempDirectory()
const createService = (name: string, type: string) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { type, ports: [{ port: 80 }] },
})
const OBJECTS = [
  createService('web', 'LoadBalancer'),
  createService('db', 'ClusterIP'),
  {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { name: 'web' },
    spec: { defaultBackend: { service: { name: 'web', port: { number: 80 } } } },
  },
]

function listPrintedFeatures(body: ScenarioBody): string[] {
  const verdict = runScenario(scenario('test', { nodes: 1 }, body))
  expect(verdict.status).toBe('passed')
  return new TestNoteSelector().select(verdict, 'a.test.ts').assumptions.map(({ feature }) => feature)
}

describe('a missing controller is printed only if something has needed it', () => {
  test.each<[string, string[], (context: Parameters<ScenarioBody>[0]) => unknown]>([
    [
      'a condition on the spec',
      [],
      (t) => t.eventually('spec', (c) => c.get('ingresses').every(({ spec }) => spec !== undefined), { stableFor: 0 }),
    ],
    ['a request from inside', [], (t) => t.request('http://web')],
    [
      'a failed wait for another Service',
      [],
      (t) => t.kubectl.attempt('wait service/db --for=jsonpath={.status.loadBalancer.ingress} --timeout=1s'),
    ],
    [
      'a condition on the address of an Ingress',
      ['ingress'],
      (t) => t.runUntil((c) => !c.object('ingresses', 'web')?.status?.loadBalancer?.ingress),
    ],
    [
      'a condition on the addresses of Services',
      ['load-balancer'],
      (t) => t.runUntil((c) => c.get('services').every(({ status }) => !status?.loadBalancer?.ingress)),
    ],
    ['a request from outside', ['load-balancer'], (t) => t.request('http://web', { from: 'outside' })],
    [
      'a failed kubectl wait',
      ['ingress'],
      (t) => t.kubectl.attempt('wait ingress/web --for=jsonpath={.status.loadBalancer.ingress} --timeout=1s'),
    ],
  ])('%s', (_, features, act) => {
    const printed = listPrintedFeatures((context) => {
      context.apply(OBJECTS)
      act(context)
      context.assert(true)
    })
    expect(printed).toEqual(features)
  })

  test.for([
    [3, ['load-balancer']],
    [4, []],
  ] as const)('the --wait of Helm %i', ([major, features], context) => {
    useHelm(context, major)
    const chart = writeChartOf(directory, OBJECTS)
    const printed = listPrintedFeatures(({ helm, assert }) => {
      helm.attempt(['install', 'app', chart, '--wait', '--timeout=5s'])
      assert(true)
    })
    expect(printed).toEqual(features)
  })

  test('in any run of a test', () => {
    const unneeded = toSimulatorAssumption({ feature: 'ingress', object: 'Ingress/default/web', field: 'spec' })
    const awaited = { ...unneeded, isAwaited: true } as const
    expect(mergeSimulatorAssumptions([unneeded], [awaited], [unneeded])).toEqual([awaited])
  })
})

describe('a note', () => {
  const createWritten = (name: string) =>
    toSimulatorAssumption({
      feature: 'written-object',
      object: 'Deployment/default/web',
      field: 'spec',
      detail: `Secret/default/${name} with the key a`,
    })
  const [tls, other] = [createWritten('tls'), createWritten('tls-2')]
  const warning = createWarning({ id: 'written-object:Secret/default/tls', property: 'written', message: 'missing' })
  const passed = { ok: true, assumptions: [tls, other], warnings: [warning] }
  const notes = { assumptions: [other], warnings: [warning] }

  test('is printed once for the passing tests of a file, and not both as a warning and as an assumption', () => {
    const selector = new TestNoteSelector()
    expect(selector.select(passed, 'a')).toEqual(notes)
    expect(selector.select(passed, 'a')).toEqual({ assumptions: [], warnings: [] })
    expect(selector.select({ ...passed, warnings: [] }, 'a')).toEqual({ assumptions: [], warnings: [] })
    const changed = { ...warning, message: 'still missing' }
    expect(selector.select({ ...passed, warnings: [changed] }, 'a').warnings).toEqual([changed])
    expect(selector.select(passed, 'b')).toEqual(notes)
  })

  test('is repeated for a test that fails, with a missing controller that may be the cause', () => {
    const selector = new TestNoteSelector()
    selector.select(passed, 'a')
    const ingress = toSimulatorAssumption({ feature: 'ingress', object: 'Ingress/default/web', field: 'spec' })
    const failed = { ...passed, ok: false, assumptions: [tls, other, ingress] }
    expect(selector.select(failed, 'a')).toEqual({ ...notes, assumptions: [other, ingress] })
  })
})
