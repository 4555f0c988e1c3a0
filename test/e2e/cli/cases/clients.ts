/** The commands that talk to a running `orrery serve`. */
import { expect } from 'vitest'
import type { FaultState } from '#runtime/faults/schedule'
import { CONFIG_MAPS } from '../../serve/client.ts'
import type { Assertion, Case } from '../case.ts'
import { parseJsonLines, prints } from '../fixtures.ts'
import { sharedServer } from '../shared-server.ts'
import { type Invocation, type Workspace, waitUntil } from '../workspace.ts'

const KUBECONFIG = '--kubeconfig=$SERVED'
const POD = '/api/v1/namespaces/default/pods/web'

const connect = ({ workspace }: Pick<Invocation, 'workspace'>, headers = {}) => workspace.connect('$SERVED', headers)
const listFaults = async (invocation: Invocation) =>
  (await connect(invocation).control<{ faults: FaultState[] }>('faults/list')).faults
const isNodeReady = async (invocation: Invocation): Promise<boolean> => {
  await connect(invocation).advance(70_000)
  return JSON.stringify(await connect(invocation).send('GET', '/api/v1/nodes/node-2')).includes('KubeletReady')
}

/** Returns a `prepare` that sends requests to the control API. */
const post =
  (...requests: readonly (readonly [path: string, body: object])[]) =>
  async (workspace: Workspace) => {
    for (const [path, body] of requests) await connect({ workspace }).control(path, body)
  }
const POWER_OFF = ['faults/inject', { kind: 'power', host: 'node-2' }] as const

const hasSpeed =
  (speed: string): Assertion =>
  async (invocation) =>
    expect(await connect(invocation).readClock()).toMatchObject({ speed })

const TIME: readonly Case[] = [
  { command: 'control time', flags: { [KUBECONFIG]: prints(/ 1m\d+.*s since power-on, speed paused/) } },
  {
    command: `control time advance 2m ${KUBECONFIG}`,
    effect: async (invocation) =>
      expect(Math.floor((await connect(invocation).readClock()).virtualMs / 60_000)).toBe(3),
  },
  { command: `control time speed 2x ${KUBECONFIG}`, effect: hasSpeed('2x') },
  {
    command: `control time pause ${KUBECONFIG}`,
    prepare: post(['time', { speed: 'real' }]),
    effect: hasSpeed('paused'),
  },
  {
    command: `control time resume ${KUBECONFIG}`,
    prepare: post(['time', { speed: '3x' }], ['time', { speed: 'paused' }]),
    effect: hasSpeed('3x'),
  },
]

const WHY: Case = { command: 'why pod/web', flags: { [KUBECONFIG]: prints('Pod default/web') } }

const listSnapshots = async (invocation: Invocation) =>
  JSON.stringify(await connect(invocation).control('snapshots/list'))

const SNAPSHOT: readonly Case[] = [
  { command: 'control snapshot list', flags: { [KUBECONFIG]: prints(/Z {2}initial/) } },
  {
    command: `control snapshot save added ${KUBECONFIG}`,
    effect: async (invocation) => expect(await listSnapshots(invocation)).toContain('added'),
  },
  {
    command: `control snapshot delete unwanted ${KUBECONFIG}`,
    prepare: post(['snapshots/save', { name: 'unwanted' }]),
    effect: async (invocation) => expect(await listSnapshots(invocation)).not.toContain('unwanted'),
  },
  {
    command: `control snapshot restore initial ${KUBECONFIG}`,
    prepare: (workspace) => connect({ workspace }).create('later'),
    effect: async (invocation) => expect(await connect(invocation).listNames()).toEqual(['kube-root-ca.crt']),
  },
]

const printsLogs =
  (...texts: readonly string[]): Assertion =>
  ({ stdout }) =>
    expect(stdout.match(/\w+$/gm)?.toSorted()).toEqual(texts)

const filterLogs = (flag: string, ...texts: readonly string[]): Case => ({
  command: `control logs ${KUBECONFIG}`,
  flags: { [flag]: printsLogs(...texts) },
})

const LOGS: readonly Case[] = [
  { command: 'control logs', flags: { [KUBECONFIG]: printsLogs('beside', 'early', 'elsewhere', 'late') } },
  filterLogs('--namespace=kube-public', 'elsewhere'),
  filterLogs('--container=sidecar', 'beside'),
  filterLogs('--node=node-1', 'beside', 'early', 'late'),
  filterLogs('--contains=arl', 'early'),
  filterLogs('--since=40s', 'late'),
  filterLogs('--tail=1', 'late'),
  {
    command: `control logs oth* ${KUBECONFIG}`,
    flags: { '--json': ({ stdout }) => expect(parseJsonLines(stdout)).toMatchObject([{ text: 'elsewhere' }]) },
  },
]

const MATCHING = { method: 'GET', path: `${POD}/status`, user: 'alice', agent: 'probe/1.0' }

async function send(invocation: Invocation, change: Partial<typeof MATCHING> = {}) {
  const { method, path, user, agent } = { ...MATCHING, ...change }
  const headers = { 'impersonate-user': user, 'impersonate-group': 'system:masters', 'user-agent': agent }
  return (await connect(invocation, headers).send(method, path, method === 'GET' ? undefined : {})).code
}

