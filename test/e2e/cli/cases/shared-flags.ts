/** The cluster and input flags, on each command that accepts them. A command must pass them on by itself. */
import { execFileSync } from 'node:child_process'
import { expect } from 'vitest'
import type { ApiObject } from '#protocol/objects'
import type { Assertion, Case } from '../case.ts'
import {
  createConfigMap,
  createDeployment,
  createNode,
  createScenario,
  createSchedulerConfiguration,
  IDLE_PROGRAM,
  INSPECTING,
  SERVING,
  toYaml,
} from '../fixtures.ts'
import { createProbeConfig, type ObservedCluster, observeCluster } from '../probe.ts'

/** Flags that can be combined, for a command that installs `app`. */
interface FlagSet extends Pick<Case, 'files' | 'needs' | 'prepare'> {
  readonly flags: Readonly<Record<string, (cluster: ObservedCluster) => void>>
}

const listNames = (objects: readonly ApiObject[]) => objects.map(({ metadata }) => metadata.name)
const find = <T extends ApiObject>(objects: readonly T[], name: string) =>
  objects.find(({ metadata }) => metadata.name === name)
const listLabels = ({ nodes }: ObservedCluster, key: string) =>
  nodes.flatMap(({ metadata }) => metadata.labels?.[key] ?? [])
const listActors = ({ addresses }: ObservedCluster, role: string) =>
  addresses.filter((address) => address.startsWith(`${role}/`))
const runs = (role: string) => (cluster: ObservedCluster) => expect(listActors(cluster, role)).not.toEqual([])

const SETTINGS = createConfigMap('settings')
const APP = { 'app/app.yaml': toYaml(SETTINGS, createDeployment()) }

const TOPOLOGY: FlagSet = {
  files: {
    'orrery.config.ts': createProbeConfig({ systemPods: false }),
    'app/app.yaml': toYaml(SETTINGS, createDeployment({}, { schedulerName: 'custom' })),
    ...IDLE_PROGRAM,
    'scheduler.yaml': createSchedulerConfiguration({
      profiles: [{ schedulerName: 'default-scheduler' }, { schedulerName: 'custom' }],
    }),
  },
  flags: {
    '--nodes=2': (cluster) => expect(listActors(cluster, 'kubelet')).toHaveLength(2 + 1 + 1),
    '--node-pool=batch=1 --node-pool=web=1': (cluster) =>
      expect(listLabels(cluster, 'eks.amazonaws.com/nodegroup')).toEqual(expect.arrayContaining(['batch', 'web'])),
    '--kube-version=1.33': ({ nodes }) => expect(nodes[0]?.status?.nodeInfo?.kubeletVersion).toBe('v1.33.4'),
    '--feature-gates=DisableNodeKubeProxyVersion=false': ({ nodes }) =>
      expect(nodes[0]?.status?.nodeInfo?.kubeProxyVersion).toMatch(/^v1/),
    '--cloud=aws': ({ nodes }) => expect(nodes[0]?.spec?.providerID).toMatch(/^aws:/),
    '--zones=2': (cluster) => expect(new Set(listLabels(cluster, 'topology.kubernetes.io/zone')).size).toBe(2),
    '--runtime=cri-o': runs('cri-o'),
    '--cni=calico': runs('felix'),
    '--proxy-mode=ipvs': ({ rules }) => expect(rules).toContain('IP Virtual Server'),
    '--ipvs-scheduler=lc': ({ rules }) => expect(rules).toContain(':443 lc'),
    '--program=nginx=server.js': ({ programs }) => expect(programs).toEqual(['server.js']),
    '--logging': runs('log-agent'),
    '--ingress': ({ services }) => expect(listNames(services)).toContain('ingress-nginx-controller'),
    '--scheduler-config=scheduler.yaml': ({ pods }) =>
      expect(pods.find(({ spec }) => spec.schedulerName === 'custom')?.spec.nodeName).toMatch(/^node-/),
  },
}

