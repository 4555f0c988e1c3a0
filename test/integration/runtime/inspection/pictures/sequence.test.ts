import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { createMachine, sendParent, sendTo } from 'xstate'
import { createSampleManifest } from '#cli/inspector/sample-manifest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { createArchitectureView } from '#runtime/inspection/pictures/architecture'
import { drawArchitecture, drawSequence } from '#runtime/inspection/pictures/draw'
import { type SequenceDiagramFilter, selectSequence } from '#runtime/inspection/pictures/sequence'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { expectPictureOfRun } from '#test/support/quotations/expect'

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
    `${kind ?? from}: ${label} ${sublabel}`.trim(),
  )

test('a Deployment of three replicas is drawn as its changes, with the replicas folded', { tags: 'update' }, () => {
  expect(listRows({ object, until: faultMs - 1 })).toMatchInlineSnapshot(`
    [
      "command: kubectl apply Deployment/web",
      "kubectl: create Deployment web replicas: 3",
      "watch: watch: Deployment web added",
      "deployment-controller: create ReplicaSet web-A replicas: 3",
      "watch: watch: ReplicaSet web-A added",
      "deployment-controller: Deployment web: Progressing=True",
      "replicaset-controller: create Pods web-A1, web-A2, web-A3",
      "watch: watch: Pod web-A1 added",
      "kube-scheduler: filter and score nodes",
      "kube-scheduler: bind web-A1 to node-1, web-A2 to node-2, web-A3 to node-3",
      "deployment-controller: Deployment web: Available=False Deployment does not have minimum availability.",
      "watch: watch: Pod web-A1 added",
      "kubelet: create pod sandbox on node-1, node-2, node-3",
      "kubelet: pull nginx:1.27 on node-1, node-2, node-3",
      "wait: 4s later: the image pull",
      "kubelet: start web-A1, web-A2, web-A3 on node-1, node-2, node-3",
      "kubelet: web-A1, web-A2, web-A3: Ready=True",
      "watch: watch: Pod web-A2 modified",
      "replicaset-controller: report ReplicaSet web-A as 0/3 → 3/3 ready",
      "watch: watch: ReplicaSet web-A modified",
      "deployment-controller: report Deployment web as 0/3 → 3/3 ready Available=True",
    ]
  `)
})

test('the diagram of an object starts at the fault behind its changes', { tags: 'update' }, () => {
  expect(listRows({ object, since: faultMs })).toMatchInlineSnapshot(`
    [
      "fault: node-2 lost power",
      "wait: 53s later: the first check after the node's grace period (50s without a heartbeat)",
      "node-lifecycle-controller: Node node-2: Ready=Unknown no heartbeat for 50s",
      "node-lifecycle-controller: web-A2: Ready=False",
      "replicaset-controller: report ReplicaSet web-A as 2/3 ready",
      "deployment-controller: report Deployment web as 2/3 ready Available=False: MinimumReplicasUnavailable",
    ]
  `)
  expect(drawSequence(trace, { object, format: 'mermaid' })).toMatch(/Note over p0,p\d: \S+ node-2 lost power/)
})

test('the guide shows the creation of its example', { tags: 'update' }, () => {
  const fresh = createCluster()
  const created = recordTrace(fresh, () => {
    fresh.apply(readFileSync('docs/examples/pod/web.yaml', 'utf8'))
    fresh.run('10s')
  })
  expectPictureOfRun('docs/guides/pictures/sequence.svg', drawSequence(created))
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
    ({ from, label }) => from.startsWith('replicaset') && label.startsWith('create'),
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
    'node-1 was partitioned from all other hosts',
    'node-3 lost power',
  ])
})

test('taints from startup are omitted, and those after a fault are drawn', () => {
  expect(listRows({ until: faultMs - 1 }).join()).not.toContain('taint')
  expect(listRows({ since: faultMs }).join()).toContain('add taint')
})

