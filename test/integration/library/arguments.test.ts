/** No public call ignores an argument. A new export or method fails here until it has a row. */
import { describe, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import * as nodeLibrary from '#cli/public-api/node'
import * as nodeTestLibrary from '#cli/public-api/node-test'
import * as testingLibrary from '#cli/public-api/testing'
import { matchers } from '#cli/public-api/vitest/all-matchers'
import * as vitestLibrary from '#cli/public-api/vitest/index'
import * as poolLibrary from '#cli/public-api/vitest-pool'
import { SnapshotStore } from '#cli/serve/snapshots'
import * as diagramsLibrary from '#runtime/public-api/diagrams'
import * as library from '#runtime/public-api/index'
import * as runtimeLibrary from '#runtime/public-api/runtime'
import { anything, listCalls, listMistakes, options, type Row } from '#test/support/public-calls'
import packageJson from '../../../package.json' with { type: 'json' }

const { createCluster, defineController, defineExternalSystem, scenario, UsageError } = library
const { createCoverageRecorder, createMachineModel, runScenario } = testingLibrary

const noop = (): void => {}
const holds = (): boolean => true
const machine = createMachine({ id: 'lamp', initial: 'off', states: { off: { on: { press: 'on' } }, on: {} } })
const calls = { read: () => ({ result: 1 }) }
const storage = defineExternalSystem({ name: 'storage', state: {}, calls })
const podManifest = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web' },
  spec: { containers: [{ name: 'web', image: 'nginx' }] },
} as const

let reconcileContext!: library.ReconcileContext
const controller = defineController({ for: 'pods', reconcile: (_, context) => void (reconcileContext = context) })

const cluster = createCluster({ nodes: 1, controllers: [controller], externalSystems: [storage] })
cluster.apply(podManifest)
cluster.run('10s')
const pod = cluster.get('pods')[0]
const actor = cluster.spawn(machine)
const traffic = cluster.traffic('http://web')
const fault = cluster.faults.inject({ kind: 'slow-disk', host: 'node-1', latency: '1ms' })
const snapshot = cluster.etcd.snapshot()
const simulation = runtimeLibrary.createSimulation()
const trace = diagramsLibrary.recordTrace(simulation, noop)
const model = createMachineModel(machine)
const path = model.getPathTo('on')
const modelTest = { machine, setup: noop, events: { press: noop }, states: { '*': holds } }
const idle = scenario('idle', {}, noop)

let context!: library.ScenarioContext
let alwaysHandle!: testingLibrary.AlwaysHandle
const keepContext = scenario('keeps its context', {}, (given) => {
  context = given
  alwaysHandle = given.always('holds', holds)
})
const verdict = runScenario(keepContext, { cluster: cluster.fork(), stableFor: 0, lookAhead: 0 })

interface Subject {
  readonly subject: object
  readonly rows: Readonly<Record<string, Row>>
  /** The methods that the published types leave out. */
  readonly internal?: readonly string[]
  /** Arguments that come before the user's. */
  readonly leading?: readonly unknown[]
}

/** A declared test checks its keys when it runs. The tests of `scenarioTest`, `testModel` and `operatorTest` show that. */
const checkedLater = (value: object): object => value
const MESSAGE = [anything('lamp/a'), anything({ type: 'press' })]
const scenarioTestRow = ['name', checkedLater({}), noop, checkedLater({})]

