/** The rules that all summaries share: how they are named, what they list, and what protects a verdict. */
import { inspect } from 'node:util'
import { describe, expect, test } from 'vitest'
import { UsageError } from '#actor-model/options/usage-error'
import { matchers } from '#cli/public-api/vitest/all-matchers'
import { adaptToContain } from '#cli/public-api/vitest/to-contain'
import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { ObjectView } from '#runtime/cluster-state/queries/object-view'
import type { ListedPodView } from '#runtime/cluster-state/queries/pod-view'
import { getObjectCondition, isReady } from '#runtime/cluster-state/queries/status-conditions'
import { passes } from '#runtime/testing/engine/evaluation/passes'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'

const template = (app: string, fields = '') =>
  `template: {metadata: {labels: {app: ${app}}}, spec: {${fields} containers: [{name: main, image: nginx}]}}`
const replicated = (kind: string, app: string) =>
  `{apiVersion: apps/v1, kind: ${kind}, metadata: {name: ${app}, labels: {app: ${app}}},
    spec: {selector: {matchLabels: {app: ${app}}}, ${template(app)}}}`
const jobSpec = (app: string) => `{${template(app, 'restartPolicy: Never,')}}`

const inShop = { namespace: 'shop' }
const base = createCluster({ nodes: 1 })
base.kubectl('create namespace shop')
for (const manifest of [
  replicated('Deployment', 'web'),
  replicated('StatefulSet', 'db'),
  replicated('DaemonSet', 'agent'),
  `{apiVersion: batch/v1, kind: Job, metadata: {name: task}, spec: ${jobSpec('task')}}`,
  `{apiVersion: batch/v1, kind: CronJob, metadata: {name: report}, spec: {schedule: '* * * * *', concurrencyPolicy: Forbid, jobTemplate: {spec: ${jobSpec('report')}}}}`,
  '{apiVersion: v1, kind: Service, metadata: {name: db}, spec: {selector: {app: db}, ports: [{port: 80}]}}',
])
  base.apply(manifest, inShop)
base.kubectl('label node node-1 topology.kubernetes.io/zone=a')
base.runUntil((c) => c.cronJob('shop/cronjob/report').pods[0]?.ready === true)

const DB = 'shop/pod/db-0'
const listNames = (summaries: readonly { readonly name: string }[]) => summaries.map(({ name }) => name)
const call = (method: string, ...args: unknown[]): ObjectView<ApiObject> =>
  Reflect.apply(Reflect.get(base, method), base, args)

function play(body: ScenarioBody): string {
  const options = { cluster: base.fork(), within: '10s', stableFor: '2s', lookAhead: 0 } as const
  const verdict = runScenario(scenario('test', {}, body), options)
  return `${verdict.status} ${formatDiagnostics(verdict)}`.trim()
}

