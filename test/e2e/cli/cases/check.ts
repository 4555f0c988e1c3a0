/** `orrery check`, `orrery test` and their workers. */
import { execFileSync } from 'node:child_process'
import { Redis } from 'ioredis'
import { expect } from 'vitest'
import type { Fault } from '#runtime/faults/kinds'
import type { Finding } from '#runtime/manifest-check/types'
import { findFreePort } from '#test/support/real-etcd'
import type { Assertion, Case } from '../case.ts'
import {
  CRASHING_LATE,
  createConfigMap,
  createDeployment,
  createReporterAssertions,
  createScenario,
  leavesExitPending,
  NEVER_RESTARTING,
  parseJsonLines,
  prints,
  rejectsUnmodelled,
  SERVICE,
  toYaml,
  UNMODELLED,
  WEB,
  writesReport,
} from '../fixtures.ts'
import { type Invocation, type Workspace, waitUntil } from '../workspace.ts'

const CHECK_WEB = 'check web.yaml --workers=0'
const UNSCHEDULABLE = { schedulerName: 'absent' }
const listFindings = ({ json }: Invocation): readonly Finding[] => json.findings
const listProperties = (invocation: Invocation) => listFindings(invocation).map(({ property }) => property)

const API_SERVICE = { ...SERVICE, metadata: { name: 'api' }, spec: { ...SERVICE.spec, selector: { app: 'api' } } }
/** It makes the downtime of a single replica a finding. */
const BUDGET = {
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  metadata: { name: 'all' },
  spec: { selector: {}, maxUnavailable: 1 },
}
const STUCK = { 'web.yaml': toYaml(createDeployment({}, UNSCHEDULABLE)) }

function commitFiles({ folder }: Workspace): void {
  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.com', ...args], {
      cwd: folder,
      stdio: 'pipe',
    })
  git('init')
  git('add', 'web.yaml')
  git('commit', '-m', 'First')
}

const HEADLESS = { ...SERVICE, spec: { ...SERVICE.spec, clusterIP: 'None' } }
const RECREATED = { 'web.yaml': toYaml(createDeployment({ replicas: 2, strategy: { type: 'Recreate' } }), HEADLESS) }

