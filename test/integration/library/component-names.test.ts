/** Every component in every call that takes one. The rows come from the table of components. */
import { beforeAll, describe, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { COMPONENTS } from '#machines/components'
import type { Cluster } from '#runtime/cluster/cluster'
import { runFaultCommand } from '#runtime/cluster/control/fault-commands'
import { defineController } from '#runtime/cluster/controller-runtime/define-controller'
import { createCluster } from '#runtime/cluster/create'
import { toShortName } from '#runtime/cluster-state/names/component-name'
import { FAULT_KINDS, type Fault, getAllFaultFields } from '#runtime/faults/kinds'
import { listScheduledFaults } from '#runtime/faults/schedule'
import { applyRunFilter } from '#runtime/inspection/changes/run-filter'
import { explainObject } from '#runtime/inspection/explanations/explain'
import {
  type ClusterTrace,
  drawArchitecture,
  drawLifecycle,
  drawSequence,
  drawStatechart,
  drawTimeline,
  recordTrace,
} from '#runtime/public-api/diagrams'
import { executeScenario, scenario } from '#runtime/testing/scenario/scenario'
import { exploreFaults } from '#runtime/testing/search/systematic/explore-faults'

const pager = createMachine({ id: 'pager', initial: 'quiet', states: { quiet: {} } })

/** The user's controllers. One is declared with the suffix, and one without. */
const OWN_ROLES = ['depot-controller', 'parcel-controller']
const ownControllers = ['depot-controller', 'parcel'].map((name) =>
  defineController({
    name,
    for: 'podtemplates',
    reconcile(_, { client }) {
      client.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { by: name } })
    },
  }),
)

let base: Cluster
let trace: ClusterTrace
beforeAll(() => {
  const nodePools = [{ name: 'spare', size: 0, maxSize: 1 }]
  base = createCluster({
    nodes: 1,
    nodePools,
    cloud: 'gcp',
    csi: true,
    localVolumes: true,
    controllers: ownControllers,
  })
  base.spawn(pager)
  base.run('5s')
  trace = recordTrace(base, () => undefined)
})

interface Row {
  /** With which the addresses of the component begin. */
  readonly role: string
  readonly host: string
  /** The process in which a controller runs. */
  readonly manager?: string
}

const MANAGERS = COMPONENTS.filter(({ groups }) => groups !== undefined)
const CONTROLLERS = MANAGERS.flatMap(({ name: manager, parts }) =>
  parts
    .filter(({ machine }) => machine.endsWith('-controller'))
    .map(({ machine }): Row => ({ role: machine, host: 'cp-1', manager })),
)
/** A node has one container runtime. */
const PROGRAMS = COMPONENTS.filter(({ name, process }) => process !== 'containerd' || name === 'containerd').map(
  ({ name, process }): Row => {
    if (name === 'cluster-autoscaler') return { role: name, host: 'cloud' }
    return { role: name, host: /^(kubelet|containerd|kube-proxy)$/.test(process) ? 'node-1' : 'cp-1' }
  },
)
const ROWS: readonly Row[] = [
  ...PROGRAMS,
  ...CONTROLLERS,
  ...OWN_ROLES.map((role) => ({ role, host: 'cp-1', manager: 'kube-controller-manager' })),
  { role: 'pager', host: 'workstation' },
]

function listNames({ role, host }: Row): string[] {
  const short = role.replace(/^kube-|(?<=^garbage-collector|^depot|^parcel)-controller$/, '')
  return [...new Set([role, short])].flatMap((name) => [name, `${name}/${host}`])
}

const getWorker = ({ role, host }: Row): string => `${role === 'kube-scheduler' ? 'scheduler' : role}/${host}`
const getStatus = (cluster: Cluster, name: string): string => cluster.actor(name).getSnapshot().status

/** These also take an external client or an API server, and have tests of their own below. */
const SPECIAL_KINDS = ['downtime', 'stale-restart', 'duplicate-events', 'disconnect']
const KINDS = FAULT_KINDS.filter((kind) => 'process' in getAllFaultFields(kind) && !SPECIAL_KINDS.includes(kind))

