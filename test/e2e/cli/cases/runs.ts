/** The commands that run a cluster once, and those that need none. */
import { expect } from 'vitest'
import type { Case } from '../case.ts'
import {
  CRASHING_LATE,
  createDeployment,
  createNode,
  createReporterAssertions,
  createScenario,
  createSchedulerConfiguration,
  IDLE_PROGRAM,
  leavesExitPending,
  MODEL,
  makeWebPod,
  NEVER_RESTARTING,
  prints,
  recordRun,
  rejectsUnmodelled,
  toYaml,
  UNMODELLED,
  WEB,
  writesLog,
  writesReport,
} from '../fixtures.ts'

const RUN_WEB = 'run web.yaml --nodes=1'
const toMinutes = (ms: number): number => Math.floor(ms / 60_000)

const RUN: readonly Case[] = [
  {
    command: RUN_WEB,
    files: WEB,
    effect: prints('PASS  1 of 1 workload ready'),
    flags: {
      '--quiet': ({ stdout }) => expect(stdout).not.toContain('ScalingReplicaSet'),
      '--verbose': prints('kubectl get nodes'),
      ...createReporterAssertions('run'),
      '--log=out.jsonl': writesLog,
      '--report=out.html': writesReport,
    },
    control: ['--quiet'],
  },
  {
    command: RUN_WEB,
    files: WEB,
    flags: {
      '--json': ({ json }) => expect(json.workloads).toMatchObject([{ object: 'Deployment/default/web', ready: true }]),
      '--for=2m': ({ json }) => expect(toMinutes(json.virtualMs)).toBe(2),
    },
  },
  {
    command: `${RUN_WEB} --json`,
    files: { 'web.yaml': toYaml(createDeployment(), createDeployment({}, { nodeSelector: { no: 'node' } }, 'stuck')) },
    flags: {
      '--until=deployment/web': ({ json }) => expect(json.status).toBe('passed'),
      '--stable-for=3m': ({ json }) => expect(toMinutes(json.virtualMs)).toBe(3),
    },
  },
  {
    command: 'run example.ts --nodes=1 --json',
    soak: true,
    files: { 'example.ts': createScenario("eventually('early', () => cluster.now < 30_000)") },
    flags: {
      '--stable-for=1s': ({ json }) => expect(json.status).toBe('passed'),
      '--for=2m': ({ json }) => expect(toMinutes(json.virtualMs)).toBe(2),
    },
  },
  {
    command: `${RUN_WEB} --json --until=deployment/web=Progressing`,
    soak: true,
    files: WEB,
    flags: { '--stable-for=3m': ({ json }) => expect(toMinutes(json.virtualMs)).toBe(3) },
  },
  { command: `${RUN_WEB} --json`, files: CRASHING_LATE, flags: { '--look-ahead=1h': leavesExitPending } },
  {
    command: 'run example.ts web.yaml --json',
    soak: true,
    files: NEVER_RESTARTING,
    flags: { '--look-ahead=1h': leavesExitPending },
  },
  { command: RUN_WEB, files: UNMODELLED, exitCode: 2, flags: { '--strict': rejectsUnmodelled } },
]

const CONFIG_WITH_CODE =
  'import { createMachine } from "xstate"\nexport default { machines: [createMachine({ id: "custom" })] }'

const REPLAY: readonly Case[] = [
  {
    command: 'replay run.token',
    files: { ...WEB, ...IDLE_PROGRAM, 'code.ts': CONFIG_WITH_CODE },
    prepare: recordRun('--config=code.ts --program=nginx=server.js'),
    flags: {
      '--config=code.ts': ({ json }) => expect(json.status).toBe('passed'),
      '--program=nginx=server.js': ({ json }) => expect(json.status).toBe('passed'),
      '--json': ({ json }) => expect(json.seed).toBe(42),
      ...createReporterAssertions('replay'),
      '--log=out.jsonl': writesLog,
      '--report=out.html': writesReport,
    },
  },
  {
    command: 'replay run.token --json',
    files: WEB,
    async prepare(workspace) {
      const { json } = await workspace.runInProcess(`${RUN_WEB} --for=20s --stable-for=0s --json`)
      workspace.write('run.token', json.token)
      workspace.variables['DELIVERY'] = String(json.deliveries - 10)
    },
    flags: {
      '--until=$DELIVERY': ({ json, workspace }) =>
        expect(String(json.deliveries)).toBe(workspace.variables['DELIVERY']),
    },
  },
  {
    command: 'replay run.token',
    files: UNMODELLED,
    prepare: recordRun(),
    exitCode: 2,
    flags: { '--strict': rejectsUnmodelled },
  },
  {
    command: 'replay run.token example.ts',
    files: { ...WEB, 'example.ts': createScenario("cluster.waitForReady(); cluster.kubectl('create configmap a')") },
    prepare: recordRun('example.ts'),
    flags: { '--verbose': prints('ScalingReplicaSet') },
  },
]