const MANIFESTS: readonly Case[] = [
  {
    // test/integration has the tests of --fix and --base-ref.
    command: `${CHECK_WEB} --nodes=1 --experiment=rollout --fail-on=never`,
    soak: true,
    files: RECREATED,
    flags: { '--fix': ({ workspace }) => expect(workspace.read('web.yaml')).toContain('RollingUpdate') },
  },
  {
    command: `${CHECK_WEB} --nodes=1 --experiment=rollout --fail-on=never`,
    files: RECREATED,
    flags: { '--diff': ({ stdout }) => expect(stdout).toMatch(/^\+\+\+ b\/web.yaml.*^\+.*RollingUpdate/ms) },
  },
  {
    command: `${CHECK_WEB} --nodes=1 --experiment=deploy --timeout=30s --json`,
    files: { ...STUCK, 'old.yaml': STUCK['web.yaml'] },
    flags: {
      '--base=old.yaml': ({ json }) => expect(json.findings).toMatchObject([{ status: 'existing' }]),
      '--fail-on-existing': ({ json }) => expect(json.status).toBe('failed'),
    },
    exitCode: 1,
  },
  {
    command: `${CHECK_WEB} --nodes=1 --experiment=deploy --timeout=30s --json`,
    soak: true,
    files: STUCK,
    prepare: commitFiles,
    flags: { '--base-ref=HEAD': ({ json }) => expect(json.findings).toMatchObject([{ status: 'existing' }]) },
  },
  {
    command: `${CHECK_WEB} --nodes=1`,
    files: { 'web.yaml': toYaml(createDeployment({ replicas: 2 }), SERVICE) },
    flags: {
      '--json': (invocation) => expect(listFindings(invocation)[0]).toMatchObject({ object: 'Deployment/default/web' }),
      '--experiment=rollout': ({ json }) =>
        expect(json.experiments).toMatchObject([{ name: 'deploy' }, { name: 'rollout' }]),
      '--fail-on=warning': ({ json }) =>
        expect(json).toMatchObject({ status: 'failed', findings: [{ severity: 'warning' }] }),
      '--no-verify': (invocation) => expect(listFindings(invocation).some(({ verified }) => verified)).toBe(false),
      '--junit=out.xml': ({ workspace }) => expect(workspace.read('out.xml')).toMatch(/<testcase .*default\/web/),
      '--sarif=out.sarif': ({ workspace }) =>
        expect(JSON.stringify(JSON.parse(workspace.read('out.sarif')).runs[0].results)).toContain('web.yaml'),
      '--markdown=out.md': ({ workspace }) => expect(workspace.read('out.md')).toContain('### orrery check failed'),
      '--report=out.html': writesReport,
    },
    exitCode: 1,
    control: ['--no-verify'],
  },
  {
    command: `${CHECK_WEB} --nodes=1 --experiment=rollout --no-verify --fail-on=never --json`,
    files: { 'web.yaml': toYaml(createDeployment({ replicas: 2 }), SERVICE) },
    flags: {
      '--max-failed-requests=100000': (invocation) =>
        expect(listProperties(invocation)).not.toContain('no-failed-requests'),
    },
    control: ['--max-failed-requests=100000'],
  },
  {
    command: `${CHECK_WEB} --nodes=2 --experiment=node-loss --no-verify --fail-on=never --json`,
    files: WEB,
    flags: {
      '--max-outage=7s': (invocation) => expect(JSON.stringify(listFindings(invocation))).toMatch(/\b7(\.0)?s/),
    },
  },
  {
    command: `${CHECK_WEB} --nodes=1 --experiment=deploy --no-verify --json`,
    soak: true,
    files: { 'web.yaml': toYaml(createDeployment({}, UNSCHEDULABLE)) },
    exitCode: 1,
    flags: { '--timeout=47s': ({ json }) => expect(json.failures[0].atMs).toBeLessThan(120_000) },
  },
  {
    command: `${CHECK_WEB} --nodes=1 --experiment=deploy --json`,
    soak: true,
    files: CRASHING_LATE,
    flags: { '--look-ahead=1h': leavesExitPending },
  },
  {
    command: `${CHECK_WEB} --nodes=2 --experiment=drain --no-verify --fail-on=never`,
    files: { 'web.yaml': toYaml(createDeployment(), createDeployment({}, {}, 'api'), SERVICE, API_SERVICE, BUDGET) },
    flags: { '--verbose': ({ stdout }) => expect(stdout.match(/^ +Seen in:/gm)).toHaveLength(2) },
  },
  {
    command: `${CHECK_WEB} --nodes=1 --experiment=deploy --json`,
    files: { 'web.yaml': toYaml(createConfigMap('settings')) },
    flags: { '--allow-untested': ({ json }) => expect(json).toMatchObject({ status: 'passed', workloads: [] }) },
  },
  {
    command: `${CHECK_WEB} --nodes=1 --experiment=deploy`,
    files: UNMODELLED,
    exitCode: 2,
    flags: { '--strict': rejectsUnmodelled },
    soak: true,
  },
  // The cases of `orrery test` show what these flags do. Here it is enough that they reach the same code.
  ...Object.entries({
    '--workers=257': 'must be at most 256',
    '--queue=http://127.0.0.1': 'must be a Redis URL',
    '--job-timeout=0s': 'greater than zero',
    '--api-only': 'needs nodes with kubelets',
    '--fake-nodes=1': 'needs nodes with kubelets',
    '--service-cidr=10.7.0.0/24': 'apiOnly',
  }).map(([flag, message]) => ({
    command: 'check web.yaml',
    files: WEB,
    exitCode: 2,
    flags: { [flag]: prints(message) },
    soak: flag === '--fake-nodes=1',
  })),
]

interface LoggedRun {
  readonly seed: number
  readonly isMainThread: boolean
  readonly etcd: string
  readonly faults: readonly { readonly fault: Fault; readonly startedAtMs?: number }[]
}

/** Returns a scenario that appends a `LoggedRun` to `runs.jsonl` after `body`. */
const createLoggingScenario = (body: string) => ({
  'example.ts': createScenario(
    `always('true', (c) => c.now > 0)
  ${body}
  const { isMainThread } = process.getBuiltinModule('node:worker_threads')
  const etcd = JSON.stringify(cluster.system.snapshot('etcd/cp-1')?.context).slice(0, 2_000)
  const logged = { seed: cluster.system.seed, isMainThread, etcd, faults: cluster.faults.list() }
  fs.appendFileSync('runs.jsonl', JSON.stringify(logged) + '\\n')`,
    { nodes: 1 },
  ),
})
const listRuns = ({ workspace }: Invocation): readonly LoggedRun[] => parseJsonLines(workspace.read('runs.jsonl'))
const listFaults = (invocation: Invocation) => listRuns(invocation).flatMap(({ faults }) => faults)
const listKinds = (invocation: Invocation) => [...new Set(listFaults(invocation).map(({ fault }) => fault.kind))]
const passes: Assertion = ({ json }) => expect(json).toMatchObject([{ status: 'passed' }])