test('messages are drawn on request', () => {
  expect(listRows({ object, messages: true }).join()).toMatch(/create pods\/binding.*put \(rev \d+\)/)
})

test('faults are drawn among messages', () => {
  const filter = { messages: true, actors: ['node-lifecycle-controller'] }
  expect(listRows(filter)).toContain('fault: node-2 lost power')
  expect(listRows({ object, messages: true })).toContain('fault: node-2 lost power')
  expect(listRows({ ...filter, until: faultMs - 1 }).join()).not.toContain('fault: ')
})

test('an empty diagram is blamed only on the filters that were given', () => {
  const idle = recordTrace(cluster.fork(), () => undefined)
  expect(() => drawSequence(idle)).toThrow(
    /^the run has no changes; draw its messages instead, with the option "messages"$/,
  )
  expect(() => drawSequence(trace, { until: '1ms' })).toThrow(
    /no changes in this time range \(the run lasts from .+\); widen it/,
  )
})

test('an object that did not change gives a clear message', () => {
  expect(() => drawSequence(trace, { object: 'namespace/default' })).toThrow('namespace/default has no changes')
})

test('actors select lanes, by component or by replica', () => {
  expect(selectSequence(trace, { actors: ['kube-scheduler'] }).lanes).toEqual(['kube-apiserver', 'kube-scheduler'])
  expect(selectSequence(trace, { actors: ['kubelet/node-1'] }).lanes).toEqual([
    'kube-apiserver',
    'kubelet/node-1',
    'containerd',
  ])
})

test.each([
  ['kublet', 'no actor "kublet"; did you mean kubelet?'],
  ['sheduler', 'did you mean scheduler?'],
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
    images: [{ image: 'app', exitAfter: 'never', ignoresTerm: true }],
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
  const rows = selectSequence(killed, { actors: ['container'] }).messages.filter(({ number }) => number)
  expect(rows.map(({ label }) => label)).toEqual([
    'start app',
    'app: postStart hook: sleep 1s',
    'app: liveness probe failed (1 of 2)',
    'app: liveness probe failed (2 of 2)',
    'app: preStop hook: sleep 3s',
    'stop app',
    'app: SIGKILL',
    'app: exit 137',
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
    ['Service web has no endpoints: refuse connections on node-1', 'route Service web → web-A1 in the rules of node-1'],
  )
  expect(messages.map(({ label }) => label)).toContain('hooked: postStart hook: GET /<redacted>')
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
  const { messages } = selectSequence(failover, { actors: ['kube-scheduler'] })
  expect(messages.filter(({ sublabel }) => sublabel?.includes('has expired'))).toHaveLength(expiries)
  expect(messages.filter(({ label }) => label.includes('acquire')).length).toBeLessThanOrEqual(1)
})

test.each(['containerd', 'cri-o', 'docker'] as const)('the creation of one pod includes etcd and %s', (runtime) => {
  const small = createCluster({ nodes: 1, runtime })
  const created = recordTrace(small, () => {
    small.kubectl('run web --image=nginx')
    small.run('15s')
  })
  const arrows = selectSequence(created).messages.filter(({ from, to }) => from !== to)
  expect(drawSequence(created, { slide: true })).toHaveLength(1)
  expect(
    arrows.map(({ from, to, storedIn, label }) => `${[from, to, storedIn].filter(Boolean).join(' > ')}: ${label}`),
  ).toEqual([
    'kubectl > kube-apiserver > etcd: create Pod web',
    'kube-apiserver > kube-scheduler: watch: Pod web added',
    'kube-scheduler > kube-apiserver > etcd: bind web to node-1',
    'kube-apiserver > kubelet: watch: Pod web added',
    `kubelet > ${runtime}: create pod sandbox`,
    `kubelet > ${runtime}: pull nginx`,
    `kubelet > ${runtime}: start web`,
    'kubelet > kube-apiserver > etcd: web: Ready=True',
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
