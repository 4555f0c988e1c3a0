/**
 * Type-checks and runs the code of the installed cheat sheet. The lines come from the page itself; this file adds only
 * what a fragment needs around it, and the assertions of what its comments claim.
 */

import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runInContext } from 'node:vm'
import { buildSync } from 'esbuild'
import { expect, test } from 'vitest'
import { createBrowserRealm } from '#test/support/browser-realm'
import { parseCodeBlocks } from '#test/support/guides'
import { isHelmInstalled } from '#test/support/helm'
import { installPackage, NATIVE_COMPILER, runCommand } from '#test/support/installed-package'
import { IS_SOAK } from '#test/support/soak'

const { project, packageRoot } = await installPackage()
const folder = join(project, 'sheet')
cpSync(new URL('cheat-sheet', import.meta.url), folder, { recursive: true })
const page = readFileSync(join(packageRoot, 'docs/cheat-sheet.md'), 'utf8')

/** Returns the one item that starts with `start`, so that no assertion is lost when the page changes. */
function findByStart(items: readonly string[], start: string): string {
  const [found, ...others] = items.filter((item) => item.trimStart().startsWith(start))
  if (found === undefined || others.length > 0) throw new Error(`The cheat sheet must have "${start}" exactly once.`)
  return found
}

function lookUp(table: Readonly<Record<string, string>>, key: string): string {
  const value = table[key]
  if (value === undefined) throw new Error(`The cheat sheet has "${key}". Add what is expected of it to this test.`)
  return value
}

const listBlocks = (text: string): string[] =>
  parseCodeBlocks(text).flatMap(({ language, code }) => (language.startsWith('ts') ? [code] : []))
