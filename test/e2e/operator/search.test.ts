/** Searches a real process, on the test's own thread. The flags are tested in test/e2e/cli. */

import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { replayCommand } from '#cli/commands/replay'
import { operatorTest } from '#cli/public-api/vitest/index'
import { assertOperator } from '#cli/public-api/vitest/operator-test'
import { listLifecycleScenarios } from '#cli/testing/operator/manifests'
import { type OperatorOptions, parseOperatorSettings } from '#cli/testing/operator/options'
import { createScenarioSetup, ScenarioRunner } from '#cli/testing/runs/run-scenario'
import type { LoadedScenario } from '#cli/testing/test-files/load'
import { listPathScenarios } from '#cli/testing/test-files/model-scenarios'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { type Scenario, scenario } from '#runtime/testing/scenario/scenario'
import { runSearch, type SearchVerdict } from '#runtime/testing/search/search'
import type { FaultCoverage } from '#runtime/testing/search/systematic/coverage'
import type { ExploreFaultsOptions } from '#runtime/testing/search/systematic/explore-faults'
import { runCliCommand } from '#test/support/cli'
import { IS_SOAK, soakRows } from '#test/support/soak'
import { CRD, createAccount, getCommand, WEBHOOK, WIDGET } from './fixtures.ts'

const reader = createCluster({ apiOnly: true })
reader.apply(CRD)
const read = (...objects: readonly object[]) => ({ manifests: reader.read(objects as never) })
const readWidget = (cluster: Cluster) =>
  cluster.get('widgets', 'a') as { status?: { phase: string; outputs: string[] }; spec?: { port: string } } | undefined
const isReady = (cluster: Cluster): boolean => readWidget(cluster)?.status?.phase === 'Ready'

const [creation, deletion, recreation] = listLifecycleScenarios(read(CRD, WIDGET)) as [
  LoadedScenario,
  LoadedScenario,
  LoadedScenario,
]

const provisioning = scenario('a Widget gets ready', { nodes: 0 }, ({ apply, runUntil }) => {
  apply([CRD, WIDGET] as never)
  runUntil(isReady)
})

function search(
  test: Scenario & Partial<LoadedScenario>,
  operatorCommand: string,
  options: ExploreFaultsOptions = { faults: ['crash'] },
  settings: Omit<OperatorOptions, 'command'> = {},
) {
  const loaded = { file: '', ...test, operatorCommand }
  const operator = parseOperatorSettings({ requeueTime: '700ms', ...settings })
  const runner = new ScenarioRunner(loaded, createScenarioSetup(loaded, {}, { kind: 'systematic', options, operator }))
  return runner.withStrategy((strategy) => runSearch(strategy)) as SearchVerdict<FaultCoverage>
}

function expectPass(verdict: SearchVerdict<FaultCoverage>, singles: number): void {
  expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')
  expect(verdict.coverage.singles).toEqual({ run: singles, total: singles })
}

/** For an operator that acts on its own timers, which a busy machine delays. */
const PATIENT = { requeueTime: '4s' } as const