describe.each(ROWS)('$role', (row) => {
  const { role, host, manager } = row
  const names = listNames(row)
  const isOwn = role === 'pager' || OWN_ROLES.includes(role)

  test('actor, actors and why find the machine that does the work', () => {
    for (const name of names) {
      expect(base.actor(name).id).toBe(getWorker(row))
      expect(base.actors(name).map(({ id }) => id)).toEqual([getWorker(row)])
      expect(base.actors({ machine: name }).map(({ id }) => id)).toEqual([getWorker(row)])
      // An exact address is explained as it is, even that of an election.
      const explained = name === `${role}/${host}` ? name : getWorker(row)
      expect(explainObject(trace, name).question).toContain(`Why is ${explained} in the state`)
    }
  })

  test('every fault of a process, as data and as a command line, hits it or names its manager', () => {
    for (const name of names)
      for (const kind of KINDS)
        for (const inject of [
          (cluster: Cluster) => cluster.faults.inject({ kind, process: name } as Fault),
          (cluster: Cluster) => runFaultCommand(cluster, { fault: kind, args: [name] }),
        ]) {
          const cluster = base.fork()
          if (manager !== undefined && kind !== 'stop' && kind !== 'restart') {
            expect(() => inject(cluster)).toThrow(`it runs in ${toShortName(manager)}`)
            continue
          }
          inject(cluster)
          expect(listScheduledFaults(cluster.system)[0]?.targets?.[0]?.split(' ')[1]).toBe(`${role}/${host}`)
        }
  })

  test('stop ends it, and start by any other name brings it back', () => {
    const cluster = base.fork()
    cluster.faults.stop(names.at(-2) as string)
    cluster.run(10)
    expect(getStatus(cluster, role)).toBe('stopped')
    if (manager !== undefined) expect(getStatus(cluster, manager)).toBe('active')
    runFaultCommand(cluster, { fault: 'start', args: [`${role}/${host}`] })
    cluster.runUntil((c) => getStatus(c, role) === 'active', { within: '30s' })
    expect(cluster.faults.list()).toMatchObject([{ status: 'ended', injected: 1 }])
    if (manager === undefined) return
    cluster.run(10)
    // A controller that had not got all of its lists would still be waiting for them.
    expect(JSON.stringify(cluster.actor(role).getSnapshot().value)).not.toMatch(/waitingFor(Caches|Nodes)/)
  })

  test("the diagrams' filter selects its actors", () => {
    const actor = trace.actors[trace.findActor(getWorker(row), Infinity)]
    const stranger = trace.actors[trace.findActor('coredns/network', Infinity)]
    for (const name of names) {
      const apply = () => applyRunFilter(trace, { actors: [name] })
      if (manager === 'cloud-controller-manager') expect(apply).toThrow(`name ${manager} instead`)
      else expect([actor, stranger].map(apply().hasActor)).toEqual([true, false])
    }
  })

  test.skipIf(isOwn)('drawStatechart draws it, and no spawned machine may take its name', async () => {
    const draw = (name: string) => drawStatechart(name, { format: 'json' })
    for (const name of names) expect(await draw(name)).toBe(await draw(role))
    for (const id of names.filter((name) => !name.includes('/'))) {
      expect(() => base.fork().spawn(createMachine({ id }))).toThrow(`{ id: 'my-${id}' }`)
      expect(() => base.fork().spawn(pager, { id })).toThrow(`{ id: 'my-${id}' }`)
    }
  })
})

describe("the user's controller", () => {
  const names = OWN_ROLES.flatMap((role) => listNames({ role, host: 'cp-1' }))
  const template = `{ apiVersion: v1, kind: PodTemplate, metadata: { name: a }, template: { spec: { containers: [{ name: a, image: nginx }] } } }`

  test.each(names)('%s works in the methods of faults', (name) => {
    const cluster = base.fork()
    expect(() => cluster.faults.crash(name)).toThrow('it runs in controller-manager')
    expect(() => cluster.faults.pause(name)).toThrow('it runs in controller-manager')
    cluster.faults.stop(name)
    cluster.run(10)
    expect(getStatus(cluster, name)).toBe('stopped')
    cluster.faults.start(name)
    cluster.run(10)
    expect(getStatus(cluster, name)).toBe('active')
  })

  test('is selected by each name in the option controllers of a search', () => {
    const subject = scenario('both write', { nodes: 0, controllers: ownControllers }, ({ cluster, eventually }) => {
      cluster.apply(template)
      const isDone = (c: Cluster) => c.exists('configmap/depot-controller') && c.exists('configmap/parcel')
      eventually('written', isDone, { stableFor: 0 })
    })
    const result = exploreFaults(subject, { controllers: names, faults: ['crash'], depth: 1, budget: 1 })
    expect(Object.keys(result.coverage.writes).sort()).toEqual(['depot', 'parcel'])
    expect(result.inconclusive).toEqual([])
  })

  test('has its declared name as its field manager', () => {
    const cluster = base.fork()
    cluster.apply(template)
    cluster.run('1s')
    for (const name of ['depot-controller', 'parcel'])
      expect(cluster.get('configmap', name)?.metadata.managedFields?.map(({ manager }) => manager)).toEqual([name])
  })
})