const ONE_RUN = 'test example.ts --workers=0 --seeds=1 --faults=none'
const BLOCKING = {
  'example.ts': createScenario('Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)', { apiOnly: true }),
}

const SCENARIOS: readonly Case[] = [
  {
    command: 'test example.ts web.yaml',
    // In the test's process, no command has threads, so --workers=0 would have no effect.
    needsProcess: true,
    files: { ...WEB, ...createLoggingScenario("run('90s')") },
    flags: {
      '--json': passes,
      '--seeds=2': ({ json }) => expect(json[0].coverage.runs).toBe(2),
      '--workers=0': (invocation) => expect(listRuns(invocation)[0]?.isMainThread).toBe(true),
      '--faults=reset': (invocation) => expect(listKinds(invocation)).toEqual(['reset']),
      '--every=2s': (invocation) => expect(listRuns(invocation)[0]?.faults.length).toBeGreaterThan(5),
      // The time counts from the script's start, which comes seven seconds after power-on.
      '--until=40s': (invocation) =>
        expect(Math.max(...listFaults(invocation).map(({ startedAtMs = 0 }) => startedAtMs))).toBeLessThanOrEqual(
          8_000 + 40_000,
        ),
      ...createReporterAssertions('test'),
      '--report=out.html': writesReport,
    },
  },
  {
    command: `${ONE_RUN} web.yaml --json`,
    files: { 'web.yaml': toYaml(createDeployment({}, UNSCHEDULABLE)), ...createLoggingScenario('') },
    exitCode: 1,
    flags: {
      '--settles': ({ json }) => expect(json[0].failures).toMatchObject([{ object: 'Deployment/default/web' }]),
      '--within=2m': ({ json }) => expect(json[0].failures[0].atMs).toBeLessThan(300_000),
    },
  },
  {
    command: `${ONE_RUN} --json`,
    files: { 'example.ts': createScenario("eventually('early', () => cluster.now < 30_000)", { nodes: 1 }) },
    flags: { '--stable-for=1s': passes },
  },
  {
    command: `${ONE_RUN} web.yaml --json`,
    files: NEVER_RESTARTING,
    flags: { '--look-ahead=1h': leavesExitPending },
    soak: true,
  },
  {
    command: `${ONE_RUN} web.yaml`,
    files: { ...UNMODELLED, ...createLoggingScenario('') },
    exitCode: 2,
    flags: { '--strict': rejectsUnmodelled },
  },
  {
    command: `${ONE_RUN} web.yaml`,
    files: {
      'web.yaml': toYaml(createDeployment({}, { containers: [{ name: 'web', image: 'example.com/app' }] })),
      ...createLoggingScenario(''),
    },
    flags: { '--verbose': prints('example.com/app') },
  },
  {
    // test/e2e/real-cluster has the tests of this flag.
    command: 'test example.ts',
    soak: true,
    needsProcess: true,
    files: createLoggingScenario(''),
    exitCode: 2,
    flags: { '--context=missing': prints('did not run on the context missing') },
  },
  {
    // test/e2e/workers has a job that times out.
    command: 'test example.ts --seeds=1',
    soak: true,
    needsProcess: true,
    files: BLOCKING,
    exitCode: 2,
    flags: { '--job-timeout=1s': prints('timed out after 1s') },
  },
]

const SYSTEMATIC_TEST = 'test example.ts --workers=0 --stable-for=1s --json'
const DEPLOYING = createLoggingScenario(`apply(${JSON.stringify(createDeployment({ replicas: 2 }))}); run('10s')`)
/** The final state differs in a label whenever there is a fault. */
const DIVERGING = createLoggingScenario(`const web = ${JSON.stringify(createDeployment())}
  apply({ ...web, metadata: { name: 'web', labels: { faults: String(cluster.faults.list().length) } } })`)
