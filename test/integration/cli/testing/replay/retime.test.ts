/** Each test records a run on a cluster with other timing, which stands for an earlier simulator. */
import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { replaysExactly } from '#cli/testing/replay/changes'
import { retimeRecording } from '#cli/testing/replay/retime'
import type { RunRecording } from '#cli/testing/runs/recording-setup'
import type { ApiRequest } from '#protocol/api'
import { ADMIN_USER } from '#protocol/kubectl'
import { WEBHOOK_GATEWAY_ADDRESS, type WebhookHttpRequest } from '#protocol/webhook'
import type { Cluster } from '#runtime/cluster/cluster'
import { type ClusterOptions, createCluster } from '#runtime/public-api/index'

const SLOWER = { bootTime: '5s', diskTime: 20, latencies: { lan: { base: 10 } } } as const

function record(options: ClusterOptions, script: (cluster: Cluster) => void): RunRecording {
  const cluster = createCluster(options)
  script(cluster)
  return JSON.parse(JSON.stringify({ ...cluster.recording, setting: {} }))
}

/** Also checks that the recording did not fit, and that the new one does. */
function retime(options: ClusterOptions, recording: RunRecording) {
  expect(replaysExactly(createCluster(options), recording)).toBe(false)
  const cluster = createCluster(options)
  const retimed = retimeRecording(cluster, recording)
  expect(replaysExactly(createCluster(options), retimed.recording)).toBe(true)
  return { cluster, ...retimed }
}

/** Sends a request as a client of `orrery serve` does. */
function call({ system, clock }: Cluster, request: Omit<ApiRequest, 'type' | 'user'>): void {
  system.bindExternal('client/workstation', () => undefined)
  const event = { type: 'api.request', user: ADMIN_USER, namespace: 'default', ...request }
  const number = system.operate({ op: 'call', to: 'kube-apiserver/cp-1', from: 'client/workstation', event })
  clock.advance(() => !system.internals.externalChannels.has(number), { every: 'step' })
}

test.each([
  ['slower', {}, SLOWER],
  ['faster', SLOWER, {}],
])('commands that depend on each other all take effect on a %s cluster', (_, before, after) => {
  const recording = record({ nodes: 0, ...before }, ({ kubectl }) => {
    kubectl('create namespace shop')
    kubectl('create configmap settings -n shop --from-literal=colour=red')
    kubectl(`patch configmap settings -n shop -p '{"data":{"colour":"blue"}}'`)
  })
  const { cluster } = retime({ nodes: 0, ...after }, recording)
  expect(cluster.get('configmaps', 'settings', { namespace: 'shop' })?.data).toEqual({ colour: 'blue' })
})

test('a fault keeps its distance from the commands if the cluster boots later', () => {
  const recording = record({ nodes: 0 }, (cluster) => {
    cluster.kubectl('create configmap first')
    cluster.faults.inject({ kind: 'crash', process: 'kube-scheduler/cp-1', start: Math.ceil(cluster.now) + 10_000 })
    cluster.run('12s')
  })
  const { cluster, recording: retimed } = retime({ nodes: 0, ...SLOWER }, recording)
  const [fault] = cluster.faults.list()
  expect((fault?.startedAtMs ?? 0) - (retimed.operations[0]?.at ?? 0)).toBeCloseTo(10_000, -2)
})

test('a delay that changes no step is noticed', () => {
  const createTimer = (delayMs: number) =>
    createMachine({ id: 'timer', initial: 'waiting', states: { waiting: { after: { [delayMs]: 'done' } }, done: {} } })
  const machine = createTimer(1)
  const recording = record({ nodes: 0, machines: [machine] }, (cluster) => {
    cluster.spawn(machine)
    cluster.run(1)
    cluster.note('done')
    cluster.run('1s')
  })
  expect(replaysExactly(createCluster({ nodes: 0, machines: [machine] }), recording)).toBe(true)
  expect(replaysExactly(createCluster({ nodes: 0, machines: [createTimer(2)] }), recording)).toBe(false)
})

test("a client's updates and owner references get the new resource versions and UIDs", () => {
  const recording = record({ nodes: 0 }, (cluster) => {
    cluster.kubectl('create configmap owner')
    const owner = cluster.get('configmaps', 'owner')
    call(cluster, { verb: 'update', resource: 'configmaps', name: 'owner', body: { ...owner, data: { a: 'b' } } })
    const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: owner?.metadata.uid }]
    const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'owned', ownerReferences } }
    call(cluster, { verb: 'create', resource: 'configmaps', body })
    cluster.kubectl('create configmap doomed')
    const preconditions = { uid: cluster.get('configmaps', 'doomed')?.metadata.uid ?? '' }
    call(cluster, { verb: 'delete', resource: 'configmaps', name: 'doomed', options: { preconditions } })
    cluster.run('40s')
  })
  const { cluster } = retime({ nodes: 1, ...SLOWER }, recording)
  expect(cluster.get('configmaps', 'owner')?.data).toEqual({ a: 'b' })
  expect([cluster.exists('configmap', 'owned'), cluster.exists('configmap', 'doomed')]).toEqual([true, false])
})

test("a webhook's recorded response answers the new call", () => {
  const recording = record({ nodes: 0 }, (cluster) => {
    const { system } = cluster
    const rules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['serviceaccounts'] }]
    const clientConfig = { url: 'https://127.0.0.1/label' }
    system.operate({ op: 'bindExternal', address: WEBHOOK_GATEWAY_ADDRESS })
    const responses: (() => void)[] = []
    system.bindExternal(WEBHOOK_GATEWAY_ADDRESS, ({ event, number, from, to }) => {
      const { request, ...review } = (event as WebhookHttpRequest).body as { request: { uid: string } }
      const patch = btoa(JSON.stringify([{ op: 'add', path: '/metadata/labels', value: { seen: 'yes' } }]))
      const body = { ...review, response: { uid: request.uid, allowed: true, patchType: 'JSONPatch', patch } }
      const response = { type: 'webhook.response', body }
      responses.push(() => system.operate({ op: 'respond', to: from, from: to, number, event: response }))
    })
    cluster.clock.addObserver(() => responses.shift()?.())
    cluster.run('5s')
    cluster.apply({
      apiVersion: 'admissionregistration.k8s.io/v1',
      kind: 'MutatingWebhookConfiguration',
      metadata: { name: 'label' },
      webhooks: [
        { name: 'label.example.com', admissionReviewVersions: ['v1'], sideEffects: 'None', rules, clientConfig },
      ],
    })
    cluster.run('2s')
    cluster.kubectl('create serviceaccount robot')
  })
  const { cluster, omissions } = retime({ nodes: 0, ...SLOWER }, recording)
  expect(cluster.get('serviceaccounts', 'robot')?.metadata.labels).toEqual({ seen: 'yes' })
  expect(omissions).toEqual([])
})

test('an operation whose target is gone is reported, and the later ones are performed', () => {
  const recording = record({ nodes: 1 }, ({ system, kubectl }) => {
    system.operate({ op: 'crash', process: 'kubelet/node-1' })
    kubectl('create configmap later')
  })
  const { cluster, omissions } = retime({ nodes: 0 }, recording)
  expect(omissions).toEqual(['kubelet/node-1 cannot crash: it is not running'])
  expect(cluster.exists('configmap', 'later')).toBe(true)
})
