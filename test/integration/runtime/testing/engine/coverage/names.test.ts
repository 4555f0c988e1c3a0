import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import type { FaultInjector } from '#runtime/faults/injector'
import { runModel } from '#runtime/public-api/testing'
import { runTest } from '#runtime/testing/engine/run'
import { judge } from '#runtime/testing/engine/verdict'
import { executeScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { checkScenario } from '#runtime/testing/search/seeds'
import { configMap, deployed, runBody, webDeployment } from '../fixtures.ts'

const runQuickly = (body: ScenarioBody) => runBody(body, { stableFor: 0 })
const runQuery = (query: (cluster: Cluster) => unknown) =>
  runQuickly((s) => s.always('x', (c) => [query(c)].length > 0))

test.each<[string, (cluster: Cluster, name: string) => unknown, string, string]>([
  ['Deployment/default/web', (c, name) => c.deployment(name).pods, 'web', 'wbe'],
  ['Deployment/default/web', (c, name) => c.get('deploy', 'web', { namespace: name }), 'default', 'defualt'],
  ['Node/node-1', (c, name) => c.node(name), 'node-1', 'node1'],
  ['Namespace/kube-system', (c, name) => c.get('pods', { namespace: name }), 'kube-system', 'kube-sytem'],
  ['Deployment/web', (c, name) => c.events(`deploy/${name}`), 'web', 'wbe'],
  ['Namespace/default', (c, name) => c.events(`ns/${name}`), 'default', 'defualt'],
])('a query for %s is inconclusive only if it is misspelled', (nearest, query, right, wrong) => {
  expect(runQuery((c) => query(c, right)).status).toBe('passed')
  expect(runQuery((c) => query(c, wrong))).toMatchObject({
    status: 'inconclusive',
    inconclusive: [{ kind: 'name', message: expect.stringContaining(`Did you mean ${nearest}?`) }],
  })
})

test('a misspelled name counts beside a correct one, in a wait and in the body', () => {
  expect(runQuery((c) => [c.deployment('web'), c.deployment('wbe')]).inconclusive).toMatchObject([
    { object: 'Deployment/default/wbe' },
  ])
  expect(runQuickly((s) => s.runUntil((c) => !c.job('j').active)).inconclusive[0]?.message).toContain(
    'Nothing of this kind existed',
  )
  expect(runQuickly((s) => expect(s.get('cm', 'a')).toBeUndefined()).status).toBe('inconclusive')
})

test('a query for the Node of a control plane names the option that adds it', () => {
  expect(runQuery((c) => c.node('cp-1')).inconclusive[0]?.message).toContain('cluster option systemPods')
})

test('a misspelled component is an error', () => {
  expect(runQuery((c) => c.actor('kubelet/node-1')).status).toBe('passed')
  expect(() => runQuery((c) => c.actor('kublet/node-1'))).toThrow('did you mean "kubelet/node-1"?')
})

test('an unknown host is an error', () => {
  expect(runQuery((c) => c.system.isUp('node1')).failures[0]?.message).toContain('there is no host "node1"')
})

test('exists asserts absence', () => {
  expect(runQuickly((s) => s.always('x', (c) => !c.exists('Secret', 'leak'))).status).toBe('passed')
})

test.each<[string, string, ScenarioBody]>([
  ['an eventually', 'dbb', (s) => s.eventually('x', (c) => c.pod('dbb').ready, { within: '1s' })],
  ['a runUntil', 'db-1', (s) => s.runUntil((c) => c.pod('db-1').ready, { within: '1s' })],
  ['an assertion', 'db-1', (s) => s.assert(s.cluster.pod('db-1').ready)],
  ['a sometimes', 'db-1', (s) => s.sometimes('x', (c) => c.pod('db-1').ready)],
])('%s that fails for lack of the pod %s names a similar one, and is not also inconclusive', (_, name, body) => {
  const withPod = scenario('test', { nodes: 1 }, (s) => {
    s.kubectl('run db-0 --image=nginx')
    body(s)
  })
  const verdict = checkScenario(withPod, { seeds: 1, faults: 'none', stableFor: 0 })
  expect(verdict).toMatchObject({ status: 'failed', inconclusive: [] })
  expect(verdict.failures[0]?.details).toContain(`Pod/default/${name} never existed. Did you mean Pod/default/db-0?`)
})

test('so does the failure of a model', async () => {
  const { failures, inconclusive } = await runModel({
    machine: createMachine({ initial: 'up', states: { up: {} } }),
    setup: () => deployed.fork(),
    events: {},
    states: { up: (c) => c.deployment('wbe').available },
    within: '1s',
  })
  expect(inconclusive).toEqual([])
  expect(failures[0]?.details).toContainEqual(expect.stringContaining('Did you mean Deployment/default/web?'))
})

test('without a failure, a name that differs only in its ordinal is inconclusive', () => {
  const { inconclusive } = runQuickly((s) => {
    s.apply(configMap('shard-0'))
    s.always('x', (c) => c.get('configmap', 'shard-1')?.immutable !== true)
  })
  expect(inconclusive[0]?.message).toContain('Did you mean ConfigMap/default/shard-0?')
})

test('a run that ends early gives hints only about names that look misspelled', () => {
  const images = [{ image: 'shop/mailer' }, { image: 'ngnix' }]
  const webhooks = { admission: { 'later.example.com': () => ({ allowed: true }) } }
  const { inconclusive, warnings } = executeScenario(
    scenario('test', { nodes: 0, images, webhooks }, (s) => {
      s.apply(webDeployment())
      s.faults.inject({ kind: 'power', host: 'node-1', start: { after: '1h' } })
      s.always('later', (c) => c.deployment('mailer').replicas < 9)
      s.always('misspelled', (c) => c.deployment('wbe').replicas < 9)
      s.eventually('fails', (c) => c.job('migration').succeeded > 0, { within: '1s' })
    }),
  )
  expect([...inconclusive, ...warnings].map(({ property }) => property)).toEqual([
    'Deployment/default/wbe',
    'profile ngnix',
  ])
})

test.each<[string, ScenarioBody]>([
  ['an eventually', (s) => s.eventually('x', (c) => c.job('migration').complete, { within: '1s' })],
  ['a runUntil', (s) => s.runUntil((c) => c.job('migration').complete, { within: '1s' })],
  ['an assertion', (s) => s.assert(s.cluster.job('migration').complete)],
  ['a sometimes', (s) => s.sometimes('x', (c) => c.job('migration').complete)],
  ['a sometimes with a selector', (s) => s.sometimes('x', (c) => c.pods({ labelSelector: 'job=sql' }).length > 0)],
])('%s that fails because an object was never created is not also inconclusive', (_, body) => {
  const verdict = checkScenario(scenario('test', { nodes: 0 }, body), { seeds: 1, faults: 'none', stableFor: 0 })
  expect(verdict).toMatchObject({ status: 'failed', inconclusive: [] })
})

test('a failure keeps the hint that a control plane has no Node', () => {
  const { failures } = runBody((s) => s.eventually('x', (c) => c.node('cp-1').ready, { within: '1s' }))
  expect(failures[0]?.details).toContainEqual(expect.stringContaining('cluster option systemPods'))
})

test('a name matches if its object existed at any time, even before a compaction', () => {
  const { status, cluster } = runQuickly((s) => {
    s.apply(configMap('a'))
    s.kubectl.delete('cm/a')
    // Each wait ends with one compaction, and the second one removes what the first has seen.
    for (let i = 0; i < 3; i++) s.run('6m')
    s.runUntil((c) => c.get('cm', 'a') === undefined)
  })
  expect(cluster.reader.store?.keys.has('/registry/configmaps/default/a')).toBe(false)
  expect(status).toBe('passed')
})

test('a process that has stopped matches, even if it still runs on a fork', () => {
  const { status } = runQuickly((s) => {
    s.fork()
    s.faults.powerOff('node-1')
    s.runUntil((c) => c.actor('kubelet/node-1').getSnapshot().status === 'stopped')
  })
  expect(status).toBe('passed')
})

test('forks supply names and use them', () => {
  const supplied = runQuickly((s) => {
    s.fork().apply(configMap('a'))
    s.runUntil((c) => c.get('cm', 'a') === undefined)
  })
  expect(supplied.status).toBe('passed')
  expect(runQuickly((s) => expect(s.fork().pod('a').ready).toBe(false)).status).toBe('inconclusive')
})

test.each<[string, (faults: FaultInjector) => unknown]>([
  ['node-1', (faults) => faults.powerOff('node1')],
  ['node-1', (faults) => faults.powerOn('node1')],
  ['node-1', (faults) => faults.shutdown('node1')],
  ['node-1', (faults) => faults.inject({ kind: 'consume-memory', host: 'node1', quantity: '1Gi' })],
  ['node-1', (faults) => faults.heal('cp-1', 'node1')],
  ['kubelet/node-1', (faults) => faults.resume('kublet/node-1')],
  ['kubelet/node-1', (faults) => faults.inject({ kind: 'stale-cache', address: 'kublet/node-1' })],
])('a fault with a misspelled %s ends the script at once: %s', (nearest, inject) => {
  expect(() => runQuickly((s) => void inject(s.faults))).toThrow(`did you mean "${nearest}"?`)
})

test.each([
  ['has fired', 0, 'is judged at the end'],
  ['is still to come', 60_000, 'throws'],
])('a fault on an unknown host, when a generated fault %s', (_, after, expected) => {
  const run = () =>
    runQuickly((s) => {
      s.faults.inject({ kind: 'crash', process: 'kubelet/node-1', start: { after } }, { owner: 'generated' })
      s.run(10)
      s.faults.powerOff('node-2')
      s.assert(true)
    })
  if (expected !== 'throws') expect(run().inconclusive[0]?.message).toContain('there is no host "node-2"')
  else expect(run).toThrow('there is no host "node-2"')
})

test.each<[string, (faults: FaultInjector) => unknown]>([
  ['node-1', (faults) => faults.inject({ kind: 'power', host: 'node1', start: { after: '1h' } })],
  ['deployment/web', (faults) => faults.crash('deployment/wbe')],
  ['pods', (faults) => faults.inject({ kind: 'fail-request', resource: 'podz' })],
])('a fault with a misspelled %s is inconclusive in a test, and throws after it: %s', (nearest, inject) => {
  const { cluster, ...verdict } = runQuickly((s) => {
    inject(s.faults)
    s.assert(true)
  })
  const hint = `did you mean "${nearest}"?`
  expect(verdict).toMatchObject({
    status: 'inconclusive',
    inconclusive: [{ kind: 'name', message: expect.stringContaining(hint) }],
    warnings: [],
  })
  expect(() => inject(cluster.faults)).toThrow(hint)
})

test('a fault may name a node that is added before its start, and must match in one run', () => {
  const runWithNodeAt = (addedAfterMs: number) =>
    runTest(deployed.fork(), ({ cluster }) => {
      cluster.faults.inject({ kind: 'power', host: 'node-2', start: { after: 100 } })
      cluster.run(addedAfterMs)
      cluster.addNode()
      cluster.run(200)
      cluster.runUntil((c) => c.now > 0)
    })
  const [early, late] = [runWithNodeAt(50), runWithNodeAt(150)]
  expect([early, late].map(({ cluster }) => cluster.system.isUp('node-2'))).toEqual([false, true])
  expect(judge([late.result]).status).toBe('inconclusive')
  expect(judge([late.result, early.result])).toMatchObject({ status: 'passed', warnings: [] })
})

test('a scripted request fault must fire', () => {
  const runWithFault = (name: string) =>
    runQuickly((s) => {
      s.faults.inject({ kind: 'delay-request', verb: 'create', resource: 'configmaps', name, delay: '1s' })
      s.apply(configMap('a'))
      s.assert(true)
    })
  expect(runWithFault('a')).toMatchObject({ status: 'passed', warnings: [] })
  expect(runWithFault('b').inconclusive[0]?.message).toContain('never fired')
})

test("a scripted trigger must fire, and a crash of a process that is down has a warning's ID", () => {
  const runCrash = (start?: { request: { resource: string } }) =>
    runQuickly((s) => {
      s.faults.powerOff('node-1')
      s.faults.inject({ kind: 'crash', process: 'kubelet/node-1', start })
      s.assert(true)
    })
  expect(runCrash({ request: { resource: 'jobs' } }).status).toBe('inconclusive')
  expect(runCrash()).toMatchObject({ status: 'inconclusive', inconclusive: [{ id: 'unfired-fault' }] })
})

const runWithOptions = (options: ClusterOptions, manifest: string) =>
  executeScenario(
    scenario('test', { nodes: 0, ...options }, (s) => {
      s.apply(manifest)
      s.run('3s')
      s.assert(true)
    }),
  )

test.each(['Validating', 'Mutating'])('the key of a webhook function must name a webhook (%s)', (type) => {
  const configuration = `{apiVersion: admissionregistration.k8s.io/v1, kind: ${type}WebhookConfiguration,
    metadata: {name: deny}, webhooks: [{name: deny.example.com, admissionReviewVersions: [v1], sideEffects: None,
    clientConfig: {url: "https://deny.example.com"}}]}`
  const run = (key: string) =>
    runWithOptions({ webhooks: { admission: { [key]: () => ({ allowed: false }) } } }, configuration)
  expect(run('deny.example.com')).toMatchObject({
    status: 'passed',
    warnings: [{ property: 'the webhook deny.example.com was never called' }],
  })
  expect(run('deny.exmaple.com').inconclusive[0]?.message).toContain('Did you mean deny.example.com?')
})

test('the key of a conversion function must name a CRD that has a conversion webhook', () => {
  const run = (conversion: string) =>
    runWithOptions(
      { webhooks: { conversion: { 'things.example.com': (object) => object } } },
      `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: things.example.com},
        spec: {group: example.com, scope: Namespaced, names: {plural: things, kind: Thing}, conversion: ${conversion},
        versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}`,
    ).status
  const webhook = '{conversionReviewVersions: [v1], clientConfig: {url: "https://example.com"}}'
  expect(run(`{strategy: Webhook, webhook: ${webhook}}`)).toBe('passed')
  expect(run('{strategy: None}')).toBe('inconclusive')
})

test('an unused container profile warns', () => {
  const images = [{ image: 'nginx', command: 'serve fast' }, { image: 'ngnix' }, { image: 'nginx', command: 'other' }]
  expect(runWithOptions({ images }, webDeployment('command: [serve], args: [fast]'))).toMatchObject({
    status: 'passed',
    warnings: [
      { message: 'The `images` entry ngnix matched no container. Every container matches another entry of `images`.' },
      { property: 'profile nginx other' },
    ],
  })
  expect(runWithOptions({ images }, webDeployment('command: [serve]')).inconclusive).toMatchObject([
    { message: expect.stringContaining('The `images` entry ngnix matched no container. Did you mean nginx?') },
  ])
})

test('a container profile is used if a pod template names its image', () => {
  const template = '{spec: {restartPolicy: Never, containers: [{name: a, image: shop/report}]}}'
  const spec = `{schedule: "@yearly", jobTemplate: {spec: {template: ${template}}}}`
  const cronJob = `{apiVersion: batch/v1, kind: CronJob, metadata: {name: report}, spec: ${spec}}`
  expect(
    runWithOptions({ images: [{ image: 'shop/report' }, { image: 'shop/mail' }] }, cronJob).warnings,
  ).toMatchObject([{ message: expect.not.stringContaining('Did you mean'), property: 'profile shop/mail' }])
})
