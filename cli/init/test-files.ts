/**
 * Writes the first tests of an application. Users copy them, so they read like the recipes.
 *
 * Text from the manifests appears only in the constants at the top of a file. All other lines are fixed, so no name can
 * change their meaning or their layout. No test counts replicas, so the tests keep up with the manifests.
 */

import type { HelmOptions } from '../helm/render.ts'
import { declareString, formatArray, formatCall, joinLines, type Line, quote } from './code.ts'
import type { Expectations } from './expectations.ts'
import type { TestRequest } from './requests.ts'

export const SCENARIOS_FILE = 'app.test.ts'
export const DRAWING_FILE = 'draw.ts'
export const APP_FILE = 'orrery.app.ts'

/** The workload that the tests disrupt. */
export interface TestTarget extends Expectations {
  readonly kind: string
  /** Such as `books/deployment/ledger`. */
  readonly name: string
  readonly container: string
  /** The time in which an autoscaler scales the idle workload down, if one does. */
  readonly scaleDownMinutes?: number | undefined
  /** Undefined if the tests send no traffic. */
  readonly request: TestRequest | undefined
  /** The NetworkPolicies that refuse the tests' client, if that is why there is no request. */
  readonly refusingPolicies: readonly string[] | undefined
  /** The policies that guard the workload but are not enforced, if that is why there is no request. */
  readonly unenforcedPolicies?: readonly string[]
}

/** What the tests need beside the config file in order to load the application. */
export interface AppLoading {
  /** The flags that a config file cannot hold. */
  readonly loadOptions: Pick<HelmOptions, 'allowRemote' | 'enableHelm' | 'apiVersions'>
  /** A valid value for each value that a deployment pipeline fills in. */
  readonly standIns: ReadonlyMap<string, string>
}

/** The lines with which a file gets the cluster options `app`: from the config file, or else from `APP_FILE`. */
interface AppSource {
  readonly packageImport: Line
  readonly localImport: Line
  readonly declaration: Line
  readonly files: Readonly<Record<string, string>>
}

const IMPORT_CONFIG = "import { loadConfig } from 'kube-orrery/node'"
const IMPORT_SCENARIO_TEST = "import { scenarioTest } from 'kube-orrery/vitest'"

/** Returns the content of each file, by name. */
export function formatTestFiles(target: TestTarget, loading: AppLoading): Record<string, string> {
  const app = toAppSource(loading)
  const files = { ...app.files, [SCENARIOS_FILE]: formatScenarios(target, app) }
  if (target.noRolloutReason !== undefined) return files
  return { ...files, 'release.test.ts': formatModel(target, app), [DRAWING_FILE]: formatDrawing(target, app) }
}

/** Returns the only test of an application that has pods, but no Deployment or StatefulSet. */
export function formatStartTestFile(timeout: Timeout, loading: AppLoading): Record<string, string> {
  const app = toAppSource(loading)
  const imports = [app.packageImport, IMPORT_SCENARIO_TEST, app.localImport, '']
  const constants = [app.declaration, ...declareTimeout(timeout)].filter(Boolean)
  const lines = [...imports, ...constants, constants.length > 0 && '', ...formatStartTest(timeout)]
  return { ...app.files, [SCENARIOS_FILE]: joinLines(lines) }
}

function toAppSource(loading: AppLoading): AppSource {
  if (loading.standIns.size === 0 && !Object.values(loading.loadOptions).some(Boolean)) {
    const declaration = 'const app = await loadConfig(import.meta.dirname)'
    return { packageImport: IMPORT_CONFIG, localImport: undefined, declaration, files: {} }
  }
  // The extension `.js` is valid under every `tsconfig.json` that the project may already have.
  const localImport = "import { app } from './orrery.app.js'"
  return { packageImport: undefined, localImport, declaration: undefined, files: { [APP_FILE]: formatApp(loading) } }
}

function formatApp({ loadOptions: { allowRemote, enableHelm, apiVersions }, standIns }: AppLoading): string {
  const options = [
    allowRemote && '  allowRemote: true,',
    enableHelm && '  enableHelm: true,',
    apiVersions && formatArray('  apiVersions: ', apiVersions.map(quote), ','),
  ].filter(Boolean)
  const call = 'export const app = await loadConfig(import.meta.dirname'
  const fillIn = [
    '',
    '// Your deployment pipeline seems to fill in these values. The tests use a placeholder for each.',
    'const standIns = new Map<unknown, string>()',
    ...[...standIns].map(formatStandIn),
    '',
    'function fillIn(object: object): void {',
    '  for (const [key, value] of Object.entries(object)) {',
    '    if (standIns.has(value)) Object.assign(object, { [key]: standIns.get(value) })',
    "    else if (typeof value === 'object' && value !== null) fillIn(value)",
    '  }',
    '}',
    '',
    'fillIn(app.manifests ?? [])',
  ]
  return joinLines([
    IMPORT_CONFIG,
    '',
    ...(options.length > 0 ? [`${call}, {`, ...options, '})'] : [`${call})`]),
    ...(standIns.size > 0 ? fillIn : []),
  ])
}