describe.each([
  ['deployment', 'deploy', 'web'],
  ['statefulSet', 'sts', 'db'],
  ['daemonSet', 'ds', 'agent'],
  ['job', 'jobs', 'task'],
  ['cronJob', 'cj', 'report'],
  ['pod', 'po', 'db-0'],
  ['service', 'svc', 'db'],
  ['node', 'no', 'node-1'],
])('%s', (method, alias, name) => {
  const object = base.reader.find(alias, name, 'shop')
  const kind = method.toLowerCase()

  test.each<[string, unknown[]]>([
    ['a bare name', [name, inShop]],
    ['a kind and a name', [`${kind}/${name}`, inShop]],
    ["another of kubectl's spellings", [`${alias}/${name}`, inShop]],
    ['a name with its namespace', [`shop/${kind}/${name}`]],
    ['a Kubernetes object', [object]],
    ['a summary', [call(method, name, inShop)]],
  ])('takes %s', (_, args) => {
    const summary = call(method, ...args)
    expect(summary).toMatchObject({ name, namespace: object?.metadata.namespace })
    expect([summary.object?.kind, summary.labels]).toEqual([object?.kind, object?.metadata.labels ?? {}])
  })

  test.each<[string, unknown[], string]>([
    ['a positional namespace', [name, 'shop'], "Write { namespace: 'shop' }"],
    ['a namespace in place of the kind', [`shop/${name}`], 'the API has no kind "shop"'],
    ['another kind', ['secret/a'], 'has the kind Secret'],
    ['a selector', ['app=web'], "{ labelSelector: 'app=web' })"],
    ['no name', [undefined], 'expected a name'],
    ['an empty name', [''], 'is not the name of an object'],
    ['an unknown key', [name, { namspace: 'shop' }], 'did you mean "namespace"'],
    ['an extra argument', [name, inShop, 1], 'would ignore argument 3'],
  ])('refuses %s', (_, args, message) => {
    expect(() => call(method, ...args)).toThrow(UsageError)
    expect(() => call(method, ...args)).toThrow(message)
  })

  test('lists the name first, and neither the object nor the actor', () => {
    const keys = Object.keys(call(method, name, inShop))
    expect(keys.slice(0, 3)).toEqual(['name', 'namespace', 'labels'])
    expect(keys.filter((key) => ['object', 'actor', 'container', 'machine'].includes(key))).toEqual([])
  })

  test.each(['status', 'spec', 'metadata'])('has no %s', (field) => {
    const summary = call(method, name, inShop)
    const cure = `"object?.${field}"`
    expect(() => Reflect.get(summary, field)).toThrow(cure)
    expect(() => field in summary).toThrow(cure)
    expect(() => expect(summary).not.toMatchObject({ [field]: {} })).toThrow(cure)
  })

  test('makes a test inconclusive if the name is misspelt', () => {
    const outcome = play((s) => s.assert.ok(Reflect.get(s, method)(`${name}x`, inShop).object === undefined))
    expect(outcome).toMatch(new RegExp(`^inconclusive.*${name}x`, 's'))
  })
})

test.each<[string, unknown[], string]>([
  ['pods', ['shop'], "Write { namespace: 'shop' }"],
  ['pods', ['deployment/web'], "cluster.deployment('web').pods"],
  ['pods', [{ namespace: 'deployment/web' }], 'the name of a namespace'],
  ['nodes', ['gpu=true'], "Write { labelSelector: 'gpu=true' }"],
  ['workloads', ['shop'], "Write { namespace: 'shop' }"],
  ['release', ['web', 'shop'], "Write { namespace: 'shop' }"],
  ['release', ['shop/web'], "release('web', { namespace: 'shop' })"],
  ['replicaSet', ['web'], "Write cluster.get('replicaset', name)"],
])('%s refuses %j', (method, args, message) => expect(() => call(method, ...args)).toThrow(message))

test('a bare name is in the default namespace of the cluster', () => {
  const cluster = createCluster({ nodes: 0, namespace: 'shop' })
  const summaries = [cluster.pod('a'), cluster.service('a'), cluster.release('a')]
  expect(summaries.map(({ namespace }) => namespace)).toEqual(['shop', 'shop', 'shop'])
})