const DUMP: FlagSet = {
  files: {
    ...APP,
    'orrery.config.ts': createProbeConfig({ systemPods: true }),
    'dump.yaml': toYaml(createNode('node-1', '6')),
  },
  flags: {
    '--from=dump.yaml': ({ nodes }) => expect(find(nodes, 'node-1')?.status?.allocatable?.['cpu']).toBe('6'),
    '--no-system-pods': ({ pods }) => expect(listNames(pods)).not.toContain('etcd-cp-1'),
    '--control-planes=3': (cluster) => expect(listActors(cluster, 'kube-scheduler')).toHaveLength(3),
    '--etcd=1': (cluster) =>
      expect(listActors(cluster, 'etcd').length).toBe(listActors(cluster, 'kube-apiserver').length - 2),
    '--metrics-server': runs('metrics-server'),
    '--no-csi': (cluster) => expect(listActors(cluster, 'csi-attacher-controller')).toEqual([]),
    '--disable-admission-plugins=ServiceAccount': ({ pods }) =>
      expect(pods.map(({ spec }) => spec.serviceAccountName)).toEqual([undefined]),
    '--max-objects=9000': ({ maxObjects }) => expect(maxObjects).toBe(9_000),
    '--no-skip-idle': ({ skipIdle }) => expect(skipIdle).toBe(false),
    '--engine=xstate': ({ engine }) => expect(engine).toBe('xstate'),
    '--seed=7': ({ seed }) => expect(seed).toBe(7),
  },
}

const SYSTEM_PODS: FlagSet = {
  files: { ...APP, 'other.ts': createProbeConfig({ nodes: 1, systemPods: false, capacity: { cpu: '7' } }) },
  flags: {
    '--config=other.ts': ({ nodes }) => expect(find(nodes, 'node-1')?.status?.capacity?.['cpu']).toBe('7'),
    '--system-pods': ({ pods }) => expect(listNames(pods)).toContain('etcd-cp-1'),
  },
}

/** A manifest check rejects fake nodes. */
const FAKE_NODES: FlagSet = {
  ...SYSTEM_PODS,
  flags: { ...SYSTEM_PODS.flags, '--fake-nodes=1': ({ nodes }) => expect(listNames(nodes)).toContain('kwok-node-0') },
}

const API_ONLY: FlagSet = {
  files: { 'orrery.config.ts': createProbeConfig({}), 'app/app.yaml': toYaml(SETTINGS) },
  flags: {
    '--api-only': (cluster) => expect(listActors(cluster, 'kube-scheduler')).toEqual([]),
    '--service-cidr=10.7.0.0/24': ({ services }) => expect(services[0]?.spec?.clusterIP).toBe('10.7.0.1'),
  },
}

const SMALL_CLUSTER = { 'orrery.config.ts': createProbeConfig({ nodes: 1, systemPods: false }) }
const createChart = (folder: string, ...objects: readonly object[]) => ({
  [`${folder}/Chart.yaml`]: toYaml({ apiVersion: 'v2', name: 'chart', version: '1.0.0' }),
  [`${folder}/values.yaml`]: '{}',
  [`${folder}/templates/all.yaml`]: toYaml(...objects),
})
const readChartOutput = ({ configmaps }: ObservedCluster) => find(configmaps, 'settings')?.data

