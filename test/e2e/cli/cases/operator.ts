/** `orrery test --operator`, and the commands that work with its results. */
import { expect } from 'vitest'
import { findFreePort } from '#test/support/real-etcd'
import { IS_SOAK } from '#test/support/soak'
import { CRD, createAccount, getCommand, isAlive, WEBHOOK, WIDGET } from '../../operator/fixtures.ts'
import type { Case } from '../case.ts'
import { prints, toYaml } from '../fixtures.ts'
import { type Invocation, type Workspace, waitUntil } from '../workspace.ts'
import { startRedis } from './check.ts'

const TEST = 'test widgets.yaml --nodes=0 --faults=crash'
const QUICK_TEST = `${TEST} --requeue-time=200ms --operator=$OPERATOR`
const files = { 'widgets.yaml': toYaml(CRD, WIDGET) }

/** Unlike the default script, it does not recreate the Widget, so the first crash already loses the ConfigMap. */
const PROVISIONING = `import { scenario } from 'kube-orrery'
export default scenario('provisioning', {}, ({ apply, runUntil }) => {
  apply(${JSON.stringify([CRD, WIDGET])})
  runUntil((cluster) => cluster.get('widgets', 'a')?.status?.phase === 'Ready')
})`
/** Manifests alone would give three scenarios, each with its own runs without faults. */
const ONE_SCENARIO = { 'provisioning.ts': PROVISIONING }
const TEST_SCENARIO = 'test provisioning.ts --nodes=0 --faults=crash --requeue-time=200ms'

const withOperator =
  (...behaviours: readonly string[]) =>
  (workspace: Workspace): void => {
    workspace.variables['OPERATOR'] = getCommand(...behaviours)
    workspace.variables['PID_FILE'] = workspace.path('pids')
    workspace.write('pids', '')
  }

const listPids = (workspace: Workspace): number[] => (workspace.read('pids').match(/\d+/g) ?? []).map(Number)

const expectNoProcess = ({ workspace }: Pick<Invocation, 'workspace'>) =>
  waitUntil(() => expect(listPids(workspace).filter(isAlive)).toEqual([]))

/** Sends the signal when a run with a fault has finished: the runs without faults take five processes, and a crash two. */
const interruptsWith = (signal: NodeJS.Signals, effect: (invocation: Invocation) => void): Case => ({
  command: 'test --help',
  files,
  prepare: withOperator(),
  async effect({ workspace }) {
    const check = workspace.start(`${QUICK_TEST} --workers=1`)
    await waitUntil(() => expect(listPids(workspace).length).toBeGreaterThan(9))
    await check.stop(signal)
    await expectNoProcess(check)
    effect(check)
  },
})

const INVALID_TIMES = ['--quiet-time', '--requeue-time'].map(
  (flag): Case => ({
    command: `${TEST} --operator=true`,
    files,
    exitCode: 2,
    flags: { [`${flag}=1m`]: prints('must be longer than the quiet time and the requeue time') },
  }),
)