describe('an unknown name', () => {
  const CALLS: Record<string, (name: string) => unknown> = {
    stop: (name) => base.fork().faults.stop(name),
    start: (name) => base.fork().faults.start(name),
    crash: (name) => base.fork().faults.inject({ kind: 'crash', process: name }),
    actor: (name) => base.actor(name),
    actors: (name) => base.actors(name),
    filter: (name) => drawSequence(trace, { actors: [name] }),
  }

  test.each([
    ['sheduler', /did you mean "?scheduler"?\?/],
    ['kcm', /did you mean "?controller-manager"?\?/],
    ['deploymnet-controller', /did you mean "?deployment-controller"?\?/],
    ['kublet/node-1', /did you mean "?kubelet\/node-1"?\?/],
    ['kubelet/node-9', /did you mean "?kubelet\/node-1"?\?/],
    ['cri-o', /cri-o does not run here/],
    ['zookeeper-controller', /; choose from .*scheduler/],
    ['memcached/node-1', /; choose from .*scheduler/],
  ])('%s gets only a similar suggestion', (name, advice) => {
    for (const call of Object.values(CALLS)) expect(() => call(name)).toThrow(advice)
  })

  test('why suggests a similar component', () => {
    expect(() => explainObject(trace, 'sheduler')).toThrow('did you mean "scheduler"?')
  })

  test.each<[string, () => unknown]>([
    ['cluster.actor(name)', () => Reflect.apply(base.actor, base, ['kubelet', 'node-1'])],
    ["cluster.actor('scheduler')", () => base.actor(undefined as never)],
    ["cluster.actors('kubelet')", () => base.actors({ component: 'kubelet' } as never)],
    ['cluster.actors({ machine })', () => base.actors(pager as never)],
    ['drawSequence(cluster, …)', () => drawSequence('web' as never)],
    ['must be a list of components', () => drawSequence(trace, { actors: 'etcd' as never })],
  ])('a wrong argument gives the cure %s', (cure, call) => expect(call).toThrow(cure))
})

test('a spawned machine is found by its id, even if a built-in statechart has the same', () => {
  const cluster = base.fork()
  const job = cluster.spawn(createMachine({ id: 'job' }))
  const renamed = cluster.spawn(createMachine({ id: 'scheduler' }), { id: 'my-scheduler' })
  expect([cluster.actor('job'), cluster.actor('my-scheduler')]).toEqual([job, renamed])
  expect(() => cluster.spawn(createMachine({ id: 'coredns' }))).toThrow("{ id: 'my-coredns' }")
})

describe('the other places that name a component', () => {
  test.each<[Fault, number]>([
    ...[
      'deployment',
      'deployment-controller',
      'deployment-controller/cp-1',
      'controller-manager',
      'scheduler',
      'kubelet/node-1',
    ].map((controller): [Fault, number] => [
      { kind: 'lose-disk', process: 'pager', start: { controller, request: {} } },
      1,
    ]),
    [{ kind: 'lose-disk', process: 'pager', start: { controller: 'job-controller', request: {} } }, 0],
    [{ kind: 'duplicate-events', process: 'deployment-controller' }, 1],
    [{ kind: 'duplicate-events', process: 'scheduler' }, 1],
    [{ kind: 'resync', address: 'deployment-controller' }, 1],
    [{ kind: 'downtime', process: 'deployment-controller', verb: 'create', resource: 'deployments' }, 1],
  ])('%j', (fault, count) => {
    const cluster = base.fork()
    const handle = cluster.faults.inject(fault)
    cluster.kubectl('create deployment web --image=nginx')
    cluster.runUntil((c) => c.deployment('web').available)
    expect(Math.min(handle.injected, 1)).toBe(count)
  })

  test('stale-cache takes the API servers', () => {
    const { faults, system } = base.fork()
    faults.inject({ kind: 'stale-cache', address: 'apiserver' })
    expect([...system.internals.heldStreams.keys()]).toEqual(['kube-apiserver/cp-1'])
  })

  test('the option controllers of a search', () => {
    const subject = scenario('a pod is bound', { nodes: 1 }, ({ kubectl, eventually }) => {
      kubectl('create deployment web --image=nginx')
      eventually('runs', (c) => c.deployment('web').available, { stableFor: 0 })
    })
    const controllers = ['scheduler', 'replicaset-controller']
    const { coverage, inconclusive } = exploreFaults(subject, { controllers, faults: ['crash'], depth: 1, budget: 1 })
    expect(Object.keys(coverage.writes).sort()).toEqual(['kube-scheduler', 'replicaset'])
    expect(inconclusive).toEqual([])
  })
})