const INPUT: FlagSet = {
  needs: ['helm', 'kustomize'],
  files: {
    ...SMALL_CLUSTER,
    ...createChart(
      'app/chart',
      createConfigMap('settings', {
        a: '{{ .Values.a }}',
        b: '{{ .Values.b }}',
        release: '{{ .Release.Name }}',
        api: '{{ .Capabilities.APIVersions.Has `a.io/v1` }}',
      }),
      createDeployment(
        {},
        {
          containers: [{ name: 'web', image: 'nginx', volumeMounts: [{ name: 'db', mountPath: '/db' }] }],
          volumes: [{ name: 'db', secret: { secretName: 'db' } }],
        },
      ),
    ),
    ...createChart('app/overlay/charts/chart', createConfigMap('inflated')),
    ...createChart('cached', createConfigMap('cached')),
    'app/application.yaml': toYaml({
      apiVersion: 'argoproj.io/v1alpha1',
      kind: 'Application',
      metadata: { name: 'cached' },
      spec: { destination: {}, source: { repoURL: 'http://127.0.0.1:1', chart: 'chart', targetRevision: '1.x' } },
    }),
    'values.yaml': 'a: from-file',
  },
  async prepare(workspace) {
    execFileSync('helm', ['package', 'cached', '--destination=cache'], { cwd: workspace.folder })
    const port = await workspace.listen((_, response) => response.end(toYaml(createConfigMap('fetched'))))
    const kustomization = { resources: [`http://127.0.0.1:${port}/remote.yaml`], helmCharts: [{ name: 'chart' }] }
    workspace.write('app/overlay/kustomization.yaml', toYaml(kustomization))
  },
  flags: {
    '--namespace=shop': ({ configmaps }) => expect(find(configmaps, 'settings')?.metadata.namespace).toBe('shop'),
    '--values=values.yaml': (cluster) => expect(readChartOutput(cluster)).toMatchObject({ a: 'from-file' }),
    '--set=b=from-flag': (cluster) => expect(readChartOutput(cluster)).toMatchObject({ b: 'from-flag' }),
    '--release=blue': (cluster) => expect(readChartOutput(cluster)).toMatchObject({ release: 'blue' }),
    '--api-versions=a.io/v1': (cluster) => expect(String(readChartOutput(cluster)?.['api'])).toBe('true'),
    '--chart-cache=cache': ({ configmaps }) => expect(listNames(configmaps)).toContain('cached'),
    '--enable-helm': ({ configmaps }) => expect(listNames(configmaps)).toContain('inflated'),
    '--allow-remote': ({ configmaps }) => expect(listNames(configmaps)).toContain('fetched'),
    '--assume-missing': ({ secrets }) => expect(listNames(secrets)).toContain('db'),
  },
}

/** A way to make a command install `app` on a new cluster. */
type Form = Pick<Case, 'command' | 'readyWhen'>

const SCENARIO = { 'idle.ts': createScenario("always('true', (c) => c.now > 0); run('10s')") }

function toCase(form: Form, { flags, files, ...rest }: FlagSet): Case {
  const assertions = Object.entries(flags).map(([flag, assertion]): [string, Assertion] => [
    flag,
    async (invocation) => assertion(await observeCluster(invocation)),
  ])
  // The probe patches the library, and writes its description when the process exits.
  return {
    ...form,
    ...rest,
    needsProcess: true,
    files: { ...SCENARIO, ...files },
    flags: Object.fromEntries(assertions),
  }
}

/** CI tests every set on `orrery run`, and the first set of `check`. */
const toCases = (form: Form, ...sets: readonly FlagSet[]): Case[] =>
  sets.map((set, index) => ({
    ...toCase(form, set),
    soak: form !== RUN && (index > 0 || form !== CHECK),
  }))

/** The config file that would be found makes every command fail. */
const ignoresConfig = ({ command, readyWhen }: Form): Case => ({
  command: `${command} --nodes=1 --no-system-pods`,
  ...(readyWhen && { readyWhen }),
  files: { ...APP, ...SCENARIO, 'orrery.config.ts': "throw new Error('the config file ran')" },
  flags: { '--no-config': ({ output }) => expect(output).not.toContain('the config file ran') },
  control: ['--no-config'],
  soak: command !== RUN.command,
})

const RUN = { command: 'run app --stable-for=1s' }
const CHECK = { command: 'check app --workers=0 --experiment=deploy --no-verify' }
const TEST = { command: 'test idle.ts app --workers=0 --seeds=1 --faults=none --stable-for=1s' }
const INSPECT = { command: 'inspect app --no-open', readyWhen: INSPECTING }
const SERVE = { command: 'serve --apply=app --port=0 --speed=paused', readyWhen: SERVING }
const DRAW = { command: 'draw app --sequence --messages --format=json' }
const WHY = { command: 'why configmap/settings app --for=1s' }
const RULES = { command: 'tools rules node-1 app' }

/** `compare` takes its manifests from the config file, and its last cluster has the fifth seed. */
function toCompareCase({ files = {}, flags, ...rest }: FlagSet): Case {
  const addManifests = (text: string) => text.replace('export default {', 'export default {"manifests":["app"],')
  const set: FlagSet = {
    ...rest,
    files: Object.fromEntries(Object.entries(files).map(([name, text]) => [name, addManifests(text)])),
    flags: { ...flags, ...('--seed=7' in flags && { '--seed=7': ({ seed }) => expect(seed).toBe(11) }) },
  }
  return { ...toCase({ command: 'compare --workers=0 --experiment=pod-loss' }, set), soak: true }
}