const ENTRY_POINTS: Readonly<Record<string, Subject>> = {
  '.': {
    subject: library,
    rows: {
      createCluster: [options(), noop, noop],
      defineConfig: [checkedLater({})],
      defineController: [options({ for: 'pods', reconcile: noop })],
      defineExperiment: [options({ name: 'mine', disrupt: noop })],
      defineExternalSystem: [options({ name: 'storage', state: {}, calls })],
      formatExplanation: [{ faults: [] }],
      fromClient: [noop],
      fromWatch: ['pods'],
      getObjectCondition: [pod, 'Ready'],
      isAlreadyExists: [anything()],
      isConflict: [anything()],
      isForbidden: [anything()],
      isInvalid: [anything()],
      isNotFound: [anything()],
      isReady: [pod],
      isUnavailable: [anything()],
      listSchedulingAttempts: [cluster, 'pod/web', options()],
      passes: [noop],
      scenario: ['name', checkedLater({}), noop, options()],
    },
  },
  './testing': {
    subject: testingLibrary,
    rows: {
      checkManifests: [podManifest, options()],
      checkScenario: [idle, options()],
      createCoverageRecorder: [machine],
      createMachineModel: [machine, options()],
      exploreFaults: [idle, options()],
      formatDiagnostics: [verdict],
      formatFaultCoverage: [{ writes: {} }],
      observeLifecycle: [cluster, 'pods', options()],
      runModel: [options(modelTest)],
      runScenario: [idle, options()],
      testModel: [checkedLater(modelTest)],
    },
  },
  './vitest': {
    subject: vitestLibrary,
    rows: {
      checkTest: [checkedLater({})],
      operatorTest: [checkedLater({ command: 'manager' })],
      scenarioTest: scenarioTestRow,
      testModel: [checkedLater(modelTest)],
    },
  },
  './vitest-pool': { subject: poolLibrary, rows: { warmPool: { exempt: 'it throws a TypeError; see below' } } },
  './node-test': {
    subject: nodeTestLibrary,
    rows: { checkTest: [checkedLater({})], scenarioTest: scenarioTestRow, testModel: [checkedLater(modelTest)] },
  },
  './node': {
    subject: nodeLibrary,
    rows: {
      loadConfig: ['.', options()],
      loadManifests: ['k8s/', options()],
      loadProgram: ['server.js', options()],
      startServer: [options()],
      writeReport: [cluster, 'report.html', options()],
    },
  },
  './runtime': {
    subject: runtimeLibrary,
    rows: {
      // The effects are built in every step of every machine, so only the number of their arguments is checked.
      call: [...MESSAGE, anything('channel')],
      choose: [anything('key'), anything(['a'])],
      closeChannel: [anything('channel')],
      endStream: [anything(1)],
      openStream: [...MESSAGE, anything('channel')],
      pushToStream: MESSAGE,
      respond: [...MESSAGE, anything({ type: 'pressed' })],
      send: MESSAGE,
      syncDisk: [anything('key')],
      writeDisk: [anything('key'), anything(1)],
      createActionHelpers: [],
      createSimulation: [options()],
      defineActor: ['lamp'],
      exploreStateSpace: [simulation, options()],
      housekeeping: [1_000],
      initialContext: [noop],
      periodic: [1_000, options()],
    },
  },
  './diagrams': {
    subject: diagramsLibrary,
    rows: {
      createStatechartRunOverlay: [trace, 'lamp', options()],
      drawApplication: [trace, options()],
      drawArchitecture: [trace, options()],
      drawLifecycle: [trace, 'pods', options()],
      drawSequence: [trace, options()],
      drawStatechart: [machine, options()],
      drawTimeline: [trace, options()],
      recordTrace: [simulation, noop],
    },
  },
}

const CLUSTER_ROWS: Subject['rows'] = {
  actor: ['scheduler'],
  actors: [options()],
  addNode: [options()],
  apply: [podManifest, options()],
  cronJob: ['web', options()],
  daemonSet: ['web', options()],
  deployment: ['web', options()],
  events: ['pod/web', options()],
  exec: ['web', 'true', options()],
  exists: ['pods', 'web', options()],
  explainScheduling: ['web', options()],
  external: [storage],
  fork: [],
  get: ['pods', 'web', options()],
  helm: ['list'],
  job: ['web', options()],
  kubectl: ['get pods', options()],
  load: ['deployment/web', { cpu: '1' }, options()],
  logs: ['web', options()],
  node: ['node-1', options()],
  nodes: [options()],
  note: ['Look.', options()],
  pod: ['web', options()],
  pods: [options()],
  proxyRules: ['node-1'],
  release: ['shop', options()],
  removeNode: ['node-1', options()],
  request: ['http://web', options()],
  rewind: ['-1s'],
  run: ['1s', options()],
  runUntil: [holds, options()],
  scaleNodePool: ['default', 1, options()],
  searchLogs: [options()],
  service: ['web', options()],
  spawn: [machine, options()],
  statefulSet: ['web', options()],
  traffic: ['http://web', options()],
  waitForReady: [options()],
  watch$: ['pods', options()],
  why: ['pod/web', options()],
  workloads: [options()],
}