describe('with several instances', () => {
  let large: Cluster
  beforeAll(() => {
    large = createCluster({ nodes: 2, controlPlanes: 3 })
    large.run('5s')
  })
  const listHosts = (cluster: Cluster, name: string) =>
    cluster
      .actors(name)
      .map(({ host }) => host)
      .sort()
  const countReplicaSets = (cluster: Cluster): number => cluster.get('replicasets').length

  test('actor gives the leader, or lists the instances', () => {
    expect(large.actor('etcd').getSnapshot().matches('serving.role.leader')).toBe(true)
    expect(large.actor('controller-manager').getSnapshot().value).toBe('leading')
    expect(large.actor('job-controller').host).toBe(large.actor('controller-manager').host)
    expect(() => large.actor('kubelet')).toThrow('Name one of them: kubelet/node-1, kubelet/node-2')
    expect(() => large.actor('apiserver')).toThrow('apiserver/cp-1, apiserver/cp-2, apiserver/cp-3')
    const statuses = ['cp-1', 'cp-2', 'cp-3'].map((host) => getStatus(large, `scheduler/${host}`))
    expect(statuses.sort()).toEqual(['active', 'stopped', 'stopped'])
  })

  test('why chooses as actor does', () => {
    const recorded = recordTrace(large, () => undefined)
    for (const name of ['etcd', 'scheduler', 'controller-manager', 'job-controller'])
      expect(explainObject(recorded, name).question).toContain(large.actor(name).id)
    expect(() => explainObject(recorded, 'kubelet')).toThrow('Name one of them')
  })

  test('a fault hits the instances that exist at its start, and one of them can be repaired', () => {
    const cluster = large.fork()
    cluster.faults.stop('kubelet')
    cluster.faults.inject({ kind: 'stop', process: 'kube-proxy', start: { after: '10s' } })
    const added = cluster.addNode()
    cluster.run('11s')
    expect([listHosts(cluster, 'kubelet'), listHosts(cluster, 'kube-proxy')]).toEqual([[added], []])
    cluster.faults.start('kubelet/node-2')
    cluster.run(10)
    expect(listHosts(cluster, 'kubelet')).toEqual(['node-2', added])

    const { paused } = cluster.system.internals
    cluster.faults.pause('etcd')
    cluster.faults.resume('etcd/cp-2')
    expect([...paused.keys()]).toEqual(['etcd/cp-1', 'etcd/cp-3'])
    cluster.faults.resume('etcd')
    expect([...paused.keys()]).toEqual([])
  })

  test('a controller that is stopped with a host is down only on that host', () => {
    const cluster = large.fork()
    const { host } = cluster.actor('deployment-controller')
    cluster.faults.stop(`deployment-controller/${host}`)
    cluster.kubectl('create deployment web --image=nginx')
    cluster.run('2s')
    expect(countReplicaSets(cluster)).toBe(0)
    cluster.faults.stop(`controller-manager/${host}`)
    cluster.runUntil((c) => countReplicaSets(c) === 1, { within: '40s' })
  })

  test('a stopped controller stays down under a new leader, in a fork and in a replay, and then catches up', () => {
    const cluster = large.fork()
    const controller = cluster.actor('deployment-controller')
    const { host } = controller
    cluster.faults.stop('deployment-controller')
    cluster.kubectl('create deployment web --image=nginx')
    cluster.faults.stop(`controller-manager/${host}`)
    cluster.runUntil((c) => c.actors('job-controller').some((each) => each.host !== host))
    cluster.run('2s')
    const fork = cluster.fork()
    cluster.faults.start('deployment-controller')
    cluster.runUntil((c) => c.deployment('web').available, { within: '20s' })
    expect([controller.host === host, controller.getSnapshot().status]).toEqual([false, 'active'])

    fork.run('2s')
    expect([countReplicaSets(fork), getStatus(fork, 'deployment-controller')]).toEqual([0, 'stopped'])
    expect(JSON.stringify(fork.why('deployment/web').lines)).toMatch(
      /deployment-controller\S* on cp-\d was stopped.*deployment-controller cannot act/,
    )
    expect(cluster.rewind(cluster.now).get('replicasets')).toEqual(cluster.get('replicasets'))
  })
})

