/** The commands that describe state machines and draw runs. */
import { expect } from 'vitest'
import type { SequenceDiagram } from '#runtime/diagrams/sequence'
import type { Case } from '../case.ts'
import {
  createConfigMap,
  createDeployment,
  createReporterAssertions,
  createScenario,
  MODEL,
  prints,
  toYaml,
  WEB,
} from '../fixtures.ts'
import type { Invocation } from '../workspace.ts'

const DOOR = {
  'door.ts': `import { createMachine } from 'xstate'
export default createMachine({
  id: 'door',
  context: ({ input }) => ({ code: input?.code }),
  initial: 'closed',
  states: {
    closed: { description: 'Keeps the cold out', on: { push: 'open' } },
    open: { initial: 'ajar', states: { ajar: { on: { push: 'wide' } }, wide: { on: { enter: {
      guard: ({ context, event }) => context.code === 'secret' && event.code === 'secret', target: '#door.inside' } } } } },
    inside: {},
  },
})`,
}

const listMessages = ({ json }: Invocation): SequenceDiagram['messages'] => json.messages
const listActiveStates = ({ stdout }: Invocation) => stdout.match(/(?<= active" data-state=")[^"]+/g) ?? []
const listReachedStates = ({ json }: Invocation) => json.paths.map(({ state }: { state: string }) => state)

const DRAW: readonly Case[] = [
  {
    command: 'draw door.ts',
    files: DOOR,
    flags: {
      '--out=door.svg': ({ workspace }) => expect(workspace.read('door.svg')).toMatch(/^<svg.*closed/s),
      '--theme=dark': ({ workspace }) => expect(workspace.read('door.svg')).not.toContain('prefers-color-scheme'),
      '--detail': ({ workspace }) => expect(workspace.read('door.svg')).toMatch(/<text[^>]*>Keeps the cold out/),
      '--depth=1': ({ workspace }) => expect(workspace.read('door.svg')).not.toMatch(/>ajar</),
    },
    control: ['--theme=dark', '--depth=1'],
  },
  {
    command: 'draw door.ts',
    files: DOOR,
    flags: {
      '--format=mermaid': prints(/^stateDiagram/m),
      '--focus=open': ({ stdout }) => expect([/ajar/.test(stdout), /closed/.test(stdout)]).toEqual([true, false]),
    },
    control: ['--focus=open'],
  },
  {
    command: 'draw door.ts --out=door.svg',
    files: { ...DOOR, 'door.svg': '<svg/>' },
    exitCode: 1,
    flags: { '--check': ({ output }) => expect(output).toContain('door.svg is out of date') },
  },
  {
    command: 'draw deployment',
    flags: { '--slide': prints(/^<svg[^>]* width="1280" height="720".*This is the main flow/s) },
  },
  {
    command: 'draw unit --nodes=1',
    files: { 'example.ts': createScenario("cluster.faults.stop('kube-proxy/node-1'); run('1s')") },
    flags: {
      '--overlay example.ts': (invocation) => expect(listActiveStates(invocation)).not.toEqual([]),
      '--actor=unit/node-1/kube-proxy': (invocation) => expect(listActiveStates(invocation)).toEqual(['inactive']),
    },
  },
  {
    command: 'draw --format=mermaid --depth=1 --out=all',
    flags: { '--all': ({ workspace }) => expect(workspace.read('all/replicaset.mmd')).toContain('stateDiagram') },
  },
  {
    command: 'draw --all --out=all',
    soak: true,
    flags: {
      '--pages': ({ workspace }) => expect(workspace.read('all/replicaset.md')).toMatch(/\]\(replicaset.*\.svg\)/),
    },
  },
  {
    command: 'draw web.yaml --nodes=1 --format=json',
    files: WEB,
    flags: { '--sequence': ({ json }) => expect(json.lanes.join()).toContain('kube-scheduler') },
  },
  {
    command: 'draw web.yaml --nodes=1 --format=json --sequence',
    files: { 'web.yaml': toYaml(createConfigMap('settings'), createDeployment()) },
    flags: {
      '--object=configmap/settings': ({ stdout }) =>
        expect([/settings/.test(stdout), /kube-scheduler/.test(stdout)]).toEqual([true, false]),
    },
    control: ['--object=configmap/settings'],
  },
  {
    command: 'draw web.yaml --nodes=1 --format=json --sequence',
    files: WEB,
    flags: {
      '--background': ({ stdout }) => expect(stdout).toContain('leases'),
      '--since=20s': (invocation) => expect(listMessages(invocation).at(0)?.atMs).toBeGreaterThanOrEqual(20_000),
      '--until=22s': (invocation) => expect(listMessages(invocation).at(-1)?.atMs).toBeLessThanOrEqual(22_000),
    },
  },
  {
    command: 'draw web.yaml --nodes=1 --format=json',
    files: WEB,
    flags: { '--timeline': ({ json }) => expect(json.sections[1].title).toBe('Deployment default/web') },
  },
  {
    command: 'draw web.yaml --nodes=1 --format=json --sequence',
    files: WEB,
    flags: { '--messages': ({ stdout }) => expect(stdout).toContain('create pods/binding') },
  },
  {
    command: 'draw web.yaml --nodes=1 --format=json --sequence',
    files: WEB,
    flags: {
      '--actors=kube-scheduler': ({ json }) => expect(json.lanes).toEqual(['kube-apiserver', 'kube-scheduler']),
    },
    control: ['--actors=kube-scheduler'],
  },
  {
    command: 'draw model.ts --sequence --format=mermaid',
    files: MODEL,
    flags: { '--path=short': prints('short → short') },
  },
  {
    command: 'draw web.yaml --nodes=1 --system-pods --format=json --timeline',
    files: WEB,
    flags: { '--pods-in=kube-system': ({ json }) => expect(json.sections[1].title).toContain('kube-system') },
  },
  {
    command: 'draw --nodes=1',
    files: { ...WEB, 'orrery.config.yaml': 'manifests: [web.yaml]' },
    flags: { '--application': prints(/^<svg.*>web<.*>Deployment, /s) },
  },
  { command: 'draw kubelet --format=json', flags: { '--statechart': ({ json }) => expect(json.id).toBe('kubelet') } },
  {
    command: 'draw',
    flags: {
      '--architecture': prints(/^<svg.*kube-apiserver.*kubelet/s),
      '--runtime=cri-o': prints('cri-o'),
      '--theme=dark': ({ stdout }) => expect(stdout).not.toContain('prefers-color-scheme'),
    },
  },
]

const PATHS: readonly Case[] = [
  {
    command: 'paths door.ts',
    files: DOOR,
    flags: {
      '--json': (invocation) => expect(listReachedStates(invocation)).toContain('open.wide'),
      '--input={"code":"secret"}': (invocation) => expect(listReachedStates(invocation)).toContain('inside'),
      '--events=[{"type":"enter","code":"secret"}]': (invocation) =>
        expect(listReachedStates(invocation)).toContain('inside'),
    },
  },
  ...['--max-depth=1', '--max-states=2'].map(
    (flag): Case => ({
      command: 'paths door.ts --json',
      files: DOOR,
      flags: { [flag]: (invocation) => expect(listReachedStates(invocation)).toEqual(['closed', 'open', 'open.ajar']) },
    }),
  ),
  {
    command: 'paths door.ts --max-states=1',
    files: DOOR,
    exitCode: 2,
    flags: { '--strict': ({ output }) => expect(output).toContain('--strict: cannot rule out') },
  },
  {
    command: 'paths --max-states=1',
    soak: true,
    flags: { '--all': prints(/^replicaset: .*^\d+ machines: \d+\/\d+ states/ms) },
  },
]

const BUCKET = {
  'bucket.json': JSON.stringify({ initial: 'Empty', states: { Empty: { on: { fill: 'Full' } }, Full: {} } }),
  'watch.json': [
    { type: 'ADDED', status: { phase: 'Empty', level: 'Full' } },
    { type: 'MODIFIED', status: { phase: 'Full', level: 'Empty' } },
  ]
    .map(({ type, status }) => JSON.stringify({ type, object: { kind: 'Bucket', metadata: { name: 'a' }, status } }))
    .join('\n'),
}

const LIFECYCLES: readonly Case[] = [
  { command: 'conform bucket.json watch.json', files: BUCKET, effect: prints(/^PASS {2}1 transition/) },
  {
    command: 'conform bucket.json watch.json',
    files: BUCKET,
    exitCode: 1,
    flags: {
      '--json': ({ json }) => expect(json.coverage.events).toBe(2),
      '--state=status.level': ({ json }) => expect(json.failures[0].message).toContain('from Full to Empty'),
      ...createReporterAssertions('conform', 'failed'),
      '--report=out.html': ({ workspace }) => expect(workspace.read('out.html')).toMatch(/FAIL.*<svg/s),
    },
  },
  {
    command: 'draw watch.json --format=json',
    files: BUCKET,
    flags: {
      '--lifecycle=buckets': ({ json }) => expect(json.id).toBe('Bucket lifecycle'),
      '--state=status.level': ({ json }) => expect(json.states.Full.on).toHaveProperty('Empty'),
    },
  },
]

const MACHINES: readonly Case[] = [
  { command: 'draw', flags: { '--list': prints(/^kube-controller-manager$.*^ {2}replicaset +\d+ states/ms) } },
  {
    command: 'draw --list',
    flags: {
      '--format=json': ({ json }) => expect(json).toContainEqual(expect.objectContaining({ id: 'replicaset' })),
    },
  },
]

export const DIAGRAM_CASES: readonly Case[] = [...DRAW, ...PATHS, ...LIFECYCLES, ...MACHINES]
