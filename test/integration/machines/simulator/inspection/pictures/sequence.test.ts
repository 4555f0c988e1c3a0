import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { createMachine, sendParent, sendTo } from 'xstate'
import { createSampleManifest } from '#cli/inspector/sample-manifest'
import type { Cluster } from '#cluster/cluster'
import { createCluster } from '#cluster/create'
import { createArchitectureView } from '#inspection/pictures/architecture'
import { drawArchitecture, drawSequence } from '#inspection/pictures/draw'
import { type SequenceDiagramFilter, selectSequence } from '#inspection/pictures/sequence'
import { recordTrace } from '#inspection/recording/recorder'

const cluster = createCluster({ nodes: 3 })
const trace = recordTrace(cluster, () => {
  cluster.apply(createSampleManifest(3))
  cluster.run('10s')
  cluster.faults.powerOff('node-2')
  cluster.run('55s')
})
const object = 'deployment/web'
const faultMs = trace.getTimeMs(trace.markers.find(({ kind }) => kind === 'fault')?.step ?? 0)

const listRows = (filter: SequenceDiagramFilter): string[] =>
  selectSequence(trace, filter).messages.map(({ kind, from, label, sublabel = '' }) =>
    `${kind ?? from}: ${label} ${sublabel.replace(/web-\w+(-\w+)?/, 'web-H')}`.trim(),
  )

test('a Deployment of three replicas is drawn as its changes, with the replicas folded', () => {
  expect(listRows({ object, toMs: faultMs - 1 })).toMatchInlineSnapshot(`
    [
      "command: kubectl apply Deployment/web",
      "kubectl: create Deployment web",
      "watch: watch Deployment web",
      "deployment-controller: create ReplicaSet web-H",
      "deployment-controller: Progressing=True Deployment web",
      "watch: watch ReplicaSet web-H",
      "replicaset-controller: create Pod web-H-* ×3",
      "watch: watch Pod web-H-* ×3",
      "kube-scheduler: kube-scheduler: filter and score nodes Pod web-H-* ×3",
      "kube-scheduler: bind to node-1, node-2, node-3 Pod web-H-* ×3",
      "deployment-controller: Available=False Deployment web: Deployment does not have minimum availability.",
      "watch: watch Pod web-H-* ×3",
      "kubelet: ContainerCreating Pod web-H-* ×3",
      "kubelet: kubelet: image pulled Pod web-H-* ×3: docker.io/library/nginx:1.27",
      "kubelet: start container web Pod web-H-* ×3",
      "kubelet: Ready=True Pod web-H-* ×3",
      "watch: watch Pod web-H-* ×3",
      "replicaset-controller: 0/3 → 3/3 ready ReplicaSet web-H",
      "watch: watch ReplicaSet web-H",
      "deployment-controller: 0/3 → 3/3 ready Deployment web: Available=True",
    ]
  `)
})

test('the diagram of an object starts at the fault behind its changes', () => {
  expect(listRows({ object, fromMs: faultMs })).toMatchInlineSnapshot(`
    [
      "fault: node-2 lost power",
      "node-lifecycle-controller: Ready=Unknown Node node-2: no heartbeat for 50s",
      "node-lifecycle-controller: Ready=False Pod web-H",
      "watch: watch Pod web-H",
      "replicaset-controller: 3/3 → 2/3 ready ReplicaSet web-H",
      "watch: watch ReplicaSet web-H",
      "deployment-controller: 3/3 → 2/3 ready Deployment web: Available=False",
    ]
  `)
  expect(drawSequence(trace, { object, format: 'mermaid' })).toMatch(/Note over p0,p\d: \S+ node-2 lost power/)
})

test('the guide shows the creation of its example', async () => {
  const fresh = createCluster()
  const created = recordTrace(fresh, () => {
    fresh.apply(readFileSync('docs/examples/pod/web.yaml', 'utf8'))
    fresh.run('10s')
  })
  await expect(drawSequence(created, { object })).toMatchFileSnapshot(
    '../../../../../../docs/guides/pictures/sequence.svg',
  )
})

test('changes on both sides of a command keep their own rows', () => {
  const small = createCluster({ nodes: 1 })
  const scaled = recordTrace(small, () => {
    small.apply(createSampleManifest(1))
    small.run('100ms')
    small.kubectl.scale(object, 2)
    small.run('10s')
  })
  const creations = selectSequence(scaled).messages.filter(
    ({ from, label }) => from.startsWith('replicaset') && label === 'create',
  )
  expect(creations).toHaveLength(2)
})

