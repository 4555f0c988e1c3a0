/** A file whose tests pass prints each unmodelled assumption once, and no others. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { scenario } from 'kube-orrery'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { createMachine } from 'xstate'
import { mergeSimulatorAssumptions } from '#api/assumptions/assumption'
import { testCommand } from '#cli/commands/test'
import { TestNoteSelector } from '#cli/output/assumptions'
import { testModel } from '#cli/public-api/vitest/index'
import { assertScenario } from '#cli/public-api/vitest/scenario-test'
import { createCluster } from '#runtime/cluster/create'
import { toSimulatorAssumption } from '#runtime/cluster-state/queries/assumptions'
import { createWarning } from '#runtime/testing/engine/verdict'
import { executeScenario, type ScenarioBody } from '#runtime/testing/scenario/scenario'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { useHelm, writeChartOf } from '#test/support/helm'
import { ADVICE } from '#test/support/warning-text'

const POD = `
apiVersion: v1
kind: Pod
metadata: { name: app }
spec:
  securityContext: { runAsNonRoot: true }
  containers: [{ name: app, image: example.com/app, readinessProbe: { httpGet: { port: 80, path: /ready } } }]`
const POLICY = '{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: a}, spec: {podSelector: {}}}'
const NOTICE =
  'The simulator does not run your images or other software, so it assumed how they behave. To list these assumptions,'
const IN_FULL = /Assumptions \(2\).*example.com\/app.*runAsNonRoot/s
const AFTER_FAILURE = /Assumptions \(2\).*runAsNonRoot.*\n {2}assumed: [^\n]* that example.com\/app is healthy/s
const directory = createTempDirectory()

function captureWarnings(): string[] {
  const texts: string[] = []
  const warn = vi.spyOn(process.stderr, 'write').mockImplementation((text) => texts.push(String(text)) > 0)
  vi.stubEnv('ORRERY_RESULTS_DIR', directory)
  onTestFinished(() => {
    warn.mockRestore()
    vi.unstubAllEnvs()
  })
  return texts
}

function runScenario(file: string, check: ScenarioBody = ({ waitForReady }) => void waitForReady({ stableFor: 0 })) {
  const body: ScenarioBody = (context) => {
    context.apply(POD)
    context.run('20s')
    check(context)
  }
  return assertScenario({ name: 'x', file, options: { nodes: 1, cni: 'flannel' }, body }, { lookAhead: '1m' })
}

function startPod() {
  const cluster = createCluster({ nodes: 1, cni: 'flannel' })
  cluster.apply(POD)
  cluster.run('20s')
  return cluster
}

test('a scenario that passes prints nothing about its images, or about the timers that it has left', async () => {
  const warnings = captureWarnings()
  await runScenario('a.ts', ({ kubectl, always }) => {
    kubectl('create cronjob report --image=busybox --schedule="0 0 1 6 *" -- true')
    always('it exists', (c) => c.exists('cronjob', 'report'))
  })
  expect(warnings).toEqual([])
})

test('unmodelled behaviour is listed once for each file', async () => {
  const warnings = captureWarnings()
  for (const file of ['c.ts', 'c.ts', 'd.ts'])
    await runScenario(file, ({ apply, waitForReady }) => {
      apply(POLICY)
      waitForReady({ stableFor: 0 })
    })
  expect(warnings.filter((text) => /Assumptions \(1\).*NetworkPolicy/s.test(text))).toHaveLength(2)
})

test.for([
  ['', true],
  ['1', false],
] as const)('with ORRERY_VERBOSE=%s, the assumptions of a pass take one line: %s', async ([value, isOneLine]) => {
  vi.stubEnv('ORRERY_VERBOSE', value)
  onTestFinished(() => void vi.unstubAllEnvs())
  const warnings = captureWarnings()
  await runScenario(`verbose-${value}.ts`, ({ apply, waitForReady }) => {
    apply(POLICY)
    waitForReady({ stableFor: 0 })
  })
  expect(warnings.map((text) => /^verbose-1?\.ts > x\n.*\n$/.test(text))).toEqual([isOneLine])
})

test.each<[string, ScenarioBody]>([
  ['FAIL', ({ always }) => void always('unready', (c) => !c.pod('app').ready)],
  ['INCONCLUSIVE', () => undefined],
])('a scenario with the verdict %s lists them after it', async (verdict, check) => {
  const warnings = captureWarnings()
  const message = await runScenario('a.ts', check).catch((error) => stripVTControlCharacters(error.message))
  const expected = verdict === 'FAIL' ? AFTER_FAILURE : IN_FULL
  expect(message).toMatch(new RegExp(`^${verdict} .*${expected.source}`, 's'))
  expect(warnings).toEqual([])
})

test('a path of a model that fails lists what an earlier path has left out', async () => {
  const warnings = captureWarnings()
  const cases: (() => Promise<unknown>)[] = []
  testModel({
    test: ((...args: unknown[]) => {
      const body = args.find((arg) => typeof arg === 'function')
      cases.push(async () => body?.({}))
    }) as never,
    machine: createMachine({ initial: 'up', states: { up: { on: { a: 'good', b: 'bad' } }, good: {}, bad: {} } }),
    setup: startPod,
    events: { a: (c) => void c.kubectl('label pod app a=a'), b: (c) => void c.kubectl('label pod app b=b') },
    states: { up: (c) => c.pod('app').ready, good: (c) => c.pod('app').ready, bad: (c) => !c.pod('app').ready },
  })
  await cases[0]?.()
  await expect(cases[1]?.()).rejects.toThrow(AFTER_FAILURE)
  expect(warnings).toEqual([])
})

test('a plain cluster lists them only when a matcher fails', () => {
  const warnings = captureWarnings()
  const cluster = startPod()
  expect(cluster).toHaveEvent('Started')
  expect(() => expect(cluster).toHaveEvent('Killing')).toThrow(new RegExp(`Killing.*${AFTER_FAILURE.source}`, 's'))
  expect(warnings).toEqual([])
})

test('orrery test prints one line, and lists them with --verbose', async () => {
  const file = join(directory, 'two.test.ts')
  writeFileSync(
    file,
    `import { scenario } from 'kube-orrery'
    const body = (s) => { s.apply(${JSON.stringify(POD)}); s.waitForReady({ stableFor: 0 }) }
    export const one = scenario('one', { nodes: 1, cni: 'flannel' }, body)
    export const two = scenario('two', { nodes: 1, cni: 'flannel' }, body)`,
  )
  const run = (...flags: string[]) =>
    runCliCommand(testCommand() as never, file, '--seeds=1', '--faults=none', '--workers=0', ...flags)
  const { out } = await run()
  expect(out.match(/PASS/g)).toHaveLength(2)
  expect(out.match(/.*assum.*/gi)).toEqual([`${NOTICE} add --verbose`])
  expect((await run('--verbose')).out).toMatch(IN_FULL)
})