const SEARCHES: readonly Case[] = [
  {
    command: `${TEST_SCENARIO} --budget=3 --workers=2 --report=report.html`,
    files: ONE_SCENARIO,
    prepare: withOperator('bug'),
    exitCode: 1,
    flags: { '--operator=$OPERATOR': prints(/missing ConfigMap default\/a.*failed again in 3 of 3 repeats/s) },
    async effect({ workspace, output }) {
      await expectNoProcess({ workspace })
      const [, recording] = /Replay: +npx orrery replay (\S+) provisioning\.ts --operator /.exec(output) ?? []
      await workspace.runInProcess(`draw ${recording} --lifecycle widgets --out widgets.svg`)
      expect(workspace.read('widgets.svg')).toContain('Ready')
      for (const view of ['--sequence', '--messages --object widgets/a']) {
        const { output: diagram } = await workspace.runInProcess(`draw ${recording} ${view}`)
        expect(diagram).toMatch(/>\s*operator\s*</)
        expect(diagram).not.toContain('external client')
      }
      const { length } = listPids(workspace)
      const replay = `replay ${recording} provisioning.ts`
      expect((await workspace.runInProcess(replay, 2)).output).toContain('the test needs its operator')
      expect(listPids(workspace)).toHaveLength(length)
      // operator/search.test.ts replays with an operator.
      if (IS_SOAK) await workspace.run(`${replay} --operator=$OPERATOR`, 1)
    },
  },
  {
    command: 'replay $RECORDING',
    soak: true,
    files,
    async prepare(workspace) {
      withOperator('bug')(workspace)
      const { output } = await workspace.run(`${QUICK_TEST} --workers=0`, 1)
      workspace.variables['RECORDING'] = /Replay: +npx orrery replay (\S+)/.exec(output)?.[1] ?? ''
      await workspace.run('replay $RECORDING --operator=$OPERATOR', 1)
      withOperator()(workspace)
    },
    flags: { '--operator=$OPERATOR': prints('PASS') },
  },
  {
    command: `${TEST} --workers=0 --budget=1 --operator=$OPERATOR`,
    files: { 'widgets.yaml': toYaml(CRD, WEBHOOK, ...createAccount(['widgets', 'secrets']), WIDGET) },
    async prepare(workspace) {
      const port = String(await findFreePort())
      workspace.variables['PORT'] = port
      workspace.variables['OPERATOR'] = `ORRERY_WEBHOOK_PORT=${port} ${getCommand('webhook')}`
    },
    exitCode: 2,
    flags: {
      '--webhook-port=$PORT': prints('API writes:'),
      '--service-account=widgets': prints('RBAC forbids POST /api/v1/namespaces/default/configmaps'),
    },
  },
  {
    command: `${TEST} --workers=0 --quiet-time=5s --operator=$OPERATOR`,
    files,
    prepare: withOperator('loop'),
    exitCode: 2,
    flags: { '--operator-timeout=10s': prints('did not become idle within 10s') },
  },
  {
    // The tenth process, that of the third fault, never connects.
    command: `${QUICK_TEST} --workers=1 --operator-timeout=5m --job-timeout=50s`,
    files,
    soak: true,
    prepare: withOperator('stall'),
    exitCode: 2,
    async effect(check) {
      expect(check.output).toMatch(/NOT CHECKED.*timed out after 50s.*INCONCLUSIVE.*3 runs.*2 injected faults/s)
      await expectNoProcess(check)
    },
  },
  {
    // An error ends the search as a timeout does, but at the same run on any machine: the one after the first fault.
    command: `${TEST_SCENARIO} --operator=$OPERATOR --workers=1 --operator-timeout=5m`,
    files: ONE_SCENARIO,
    soak: true,
    prepare: withOperator('bug', 'quit'),
    exitCode: 1,
    async effect(check) {
      expect(check.output).toMatch(/missing ConfigMap.*killed.*crash the client.*NOT CHECKED.*exited with code 3/s)
      await expectNoProcess(check)
    },
  },
  interruptsWith('SIGINT', ({ output }) => expect(output).toMatch(/INCOMPLETE.*[1-9] injected fault/)),
  { ...interruptsWith('SIGKILL', ({ output }) => expect(output).not.toContain('PASS')), soak: true },
  {
    command: 'tools worker --queue=$REDIS --workers=1',
    needs: ['redis-server'],
    files: ONE_SCENARIO,
    async prepare(workspace) {
      withOperator()(workspace)
      await startRedis(workspace)
    },
    readyWhen: /Waiting for jobs/,
    flags: {
      async '--operator=$OPERATOR'({ workspace }) {
        const other = await workspace.run(`${TEST_SCENARIO} --queue=$REDIS --operator=other`, 2)
        expect(other.output).toContain('runs only the operator on its own command line')
        if (IS_SOAK) await workspace.run(`${TEST_SCENARIO} --budget=1 --queue=$REDIS --operator=$OPERATOR`)
      },
    },
  },
]

export const OPERATOR_CASES: readonly Case[] = [
  ...INVALID_TIMES,
  // An operator inherits its environment from a thread that lasts as long as the process.
  ...SEARCHES.map((testCase): Case => ({ ...testCase, needsProcess: true })),
]