test('a partition from all hosts is one row', () => {
  const fork = cluster.fork()
  const partitioned = recordTrace(fork, () => {
    fork.faults.partition('node-1', '*')
    fork.faults.powerOff('node-3')
  })
  expect(selectSequence(partitioned).messages.map(({ label }) => label)).toEqual([
    expect.stringMatching(/^node-1 was partitioned from \d hosts$/),
    'node-3 lost power',
  ])
})

test('taints from startup are omitted, and those after a fault are drawn', () => {
  expect(listRows({ toMs: faultMs - 1 }).join()).not.toContain('taint')
  expect(listRows({ fromMs: faultMs }).join()).toContain('add taint')
})

test('messages are drawn on request', () => {
  expect(listRows({ object, messages: true }).join()).toMatch(/create pods\/binding.*put \(rev \d+\)/)
})

test('faults are drawn among messages', () => {
  const filter = { messages: true, actors: ['node-lifecycle-controller'] }
  expect(listRows(filter)).toContain('fault: node-2 lost power')
  expect(listRows({ object, messages: true })).toContain('fault: node-2 lost power')
  expect(listRows({ ...filter, toMs: faultMs - 1 }).join()).not.toContain('fault: ')
})

test('an empty diagram is blamed only on the filters that were given', () => {
  const idle = recordTrace(cluster.fork(), () => undefined)
  expect(() => drawSequence(idle)).toThrow(
    /^the run has no changes; draw its messages instead, with the option "messages"$/,
  )
  expect(() => drawSequence(trace, { toMs: 1 })).toThrow('no changes in this time range; widen it')
})

test('an object that did not change gives a clear message', () => {
  expect(() => drawSequence(trace, { object: 'namespace/default' })).toThrow('namespace/default has no changes')
})

test('actors select lanes, by component or by replica', () => {
  expect(selectSequence(trace, { actors: ['kube-scheduler'] }).lanes).toEqual(['kube-apiserver', 'kube-scheduler'])
  expect(selectSequence(trace, { actors: ['kubelet/node-1'] }).lanes).toEqual([
    'kube-apiserver',
    'kubelet/node-1',
    'container',
  ])
})

test.each([
  ['kublet', 'no actor "kublet"; did you mean kubelet?'],
  ['scheduler', 'did you mean kube-scheduler?'],
  ['etcd', 'the run has no changes that involve etcd'],
])('the actor %s gives a clear message', (actor, message) => {
  expect(() => drawSequence(trace, { actors: [actor] })).toThrow(message)
})

test('the architecture has the watches that were opened before the trace', async () => {
  const svg = await drawArchitecture(recordTrace(cluster.fork(), () => undefined))
  expect(svg).toContain('>kube-proxy<')
  expect(svg.match(/>watch</g)).toHaveLength(10)
})

test('hooks, failed probes and signals are drawn at their times', () => {
  const small = createCluster({
    nodes: 1,
    images: [{ image: 'app', exits: 'never', onTerm: 'ignored' }],
  })
  const killed = recordTrace(small, () => {
    small.apply(`
      apiVersion: v1
      kind: Pod
      metadata: { name: app }
      spec:
        restartPolicy: Never
        terminationGracePeriodSeconds: 7
        containers:
          - name: app
            image: app
            lifecycle: { postStart: { sleep: { seconds: 1 } }, preStop: { sleep: { seconds: 3 } } }
            livenessProbe: { exec: { command: ['false'] }, periodSeconds: 1, failureThreshold: 2 }`)
    small.run('25s')
  })
  const rows = selectSequence(killed, { actors: ['container'] }).messages.slice(1)
  expect(rows.map(({ label }) => label)).toEqual([
    'start container app',
    'postStart hook: sleep 1s',
    'liveness probe failed (1 of 2)',
    'liveness probe failed (2 of 2)',
    'preStop hook: sleep 3s',
    'SIGTERM',
    'SIGKILL',
    'exit 137',
  ])
  const hookMs = rows[4]?.atMs ?? 0
  expect(rows.slice(5).map(({ atMs }) => Math.round((atMs - hookMs) / 1_000))).toEqual([3, 7, 7])
})

test('a replica can be selected among messages', () => {
  expect(selectSequence(trace, { messages: true, actors: ['kube-scheduler/cp-1'] }).lanes).toEqual([
    'kube-apiserver',
    'kube-scheduler/cp-1',
  ])
})

