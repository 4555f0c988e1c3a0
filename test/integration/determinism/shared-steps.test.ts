/** Clusters from one boot share their steps. Nothing that one test does or learns may depend on an earlier one. */

import { describe, expect, test } from 'vitest'
import { assign, createMachine } from 'xstate'
import { filterText, withRedactor } from '#cli/output/filter'
import { SecretRedactor } from '#runtime/inspection/redaction/redact'
import { type Cluster, type ClusterOptions, createCluster, defineController } from '#runtime/public-api/index'
import { createService } from '#test/support/services'
import { countComputedSteps } from '#test/support/step-count'

function deploy(options: ClusterOptions = {}, trace?: () => void): Cluster {
  const cluster = createCluster({ nodes: 1, ...options }, trace)
  cluster.apply(createService('web'))
  cluster.runUntil((c) => c.deployment('web').available)
  cluster.run('2s')
  return cluster
}

function scale(cluster: Cluster, replicas = 2): void {
  cluster.kubectl.scale('deployment/web', replicas)
  cluster.run('3s')
}

const createConfigMap = (data: Record<string, string> = {}) =>
  ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data }) as const
const readSetting = (cluster: Cluster) => cluster.get('configmaps', 'settings')?.data?.['run']

/** Three runs, like the paths of a model. */
const RUNS = ['0', '1', '2']

test('a run that repeats an earlier one computes no step', async () => {
  // The first cluster may find the cache full, and the second then fills a new one.
  for (const _ of RUNS) deploy()
  expect(await countComputedSteps(deploy)).toBe(0)
})

test('asking an actor for its state does not end the sharing', async () => {
  for (const _ of RUNS) for (const actor of deploy().actors()) expect(actor.getSnapshot().value).toBeDefined()
  expect(await countComputedSteps(deploy)).toBe(0)
})

test('only the latest boot keeps its steps', async () => {
  for (const _ of RUNS) deploy()
  const [kept, twin] = [deploy(), deploy()]
  scale(kept)
  deploy({ nodes: 2 })
  expect(await countComputedSteps(() => scale(twin))).toBeGreaterThan(0)
})

test('a run is the same after other runs as in a boot of its own', () => {
  const run = (variant: number, trace?: () => void) => {
    const cluster = deploy({}, trace)
    scale(cluster, 2 + variant)
    cluster.faults.crash('kubelet/node-1')
    cluster.run('15s')
    return [cluster.now, cluster.revision, cluster.get('pods'), cluster.get('events'), cluster.get('nodes')]
  }
  const shared = [0, 1, 0, 1].map((variant) => run(variant))
  const own = [0, 1].map((variant) => run(variant, () => undefined))
  expect(shared).toEqual([...own, ...own])
})

describe('an edit reaches no other run', () => {
  /** Lists the arrays, maps, sets and plain objects that can be reached from a value, and that are not frozen. */
  function listEditable(value: unknown, found = new Set<object>()): Set<object> {
    if (typeof value !== 'object' || value === null || Object.isFrozen(value) || found.has(value)) return found
    const isCollection = value instanceof Map || value instanceof Set
    if (!isCollection && !Array.isArray(value) && Object.getPrototypeOf(value) !== Object.prototype) return found
    found.add(value)
    for (const part of isCollection ? value.values() : Object.values(value)) listEditable(part, found)
    return found
  }

  function collect<T>(subscribe: (cluster: Cluster, listener: (value: T) => void) => unknown) {
    return (cluster: Cluster): T[] => {
      const values: T[] = []
      subscribe(cluster, (value) => values.push(value))
      scale(cluster)
      return values
    }
  }

  const readContexts = (cluster: Cluster) => cluster.actors().map((actor) => actor.getSnapshot().context)
  const READS: Readonly<Record<string, (cluster: Cluster) => unknown>> = {
    'the contexts of actors': readContexts,
    'the contexts in a fork': (c) => readContexts(c.fork()),
    'the contexts in the past': (c) => readContexts(c.rewind('-1s')),
    'the snapshots of the actor system': ({ system }) => system.addresses.map((each) => system.snapshot(each)?.context),
    'what the subscriber of an actor gets': collect((c, listener) =>
      c.deployment('web').actor.subscribe(({ context }) => listener(context)),
    ),
    'the trace': collect((c, listener) => c.trace$.subscribe(listener)),
    'the events of a watch': collect((c, listener) => c.watch$('pods').subscribe(listener)),
    'the response to a list': (c) => c.kubectl.request({ verb: 'list', resource: 'pods', namespace: 'default' }),
    'the result of a command': (c) => c.kubectl.attempt('get pods -o json'),
    'the result of a request': (c) => c.request('http://web'),
    'the outages of traffic': (c) => {
      const requests = c.traffic('http://web:81')
      c.run('3s')
      return [requests.outages, requests.servers]
    },
    'the assumptions': (c) => c.assumptions,
    'the status of etcd': (c) => c.etcd.status(),
  }

  test.each(Object.entries(READS))('through %s', (_, read) => {
    deploy()
    // Both clusters exist before either is read, so ending the sharing would come too late.
    const [first, twin] = [deploy(), deploy()]
    const editable = listEditable(read(first))
    const isShared = (part: object): boolean => editable.has(part)
    expect([...listEditable(read(twin))].filter(isShared).slice(0, 3)).toEqual([])
    expect([...listEditable(read(deploy()))].filter(isShared).slice(0, 3)).toEqual([])
  })

  test('through a collection in a context, which cannot be copied', () => {
    const edits = RUNS.map(() => {
      const { containers } = deploy().actor('containerd/node-1').getSnapshot().context
      const [container] = containers.values() as [{ isEdited?: boolean }]
      const wasEdited = container.isEdited
      container.isEdited = true
      return wasEdited
    })
    expect(edits).toEqual([undefined, undefined, undefined])
  })
})