const OBJECTS: Readonly<Record<string, Subject>> = {
  cluster: { subject: cluster, rows: CLUSTER_ROWS },
  kubectl: {
    subject: cluster.kubectl,
    rows: {
      annotate: ['pod/web', { a: 'b' }, options()],
      attempt: ['get pods', options()],
      cordon: ['node-1', options()],
      delete: ['pod/web', options()],
      drain: ['node-1', options()],
      label: ['pod/web', { a: 'b' }, options()],
      patch: ['pod/web', {}, options()],
      request: [options({ verb: 'list', resource: 'pods' }), options()],
      rolloutRestart: ['deployment/web', options()],
      rolloutStatus: ['deployment/web', options()],
      rolloutUndo: ['deployment/web', options()],
      scale: ['deployment/web', 1, options()],
      setImage: ['deployment/web', { web: 'nginx' }, options()],
      uncordon: ['node-1', options()],
    },
  },
  helm: { subject: cluster.helm, rows: { attempt: ['list'] } },
  faults: {
    subject: cluster.faults,
    rows: {
      crash: ['scheduler', options()],
      heal: ['node-1', 'cp-1', options()],
      inject: [options({ kind: 'power', host: 'node-1' }), options()],
      list: [],
      partition: ['node-1', 'cp-1', options()],
      pause: ['scheduler', options()],
      powerOff: ['node-1'],
      powerOn: ['node-1'],
      resume: ['scheduler', options()],
      shutdown: ['node-1', options()],
      start: ['scheduler'],
      stop: ['scheduler'],
    },
  },
  'a fault': { subject: fault, rows: { stop: [] } },
  etcd: {
    subject: cluster.etcd,
    rows: {
      compact: [],
      defragment: [],
      disarm: [],
      removeMember: ['cp-1'],
      restore: [snapshot, options()],
      snapshot: [],
      status: [],
    },
  },
  staticPods: {
    subject: cluster.staticPods,
    rows: { remove: ['node-1', 'web', options()], write: ['node-1', podManifest] },
  },
  traffic: { subject: traffic, rows: { in: [cluster], last: ['1s'], stop: [] } },
  'a pod': { subject: cluster.pod('web'), rows: { container: ['web'], machine: ['lamp'] } },
  'an actor': {
    subject: actor,
    internal: ['resolveStates'],
    rows: {
      countEntries: ['on'],
      emit: ['work', anything()],
      getPersistedSnapshot: { exempt: 'it always throws' },
      getSnapshot: [],
      on: ['*', noop],
      reject: ['work', anything()],
      resolve: ['work', anything()],
      select: [noop, holds],
      send: [{ type: 'press' }],
      start: [],
      stop: [],
      subscribe: [noop, noop, noop],
      toJSON: { exempt: 'JSON.stringify passes a key' },
    },
  },
  "a scenario's context": {
    subject: context,
    // The methods of the cluster are passed on with all their arguments.
    internal: Object.keys(CLUSTER_ROWS),
    rows: {
      always: ['name', holds],
      assert: [anything(true), 'message'],
      conformsTo: ['pods', machine, options()],
      // The options are parsed like those of `toEventuallySatisfy`, but only while the scenario runs.
      eventually: ['name', holds, anything({})],
      linearizable: [traffic, machine, {}],
      sometimes: ['name', holds],
    },
  },
  assert: {
    subject: context.assert,
    rows: {
      deepEqual: [anything(), anything(), 'message'],
      equal: [anything(), anything(), 'message'],
      match: [anything('a'), /a/, 'message'],
      notEqual: [anything(1), anything(2), 'message'],
      ok: [anything(true), 'message'],
    },
  },
  'an always': { subject: alwaysHandle, rows: { stop: [] } },
  matchers: {
    subject: matchers,
    leading: [cluster],
    rows: {
      toAlwaysSatisfy: [holds, options()],
      toBeInState: [anything('on')],
      toBecomeReady: [options()],
      toEventuallySatisfy: [holds, options()],
      toHaveCondition: ['Ready', 'True'],
      toHaveEvent: ['Started', 'pod/web', options()],
    },
  },
  "a controller's context": {
    subject: reconcileContext,
    rows: {
      external: [storage],
      log: { exempt: 'it takes any number of values' },
      recordEvent: ['Normal', 'Done', 'message'],
      setControllerReference: [podManifest],
    },
  },
  client: {
    subject: reconcileContext.client,
    rows: {
      addFinalizer: [pod, 'example.com/a'],
      apply: [podManifest],
      bind: [pod, 'node-1'],
      create: [podManifest],
      delete: [pod, options()],
      evict: [pod, options()],
      get: ['pods', 'web', options()],
      getScale: [pod],
      list: ['pods', options()],
      patch: [pod, {}],
      removeFinalizer: [pod, 'example.com/a'],
      resize: [pod],
      update: [pod],
      updateScale: [pod, { spec: { replicas: 1 } }],
      updateStatus: [pod],
    },
  },
  "a server's snapshots": {
    subject: new SnapshotStore({ cluster } as never),
    internal: ['require'],
    rows: { delete: ['a'], list: [], restore: ['a'], save: ['a'] },
  },
  'a model': {
    subject: model,
    rows: { getCoverage: [[path]], getPathTo: ['on'], getPathsFromEvents: [[]], replay: [path, machine] },
  },
  'a coverage recorder': { subject: createCoverageRecorder(machine), rows: { observe: [simulation] } },
  'a simulation': {
    subject: simulation,
    rows: {
      actor: ['lamp/a'],
      actors: [machine],
      fork: [],
      inject: [options({ kind: 'power', host: 'a' })],
      replay: [[]],
      run: ['1s'],
      spawn: [machine, options()],
    },
  },
  'the action helpers': {
    subject: runtimeLibrary.createActionHelpers(),
    rows: {
      delay: [noop],
      effect: ['press', noop],
      update: ['press', noop],
      updateWithEffects: ['press', noop],
      when: ['press', holds],
    },
  },
}