/** Asserts that the fault spares a request that differs from a matching one in a single field. */
const spares =
  (change: Partial<typeof MATCHING>, code: number): Assertion =>
  async (invocation) =>
    expect([await send(invocation), await send(invocation, change)]).toEqual([418, code])

/** Sends a matching request after each of the pauses, which are in simulated time. */
const respondsAfter =
  (pausesMs: readonly number[], codes: readonly number[]): Assertion =>
  async (invocation) => {
    const received = []
    for (const pauseMs of pausesMs) {
      await connect(invocation).advance(pauseMs)
      received.push(await send(invocation))
    }
    expect(received).toEqual(codes)
  }

const FAIL_REQUEST = `control fault fail-request ${KUBECONFIG}`
const failRequests = (flag: string, assertion: Assertion): Case => ({
  command: `${FAIL_REQUEST} --user-agent=probe`,
  flags: { [flag]: assertion },
})

const FAULT: readonly Case[] = [
  {
    command: 'control fault power off node-2',
    flags: { [KUBECONFIG]: async (invocation) => expect(await isNodeReady(invocation)).toBe(false) },
  },
  {
    command: `control fault power on node-2 ${KUBECONFIG}`,
    prepare: post(POWER_OFF),
    effect: async (invocation) => expect(await isNodeReady(invocation)).toBe(true),
  },
  {
    command: `control fault list ${KUBECONFIG}`,
    prepare: post(POWER_OFF),
    effect: prints(/power host=node-2 .*active/),
  },
  {
    command: `control fault clear ${KUBECONFIG}`,
    prepare: post(POWER_OFF),
    effect: async (invocation) => expect(await listFaults(invocation)).toMatchObject([{ status: 'ended' }]),
  },
  {
    command: FAIL_REQUEST,
    flags: {
      '--status=418': async (invocation) => expect(await send(invocation)).toBe(418),
      '--verb=get': spares({ method: 'PUT' }, 400),
      '--resource=pods': spares({ path: '/api/v1/namespaces/default/services/web/status' }, 200),
      '--subresource=status': spares({ path: POD }, 200),
      '--namespace=default': spares({ path: '/api/v1/namespaces/kube-public/pods/web/status' }, 404),
      '--name=web': spares({ path: '/api/v1/namespaces/default/pods/other/status' }, 404),
      '--user=alice': spares({ user: 'bob' }, 200),
      '--user-agent=probe': spares({ agent: 'kubectl' }, 200),
    },
  },
  {
    command: `${FAIL_REQUEST} --verb=create --resource=configmaps`,
    flags: {
      async '--clients=components'(invocation) {
        const client = connect(invocation)
        await client.send('POST', '/api/v1/namespaces', { metadata: { name: 'new' } })
        await client.advance(5_000)
        // The controller that publishes kube-root-ca.crt fails, and an external client does not.
        const path = '/api/v1/namespaces/new/configmaps'
        await client.send('POST', path, { metadata: { name: 'mine' } })
        expect((await client.send('GET', path)).items).toMatchObject([{ metadata: { name: 'mine' } }])
      },
    },
  },
  {
    command: `control fault crash pod/web ${KUBECONFIG}`,
    flags: {
      async '--container=sidecar'(invocation) {
        await connect(invocation).advance(5_000)
        const containerStatuses = [{ restartCount: 0 }, { name: 'sidecar', restartCount: 1 }]
        expect(await connect(invocation).send('GET', POD)).toMatchObject({ status: { containerStatuses } })
      },
    },
  },
  {
    command: `control fault fail-http pod/web ${KUBECONFIG}`,
    flags: {
      '--count=all': async (invocation) =>
        expect(await listFaults(invocation)).toMatchObject([{ fault: { count: 'all' }, pods: ['default/pod/web'] }]),
    },
  },
  failRequests('--skip=2', respondsAfter([0, 0, 0], [200, 200, 500])),
  failRequests('--times=2', respondsAfter([0, 0, 0], [500, 500, 200])),
  failRequests('--after=20s', respondsAfter([10_000, 15_000], [200, 500])),
  failRequests('--duration=20s', respondsAfter([10_000, 15_000], [500, 200])),
  {
    command: `control fault delay-request ${KUBECONFIG} --name=slow`,
    flags: {
      async '--delay=20s'(invocation) {
        const client = connect(invocation)
        expect(await listFaults(invocation)).toHaveLength(1)
        const response = client.send('POST', CONFIG_MAPS, { metadata: { name: 'slow' } })
        await waitUntil(async () => expect(await listFaults(invocation)).toMatchObject([{ injected: 1 }]))
        await client.advance(10_000)
        expect(await client.listNames()).not.toContain('slow')
        await client.advance(15_000)
        expect(await response).toMatchObject({ code: 201 })
      },
    },
  },
]

const RULES: readonly Case[] = [
  { command: 'tools rules node-1 --no-config', flags: { [KUBECONFIG]: prints(/-A KUBE-SERVICES .*default\/web/) } },
]

export const CLIENT_CASES = [...TIME, WHY, ...SNAPSHOT, ...LOGS, ...FAULT, ...RULES].map(
  (testCase): Case => ({
    ...testCase,
    async prepare(workspace) {
      await sharedServer.use(workspace)
      await testCase.prepare?.(workspace)
    },
  }),
)