describe('the fields', () => {
  const pod = base.pod(DB)

  test('of a pod', () => {
    expect(JSON.parse(JSON.stringify(pod))).toEqual({
      name: 'db-0',
      namespace: 'shop',
      labels: expect.objectContaining({ app: 'db' }),
      nodeName: 'node-1',
      ip: pod.object?.status?.podIP ?? 'none',
      image: 'nginx',
      phase: 'Running',
      statusText: 'Running',
      ready: true,
      restarts: 0,
    })
    expect(() => Reflect.get(pod, 'status')).toThrow('Use "statusText"')
    expect(() => Reflect.get(pod, 'node')).toThrow('Use "nodeName"')
    expect(() => expect(pod).not.toMatchObject({ node: 'node-1' })).toThrow('Use "nodeName"')
  })

  test("include the STATUS of kubectl, where it is not the pod's phase", () => {
    const cluster = base.fork()
    cluster.kubectl('run typo --image=registry.invalid/typo')
    cluster.runUntil((c) => c.pod('typo').statusText === 'ErrImagePull', { within: '20s' })
    expect(cluster.kubectl('get pod typo')).toContain(' ErrImagePull ')
  })

  test('of a node', () => {
    const cluster = base.fork()
    expect(cluster.nodes()).toMatchObject([{ name: 'node-1', zone: 'a', taints: [], ready: true }])
    cluster.kubectl('taint node node-1 gpu=true:NoSchedule')
    cluster.kubectl('delete pod db-0 -n shop --wait=false')
    const { taints, pods, activePods } = cluster.node('node-1')
    expect(taints).toEqual([{ key: 'gpu', value: 'true', effect: 'NoSchedule' }])
    expect(listNames(pods)).toEqual(listNames(cluster.pods()))
    expect(listNames(pods.filter((each) => !activePods.includes(each)))).toEqual(['db-0'])
  })

  test('of a Service count only ready endpoints, and every selected pod', () => {
    const cluster = base.fork()
    const service = cluster.service('db', inShop)
    expect(service).toMatchObject({ type: 'ClusterIP', endpoints: [pod.ip], pods: [{ name: 'db-0' }] })
    expect(service.clusterIP).toMatch(/^10\./)
    cluster.faults.powerOff('node-1')
    cluster.runUntil((c) => c.service(service).endpoints.length === 0, { within: '2m' })
    expect(listNames(cluster.service(service).pods)).toEqual(['db-0'])
    expect(() => service.endpoints).toThrow('"endpoints" has changed')
  })

  test('of a CronJob list its Jobs, and no other', () => {
    const { jobs, pods } = base.cronJob('report', inShop)
    expect(jobs).toMatchObject([{ name: expect.stringMatching(/^report-/), active: 1, complete: false }])
    expect(jobs[0]?.pods).toEqual(pods)
  })

  test('are all shown by console.log, even after they have changed', () => {
    const cluster = base.fork()
    const summaries = [cluster.statefulSet('db', inShop), cluster.service('db', inShop), cluster.release('none')]
    cluster.kubectl('delete pod db-0 -n shop')
    const text = inspect(summaries)
    expect(text).toContain('activePods: [ [Pod shop/db-0] ]')
    expect(text).toContain(`endpoints: [ '${pod.ip}' ]`)
    expect(text).not.toContain('Getter')
  })

  test('of a missing object are empty', () => {
    expect(base.pod('none')).toMatchObject({ name: 'none', namespace: 'default', statusText: '', ready: false })
    expect(base.service('none')).toMatchObject({ endpoints: [], pods: [] })
    expect([base.node('none').taints, base.cronJob('none').jobs]).toEqual([[], []])
  })
})