test('warmPool refuses options', () => {
  expect(() => Reflect.apply(poolLibrary.warmPool, undefined, [{}])).toThrow('warmPool takes no arguments')
})

test('every entry point that exports functions is in the table', () => {
  const entryPoints = Object.keys(packageJson.exports).filter(
    (name) => name !== './machines' && !name.endsWith('.json'),
  )
  expect(Object.keys(ENTRY_POINTS).sort()).toEqual(entryPoints.sort())
})

describe.each(Object.entries({ ...ENTRY_POINTS, ...OBJECTS }))(
  '%s',
  (_, { subject, rows, internal = [], leading = [] }) => {
    test('every call has a row', () => {
      const calls = listCalls(subject).filter((name) => !internal.includes(name))
      expect(calls.sort()).toEqual(Object.keys(rows).sort())
    })

    const mistakes = Object.entries(rows).flatMap(([name, row]) => listMistakes(row).map((each) => ({ name, ...each })))
    test.for(mistakes)('$name refuses $title', async ({ name, args, message }) => {
      const call = async (): Promise<unknown> =>
        Reflect.apply(Reflect.get(subject, name), subject, [...leading, ...args])
      const error = await call().then(noop, (thrown: unknown) => thrown)
      expect(error).toBeInstanceOf(UsageError)
      expect((error as Error).message).toMatch(message)
    })
  },
)