/** Shows that a default cluster has none of the effects. */
const withControl = (testCase: Case): Case => ({ ...testCase, control: Object.keys(testCase.flags ?? {}) })

const { 'orrery.config.ts': _, ...INPUT_WITHOUT_CONFIG } = INPUT.files ?? {}

const writes =
  (file: string, text: string): Assertion =>
  ({ workspace }) =>
    expect(workspace.read(file)).toContain(text)

/** `init` installs nothing for the user to see. It writes each flag down, in the config file or else in code. */
const INIT_CASES: readonly Case[] = [
  {
    ...INPUT,
    command: 'init',
    needsProcess: true,
    // With this dependency, `init` does not pack the package.
    files: {
      ...INPUT_WITHOUT_CONFIG,
      'package.json': '{ "type": "module", "devDependencies": { "kube-orrery": "*" } }',
    },
    flags: {
      '--manifests=app': writes('orrery.config.yaml', 'manifests: [app]'),
      '--namespace=shop': writes('orrery.config.yaml', 'shop/secret/db'),
      '--values=values.yaml': writes('orrery.config.yaml', 'values: [values.yaml]'),
      '--set=b=from-flag': writes('orrery.config.yaml', 'set: [b=from-flag]'),
      '--release=blue': writes('orrery.config.yaml', 'release: blue'),
      '--chart-cache=cache': writes('orrery.config.yaml', 'chartCache: cache'),
      '--api-versions=a.io/v1': writes('orrery.app.ts', "apiVersions: ['a.io/v1']"),
      '--enable-helm': writes('orrery.app.ts', 'enableHelm: true'),
      '--allow-remote': writes('orrery.app.ts', 'allowRemote: true'),
    },
  },
  {
    command: 'init --manifests=app.yaml',
    files: {
      'app.yaml': toYaml(createDeployment()),
      'package.json': '{ "type": "module", "devDependencies": { "kube-orrery": "*" } }',
      'real.yaml': '{ apiVersion: v1, kind: Node, metadata: { name: a }, spec: { providerID: "gce://p/z/a" } }',
    },
    flags: { '--from=real.yaml': writes('orrery.config.yaml', 'cloud: gcp') },
  },
  {
    command: 'init --manifests=app.yaml',
    files: { 'app.yaml': toYaml(createDeployment()) },
    flags: { '--workload=absent': ({ output }) => expect(output).toContain('--workload default/deployment/web') },
    exitCode: 2,
  },
  {
    command: 'init',
    flags: { '--assume-missing': ({ output }) => expect(output).toContain('is not needed') },
    exitCode: 2,
  },
]

export const SHARED_FLAG_CASES: readonly Case[] = [
  ...toCases(WHY, TOPOLOGY, DUMP, API_ONLY).map(withControl),
  ...toCases(WHY, FAKE_NODES, INPUT),
  ...[RUN, TEST, INSPECT, SERVE].flatMap((form) => toCases(form, TOPOLOGY, DUMP, FAKE_NODES, API_ONLY, INPUT)),
  ...toCases(CHECK, TOPOLOGY, DUMP, SYSTEM_PODS, INPUT),
  ...[TOPOLOGY, DUMP, SYSTEM_PODS, INPUT].map(toCompareCase),
  ...toCases(DRAW, TOPOLOGY, DUMP, FAKE_NODES, API_ONLY, INPUT),
  ...toCases(RULES, TOPOLOGY, DUMP, FAKE_NODES, INPUT),
  ...[RUN, TEST, CHECK, INSPECT, SERVE, DRAW, WHY, RULES].map(ignoresConfig),
  // These forms create their clusters elsewhere.
  ...toCases({ command: 'run idle.ts app --stable-for=1s' }, DUMP, INPUT),
  ...toCases({ ...INSPECT, command: 'inspect idle.ts app --no-open' }, DUMP, INPUT),
  ...toCases({ command: 'draw etcd --overlay app' }, DUMP),
  ...INIT_CASES,
]