test('a change that arrives during a sync of kube-proxy prompts the next one, and no hook shows a Secret', () => {
  const small = createCluster({ nodes: 1 })
  const served = recordTrace(small, () => {
    small.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'key' }, stringData: { key: 'hunter2-hunter2' } })
    small.apply(`
      apiVersion: v1
      kind: Pod
      metadata: { name: hooked }
      spec:
        containers:
          - { name: web, image: shop/web, lifecycle: { postStart: { httpGet: { port: 80, path: /hunter2-hunter2 } } } }`)
    small.apply(createSampleManifest(1))
    small.run('10s')
    small.apply({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'web' },
      spec: { selector: { app: 'web' }, ports: [{ port: 80 }] },
    })
    small.run('2s')
  })
  const { messages } = selectSequence(served)
  expect(messages.filter(({ to }) => to === 'kube-proxy').map(({ label, sublabel }) => `${label} ${sublabel}`)).toEqual(
    [
      'watch Service web',
      expect.stringContaining('→ no endpoints, so refuse connections'),
      expect.stringContaining('watch EndpointSlice web-'),
      expect.stringContaining('→ 10.244.'),
    ],
  )
  expect(messages.map(({ label }) => label)).toContain('postStart hook: GET /<redacted>')
})

const LEASE = 'lease/kube-scheduler'
const SYSTEM = { namespace: 'kube-system' }

test.each<[string, (cluster: Cluster) => unknown, number]>([
  ['expires', () => undefined, 1],
  ['is deleted', ({ kubectl }) => kubectl.delete(LEASE, SYSTEM), 0],
  ['is cleared', ({ kubectl }) => kubectl.patch(LEASE, { spec: { holderIdentity: '' } }, SYSTEM), 0],
])('a takeover of a Lease that %s is drawn once at most, and as an expiry only if it is one', (_, edit, expiries) => {
  const small = createCluster({ nodes: 1 })
  const failover = recordTrace(small, () => {
    small.run('3s')
    small.faults.stop('kube-scheduler/cp-1')
    edit(small)
    small.faults.start('kube-scheduler/cp-1')
    small.run('25s')
  })
  const { messages } = selectSequence(failover)
  expect(messages.filter(({ sublabel }) => sublabel?.includes('has expired'))).toHaveLength(expiries)
  expect(messages.filter(({ label }) => label.startsWith('acquire')).length).toBeLessThanOrEqual(1)
})

test.each(['containerd', 'cri-o', 'docker'] as const)('the creation of one pod includes etcd and %s', (runtime) => {
  const small = createCluster({ nodes: 1, runtime })
  const created = recordTrace(small, () => {
    small.kubectl('run web --image=nginx')
    small.run('15s')
  })
  const arrows = selectSequence(created).messages.filter(({ from, to }) => from !== to)
  expect(drawSequence(created, { slide: true })).toHaveLength(1)
  const store = 'kube-apiserver > etcd: store'
  expect(arrows.map(({ from, to, label }) => `${from} > ${to}: ${label}`)).toEqual([
    'kubectl > kube-apiserver: create',
    store,
    'kube-apiserver > kube-scheduler: watch',
    'kube-scheduler > kube-apiserver: bind to node-1',
    store,
    'kube-apiserver > kubelet: watch',
    'kubelet > kube-apiserver: ContainerCreating',
    store,
    `kubelet > ${runtime}: RunPodSandbox`,
    `kubelet > ${runtime}: PullImage`,
    `kubelet > ${runtime}: CreateContainer, StartContainer`,
    `${runtime} > container: start container web`,
    'kubelet > kube-apiserver: Ready=True',
    store,
  ])
})

test.each([
  { cloud: 'aws', logging: true, ingress: true, metricsServer: true },
  { fakeNodes: 1, systemPods: true },
] as const)('every box of the idle architecture has an arrow with %j', (options) => {
  const { nodes, edges } = createArchitectureView(recordTrace(createCluster({ nodes: 1, ...options }), () => undefined))
  const ends = edges.flatMap(({ source, target }) => [source, target])
  expect(nodes.filter(({ kind, id }) => kind === 'state' && !ends.includes(id))).toEqual([])
  expect(ends.includes('/cloud-api')).toBe('cloud' in options)
})

test('a spawned actor exchanges messages with its child and with the test, also if it was spawned before the trace', () => {
  const oven = createMachine({ id: 'oven', on: { BAKE: { actions: sendParent({ type: 'BAKED' }) } } })
  const bakery = createMachine({
    id: 'bakery',
    invoke: { id: 'oven', src: oven },
    on: { ORDER: { actions: sendTo('oven', { type: 'BAKE' }) } },
  })
  const fork = cluster.fork()
  const actor = fork.spawn(bakery)
  const baking = recordTrace(fork, () => {
    actor.send({ type: 'ORDER' })
    fork.run('1s')
  })
  const { messages } = selectSequence(baking, { messages: true, actors: ['bakery'] })
  expect(messages.map(({ from, to, label }) => `${from} → ${to}: ${label}`)).toEqual([
    'outside → bakery: ORDER',
    'bakery → bakery/oven-1: BAKE',
    'bakery/oven-1 → bakery: BAKED',
  ])
})