const WHY: readonly Case[] = [
  {
    command: 'why node-lease/node-1 web.yaml --nodes=1',
    files: WEB,
    flags: {
      '--json': ({ json }) => expect(json).toBeTypeOf('object'),
      '--messages': ({ json }) => expect(json.at(-1)).toMatchObject({ to: 'node-lease/node-1' }),
      '--for=150s': ({ json }) => expect(toMinutes(json.at(-1).at)).toBe(2),
    },
  },
  {
    command: 'why configmap/short model.ts',
    files: MODEL,
    flags: { '--path=short': prints('ConfigMap default/short') },
  },
  {
    command: 'why deployment/web run.token',
    files: WEB,
    prepare: recordRun(),
    effect: prints('deployment-controller created ReplicaSet'),
  },
]

const requestCpu = (cpu: string) => ({
  containers: [{ name: 'web', image: 'nginx', resources: { requests: { cpu } } }],
})
const SCHEDULING = {
  'nodes.yaml': toYaml(createNode('small', '2'), createNode('large', '16')),
  'pod.yaml': toYaml(makeWebPod('web', requestCpu('1'))),
  'packing.yaml': createSchedulerConfiguration({
    profiles: [{ pluginConfig: [{ name: 'NodeResourcesFit', args: { scoringStrategy: { type: 'MostAllocated' } } }] }],
  }),
}
const PLUGIN_CONFIG = `export default { schedulerPlugins: [
  { name: 'SmallOnly', filter: (_, { node }) => (node.metadata.name === 'small' ? undefined : 'too large') },
] }`
const HUGE_POD = `{apiVersion: v1, kind: Pod, metadata: {name: web},
  spec: {resources: {requests: {cpu: 500}}, containers: [{name: web, image: nginx}]}}`
const SCHEDULE_POD = 'tools schedule --cluster=nodes.yaml --pod=pod.yaml'

const SCHEDULE: readonly Case[] = [
  {
    command: 'tools schedule',
    files: SCHEDULING,
    flags: {
      '--cluster=nodes.yaml': ({ json }) => expect(json).toMatchObject([{ best: ['large'] }]),
      '--pod=pod.yaml': prints('default/web'),
      '--json': ({ json }) => expect(json).toHaveLength(1),
    },
  },
  {
    command: SCHEDULE_POD,
    files: SCHEDULING,
    flags: {
      '--annotations': ({ json }) => expect(Object.keys(json[0]).join()).toContain('kube-scheduler-simulator'),
      '--config=packing.yaml': prints(/selected-node": "small"/),
    },
  },
  {
    command: SCHEDULE_POD,
    files: { ...SCHEDULING, 'pod.yaml': HUGE_POD },
    flags: {
      '--kube-version=1.32': prints('scheduled on large'),
    },
  },
  {
    command: SCHEDULE_POD,
    files: { ...SCHEDULING, 'pod.yaml': HUGE_POD },
    flags: {
      '--feature-gates=PodLevelResources=false': prints('scheduled on large'),
    },
  },
  {
    command: SCHEDULE_POD,
    files: { ...SCHEDULING, 'plugins.ts': PLUGIN_CONFIG },
    flags: { '--config=plugins.ts': prints(/scheduled on small.*SmallOnly: too large/s) },
  },
  {
    command: SCHEDULE_POD,
    files: { ...SCHEDULING, 'orrery.config.ts': PLUGIN_CONFIG },
    flags: { '--no-config': prints('scheduled on large') },
    control: ['--no-config'],
  },
]

const OTHERS: readonly Case[] = [
  {
    command: '',
    needsProcess: true,
    flags: { '--version': ({ stdout }) => expect(stdout).toMatch(/^\d+\.\d+\.\d+\n$/) },
  },
  { command: 'tools completion bash', effect: prints(/draw:--theme\) words='auto light dark'/) },
  {
    command: 'init shop',
    soak: true,
    async effect({ workspace }) {
      const { stdout } = await workspace.run('run shop/k8s --config=shop/orrery.config.yaml --stable-for=1s')
      expect(stdout).toContain('PASS  1 of 1 workload ready')
      expect(JSON.parse(workspace.read('shop/package.json')).devDependencies).toHaveProperty('kube-orrery')
    },
  },
]

export const RUN_CASES: readonly Case[] = [...RUN, ...REPLAY, ...WHY, ...SCHEDULE, ...OTHERS]