describe('a run sees its own input', () => {
  const reusedEvent = {}

  test.each<[string, (cluster: Cluster, object: ReturnType<typeof createConfigMap>) => unknown]>([
    ['a manifest', (c, object) => c.apply(object)],
    [
      'a request',
      (c, body) => c.kubectl.request({ verb: 'create', resource: 'configmaps', namespace: 'default', body }),
    ],
    [
      'an event',
      (c, body) => {
        const user = { username: 'admin', groups: ['system:masters'] }
        const event = { type: 'api.request', user, verb: 'create', resource: 'configmaps', namespace: 'default', body }
        // The API server freezes what it stores, so the test could not edit that body again.
        c.system.call('kube-apiserver/cp-1', Object.assign(reusedEvent, structuredClone(event)), 'client/test')
        c.run('1s')
      },
    ],
  ])('if %s is edited between runs', (_, send) => {
    const object = createConfigMap()
    const settings = RUNS.map((run) => {
      const cluster = deploy()
      object.data['run'] = run
      send(cluster, object)
      return readSetting(cluster)
    })
    expect(settings).toEqual(RUNS)
  })

  let variable = ''
  function readEachRun(read: () => unknown): unknown[] {
    return RUNS.map((run) => {
      variable = run
      return read()
    })
  }

  test('if a machine reads a variable', () => {
    const machine = createMachine({ context: { run: '' }, on: { read: { actions: assign({ run: () => variable }) } } })
    const read = (): string => {
      const cluster = deploy()
      const actor = cluster.spawn(machine)
      actor.send({ type: 'read' })
      cluster.run('1s')
      return actor.getSnapshot().context.run
    }
    expect(readEachRun(read)).toEqual(RUNS)
  })

  test('if a controller reads a variable', () => {
    const controller = defineController({
      for: { group: 'example.com', kind: 'Thing' },
      reconcile: (_, { client }) => void client.apply(createConfigMap({ run: variable })),
    })
    const read = () => {
      const cluster = deploy({ controllers: [controller] })
      cluster.apply('{apiVersion: example.com/v1, kind: Thing, metadata: {name: thing}}')
      cluster.run('2s')
      return readSetting(cluster)
    }
    expect(readEachRun(read)).toEqual(RUNS)
  })

  test('if a webhook reads a variable into a patch that it reuses', () => {
    const operation = { op: 'add', path: '/data', value: {} } as const
    const mutate = () => ({ allowed: true, patch: [Object.assign(operation, { value: { run: variable } })] })
    const webhooks = { admission: { 'hook.example.com': mutate } }
    const read = () => {
      const cluster = deploy({ webhooks })
      cluster.apply(`{apiVersion: admissionregistration.k8s.io/v1, kind: MutatingWebhookConfiguration, metadata: {name: hook},
        webhooks: [{name: hook.example.com, admissionReviewVersions: [v1], sideEffects: None,
          clientConfig: {url: 'https://hook.example.com'},
          rules: [{apiGroups: [''], apiVersions: [v1], resources: [configmaps], operations: [CREATE]}]}]}`)
      cluster.run('2s')
      cluster.apply(createConfigMap())
      return readSetting(cluster)
    }
    expect(readEachRun(read)).toEqual(RUNS)
  })
})

test('each test learns the Secret values that a shared step has stored', () => {
  const printToken = (): string => {
    const cluster = deploy()
    cluster.apply(`{apiVersion: v1, kind: Secret, type: kubernetes.io/service-account-token,
      metadata: {name: token, annotations: {kubernetes.io/service-account.name: default}}}`)
    cluster.run('2s')
    // A controller has written the token, so the test has never sent it.
    const token = cluster.get('secrets', 'token')?.data?.['token'] ?? ''
    expect(token).not.toBe('')
    return filterText(token).includes(token) ? 'shown' : 'redacted'
  }
  expect(RUNS.map(() => withRedactor(new SecretRedactor(), printToken))).toEqual(['redacted', 'redacted', 'redacted'])
})