const listSpans = (text: string): string[] => [...text.matchAll(/`([^`\n]+)`/g)].map(([, code = '']) => code)
const getSection = (title: string): string => findByStart(page.split(/^## /m), `${title}\n`)
const getBlock = (title: string, index = 0): string => listBlocks(getSection(title))[index] ?? ''
const getSpan = (title: string, start: string): string => findByStart(listSpans(getSection(title)), start)

/** Replaces each line that starts with a key. In the key's value, `LINE` is the line, and `UNDO` the call in its comment. */
function addEffects(block: string, effects: Readonly<Record<string, string>>): string {
  const lines = block.split('\n')
  for (const [start, effect] of Object.entries(effects)) {
    const line = findByStart(block.split('\n'), start)
    const [code = '', comment = ''] = line.split(' // ')
    const undo = /until (faults\..*?\))/.exec(comment)?.[1] ?? 'UNDO'
    lines[lines.indexOf(line)] = effect.replace('LINE', () => code).replace('UNDO', undo)
  }
  return lines.join('\n')
}

const toScenario = (name: string, options: string, body: string): string => `
scenarioTest('${name}', ${options}, ({ cluster, kubectl, faults, assert, run, runUntil, waitForReady, always, eventually }) => {
${body}
})`

const removeImports = (code: string): string => code.replaceAll(/^import .*\n/gm, '')

const SCENARIO = addEffects(getBlock('A scenario'), {
  'waitForReady()': 'LINE; expect(cluster.now >= 60_000).toBe(true)',
  'eventually(': "LINE; expect(cluster.deployment('web').available).toBe(true)",
  // Times have microseconds, so their difference in milliseconds is not exact.
  "run('30s')": 'const before = cluster.now; LINE; expect(Math.round((cluster.now - before) * 1e3)).toBe(30e6)',
  'requests.stop()': `LINE
    const { sent, succeeded, outages } = requests.last('10s')
    expect(sent >= 49 && succeeded >= 49 && outages.length === 0).toBe(true)
    const total = requests.sent
    run('2s')
    expect(requests.sent).toBe(total)`,
})

const SCENARIO_PROSE = toScenario(
  'the prose about scenarios',
  '{ nodes: 1 }',
  `always('there is no pod', (c) => !c.exists('pod', 'late')).${getSpan('A scenario', 'stop(')}
  kubectl('run late --image=nginx')
  runUntil(${getSpan('A scenario', 'passes(').replace('…', "expect(c.pod('late').ready).toBe(true)")})
  assert(cluster.pod('late').ready)`,
)

const RANDOM_FAULTS = `
scenarioTest('random faults', { nodes: 1 }, ({ run, eventually }) => {
  run('40s')
  eventually('the node is ready', (c) => c.node('node-1').ready)
}, ${getSpan('A scenario', '{ faults')})`

const OTHER_IMAGE_KEYS = listSpans(/Other keys are.*/.exec(page)?.[0] ?? '')
const IMAGE_VALUES = {
  oomAfter: "'1m'",
  failsAfter: "'10s'",
  hangsAfter: "'20s'",
  recoversAfter: "'30s'",
  ignoresTerm: 'true',
  cpuPerRequest: "'5ms'",
}
const OTHER_IMAGE_FIELDS = OTHER_IMAGE_KEYS.map((key) => `${key}: ${lookUp(IMAGE_VALUES, key)}`)

const OPTIONS = toScenario(
  'the cluster and its images',
  getBlock('The cluster and its images'),
  `assert.deepEqual(cluster.nodes().map((node) => node.name), ['node-1', 'node-2', 'node-3', 'node-4', 'node-5'])
  const gpu = cluster.node('node-5')
  assert.deepEqual([gpu.labels.gpu, gpu.object?.status?.capacity?.cpu], ['true', '4'])
  assert.deepEqual(gpu.taints, [{ key: 'gpu', value: 'true', effect: 'NoSchedule' }])
  assert(cluster.actor('etcd/cp-3'))
  assert.equal(cluster.get('ingressclasses').length, 1)
  assert.equal(cluster.get('pvc/data')?.metadata.namespace, 'shop')
  runUntil((c) => c.deployment('web').available)
  run('2s')
  assert.notEqual(cluster.request('http://web/').status, 200)

  cluster.apply('extra/api.yaml')
  kubectl('run broken --image=shop/api:v2 --restart=Never')
  kubectl('run typo --image=shop/typo')
  run('40s')
  assert.equal(cluster.pod('broken').container('broken')?.state?.terminated?.exitCode, 1)
  assert.match(cluster.logs('broken'), /no database/)
  assert.match(cluster.pod('typo').statusText, /ErrImagePull|ImagePullBackOff/)
  assert.equal(cluster.deployment('api').readyReplicas, 0)
  run('30s')
  assert.match(kubectl('top pods -l app=api'), /200m +256Mi/)
  assert.equal(cluster.request('http://web/').status, 200)
  const deletedAt = cluster.now
  kubectl('delete pod ' + cluster.deployment('web').pods[0]?.name)
  assert.equal(Math.floor((cluster.now - deletedAt) / 5_000), 2)`,
)

const AUTOSCALER = toScenario(
  'the cluster autoscaler',
  getSpan('The cluster and its images', '{ cloud'),
  `const soldOut = faults.inject(${getSpan('The cluster and its images', '{ kind')})
  kubectl('create deployment late --image=nginx')
  run('2m')
  assert.equal(cluster.nodes().length, 0)
  soldOut.stop()
  runUntil((c) => c.deployment('late').available)
  assert.equal(cluster.nodes().length, 1)`,
)

const createActScenario = (hasHelm: boolean): string =>
  toScenario(
    'act',
    "{ nodes: 2, metricsServer: true, manifests: ['k8s/', 'extra/api.yaml'] }",
    `waitForReady({ stableFor: 0 })
    ${addEffects(getBlock('Act'), {
      'cluster.apply(': "LINE; assert(cluster.exists('configmap', 'settings', { namespace: 'batch' }))",
      "kubectl('set": 'assert.match(LINE, /image updated/)',
      "kubectl('rollout": "LINE; assert(cluster.deployment('web').rolledOut)",
      'kubectl.attempt(': `const { exitCode, stdout, stderr } = LINE
        assert.match(stdout + stderr, /node-1 cordoned/)
        assert.equal(exitCode, 0)
        waitForReady({ stableFor: '2s' })`,
      'cluster.helm(': hasHelm ? "LINE; assert(cluster.pod('shop').ready)" : '',
      'cluster.request(':
        "assert.equal(LINE.status, 200); assert.equal(cluster.request('http://web:81/').failure?.hop, 'service')",
      'cluster.logs(': "assert(LINE.trimEnd().split('\\n').length <= 10)",
      'cluster.load(': "LINE; run('1m'); assert.equal(kubectl('top pods -l app=web').match(/ 30[01]m /g)?.length, 3)",
    })}`,
  )

const READ_ROWS = [...getSection('Read').matchAll(/^\| (`.*) \| (.*) \|$/gm)].map(([, calls = '', gives = '']) => ({
  calls: listSpans(calls).map((call) => (call.includes('(') ? call : `${call}(name)`)),
  fields: listSpans(gives).filter((span) => !span.startsWith("'")),
}))
const SUMMARY_ROWS = READ_ROWS.slice(0, 6)
const COMMON_FIELDS = listSpans(/The first six rows are summaries.*?\./.exec(page)?.[0] ?? '')
const OBJECT_NAMES: Readonly<Record<string, string>> = { 'pod(name)': 'web-0', 'node(name)': 'node-1' }