describe('a search', { timeout: 600_000 }, () => {
  // The test of a failed operatorTest finds the same bug with a shorter script.
  test.runIf(IS_SOAK)('finds a crash bug from manifests alone, and shows the state, the log and the recurrence', () => {
    const { failures, coverage } = search(recreation, getCommand('bug'))
    expect(coverage.writes).toEqual({ operator: 6 })
    expect(failures).toMatchObject([
      {
        object: 'ConfigMap/default/a',
        faults: [{ kind: 'crash-client', verb: 'create', resource: 'secrets' }],
        recurrence: { failed: 3, repeats: 3 },
      },
    ])
    expect(failures[0]?.details.join('\n')).toMatch(/missing ConfigMap.*reconciling a.*killed.*reconciling a/s)
  })

  test('finds what a deletion leaves behind, which a recreated resource would adopt', () => {
    expect(search(deletion, getCommand('leak')).failures).toMatchObject([{ object: 'ConfigMap/default/unowned' }])
  })

  test.runIf(IS_SOAK)('finds a swallowed error in the script that ends after the creation', () => {
    const { failures } = search(creation, getCommand(), { faults: ['fail-request'] })
    expect(failures.map(({ object }) => object)).toEqual(
      expect.arrayContaining(['Secret/default/a', 'ConfigMap/default/a']),
    )
  })

  test('keeps the operator down during a write of the script, unless that needs its webhook', () => {
    const { coverage } = search({ ...deletion, initialManifests: read(CRD, WEBHOOK, WIDGET) }, getCommand('webhook'), {
      faults: ['downtime'],
    })
    expect(coverage.singles).toEqual({ run: 1, total: 1 })
    expect(coverage.skipped).toEqual([expect.stringMatching(/^downtime during create widgets.* webhook$/)])
  })

  test.runIf(IS_SOAK)('passes a correct operator with a finalizer and a webhook under the default faults', () => {
    const script = { ...deletion, options: { nodes: 0 }, initialManifests: read(CRD, WEBHOOK, WIDGET) }
    const verdict = search(script, getCommand('finalizer', 'webhook'), {}, PATIENT)
    expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')
    expect(verdict.coverage.singlesByKind).toMatchObject({ 'fail-request': { run: 5 }, downtime: { run: 1 } })
  })

  test.runIf(IS_SOAK)('fails the retries of an operator that has been busy for long', () => {
    const { failures } = search(creation, getCommand('long-work'), { faults: ['fail-request'] })
    expect(failures).toMatchObject([{ object: 'ConfigMap/default/a' }])
  })

  test.runIf(IS_SOAK)('names the limit in real time if the operator stays busy after a fault', () => {
    const { failures } = search(
      creation,
      getCommand('spin'),
      { faults: ['crash'], budget: 1 },
      { operatorTimeout: '10s', quietTime: '500ms' },
    )
    expect(failures[0]?.details.join()).toContain('raise --operator-timeout')
  })

  test.runIf(IS_SOAK).each([[[]], [['long-requeue']]])(
    'does not take noise for the work of a restart, with %j',
    (more) => {
      const verdict = search(provisioning, getCommand('noise', ...more), { faults: ['crash'], budget: 1 })
      expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')
    },
  )

  test('learns which fields are random, and starts the operator after the CRDs of the body', () => {
    const verdict = search(provisioning, getCommand('random'))
    expectPass(verdict, 3)
    expect(verdict.coverage.varying).toEqual(['Secret/default/a data.password'])
  })

  test.runIf(IS_SOAK)('starts the operator after the CRDs that a command line applies', () => {
    const applying = scenario('applies by command line', { nodes: 0 }, ({ kubectl, runUntil }) => {
      for (const stdin of [CRD, WIDGET]) kubectl('apply -f -', { stdin: stdin as never })
      runUntil(isReady)
    })
    expect(search(applying, getCommand(), { faults: ['crash'], budget: 1 }).status).toBe('passed')
  })

  test('waits for a requeue and a retry in real time', () => {
    expectPass(search(provisioning, getCommand('requeue'), { faults: ['lose-response'] }, PATIENT), 3)
  })

  test.runIf(IS_SOAK)('finds harm that a late retry does after the conditions hold', () => {
    const { failures } = search(provisioning, getCommand('late-harm'), { faults: ['lose-response'] }, PATIENT)
    expect(failures).toMatchObject([{ object: 'ConfigMap/default/late' }])
    expect(failures[0]?.details.join('\n')).toMatch(
      /patch Widget.*<- the fault starts\n.*create ConfigMap.*late.*<- differs/,
    )
  })

  test.each(['leader', 'configmap-leader'])('ignores renewals, and releases the lock of a killed %s', (behaviour) => {
    expectPass(search(provisioning, getCommand(behaviour), { faults: ['crash'] }, PATIENT), 3)
  })

  test('shows the log around a stale restart, not around the earlier freeze', () => {
    const { failures } = search(provisioning, getCommand('restart-harm', 'informer'), {
      faults: ['stale-restart'],
      budget: 1,
    })
    expect(failures[0]?.details.join('\n')).toMatch(
      /reconciling a.*\s(\S+) +--- the fault starts ---\s+\1 +--- killed/s,
    )
  })

  test('serves a watch over WebSocket, and ends it with a fault', () => {
    const command = getCommand('websocket', 'exit-after-watch')
    const verdict = search(provisioning, command, { faults: ['missed-event'], budget: 1 })
    expect(verdict.failures).toEqual([])
    expect(verdict.warnings).toContainEqual(
      expect.objectContaining({ message: expect.stringContaining('exited with code 4') }),
    )
  })

  test.runIf(IS_SOAK)('a stale restart leaves a list current that fills no informer', () => {
    const verdict = search(provisioning, getCommand('restart-harm'), { faults: ['stale-restart'], budget: 1 })
    expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')
  })

  // The operator with the WebSocket exits too.
  test.runIf(IS_SOAK)('restarts an operator that exits after a fault, with a warning', () => {
    const verdict = search(provisioning, getCommand('exit-on-error'), { faults: ['lose-response'] }, PATIENT)
    expectPass(verdict, 3)
    expect(verdict.warnings).toMatchObject([{ message: expect.stringContaining('exited with code 1') }])
  })

  test('calls the webhooks of the manifests on the operator', () => {
    const defaulting = scenario('defaults', { nodes: 0 }, ({ cluster, runUntil }) => {
      expect(readWidget(cluster)?.spec?.port).toMatch(/^\d+$/)
      runUntil(isReady)
    })
    const script = { ...defaulting, initialManifests: read(CRD, WEBHOOK, WIDGET) }
    const verdict = search(script, getCommand('webhook'), { faults: ['crash'], budget: 1 })
    expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')
    expect(verdict.coverage.singles).toEqual({ run: 1, total: 3 })
  })

  test('is inconclusive if the ServiceAccount lacks a permission', () => {
    const check = (...resources: string[]) =>
      search(
        { ...provisioning, initialManifests: read(...createAccount(resources)) },
        getCommand(),
        { faults: ['crash'], budget: 1 },
        { serviceAccount: 'widgets' },
      )
    expect(check('widgets', 'secrets', 'configmaps').status).toBe('passed')
    expect(check('widgets', 'secrets').inconclusive).toMatchObject([
      { property: 'the operator may POST /api/v1/namespaces/default/configmaps' },
    ])
  })

  const searchWithExecs = (execs: readonly string[], outputs: readonly unknown[]) => {
    const executing = scenario('execs', { nodes: 1 }, ({ cluster, apply, runUntil }) => {
      const spec = { containers: [{ name: 'web', image: 'nginx' }] }
      apply([CRD, { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web' }, spec }] as never)
      runUntil((c) => c.pod('web').ready)
      apply({ ...WIDGET, spec: { execs } } as never)
      runUntil(isReady)
      expect(readWidget(cluster)?.status?.outputs).toEqual(outputs)
    })
    return search(executing, getCommand(), { faults: ['crash'], budget: 1 })
  }

  test('lets the operator run a command in a pod', () => {
    const execs = ['web/exec?command=echo&command=hello', 'absent/exec?command=true']
    const verdict = searchWithExecs(execs, ['hello\n', expect.stringContaining('404')])
    expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')
  })

  test('is inconclusive if the operator needs a stream to a pod', () => {
    const verdict = searchWithExecs(['web/exec?command=cat&stdin=true'], [expect.stringContaining('400')])
    expect(verdict.inconclusive).toMatchObject([{ message: expect.stringContaining('exec with input') }])
  })

  test('runs the paths of a model', () => {
    const [path] = listPathScenarios({
      machine: createMachine({
        id: 'widget',
        initial: 'absent',
        states: { absent: { on: { create: 'ready' } }, ready: {} },
      }),
      setup: () => reader.fork(),
      events: { create: (cluster: Cluster) => cluster.apply(WIDGET as never) },
      states: {
        absent: (cluster: Cluster) => !cluster.exists('widgets', 'a'),
        ready: (cluster: Cluster) => cluster.exists('configmaps', 'a'),
      },
    })
    expect(search(path as Scenario, getCommand('bug')).failures).toMatchObject([{ faults: [{ resource: 'secrets' }] }])
  })

  test('reports a broken reference of a model', async () => {
    const paths = listPathScenarios({
      machine: createMachine({ initial: 'absent', states: { absent: { on: { create: 'ready' } }, ready: {} } }),
      setup: () => reader.fork(),
      events: {
        create(cluster: Cluster) {
          cluster.apply(WIDGET as never)
          cluster.kubectl('create ingress shop --rule=shop.example.com/=web:80')
        },
      },
      states: { absent: (cluster: Cluster) => !cluster.exists('widgets', 'a'), ready: isReady },
      warnings: { 'broken-reference': 'fail' },
    })
    const operator = parseOperatorSettings({ requeueTime: '700ms' })
    const strategy = { kind: 'systematic', options: { budget: 1 }, operator } as const
    const assertPaths = async () => {
      for (const path of paths) await assertOperator({ file: '', ...path, operatorCommand: getCommand() }, strategy)
    }
    await expect(assertPaths()).rejects.toThrow('makes broken-reference:Ingress/default/shop fail')
  })
})

describe("an operator's timers and clock", { timeout: 600_000 }, () => {
  const RESTARTED = { message: expect.stringContaining('so the test restarted it') }
  const LOST_RESPONSE = { faults: ['lose-response'], budget: 1 } as const
  const DEFAULTS = { requeueTime: undefined }

  test.runIf(IS_SOAK)('restarts drive an operator with a long requeue, and a warning says so', () => {
    const verdict = search(provisioning, getCommand('long-requeue'))
    expectPass(verdict, 4)
    expect(verdict.warnings).toMatchObject([RESTARTED])
    expect(verdict.coverage.reached).toEqual([{ object: 'Widget/default/a', phase: 'Ready', conditions: {} }])
  })

  test('a bug behind a long requeue is found although no condition waits for that work', () => {
    const firstStatus = scenario('a Widget gets a status', { nodes: 0 }, ({ apply, runUntil }) => {
      apply([CRD, WIDGET] as never)
      runUntil((cluster) => readWidget(cluster)?.status !== undefined)
    })
    const { failures } = search(firstStatus, getCommand('long-requeue', 'bug'))
    expect(failures).toMatchObject([{ object: 'ConfigMap/default/a' }])
    // The search has restarted the operator, which does not bring a stored retry forward.
    expect(failures[0]?.details.join()).toContain('more than 0.7s of real time, raise --requeue-time')
    expect(failures[0]?.details.join()).toContain('changes that the operator made only after a restart')
  })

  test.runIf(IS_SOAK)('an operator that changes something at every restart has no final state', () => {
    const verdict = search(provisioning, getCommand('start-harm'))
    expect(verdict.status).toBe('inconclusive')
    expect(formatDiagnostics(verdict)).toMatch(/restarted 5 times.*ConfigMap default\/started-/s)
  })

  test.runIf(IS_SOAK)('reads that change nothing are not work', () => {
    expect(search(provisioning, getCommand('poll', 'bug')).failures).toMatchObject([{ object: 'ConfigMap/default/a' }])
  })

  test.runIf(IS_SOAK)('a slow retry passes', () => {
    const verdict = search(provisioning, getCommand('slow-retry'), LOST_RESPONSE, DEFAULTS)
    expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')
  })

  test.runIf(IS_SOAK)('a retry that does not come is inconclusive, unless the user has said how late it may be', () => {
    const { inconclusive } = search(provisioning, getCommand('no-retry'), LOST_RESPONSE, DEFAULTS)
    expect(inconclusive).toMatchObject([{ property: 'the operator retries a failed request' }])
    const { failures } = search(provisioning, getCommand('no-retry'), LOST_RESPONSE)
    expect(failures[0]?.details.join()).toContain('more than 0.7s of real time')
  })

  test.runIf(IS_SOAK)('a slow retry is awaited if a restart does not bring it forward', () => {
    const verdict = search(provisioning, getCommand('stored-delay'), { faults: ['fail-request'] }, DEFAULTS)
    expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')
  })

  test.runIf(IS_SOAK)('late work after a restart is not taken for a retry', () => {
    const { inconclusive } = search(provisioning, getCommand('no-retry', 'late-start'), LOST_RESPONSE, DEFAULTS)
    expect(inconclusive).toMatchObject([{ property: 'the operator retries a failed request' }])
  })

  test('a new object is new by the clock of the operator, however much simulated time has passed', () => {
    const verdict = search(recreation, getCommand('check-age'), { faults: ['crash'], budget: 1 })
    expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')
    expect(verdict.warnings).toMatchObject([{ property: 'untried faults' }])
  })
})

test.runIf(IS_SOAK)(
  'a second definition of a custom resource is applied as a change',
  () => {
    const change = listLifecycleScenarios(read(CRD, WIDGET, { ...WIDGET, spec: { size: 'large' } })).at(-1)
    expect(change?.name).toBe('create and change Widget/default/a')
    expect(search(change as LoadedScenario, getCommand()).failures).toMatchObject([{ object: 'ConfigMap/default/a' }])
  },
  600_000,
)

describe('an operator that cannot be tested', () => {
  test.each([
    ['./no-such-operator', /exited with code 127 before it sent a request.*was not found.*no-such-operator/s],
    ['echo bad flag >&2; exit 3', /exited with code 3.*end of the operator's log:\n.*bad flag$/s],
    ['echo waiting; sleep 100', /sent no request within 10s.*KUBECONFIG.*waiting$/s],
    // The case of --operator-timeout has this operator.
    ...soakRows<[string, RegExp]>([getCommand('loop'), /did not become idle within 10s/]),
  ])('%s', (command, message) => {
    expect(() => search(provisioning, command, {}, { operatorTimeout: '10s', quietTime: '5s' })).toThrow(message)
  })

  test('settings from a recording or a queue that are invalid', () => {
    const loaded = { file: '', ...provisioning, operatorCommand: 'true' }
    const operator = { ...parseOperatorSettings({}), webhookPort: '1 --flag' as never }
    const setup = createScenarioSetup(loaded, {}, { kind: 'systematic', options: {}, operator })
    expect(() => new ScenarioRunner(loaded, setup).withStrategy(() => undefined)).toThrow('webhookPort')
  })

  test('a misspelled ServiceAccount', () => {
    expect(() => search(provisioning, getCommand(), {}, { serviceAccount: 'default/defualt' })).toThrow(
      'did you mean default/default?',
    )
  })
})

test('a failed operatorTest shows the fault and the log, and saves a report and a recording', async () => {
  const loaded = { ...creation, operatorCommand: getCommand('bug') }
  const operator = parseOperatorSettings({ requeueTime: '200ms' })
  const options = { faults: ['crash'] } as const
  const message = await assertOperator(loaded, { kind: 'systematic', options, operator }).then(String, String)
  expect(message).toMatch(/FAIL.*missing ConfigMap.*killed.*3 of 3 repeats of\s+crash the client/s)
  const [, recording = '', report = ''] = /orrery replay (\S+) --operator .*\n +Inspect: (.*)/.exec(message) ?? []
  expect(readFileSync(report, 'utf8')).toContain('<html')
  const replay = (command: string) => runCliCommand(replayCommand(), recording, '--operator', command)
  expect((await replay(getCommand('bug'))).out).toContain('missing ConfigMap')
  expect((await replay(getCommand())).out).toContain('PASS')
}, 600_000)

operatorTest({ command: getCommand(), scenario: provisioning, faults: ['crash'], requeueTime: '200ms' })
