/**
 * The parts of which models are generated. They use only the public API. Like users' models, they keep handles and
 * counters in variables that `setup` resets, which no fork of the cluster would copy.
 */
import assert from 'node:assert/strict'
import type { ActorHandle, Cluster, ImageBehaviour, Traffic } from 'kube-orrery'
import { type AnyMachineSnapshot, assign, createMachine } from 'xstate'
import type { Feature, Signal, Wait } from './case.ts'

export interface StateCheck extends Wait {
  readonly condition: (cluster: Cluster, snapshot: AnyMachineSnapshot) => boolean
}

export interface Region {
  readonly chart: object
  readonly images?: readonly ImageBehaviour[]
  readonly setup?: (cluster: Cluster) => unknown
  readonly events: Readonly<Record<string, (cluster: Cluster) => unknown>>
  readonly states: Readonly<Record<string, StateCheck>>
  readonly assertions?: Readonly<Record<string, (cluster: Cluster) => void>>
  readonly always?: Readonly<Record<string, (cluster: Cluster) => boolean>>
}

type FeatureOf<T> = Extract<Feature, { readonly type: T }>

export function createRegion(feature: Feature): Region {
  switch (feature.type) {
    case 'signals':
      return createSignals(feature)
    case 'scale':
      return createScale(feature)
    case 'config':
      return createConfig(feature)
    case 'lamp':
      return createLamp(feature)
    case 'release':
      return createRelease(feature)
    case 'worker':
      return createWorker(feature)
    case 'load':
      return createLoad(feature)
    case 'outage':
      return createOutage(feature)
    case 'job':
      return createJob(feature)
    case 'note':
      return createNote()
    case 'gate':
      return createGate(feature)
  }
}

const TICK_MS = 4_000

/** Nested and parallel states whose conditions flip at given times, which exercises the limits and the windows. */
function createSignals({ parent, left, right }: FeatureOf<'signals'>): Region {
  const lastTick = Math.max(0, ...parent.flips, ...left.flips, ...right.flips)
  const ticker = createMachine({
    id: 'ticker',
    context: { tick: -1 },
    initial: 'stopped',
    on: {
      start: { target: '.ticking', actions: assign({ tick: 0 }) },
      stop: { target: '.stopped', actions: assign({ tick: -1 }) },
    },
    states: {
      stopped: {},
      ticking: {
        after: {
          [TICK_MS]: {
            guard: ({ context }) => context.tick < lastTick,
            target: 'ticking',
            reenter: true,
            actions: assign({ tick: ({ context }) => context.tick + 1 }),
          },
        },
      },
    },
  })
  let actor: ActorHandle<typeof ticker>
  const getTick = (): number => actor.getSnapshot().context.tick
  const toCheck = ({ flips, ...wait }: Signal): StateCheck => ({
    ...wait,
    condition: () => flips.filter((tick) => tick <= getTick()).length % 2 === 1,
  })
  return {
    chart: {
      initial: 'low',
      states: {
        low: { on: { raise: 'high' } },
        high: { type: 'parallel', states: { left: {}, right: {} }, on: { lower: 'low' } },
      },
    },
    setup: (cluster) => (actor = cluster.spawn(ticker, { standIn: true })),
    events: { raise: () => actor.send({ type: 'start' }), lower: () => actor.send({ type: 'stop' }) },
    states: {
      'signals.low': { condition: () => getTick() < 0 },
      'signals.high': toCheck(parent),
      'signals.high.left': toCheck(left),
      'signals.high.right': toCheck(right),
    },
  }
}

/** The actions count in a variable, and the condition reads the model's context. */
function createScale({ bug }: FeatureOf<'scale'>): Region {
  const maxReplicas = bug === 'capped' ? 1 : Infinity
  let replicas: number
  const scaleBy = (change: number) => (cluster: Cluster) => {
    replicas += change
    cluster.kubectl.scale('deployment/pool', Math.min(replicas, maxReplicas))
  }
  const createTransition = (change: number) => ({
    guard: ({ context }: AnyMachineSnapshot) => [0, 1, 2].includes(context.replicas + change),
    actions: assign({ replicas: ({ context }) => context['replicas'] + change }),
  })
  return {
    chart: { on: { grow: createTransition(1), shrink: createTransition(-1) } },
    setup(cluster) {
      replicas = 1
      deploy(cluster, 'pool')
    },
    events: { grow: scaleBy(1), shrink: scaleBy(-1) },
    states: { scale: { condition: (c, { context }) => c.deployment('pool').readyReplicas === context.replicas } },
  }
}