describe('a function that is passed to a method of a list', () => {
  test('works if it is pure', () => {
    expect([pod, pod].every(library.isReady)).toBe(true)
    expect([new Error('other')].some(library.isNotFound)).toBe(false)
    expect([verdict].map(testingLibrary.formatDiagnostics)).toEqual([testingLibrary.formatDiagnostics(verdict)])
  })

  test('otherwise says how to wrap it', () => {
    expect(() => ['1s'].forEach(cluster.run as never)).toThrow('Write (each) => cluster.run(each).')
  })
})

describe('a guessed member', () => {
  test.each<[string, object, string]>([
    ['services', cluster, "cluster.get('services')"],
    ['deployments', cluster, "cluster.get('deployments')"],
    ['statefulset', cluster, 'Did you mean "statefulSet"?'],
    ['now', context, 'Write cluster.now.'],
    ['strictEqual', context.assert, 'assert.equal'],
    ['install', cluster.helm, "helm('install …')"],
    ['apply', cluster.kubectl, 'cluster.apply'],
    ['get', cluster.kubectl, "kubectl('get …')"],
    ['kill', cluster.faults, 'faults.crash'],
    ['errors', traffic, 'failed'],
    ['errors', traffic.last('1s'), 'failed'],
    ['state', actor, 'getSnapshot().value'],
  ])('%s throws with the cure (row %#)', (name, subject, cure) => {
    const read = (): unknown => Reflect.get(subject, name)
    expect(read).toThrow(UsageError)
    expect(read).toThrow(cure)
    expect(name in subject).toBe(name === 'apply')
  })

  test('that resembles nothing gets the public members, and no suggestion', () => {
    const read = (): unknown => Reflect.get(cluster, 'zzyzx')
    expect(read).toThrow(
      'cluster has no member "zzyzx". Its members are: actor, actors, addNode, apply, assumptions, cloud,',
    )
  })

  const guarded = [cluster, cluster.kubectl, cluster.faults, cluster.etcd, fault, traffic, actor, context]
  test.each(guarded.map((subject) => ({ subject })))(
    'does not keep its object from being awaited, compared and printed (%#)',
    async ({ subject }) => {
      expect(await Promise.resolve(subject)).toBe(subject)
      expect([subject]).not.toEqual([{ zzyzx: 1 }, 2])
      expect(() => expect({ subject }).toBe(1)).toThrow('to be 1')
    },
  )
})

test.each<[string, () => unknown, string | RegExp]>([
  ['a synonym', () => cluster.runUntil(holds, { timeout: '1m' } as never), /timeout: unknown field; .*within/],
  ['a synonym of a cluster option', () => createCluster({ workers: 2 } as never), 'did you mean "nodes"?'],
  ['a similar value', () => createCluster({ cni: 'kalico' } as never), 'did you mean "calico"?'],
  ['a remote value', () => createCluster({ cni: 'weave' } as never), 'unknown value. Choose from'],
  [
    'a remote kind of fault',
    () => cluster.faults.inject({ kind: 'zzyzx' } as never),
    'unknown fault kind. Choose from',
  ],
  ['a remote state', () => actor.countEntries('zzyzx'), 'Its states are: off, on.'],
])('the advice for %s', (_, call, advice) => {
  expect(call).toThrow(advice)
})

describe('when waitForReady fails', () => {
  const wait = (command: string, stableFor?: 0) => (): void => {
    const fork = createCluster({ nodes: 1 })
    fork.kubectl(`run brief ${command}`)
    fork.waitForReady({ within: '20s', stableFor })
  }
  const BRIEF = '--image=busybox -- sleep 8'

  test('it says that a workload did not stay ready, and names an option that helps', () => {
    expect(wait(BRIEF)).toThrow(/default\/brief became ready, but did not stay ready .*stableFor: 0/)
    expect(wait(BRIEF, 0)).not.toThrow()
  })

  test('it does not say so of a workload that was never ready', () => {
    expect(wait(`--image=nginx --overrides='{"spec":{"nodeSelector":{"a":"b"}}}'`)).toThrow(
      /not ready within(?!.*stableFor)/s,
    )
  })
})