/** Returns the statement of `APP_FILE` that gives a value its stand-in. */
export const formatStandIn = (pair: readonly [string, string]): string => formatCall('standIns.set', pair.map(quote))

type Timeout = Pick<Expectations, 'timeoutMinutes'>

function declareTimeout({ timeoutMinutes }: Timeout): Line[] {
  if (timeoutMinutes === undefined) return []
  return [
    "// Your probes, hooks and replicas need more than a wait's default timeout of ten minutes.",
    `const within = '${timeoutMinutes}m'`,
  ]
}

const waitForReady = ({ timeoutMinutes }: Timeout): string => `waitForReady(${timeoutMinutes ? '{ within }' : ''})`

const eventually = ({ timeoutMinutes }: Timeout, name: string, condition: string): string =>
  `  eventually('${name}', ${condition}${timeoutMinutes ? ', { within }' : ''})`

/** Returns the query for the workload, on the cluster that is called `cluster` in the generated code. */
const query = ({ kind }: TestTarget, cluster = 'c'): string =>
  `${cluster}.${kind === 'StatefulSet' ? 'statefulSet' : 'deployment'}(workload)`

const formatScenario = (title: string, uses: readonly Line[], body: readonly Line[]): Line[] => [
  `scenarioTest('${title}', app, ({ ${uses.filter(Boolean).join(', ')} }) => {`,
  ...body,
  '})',
]

const formatStartTest = (timeout: Timeout): Line[] =>
  formatScenario('the application starts', ['waitForReady'], [`  ${waitForReady(timeout)}`])

function formatScenarios(target: TestTarget, app: AppSource): string {
  const { name, request, refusingPolicies, unenforcedPolicies } = target
  return joinLines([
    "import assert from 'node:assert/strict'",
    app.packageImport,
    IMPORT_SCENARIO_TEST,
    app.localImport,
    '',
    app.declaration,
    declareString('workload', name),
    request && declareString('url', request.url),
    ...declareTimeout(target),
    ...(refusingPolicies ? explainRefusal(refusingPolicies) : []),
    ...(unenforcedPolicies ? explainUnenforced(unenforcedPolicies) : []),
    '',
    ...formatStartTest(target),
    '',
    ...formatRolloutTest(target),
    '',
    ...formatLostNodeTest(target),
  ])
}

const explainRefusal = (policies: readonly string[]): Line[] => [
  '',
  `// These tests send no traffic, because a NetworkPolicy refuses their client: ${policies.map(quote).join(', ')}.`,
  "// To send some, name a client that the policy admits, as in traffic(url, { from: 'deployment/frontend' }).",
]

const explainUnenforced = (policies: readonly string[]): Line[] => [
  '',
  `// These tests send no traffic, because the simulator cannot tell whether ${policies.map(quote).join(', ')} would block it.`,
  "// If you add traffic all the same, pass { warnings: { 'unenforced-policy': 'warn' } } after the test's function.",
]

/** Returns the check that the workload answers, if the tests have a way to reach it. */
function checkAnswer(target: TestTarget): Line {
  if (target.request === undefined) return undefined
  const options = target.request.isRouted ? ", { from: 'outside' }" : ''
  return eventually(target, 'requests succeed', `(c) => c.request(url${options}).failure === undefined`)
}

/** Scaling makes `rolledOut` false for a moment, which would be reported as a regression if it followed the test. */
const formatStart = (target: TestTarget): Line[] => [
  `  ${waitForReady(target)}`,
  ...(target.scaleDownMinutes
    ? ['  // The autoscaler first scales the idle workload down.', `  run('${target.scaleDownMinutes}m')`]
    : []),
]

function formatRolloutTest(target: TestTarget): Line[] {
  const { request, noRolloutReason, downtimeReason } = target
  if (noRolloutReason !== undefined) return [`// No test rolls out a new version, because ${noRolloutReason}.`]
  const from = request?.isRouted ? "from: 'outside', " : ''
  const guard = request
    ? [
        `const requests = traffic(url, { ${from}perSecond: 10 })`,
        "always('no request fails', () => requests.failed === 0)",
      ]
    : [`always('a replica is available', (c) => ${query(target)}.availableReplicas >= 1)`]
  const start = formatStart(target)
  const run = target.scaleDownMinutes ? 'run' : undefined
  // Unlike a new image tag, a restart is a change whatever image the manifests name.
  const rollOut = [
    '  kubectl.rolloutRestart(workload)',
    eventually(target, 'the rollout completes', `(c) => ${query(target)}.rolledOut`),
  ]
  if (downtimeReason !== undefined)
    return formatScenario(
      'a rollout completes',
      ['waitForReady', run, 'kubectl', 'eventually'],
      [
        ...start,
        `  // A rollout is an outage, because ${downtimeReason}.`,
        `  // Once that has changed, add ${request ? '`traffic` and ' : ''}\`always\` to the parameters above, and enable:`,
        ...guard.map((line) => `  // ${line}`),
        ...rollOut,
        checkAnswer(target),
      ],
    )
  return formatScenario(
    request ? 'a rollout loses no request' : 'a rollout keeps a replica available',
    ['waitForReady', run, request && 'traffic', 'kubectl', 'always', 'eventually'],
    [...start, ...guard.map((line) => `  ${line}`), ...rollOut, request && '  requests.stop()'],
  )
}