/** Only a subscription to a watch notices the bug. */
function createConfig({ bug }: FeatureOf<'config'>): Region {
  let deletions: number
  const write = (cluster: Cluster, value: string) =>
    cluster.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data: { value } })
  const read = (cluster: Cluster) => cluster.get('configmaps', 'settings')?.data?.['value']
  return {
    chart: createToggle('original', 'edit', 'edited', 'revert'),
    setup(cluster) {
      deletions = 0
      write(cluster, 'original')
      cluster.watch$('configmaps', { namespace: 'default' }).subscribe(({ type }) => {
        if (type === 'DELETED') deletions++
      })
    },
    events: {
      edit: (cluster) => write(cluster, 'edited'),
      revert(cluster) {
        if (bug === 'recreates') cluster.kubectl.delete('configmap/settings')
        write(cluster, 'original')
      },
    },
    states: {
      'config.original': { condition: (c) => read(c) === 'original' },
      'config.edited': { condition: (c) => read(c) === 'edited' },
    },
    always: { 'nothing is deleted': () => deletions === 0 },
  }
}

/** The conditions read a subscription to an actor. The bug shows for one millisecond, and without an API write. */
function createLamp({ bug, delayMs }: FeatureOf<'lamp'>): Region {
  const lamp = createMachine({
    id: 'lamp',
    initial: 'off',
    states: {
      off: { on: { flip: 'on' } },
      on: { on: { flip: 'off' }, after: { [delayMs]: { guard: () => bug === 'sparks', target: 'sparking' } } },
      sparking: { after: { 1: 'on' } },
    },
  })
  let actor: ActorHandle<typeof lamp>
  let lastSeen: unknown
  const flip = () => actor.send({ type: 'flip' })
  return {
    chart: createToggle('dark', 'light', 'lit', 'dim'),
    setup(cluster) {
      lastSeen = 'off'
      actor = cluster.spawn(lamp, { standIn: true })
      actor.subscribe(({ value }) => (lastSeen = value))
    },
    events: { light: flip, dim: flip },
    states: {
      'lamp.dark': { condition: () => lastSeen === 'off' },
      'lamp.lit': { condition: () => lastSeen !== 'off' },
    },
    always: { 'nothing sparks': () => !actor.getSnapshot().matches('sparking') },
  }
}

/** A rollout under traffic from `setup`. The actions use the cluster of a variable, and not their argument. */
function createRelease({ bug, delayMs }: FeatureOf<'release'>): Region {
  let target: Cluster
  let requests: Traffic
  const setImage = (image: string) => () => target.kubectl.setImage('deployment/web', { main: image })
  const checkImage = (image: string): StateCheck => ({
    condition(cluster) {
      const { rolledOut, object } = cluster.deployment('web')
      return rolledOut && object?.spec.template.spec?.containers[0]?.image === image
    },
  })
  const exit = bug === 'crashes' ? { exitAfter: delayMs, exitCode: 1 } : { exitAfter: 'never' }
  return {
    chart: createToggle('old', 'upgrade', 'new', 'downgrade'),
    images: [{ image: 'web:2', readyAfter: '2s', ...exit }],
    setup(cluster) {
      target = cluster
      deploy(cluster, 'web', bug === 'recreates' ? 'Recreate' : 'RollingUpdate')
      requests = cluster.traffic('http://web', { perSecond: 1 })
    },
    events: { upgrade: setImage('web:2'), downgrade: setImage('web:1') },
    states: {
      release: { condition: (c) => c.deployment('web').availableReplicas > 0 },
      'release.old': checkImage('web:1'),
      'release.new': checkImage('web:2'),
    },
    always: { 'no request fails': () => requests.failed === 0 },
  }
}

/** A pod with an assertion that takes time. Its crash can come in a later step, in the look-ahead, or after that. */
function createWorker({ bug, delayMs }: FeatureOf<'worker'>): Region {
  const greeting = bug === 'silent' ? 'true' : 'echo started'
  const work = bug === 'crashes' ? `sleep ${delayMs / 1_000}; exit 1` : 'sleep infinity'
  const spec = createShellSpec(`${greeting}; ${work}`)
  return {
    chart: createToggle('absent', 'hire', 'working', 'dismiss'),
    events: {
      hire: (cluster) => cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'worker' }, spec }),
      dismiss: (cluster) => cluster.kubectl.delete('pod/worker'),
    },
    states: {
      'worker.absent': { condition: (c) => !c.exists('pods', 'worker') },
      'worker.working': { condition: (c) => c.pod('worker').ready },
    },
    assertions: { 'worker.working': (cluster) => assert.match(cluster.logs('worker'), /started/) },
    always: { 'nothing restarts': (c) => !c.exists('pods', 'worker') || c.pod('worker').restarts === 0 },
  }
}

/** Traffic that one action starts and another stops. No condition notices that it has stopped. */
function createLoad({ bug }: FeatureOf<'load'>): Region {
  const url = bug === 'wrong port' ? 'http://api:81' : 'http://api'
  let requests: Traffic | undefined
  return {
    chart: createToggle('quiet', 'load', 'busy', 'unload'),
    setup(cluster) {
      requests = undefined
      deploy(cluster, 'api')
    },
    events: { load: (cluster) => (requests = cluster.traffic(url, { perSecond: 1 })), unload: () => requests?.stop() },
    states: {
      'load.quiet': { condition: (c) => c.deployment('api').available },
      'load.busy': { condition: () => requests !== undefined && requests.succeeded > 3 && requests.failed === 0 },
    },
  }
}