const ONE_FAULT = `${SYSTEMATIC_TEST} --systematic --controllers=deployment --faults=lose-response --budget=1`
const countFaultsPerRun = (invocation: Invocation) => listRuns(invocation).map(({ faults }) => faults.length)

const SYSTEMATIC: readonly Case[] = [
  {
    command: SYSTEMATIC_TEST,
    files: DEPLOYING,
    flags: {
      '--systematic': (invocation) => expect(listFaults(invocation)[0]?.fault.start).toHaveProperty('request'),
      '--controllers=replicaset': (invocation) =>
        expect(listFaults(invocation)).toMatchObject(Array(4).fill({ fault: { start: { controller: 'replicaset' } } })),
      '--faults=stale-cache': (invocation) => expect(listKinds(invocation)).toEqual(['stale-cache']),
      '--fault-duration=7s': (invocation) => expect(listFaults(invocation)[0]?.fault.duration).toBe(7_000),
      '--budget=2': (invocation) => expect(countFaultsPerRun(invocation).slice(0, 5)).toEqual([0, 0, 1, 1, 0]),
      '--seeds=2': (invocation) => expect(new Set(listRuns(invocation).map(({ seed }) => seed)).size).toBe(2),
    },
  },
  {
    command: `${SYSTEMATIC_TEST} --systematic --controllers=kube-scheduler --faults=lose-response --budget=3`,
    files: DEPLOYING,
    flags: { '--depth=1': (invocation) => expect(Math.max(...countFaultsPerRun(invocation))).toBe(1) },
    control: ['--depth=1'],
  },
  { command: ONE_FAULT, files: DIVERGING, flags: { '--no-final-state': passes }, control: ['--no-final-state'] },
  { command: ONE_FAULT, files: DIVERGING, flags: { '--ignore-fields labels annotations': passes } },
  {
    command: ONE_FAULT,
    files: {
      ...DIVERGING,
      'accepted.yaml': '- { property: the final state is that of the run without faults, reason: known }',
    },
    flags: { '--accepted=accepted.yaml': passes },
  },
]

export async function startRedis(workspace: Workspace): Promise<void> {
  const port = String(await findFreePort())
  workspace.variables['REDIS'] = `redis://127.0.0.1:${port}`
  await workspace
    .spawn('redis-server', ['--bind', '127.0.0.1', '--port', port, '--save', ''])
    .waitForOutput(/Ready to accept/)
}

/** Returns the remaining time of the lock on each running job. */
async function listLockTimesMs({ workspace }: Invocation): Promise<readonly number[]> {
  const redis = new Redis(String(workspace.variables['REDIS']))
  try {
    return await Promise.all((await redis.keys('bull:orrery:*:lock')).map((key) => redis.pttl(key)))
  } finally {
    redis.disconnect()
  }
}

const QUEUE: readonly Case[] = [
  {
    // test/e2e/workers has tests that run on a queue.
    command: 'test example.ts --seeds=1 --faults=none --stable-for=1s',
    soak: true,
    needsProcess: true,
    needs: ['redis-server'],
    files: {
      'example.ts': createScenario("always('true', (c) => c.now > 0); fs.writeFileSync('role', process.env.ROLE)", {
        apiOnly: true,
      }),
    },
    async prepare(workspace) {
      await startRedis(workspace)
      workspace.variables['ROLE'] = 'worker'
      await workspace.start('tools worker --queue=$REDIS --workers=1').waitForOutput(/Waiting for jobs/)
      workspace.variables['ROLE'] = 'check'
    },
    flags: { '--queue=$REDIS': ({ workspace }) => expect(workspace.read('role')).toBe('worker') },
  },
  {
    command: 'tools worker',
    soak: true,
    needs: ['redis-server'],
    files: BLOCKING,
    async prepare(workspace) {
      await startRedis(workspace)
      workspace.start('test example.ts --seeds=9 --faults=none --queue=$REDIS')
    },
    readyWhen: /Running example: seed/,
    flags: {
      '--queue=$REDIS': prints('Running example: seed 1'),
      '--workers=3': (invocation) => waitUntil(async () => expect(await listLockTimesMs(invocation)).toHaveLength(3)),
      '--lock-duration=30m': async (invocation) =>
        expect((await listLockTimesMs(invocation))[0]).toBeGreaterThan(60_000),
    },
  },
]

export const CHECK_CASES: readonly Case[] = [...MANIFESTS, ...SCENARIOS, ...SYSTEMATIC, ...QUEUE]