/** What must be true of each field of a summary. The operators also check the field's type. */
const FIELD_CHECKS = {
  desiredReplicas: '=== 3',
  replicas: '=== 3',
  readyReplicas: '=== 3',
  availableReplicas: '=== 3',
  updatedReplicas: '=== 3',
  available: '=== true',
  rolledOut: '=== true',
  image: "=== 'shop/web:v1'",
  pods: '.some((pod) => pod.restarts === 0)',
  activePods: '.some((pod) => pod.ready)',
  complete: '=== true',
  finished: '=== true',
  active: '=== 0',
  succeeded: '=== 1',
  failed: '=== 0',
  jobs: '.some((job) => job.complete)',
  nodeName: "?.startsWith('node-')",
  ip: "?.startsWith('10.')",
  phase: "=== 'Running'",
  statusText: "=== 'Running'",
  ready: '=== true',
  restarts: '=== 0',
  'container(name)': '?.ready',
  zone: "?.endsWith('a')",
  taints: ".some(({ key }) => key === 'spare')",
  unschedulable: '=== false',
  type: "=== 'ClusterIP'",
  clusterIP: "?.startsWith('10.')",
  endpoints: '.length === 3',
  name: '.match(/^(web|node)/)',
  namespace: '=== (summary.name.startsWith("node") ? undefined : namespace)',
  labels: "[summary.name.startsWith('node') ? 'kubernetes.io/os' : 'app']",
  object: '?.metadata.name === summary.name',
}

const QUERY_CHECKS = {
  "get('pvc', 'data')": "?.spec.accessModes?.[0] === 'ReadWriteOnce'",
  "get('pvc/data')": "?.metadata.name === 'data'",
  "get('configmaps', { labelSelector, fieldSelector })": ".map(({ data }) => data?.mode).join() === 'fast'",
  "exists('secret', 'token')": '=== true',
  "exists('pods', { labelSelector })": '=== true',
  "events('deployment/web')": ".map(({ reason }) => reason).join() === 'ScalingReplicaSet'",
  "events({ fieldSelector: 'type=Warning' })": '.map(({ type }) => type).join().match(/^(Warning,?)+$/)',
}

function addNamespace(call: string): string {
  if (call.endsWith('()')) return call.replace('()', '({ namespace })')
  if (call.endsWith(' })')) return call.replace(' })', ', namespace })')
  return call.replace(/\)$/, ', { namespace })')
}

const toAssertion = (condition: string, label: string): string => `assert(${condition}, ${JSON.stringify(label)})`