function formatLostNodeTest(target: TestTarget): Line[] {
  const { nodeReason } = target
  const loseNode = [
    ...formatStart(target),
    `  const node = ${query(target, 'cluster')}.activePods[0]?.nodeName`,
    "  assert.ok(node, 'the workload has a pod on a node')",
    '  faults.powerOff(node)',
  ]
  const recover = [
    eventually(target, 'all replicas are available', `(c) => ${query(target)}.rolledOut`),
    checkAnswer(target),
  ]
  if (nodeReason !== undefined)
    return formatScenario(
      'it recovers once a lost node is back',
      ['cluster', 'waitForReady', 'faults', 'run', 'eventually'],
      [
        ...loseNode,
        `  // The node comes back, because ${nodeReason}.`,
        "  run('7m')",
        '  faults.powerOn(node)',
        ...recover,
      ],
    )
  return formatScenario(
    'it recovers from a lost node',
    ['cluster', 'waitForReady', 'faults', target.scaleDownMinutes ? 'run' : undefined, 'runUntil', 'eventually'],
    [
      ...loseNode,
      '  // Kubernetes notices the loss after about 50 seconds, and by default evicts the pods five minutes later.',
      `  runUntil((c) => ${query(target)}.activePods.every((pod) => pod.nodeName !== node))`,
      ...recover,
    ],
  )
}

function formatModel(target: TestTarget, app: AppSource): string {
  const { kind, name, container, downtimeReason, timeoutMinutes } = target
  const always = `always: { 'a replica is available': (c) => ${query(target)}.availableReplicas >= 1 },`
  const rollBackStatefulSet = [
    '    rollBack: (c) => {',
    '      c.kubectl.rolloutUndo(workload)',
    '      // A StatefulSet waits for its broken pod to become ready, even after a rollback, so that pod is deleted.',
    `      for (const pod of ${query(target)}.pods) if (!pod.ready) c.kubectl.delete(pod)`,
    '    },',
  ]
  return joinLines([
    app.packageImport,
    "import { testModel } from 'kube-orrery/vitest'",
    "import { createMachine } from 'xstate'",
    app.localImport,
    '',
    app.declaration,
    declareString('workload', name),
    declareString('container', container),
    ...declareTimeout(target),
    '',
    'testModel({',
    '  machine: createMachine({',
    "    id: 'release',",
    "    initial: 'healthy',",
    "    states: { healthy: { on: { releaseBroken: 'stuck' } }, stuck: { on: { rollBack: 'healthy' } } },",
    '  }),',
    '  cluster: app,',
    timeoutMinutes !== undefined && '  within,',
    '  // The kubelet retries a broken image forever, so checking for late failures needs an end.',
    "  lookAhead: '15m',",
    '  events: {',
    '    // No image can be pulled from a registry whose name ends in .invalid.',
    "    releaseBroken: (c) => c.kubectl.setImage(workload, { [container]: 'registry.invalid/broken' }),",
    ...(kind === 'StatefulSet' ? rollBackStatefulSet : ['    rollBack: (c) => c.kubectl.rolloutUndo(workload),']),
    '  },',
    '  states: {',
    `    healthy: (c) => ${query(target)}.rolledOut,`,
    `    stuck: (c) => ${query(target)}.pods.some((pod) => /ErrImage|ImagePull/.test(pod.statusText)),`,
    '  },',
    downtimeReason && `  // A broken release is an outage, because ${downtimeReason}. Once that has changed, add:`,
    downtimeReason ? `  // ${always}` : `  ${always}`,
    '})',
  ])
}

function formatDrawing(target: TestTarget, app: AppSource): string {
  return joinLines([
    '// Draws the pods of a rollout into rollout.svg. Run this file with: npx tsx draw.ts',
    "import { writeFileSync } from 'node:fs'",
    "import { createCluster } from 'kube-orrery'",
    "import { drawTimeline } from 'kube-orrery/diagrams'",
    app.packageImport,
    app.localImport,
    '',
    app.declaration,
    declareString('workload', target.name),
    ...declareTimeout(target),
    '',
    'const cluster = createCluster(app)',
    `cluster.${waitForReady(target)}`,
    'cluster.kubectl.rolloutRestart(workload)',
    `cluster.${waitForReady(target)}`,
    "writeFileSync(new URL('rollout.svg', import.meta.url), await drawTimeline(cluster))",
  ])
}