describe('a list', () => {
  adaptToContain()

  test('covers all namespaces, unless options narrow it', () => {
    expect([base.pods().length, base.pods({ namespace: 'default' }).length]).toEqual([5, 0])
    expect(listNames(base.pods({ labelSelector: 'app=db', fieldSelector: 'spec.nodeName=node-1' }))).toEqual(['db-0'])
    expect(base.nodes({ labelSelector: 'topology.kubernetes.io/zone=b' })).toEqual([])
  })

  test('of nodes leaves out the control planes', () => {
    const cluster = base.fork()
    const role = 'node-role.kubernetes.io/control-plane'
    cluster.apply({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'cp-9', labels: { [role]: '' } } })
    expect(listNames(cluster.nodes())).toEqual(['node-1'])
    expect(() => cluster.nodes({ labelSelector: role })).toThrow('matches only control planes')
    const fieldSelector = 'metadata.name=cp-9'
    expect(() => cluster.nodes({ fieldSelector })).toThrow(`get('nodes', { fieldSelector: '${fieldSelector}' })`)
    cluster.kubectl('cordon node-1')
    expect(cluster.nodes({ fieldSelector: 'spec.unschedulable=false' })).toEqual([])
  })

  test('holds the very summaries that other queries give', () => {
    const cluster = base.fork()
    const pod = cluster.pod(DB)
    expect(cluster.nodes()).toContain(cluster.node('node-1'))
    cluster.kubectl('create configmap other')
    cluster.fork()
    for (const pods of [cluster.pods(), cluster.statefulSet('db', inShop).activePods, cluster.node('node-1').pods])
      expect(pods).toContain(pod)
    expect(cluster.deployment('web', inShop).pods).not.toContain(pod)
  })

  test('contains an earlier summary of an object, until that object is replaced', () => {
    const cluster = base.fork()
    const pod = cluster.pods({ labelSelector: 'app=db' })[0] as ListedPodView
    const node = cluster.node('node-1')
    cluster.kubectl('annotate pod db-0 -n shop note=written')
    expect(cluster.pods().includes(pod)).toBe(true)
    expect(cluster.nodes()).toContain(node)
    expect(() => expect(cluster.pods().filter(isReady)).not.toContain(pod)).toThrow('to not include shop/pod/db-0')
    cluster.kubectl('delete pod db-0 -n shop')
    cluster.runUntil((c) => c.pod(DB).ready)
    expect(cluster.pods().includes(pod)).toBe(false)
    expect(cluster.pods()).not.toContain(pod)
  })

  test.each([
    ['a name', 'db-0'],
    ['a Kubernetes object', base.get(DB)],
  ])('refuses the search for %s', (_, item) => {
    expect(() => expect(base.pods()).not.toContain(item)).toThrow('this list contains summaries')
    expect(() => base.pods().includes(item as never)).toThrow('this list contains summaries')
  })

  test('fails an assertion with the names of its summaries, and has no whole objects in JSON', () => {
    const check = () => expect(base.pods({ labelSelector: 'app=db' })).toEqual([])
    expect(check).toThrow('expected [ shop/pod/db-0 ] to deeply equal []')
    expect(JSON.stringify(base.nodes())).not.toContain('resourceVersion')
  })

  test('works with the checks of status conditions', () => {
    expect([base.pods().every(isReady), base.nodes().every(isReady), isReady(base.pod('none'))]).toEqual([
      true,
      true,
      false,
    ])
    const [pod] = base.pods()
    expect(getObjectCondition(pod, 'PodScheduled')?.status).toBe('True')
    expect(matchers.toHaveCondition.call({} as never, pod, 'Ready')).toMatchObject({ pass: true })
  })
})

describe('a listed pod that has gone', () => {
  const cluster = base.fork()
  const [pod] = cluster.pods({ labelSelector: 'app=web' })
  const identity = [pod?.name, 'shop', 'node-1', pod?.ip]
  cluster.kubectl(`delete pod ${pod?.name} -n shop`)

  test('keeps its name, its node and its address', () => {
    expect([pod?.name, pod?.namespace, pod?.nodeName, pod?.ip]).toEqual(identity)
  })

  test.each(['ready', 'phase', 'statusText', 'image', 'labels'] as const)('refuses %s', (field) => {
    expect(() => pod?.[field]).toThrow(`query again: cluster.pod('${pod?.name}', { namespace: 'shop' }).${field}.`)
  })

  test('is refused by the checks of status conditions', () => {
    expect(() => isReady(pod)).toThrow('has changed')
    expect(() => getObjectCondition(pod, 'Ready')).toThrow('has changed')
  })

  test('refuses a node that it did not have yet', () => {
    const missing = cluster.pod('late')
    cluster.kubectl('run late --image=nginx')
    cluster.run('1s')
    expect(() => missing.nodeName).toThrow('"nodeName" has changed from undefined to node-1')
  })
})