/** Makes every call of the table. With a namespace other than `default`, each call names it. */
function createReadScenario(namespace: string): string {
  const toQuery = (call: string): string => `cluster.${namespace === 'default' ? call : addNamespace(call)}`
  const summaries = SUMMARY_ROWS.flatMap(({ calls, fields }) =>
    calls.map((call) => {
      const checks = [...fields, ...COMMON_FIELDS].map((field) =>
        toAssertion(`summary.${field} ${lookUp(FIELD_CHECKS, field)}`, `${call}.${field}`),
      )
      return `name = '${OBJECT_NAMES[call] ?? 'web'}'
        { const found = [${toQuery(call)}].flat(); name = 'web'; assert(found.length > 0)
          for (const summary of found) { ${checks.join('\n')} } }`
    }),
  )
  const queries = READ_ROWS.slice(SUMMARY_ROWS.length)
    .flatMap(({ calls }) => calls)
    .map((call) => toAssertion(`${toQuery(call)} ${lookUp(QUERY_CHECKS, call)}`, call))
  return toScenario(
    `read in ${namespace}`,
    "{ nodePools: [{ name: 'spare', size: 3, taints: ['spare:PreferNoSchedule'] }], zones: 1, images: [{ image: 'typo', pull: 'missing' }] }",
    `const [namespace, labelSelector, fieldSelector] = ['${namespace}', 'app=web', 'metadata.name=settings']
    let name: string
    cluster.apply(['k8s/', 'more/', 'extra/db.yaml', 'extra/workloads.yaml'], { namespace })
    kubectl('run typo --image=typo --namespace=${namespace}')
    runUntil((c) => c.cronJob('web', { namespace }).jobs.some((job) => job.complete))
    run('20s')
    const before: number = ${getSpan('Read', 'cluster.now')}
    ${[...summaries, ...queries].join('\n')}
    assert.equal(cluster.now, before)`,
  )
}

const READ_IN_NAMESPACE = createReadScenario('shop')

const MISSING_FIELDS = toScenario(
  'fields that may be missing',
  "{ nodes: 2, manifests: 'k8s/' }",
  addEffects(getBlock('Read'), {
    'faults.powerOff(': `const nodeName = pod.nodeName!; LINE; runUntil((c) => !c.node(nodeName).ready)
      let hasThrown = false
      try { faults.powerOff(undefined!) } catch { hasThrown = true }
      assert(hasThrown)`,
  }),
)