/** A fault with a duration, which outlasts the shorter limits. */
function createOutage({ bug }: FeatureOf<'outage'>): Region {
  const fault = { kind: 'fail-probe', pods: 'deployment/cache', probe: 'readiness' } as const
  return {
    chart: { initial: 'calm', states: { calm: { on: { disturb: { actions: () => undefined } } } } },
    setup: (cluster) => deploy(cluster, 'cache'),
    events: { disturb: (cluster) => cluster.faults.inject(bug === 'lasts' ? fault : { ...fault, duration: 20_000 }) },
    states: { outage: { condition: (c) => c.deployment('cache').availableReplicas > 0 } },
  }
}

/** A state that ends by a timer. */
function createJob({ bug }: FeatureOf<'job'>): Region {
  const seconds = { early: 3, punctual: 22, late: 50 }[bug ?? 'punctual']
  const template = { spec: { ...createShellSpec(`sleep ${seconds}`), restartPolicy: 'Never' } }
  const job = { apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'task' }, spec: { template } }
  return {
    chart: {
      initial: 'idle',
      states: { idle: { on: { submit: 'running' } }, running: { after: { 25_000: 'done' } }, done: {} },
    },
    events: { submit: (cluster) => cluster.apply(job) },
    states: {
      'job.idle': { condition: (c) => !c.exists('jobs', 'task') },
      'job.running': { condition: (c) => c.job('task').active === 1, stableFor: 0 },
      'job.done': { condition: (c) => c.job('task').complete },
    },
  }
}

/** The conditions retry, and so block. Before its action, that of a state would wait for longer than any limit. */
function createGate({ delayMs }: FeatureOf<'gate'>): Region {
  const spec = {
    terminationGracePeriodSeconds: 1,
    containers: [{ name: 'main', image: 'gate:1', readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 1 } }],
  }
  const succeeds = (command: string): StateCheck => ({
    condition(c) {
      for (let attempt = 0; attempt < 40; attempt++) {
        if (c.kubectl.attempt(command).exitCode === 0) return true
        c.clock.run(1_000)
      }
      return false
    },
  })
  return {
    chart: createToggle('shut', 'unlock', 'open', 'lock'),
    images: [{ image: 'gate:1', readyAfter: delayMs }],
    events: {
      unlock: (cluster) => cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'gate' }, spec }),
      lock: (cluster) => cluster.kubectl('delete pod gate --wait=false'),
    },
    states: {
      gate: succeeds('get namespace default'),
      'gate.shut': succeeds('wait pod/gate --for=delete --timeout=0'),
      'gate.open': succeeds('wait pod/gate --for=condition=Ready --timeout=0'),
    },
  }
}

/** Every action makes the condition false for a while. Only `recover` has a target, and so may do that. */
function createNote(): Region {
  const create = (cluster: Cluster) => cluster.kubectl('create configmap note')
  const recreate = (cluster: Cluster): void => {
    cluster.kubectl('delete configmap note')
    cluster.run('1s')
    create(cluster)
  }
  const stay = { actions: () => undefined }
  return {
    chart: { initial: 'kept', on: { sweep: stay }, states: { kept: { on: { renew: stay, recover: 'kept' } } } },
    setup: create,
    events: { sweep: recreate, renew: recreate, recover: recreate },
    states: { 'note.kept': { condition: (c) => c.exists('configmaps', 'note') } },
  }
}

const createToggle = (first: string, leave: string, second: string, comeBack: string) => ({
  initial: first,
  states: { [first]: { on: { [leave]: second } }, [second]: { on: { [comeBack]: first } } },
})

const createShellSpec = (script: string) => ({
  terminationGracePeriodSeconds: 1,
  containers: [{ name: 'main', image: 'busybox', command: ['sh', '-c', script] }],
})

/** Creates a Deployment of one pod with a Service, and waits until the Service answers. */
function deploy(cluster: Cluster, name: string, strategy = 'RollingUpdate'): void {
  cluster.apply(`
apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name} }
spec:
  strategy: { type: ${strategy} }
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec:
      containers:
        - name: main
          image: ${name}:1
          readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 1, failureThreshold: 1 }
          lifecycle: { preStop: { sleep: { seconds: 3 } } }
---
apiVersion: v1
kind: Service
metadata: { name: ${name} }
spec: { selector: { app: ${name} }, ports: [{ port: 80 }] }`)
  cluster.kubectl.rolloutStatus(`deployment/${name}`)
  cluster.run('2s')
}