describe('a verdict', () => {
  const crash = ({ faults, run }: Pick<Cluster, 'faults' | 'run'>) => {
    faults.crash(DB)
    run('5s')
  }

  test('sees the restart of a listed pod', () => {
    const outcome = play((s) => {
      crash(s)
      s.assert(!s.statefulSet('db', inShop).pods.some((pod) => pod.restarts > 0))
    })
    expect(outcome).toMatch(/^failed.*Pod shop\/db-0: restarts = 1/s)
  })

  test.each<[string, (c: Cluster) => boolean | undefined, RegExp]>([
    ['pods', (c) => c.pods().every((pod) => pod.restarts === 0), /Pod shop\/db-0: restarts = 1/],
    ['container', (c) => c.pods().every((pod) => !pod.container('main')?.restartCount), /db-0: .*restartCount = 1/],
    ['isReady', (c) => c.pods().every(isReady), /Pod shop\/db-0: ready = false/],
    ['a node', (c) => c.node('node-1').pods.every((pod) => pod.ready), /Pod shop\/db-0: ready = false/],
    ['a Service', (c) => c.service('db', inShop).endpoints.length > 0, /Service shop\/db: endpoints.length = 0/],
    [
      'passes',
      passes((c) => expect(c.pods().filter((pod) => !pod.ready)).toEqual([])),
      /expected \[ shop\/pod\/db-0 \] to deeply equal/,
    ],
  ])('says what a condition has read from %s', (_, condition, expected) => {
    const outcome = play((s) => {
      s.always('x', condition)
      crash(s)
    })
    expect(outcome).toMatch(/^failed/)
    expect(outcome).toMatch(expected)
  })

  test.each<[string, (c: Cluster) => boolean, string]>([
    ['labels', (c) => c.pod(DB).labels['app'] === 'web', 'Pod shop/db-0: labels.app = "db"'],
    ['taints', (c) => c.node('node-1').taints.length > 0, 'Node node-1: taints.length = 0'],
    ['nodes', (c) => c.nodes().some((node) => node.zone === 'b'), 'Node node-1: zone = "a"'],
    ['jobs', (c) => c.cronJob('report', inShop).jobs.every((job) => job.complete), ': complete = false'],
  ])('says what a wait has read from %s', (_, condition, expected) => {
    expect(play((s) => s.eventually('x', condition, { within: '1s' }))).toContain(expected)
  })

  test('is refused if a condition reads an earlier list', () => {
    const body: ScenarioBody = (s) => {
      const pods = s.pods()
      s.always('x', () => pods.every((pod) => pod.restarts === 0))
      crash(s)
    }
    expect(() => play(body)).toThrow('"restarts" has changed from 0 to 1')
  })

  test.each<[string, (c: Cluster) => boolean]>([
    ['app=wbe', (c) => c.pods({ labelSelector: 'app=wbe' }).every((pod) => pod.ready)],
    ['shpo', (c) => c.pods({ namespace: 'shpo' }).every((pod) => pod.ready)],
    ['gpu=true', (c) => c.nodes({ labelSelector: 'gpu=true' }).every((node) => node.ready)],
  ])('is inconclusive if %s never matches', (text, condition) => {
    expect(play((s) => void s.always('x', condition))).toMatch(new RegExp(`^inconclusive.*${text}`, 's'))
  })

  test.each<[string, (c: Cluster) => boolean]>([
    ['service/db', (c) => c.service('db', inShop).endpoints.every(Boolean)],
    ['cronjob/report', (c) => c.cronJob('report', inShop).jobs.every(Boolean)],
  ])('is inconclusive if a list is empty only because %s was deleted', (object, condition) => {
    const outcome = play((s) => {
      s.always('x', condition)
      s.kubectl(`delete ${object} -n shop`)
    })
    expect(outcome).toMatch(/^inconclusive.*had been removed/s)
  })

  test.each([
    ['endpoints', /^inconclusive.*no controller manager is leading/s],
    ['pods', /^passed/],
  ] as const)("judges a Service's %s without a controller manager", (field, expected) => {
    const outcome = play((s) => {
      s.faults.stop('kube-controller-manager/cp-1')
      s.eventually('x', (c) => c.service('db', inShop)[field].length === 1, { stableFor: '1m', within: '2m' })
    })
    expect(outcome).toMatch(expected)
  })

  test('warns of an assertion on endpoints that comes too early', () => {
    const outcome = play((s) => {
      s.kubectl('scale statefulset/db -n shop --replicas=0')
      s.assert.equal(s.service('db', inShop).endpoints.length, 1)
    })
    expect(outcome).toContain('"endpoints.length" of Service shop/db was still 1')
  })
})