const FAULTS = toScenario(
  'faults',
  "{ nodes: 3, controlPlanes: 3, manifests: ['k8s/', 'extra/api.yaml'] }",
  `waitForReady({ stableFor: 0 })
  const countRestarts = () => cluster.deployment('web').pods.reduce((sum, pod) => sum + pod.restarts, 0)
  const isEtcdUp = () => cluster.etcd.status().some(({ member, role }) => member === 'etcd/cp-2' && role !== 'down')
  ${addEffects(getBlock('Faults'), {
    'faults.stop(': `LINE; kubectl('run late --image=nginx'); run('5s')
      assert.equal(cluster.pod('late').nodeName, undefined)
      UNDO; runUntil((c) => c.pod('late').ready)
      for (const name of [${/also ('.*)/.exec(getBlock('Faults'))?.[1]}]) { faults.stop(name); faults.start(name) }
      waitForReady({ stableFor: '20s' })`,
    "faults.crash('etcd": "assert(isEtcdUp()); LINE; assert(!isEtcdUp()); run('15s'); assert(isEtcdUp())",
    "faults.crash('deployment": "LINE; run('15s'); assert.equal(countRestarts(), 1)",
    'faults.powerOff(': "LINE; runUntil((c) => !c.node('node-1').ready); UNDO; runUntil((c) => c.node('node-1').ready)",
    'faults.partition(': `LINE; runUntil((c) => !c.node('node-2').ready)
      UNDO; runUntil((c) => c.node('node-2').ready); waitForReady({ stableFor: 0 })`,
    'const fault =': "LINE; runUntil((c) => c.deployment('web').readyReplicas === 0)",
    'fault.stop()': "LINE; runUntil((c) => c.deployment('web').readyReplicas === 3)",
    "faults.inject({ kind: 'delay'": "const delay = LINE; assert.equal(delay.status, 'active')",
    "faults.inject({ kind: 'fail-http'": "LINE; assert.equal(cluster.request('http://api/').status, 503)",
    "faults.inject({ kind: 'fail-request'": `LINE; assert.notEqual(kubectl.attempt('run refused --image=nginx').exitCode, 0)
      run('1m')
      assert.deepEqual([delay.status, cluster.request('http://api/').status], ['ended', 200])
      kubectl('run accepted --image=nginx')`,
  })}`,
)

const MODEL = `
const machine = setup({
  types: { context: {} as { replicas: number }, events: {} as { type: 'scale'; replicas: number } },
}).createMachine({
  id: 'scaling',
  context: { replicas: 3 },
  initial: 'serving',
  states: { serving: { on: { scale: { actions: assign({ replicas: ({ event }) => event.replicas }) } } } },
})
${getBlock('A model')}`

const ACTORS = toScenario(
  'actors',
  "{ manifests: 'k8s/' }",
  `const myMachine = setup({}).createMachine({ id: 'door', initial: 'open', states: { open: {} } })
  const printed: unknown[] = []
  const console = { log: (value: unknown) => printed.push(value) }
  ${addEffects(getBlock('Actors and diagrams'), {
    'scheduler.subscribe(': 'LINE; waitForReady({ stableFor: 0 }); assert(printed.length > 0)',
    'cluster.deployment(': 'assert(LINE.getSnapshot().value)',
    'cluster.spawn(': "LINE; assert.equal(cluster.actor('door').getSnapshot().value, 'open')",
  })}`,
)

/** The code that needs no test runner. A scenario that read a missing object would be inconclusive. */
const SCRIPT = `${addEffects(getBlock('Actors and diagrams', 1), {
  'const svg': 'LINE; check(svg, /<svg.*deployment/is)',
  'const text': 'LINE; check(text, /sequenceDiagram.*web/s)',
  'await drawTimeline': 'check(LINE, /<svg.*web-/s)',
  'await drawArchitecture': 'check(LINE, /<svg.*scheduler/s)',
})}
function check(actual: string, pattern: RegExp): void {
  if (!pattern.test(actual)) throw new Error(actual.slice(0, 200) + ' does not match ' + pattern)
}
const name = 'missing'
${SUMMARY_ROWS.flatMap(({ calls, fields }) => {
  const countsAndFlags = fields.filter((field) => /^=== (\d|true|false)/.test(lookUp(FIELD_CHECKS, field)))
  return calls
    .filter((call) => call.endsWith('(name)'))
    .flatMap((call) => countsAndFlags.map((field) => `check('${field} ' + cluster.${call}.${field}, / (0|false)$/)`))
}).join('\n')}
${getSpan('A scenario', 'createCluster(').replace('options', `{ images: [{ image: 'other', ${OTHER_IMAGE_FIELDS.join()} }] }`)}`

const listAllParts = (hasHelm: boolean): string[] => [
  SCENARIO,
  MODEL,
  SCENARIO_PROSE,
  RANDOM_FAULTS,
  OPTIONS,
  AUTOSCALER,
  createActScenario(hasHelm),
  createReadScenario('default'),
  READ_IN_NAMESPACE,
  MISSING_FIELDS,
  FAULTS,
  ACTORS,
]

/** The other parts do not depend on the test runner, so only the soak repeats them. */
const RUNNER_PARTS = IS_SOAK ? listAllParts(isHelmInstalled()) : [SCENARIO, MODEL]
const COMMON_IMPORTS = "import { passes } from 'kube-orrery'\nimport { assign, setup } from 'xstate'"
const countScenarios = (parts: readonly string[]): number => parts.join('\n').match(/^scenarioTest\(/gm)?.length ?? 0

function writeTestFile(name: string, parts: readonly string[], entryPoint = 'kube-orrery/vitest'): string {
  const code = [COMMON_IMPORTS, ...parts].join('\n').replaceAll('kube-orrery/vitest', entryPoint)
  writeFileSync(join(folder, name), code)
  return name
}

function writeScript(): string {
  writeFileSync(join(folder, 'script.ts'), SCRIPT)
  return 'script.ts'
}

const runNode = (...args: string[]): string => runCommand(process.execPath, args, folder)

test('every block of TypeScript is used here', () => {
  expect(listBlocks(page)).toHaveLength(8)
  expect([READ_ROWS.length, COMMON_FIELDS.length, OTHER_IMAGE_KEYS.length]).toEqual([10, 4, 6])
})

test('the lines have strict types', () => {
  const files = [
    writeTestFile('types-vitest.ts', listAllParts(true)),
    writeTestFile('types-node.ts', [SCENARIO, MODEL], 'kube-orrery/node-test'),
    writeScript(),
  ]
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ extends: '../tsconfig.json', include: files }))
  expect(runNode(NATIVE_COMPILER, '--checkers', '1')).toBe('')
})

test('the lines work in vitest', () => {
  const parts = listAllParts(isHelmInstalled())
  const script = `import { test } from 'vitest'\ntest('the script', () => import('./${writeScript()}'))`
  const file = writeTestFile('all.test.ts', [...parts, script])
  const output = runNode(
    '../node_modules/vitest/vitest.mjs',
    'run',
    file,
    '--config=../vitest.config.mts',
    '--reporter=tap-flat',
  )
  expect(output).toMatch(/^ok .* scaling: .* cover/m)
  expect(output.match(/^ok (?!.* scaling: |.*# SKIP)/gm)).toHaveLength(countScenarios(parts) + 1)
})

test('the lines work in node:test', () => {
  const file = writeTestFile('node.ts', RUNNER_PARTS, 'kube-orrery/node-test')
  const output = runNode('--test', '--test-reporter=tap', file)
  expect(output).toMatch(/^ok .* scaling: .* cover/m)
  expect(output.match(/^ok (?!.* scaling: |.*# SKIP)/gm)).toHaveLength(countScenarios(RUNNER_PARTS))
})

// real-cluster/context.test.ts gives `orrery test` a file with scenarios and models.
test.runIf(IS_SOAK).for(['vitest', 'node-test'])('the lines for %s work in orrery test', (runner) => {
  const file = writeTestFile(`${runner}-command.ts`, RUNNER_PARTS, `kube-orrery/${runner}`)
  const output = runNode(join(packageRoot, 'cli/orrery.js'), 'test', file, '--seeds=1', '--workers=1')
  expect(output).toMatch(/^PASS .*web survives a lost node/m)
  expect(output).toMatch(/^PASS .*scaling/m)
})

/** Stands in for a test runner in the browser. */
const BROWSER_RUNNER = `
import { scenario } from 'kube-orrery'
import { runScenario, testModel as registerModel } from 'kube-orrery/testing'
const cases = []
const testModel = (options) => registerModel({ ...options, test: (name, body) => cases.push(body) })
function scenarioTest(name, options, body) {
  const result = runScenario(scenario(name, options, body))
  report(result.status === 'passed' ? 'passed' : name + ': ' + JSON.stringify([result.failures, result.inconclusive]))
}
const expect = (actual) => ({
  toBe(expected) {
    if (actual !== expected) throw Object.assign(new Error(actual + ' is not ' + expected), { name: 'AssertionError' })
  },
})`

function readManifests(path: string): string[] {
  if (!path.endsWith('/')) return [readFileSync(join(folder, path), 'utf8')]
  return readdirSync(join(folder, path)).flatMap((name) => readManifests(path + name))
}

/** A browser has no files, so each path or list of paths becomes one text. */
const inlineManifests = (code: string): string =>
  code.replaceAll(/\['k8s\/'.*?\]|'(?:k8s|more|extra)\/[\w.]*'/g, (literal) => {
    const paths = literal.match(/[\w./]+/g) ?? []
    return JSON.stringify(paths.flatMap(readManifests).join('---\n'))
  })

test('the lines that need no files work without Node.js', async () => {
  const portable = listAllParts(false).filter((part) => part !== RANDOM_FAULTS && part !== READ_IN_NAMESPACE)
  const parts = IS_SOAK ? portable : RUNNER_PARTS
  const ending =
    "for (const body of cases) await body()\nreport(cases.length > 1 ? 'passed' : 'the model has no cases')"
  const contents = [COMMON_IMPORTS, BROWSER_RUNNER, ...parts.map(removeImports), SCRIPT, ending].join('\n')
  const { outputFiles } = buildSync({
    stdin: { contents: inlineManifests(contents), loader: 'ts', resolveDir: folder },
    bundle: true,
    platform: 'browser',
    format: 'esm',
    write: false,
    logLevel: 'silent',
  })
  const results: string[] = []
  const timers = { setTimeout, clearTimeout, setInterval, clearInterval, queueMicrotask, performance }
  const browser = createBrowserRealm({ ...timers, report: (result: string) => results.push(result) })
  await runInContext(`(async () => { 'use strict'; ${outputFiles[0]?.text} })()`, browser)
  expect(results).toEqual(Array(countScenarios(parts) + 1).fill('passed'))
})