test('orrery test prints a failure first, and with --report has one line to inspect it', async () => {
  captureWarnings()
  const file = join(directory, 'fails.test.ts')
  writeFileSync(
    file,
    `import { scenario } from 'kube-orrery'
    export default scenario('fails', { nodes: 1, cni: 'flannel' }, (s) => {
      s.apply(${JSON.stringify(POD)})
      s.run('20s')
      s.assert(s.cluster.pod('ap').ready)
    })`,
  )
  const flags = ['--seeds=1', '--faults=none', '--workers=0', `--report=${file}.html`]
  const { out } = await runCliCommand(testCommand() as never, file, ...flags)
  expect(out).toMatch(new RegExp(`^FAIL .*Did you mean.*${AFTER_FAILURE.source}`, 's'))
  expect(out.match(/Inspect: \S+/g)).toEqual([`Inspect: ${file}.html`])
})

test('orrery test prints what was not checked after the failure, and before the assumptions', async () => {
  captureWarnings()
  const file = join(directory, 'unchecked.test.ts')
  writeFileSync(
    file,
    `import { scenario } from 'kube-orrery'
export default scenario('fails', { nodes: 1, cni: 'flannel' }, (s) => {
  s.apply(${JSON.stringify(POD)})
  s.run('20s')
  s.always('no restarts', (c) => c.pod('ap').restarts === 0)
  s.eventually('it is not ready', (c) => !c.pod('app').ready, { within: '1s' })
})`,
  )
  const { out } = await runCliCommand(testCommand() as never, file, '--seeds=1', '--faults=none', '--workers=0')
  expect(out).toMatch(/^FAIL .*\nNOT CHECKED +Pod\/default\/ap never existed.*\nAssumptions \(2\)/s)
})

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
  const verdict = executeScenario(scenario('test', { nodes: 1 }, body))
  expect(verdict.status).toBe('passed')
  return new TestNoteSelector().select(verdict, { file: 'a.test.ts' }).assumptions.map(({ feature }) => feature)
}

describe('a missing controller is printed only if something has needed it', () => {
  test.each<[string, string[], (context: Parameters<ScenarioBody>[0]) => unknown]>([
    [
      'a condition on a list',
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
      (t) => t.runUntil((c) => !c.get('ingresses', 'web')?.status?.loadBalancer?.ingress),
    ],
    [
      'a condition on the address of a Service',
      ['load-balancer'],
      (t) => t.runUntil((c) => !c.get('services', 'web')?.status?.loadBalancer?.ingress),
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
  const warning = createWarning({
    ...ADVICE,
    id: 'written-object:Secret/default/tls',
    property: 'written',
    message: 'missing',
  })
  const passed = { ok: true, assumptions: [tls, other], warnings: [warning] }
  const notes = { assumptions: [other], warnings: [warning] }

  test('is printed once for the passing tests of a file, and not both as a warning and as an assumption', () => {
    const selector = new TestNoteSelector()
    expect(selector.select(passed, { file: 'a' })).toEqual(notes)
    expect(selector.select(passed, { file: 'a' })).toEqual({ assumptions: [], warnings: [] })
    expect(selector.select({ ...passed, warnings: [] }, { file: 'a' })).toEqual({ assumptions: [], warnings: [] })
    const changed = { ...warning, message: 'still missing' }
    expect(selector.select({ ...passed, warnings: [changed] }, { file: 'a' }).warnings).toEqual([changed])
    expect(selector.select(passed, { file: 'b' })).toEqual(notes)
  })

  test('about the code of a test is printed for each test, but once for the paths of an operator', () => {
    const unseen = createWarning({ ...ADVICE, id: 'unseen-step:restart', message: 'restart does nothing' })
    const verdict = { ok: true, assumptions: [], warnings: [unseen] }
    const selector = new TestNoteSelector()
    const select = (operatorCommand?: string) => selector.select(verdict, { file: 'a', operatorCommand }).warnings
    expect([select(), select(), select('manager'), select('manager')]).toEqual([[unseen], [unseen], [unseen], []])
  })

  test('is repeated for a test that fails, with a missing controller that may be the cause', () => {
    const selector = new TestNoteSelector()
    selector.select(passed, { file: 'a' })
    const ingress = toSimulatorAssumption({ feature: 'ingress', object: 'Ingress/default/web', field: 'spec' })
    const failed = { ...passed, ok: false, assumptions: [tls, other, ingress] }
    expect(selector.select(failed, { file: 'a' })).toEqual({ ...notes, assumptions: [other, ingress] })
  })
})