test.each(['crash', 'stop'] as const)('faults.%s says that a worker is a host, and suggests no controller', (verb) => {
  expect(() => base.fork().faults[verb]('node-1')).toThrow(
    /node-1 is a host\. Name a component on it, such as "\S+\/node-1"/,
  )
})

describe('a stopped controller', () => {
  test('stays down when its manager restarts, and is started by a manager that was down at the repair', () => {
    const cluster = base.fork()
    cluster.faults.stop('deployment-controller')
    cluster.faults.crash('controller-manager')
    cluster.runUntil((c) => getStatus(c, 'job-controller') === 'active')
    expect(getStatus(cluster, 'deployment-controller')).toBe('stopped')
    cluster.faults.crash('controller-manager')
    cluster.faults.start('deployment-controller')
    cluster.runUntil((c) => getStatus(c, 'job-controller') === 'active')
    expect(getStatus(cluster, 'deployment-controller')).toBe('active')
  })

  test('gets no event that is older than its first list', () => {
    const cluster = base.fork()
    const { system } = cluster
    const address = 'deployment-controller/cp-1'
    cluster.faults.stop(address)
    const informer = 'reflector/cp-1/kube-controller-manager/deployments.apps'
    cluster.faults.inject({ kind: 'stale-cache', address: informer, duration: '1s' })
    cluster.kubectl('create deployment web --image=nginx')
    const isNotificationOnItsWay = () => system.internals.eventQueue.items.some(({ to }) => to === address)
    for (let step = 0; step < 1_000 && !isNotificationOnItsWay(); step++) system.step()
    expect(isNotificationOnItsWay()).toBe(true)
    cluster.faults.start(address)
    expect(system.internals.eventQueue.items.filter(({ to, link }) => to === address && link !== '')).toEqual([])
    cluster.runUntil((c) => c.deployment('web').available, { within: '20s' })
  })

  test('sends none of the requests that its rate limit had queued', () => {
    const cluster = base.fork()
    const countPods = () => cluster.deployment('web').pods.length
    cluster.faults.stop('scheduler')
    cluster.kubectl('create deployment web --image=nginx --replicas=70')
    cluster.runUntil(() => countPods() > 35)
    cluster.faults.stop('replicaset-controller')
    cluster.run('100ms')
    const count = countPods()
    cluster.run('2s')
    expect(countPods()).toBe(count)
  })
})

describe('diagrams', () => {
  test('take a cluster, and draw what they draw from its trace', async () => {
    const cluster = createCluster({ nodes: 1 })
    const recorded = recordTrace(cluster, () => {
      cluster.faults.inject({ kind: 'stop', process: 'deployment-controller', duration: '1s' })
      cluster.kubectl('create deployment web --image=nginx')
      cluster.run('10s')
    })
    const draw = (source: Cluster | ClusterTrace) =>
      Promise.all([
        drawSequence(source, { format: 'mermaid' }),
        drawTimeline(source),
        drawArchitecture(source),
        drawLifecycle(source, 'pods', { format: 'dot' }),
      ])
    const pictures = await draw(cluster)
    expect(pictures).toEqual(await draw(recorded))
    expect(pictures[0]).toContain('deployment-controller')
  })

  test('drawStatechart draws the statechart of a component if an option needs one', async () => {
    expect(await drawStatechart('etcd', { focus: 'serving.role', format: 'mermaid' })).toContain('preCandidate')
  })

  test('the error about an async scenario shows a plain test', () => {
    const body = (async () => undefined) as never
    expect(() => executeScenario(scenario('x', { nodes: 0 }, body))).toThrow(/cannot be async.*createCluster\(/s)
  })
})
