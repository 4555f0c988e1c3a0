import { describe, expect, expectTypeOf, test } from 'vitest'
import { createMachine } from 'xstate'
import { type ApiObject, type Cluster, createCluster, type ListOptions, UsageError } from '#runtime/public-api/index'
import { executeScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'

const configMap = (namespace: string, name: string, labels = {}) =>
  ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, name, labels } }) as const

const base = createCluster({ nodes: 1 })
base.kubectl('create namespace shop')
base.kubectl('create deployment web --image=nginx --namespace=shop')
base.apply([
  configMap('shop', 'a', { app: 'web', tier: 'front' }),
  configMap('shop', 'b', { app: 'api' }),
  configMap('default', 'c', { app: 'web' }),
])
base.runUntil((c) => c.get('shop/deployment/web')?.status.availableReplicas === 1)
const web = base.get('shop/deployment/web') as ApiObject

const getNames = (objects: readonly ApiObject[]) => objects.map(({ metadata }) => metadata.name)
const runBody = (body: ScenarioBody) =>
  executeScenario(scenario('test', {}, body), { cluster: base.fork(), stableFor: 0, lookAhead: 0 })

/** Calls a query as plain JavaScript does. */
const call = (method: 'get' | 'exists' | 'events' | 'watch$', args: readonly unknown[]): unknown =>
  Reflect.apply(base[method], base, args)

function listFirstEmissions(args: readonly unknown[]): ApiObject[] {
  const objects: ApiObject[] = []
  const changes = call('watch$', args) as ReturnType<Cluster['watch$']>
  changes.subscribe(({ object }) => objects.push(object)).unsubscribe()
  return objects
}

describe('names', () => {
  const shop = { namespace: 'shop' }
  const NAMES: [string, unknown[]][] = [
    ['kind/name', ['deployment/web', shop]],
    ['a short kind', ['deploy/web', shop]],
    ['a plural kind with its group', ['deployments.apps/web', shop]],
    ['namespace/kind/name', ['shop/deployment/web']],
    ['an object', [web]],
    ['a summary', [base.deployment('web', shop)]],
  ]

  test.each<[string, unknown[]]>([
    ...NAMES,
    ['a kind and a name', ['deployment', 'web', shop]],
    ['a capitalized kind and a name', ['Deployment', 'web', shop]],
    ['a kind and a full name', ['deployments', 'shop/deployment/web']],
    ['a kind and a summary', ['deployment', base.deployment('web', shop)]],
    ['a kind and an object', ['deployment', web]],
  ])('get, exists and watch$ find one object by %s', (_, args) => {
    expect(call('get', args)).toEqual(web)
    expect(call('exists', args)).toBe(true)
    expect(listFirstEmissions(args)).toEqual([web])
  })

  test.each<[string, unknown[]]>([...NAMES, ['a name in any namespace', ['deployment/web']]])(
    'events finds the Events of an object by %s',
    (_, args) => expect(call('events', args)).toMatchObject([{ reason: 'ScalingReplicaSet' }]),
  )

  test('one object is looked up in the default namespace', () => {
    expect(getNames([base.get('cm/c') as ApiObject])).toEqual(['c'])
    expect([base.get('deployment/web'), base.exists('deployment', 'web')]).toEqual([undefined, false])
    expect(base.events('deployment/web', { namespace: 'default' })).toEqual([])
  })

  test('the cluster option namespace is the default for one object, and not for a list', () => {
    const cluster = createCluster({ nodes: 0, namespace: 'shop' })
    cluster.apply([configMap('shop', 'a', { app: 'web' }), configMap('default', 'c', { app: 'web' })])
    expect([cluster.get('cm', 'a')?.metadata.namespace, cluster.exists('cm/c')]).toEqual(['shop', false])
    expect(getNames(cluster.get('cm', { labelSelector: 'app=web' }))).toEqual(['c', 'a'])
  })

  test('events takes the bare name of a node', () => {
    expect(base.events('node-1')).not.toEqual([])
    expect(base.events('node-1')).toEqual(base.events('node/node-1'))
  })

  test('a namespace is no mistake after a singular kind, or beside the option namespace', () => {
    expect([base.get('pod', 'shop'), base.get('pods', 'shop', shop)]).toEqual([undefined, undefined])
    expect(base.exists('serviceaccounts', 'default')).toBe(true)
  })
})

describe('selectors', () => {
  test.each<[ListOptions, string[]]>([
    [{ labelSelector: 'app=web' }, ['c', 'a']],
    [{ labelSelector: 'app=web', namespace: 'shop' }, ['a']],
    [{ labelSelector: 'app in (web,api),!tier' }, ['c', 'b']],
    [{ fieldSelector: 'metadata.name=b' }, ['b']],
    [{ labelSelector: 'app', fieldSelector: 'metadata.namespace!=shop' }, ['c']],
    [{ labelSelector: 'app=db' }, []],
  ])('get, exists and watch$ select by %o', (options, names) => {
    expect(getNames(base.get('configmaps', options))).toEqual(names)
    expect(base.exists('configmaps', options)).toBe(names.length > 0)
    expect(getNames(listFirstEmissions(['configmaps', options]))).toEqual(names)
  })

  test('events selects by the fields of an Event', () => {
    expect(base.events({ fieldSelector: 'reason=Scheduled' })).toMatchObject([{ involvedObject: { kind: 'Pod' } }])
    expect(base.events('deployment/web', { fieldSelector: 'type=Normal' })).toHaveLength(1)
    expect(base.events('deployment/web', { fieldSelector: 'type=Warning' })).toEqual([])
  })

  test('watch$ adds an object that begins to match, and deletes one that stops matching', () => {
    const cluster = base.fork()
    const changes: string[] = []
    cluster
      .watch$('configmaps', { namespace: 'shop', labelSelector: 'app=web' })
      .subscribe(({ type, object }) => changes.push(`${type} ${object.metadata.name}`))
    for (const label of ['b x=1', 'b app=web', 'b x=2', 'a app=api', 'a x=1'])
      cluster.kubectl(`label --overwrite --namespace=shop configmap ${label}`)
    cluster.kubectl('delete --namespace=shop configmap a b')
    expect(changes).toEqual(['ADDED a', 'ADDED b', 'MODIFIED b', 'DELETED a', 'DELETED b'])
  })

  test.each([
    ['app=web', 'passed'],
    ['app=api', 'failed'],
    ['app=db', 'inconclusive'],
  ])('conformsTo checks only the objects that match %s', (labelSelector, status) => {
    const machine = createMachine({ initial: 'on', states: { on: { on: { off: 'off' } }, off: {}, broken: {} } })
    const state = ({ metadata }: ApiObject) => metadata.labels?.state ?? 'on'
    const result = runBody(({ conformsTo, kubectl }) => {
      conformsTo('configmaps', machine, { state, labelSelector })
      kubectl('label --namespace=shop configmap a state=off')
      kubectl('label --namespace=shop configmap b state=broken')
    })
    expect(result.status).toBe(status)
  })
})

describe('verdicts', () => {
  const runQuery = (query: (cluster: Cluster) => unknown) => runBody((s) => s.always('x', (c) => [query(c)].length > 0))

  test.each<[ListOptions, string]>([
    [{ labelSelector: 'app=wbe' }, 'Did you mean "app=web"?'],
    [{ labelSelector: 'app=api', namespace: 'default' }, 'It has matched in the namespace shop.'],
    [{ labelSelector: 'colour=red' }, "use cluster.exists('configmaps', { labelSelector: 'colour=red' })"],
  ])('a label selector that never matches is inconclusive, except in exists: %o', (options, message) => {
    const inconclusive = [{ kind: 'name', message: expect.stringContaining(message) }]
    expect(runQuery((c) => c.get('configmaps', options))).toMatchObject({ status: 'inconclusive', inconclusive })
    expect(runQuery((c) => c.exists('configmaps', options)).status).toBe('passed')
  })

  test.each<[string, (cluster: Cluster, namespace: string) => unknown]>([
    ['exists with a name', (c, namespace) => c.exists('secret', 'token', { namespace })],
    ['exists with a selector', (c, namespace) => c.exists('pods', { namespace, labelSelector: 'a=b' })],
    ['events', (c, namespace) => c.events({ namespace })],
  ])('a misspelled namespace is inconclusive in %s', (_, query) => {
    expect(runQuery((c) => query(c, 'shop')).status).toBe('passed')
    expect(runQuery((c) => query(c, 'shpo')).inconclusive).toMatchObject([{ object: 'Namespace/shpo' }])
  })

  test('a field selector need never match', () => {
    const options = { labelSelector: 'app=web', fieldSelector: 'status.phase=Failed' }
    expect(runQuery((c) => c.get('pods', options)).status).toBe('passed')
  })

  test('a label selector may have matched at another time', () => {
    const { status } = runBody(({ kubectl, get, assert }) => {
      kubectl('delete --namespace=shop configmap b')
      assert.deepEqual(get('configmaps', { labelSelector: 'app=api' }), [])
    })
    expect(status).toBe('passed')
  })

  test('a failure says what each selector has read', () => {
    const count = (c: Cluster, labelSelector: string) => c.get('cm', { namespace: 'shop', labelSelector }).length
    const { failures } = runBody((s) => s.always('x', (c) => count(c, 'app=web') === count(c, 'app')))
    const details = failures[0]?.details.join('\n')
    expect(details).toContain('the configmaps in shop that match app=web: items.length = 1')
    expect(details).toContain('the configmaps in shop that match app: items.length = 2')
  })
})

describe('mistakes', () => {
  const expectRefusal = (query: () => unknown, message: string) => {
    expect(query).toThrow(UsageError)
    expect(query).toThrow(message)
  }

  test.each<[unknown[], string]>([
    [['pods', undefined], "the name after 'pods' is undefined"],
    [[undefined], 'but got undefined'],
    [['pods', 'shop'], "('pods', { namespace: 'shop' }). For one Pod that may be missing"],
    [['pods', 'shop'], "('pod/shop')"],
    [['pods', 'app=web'], "('pods', { labelSelector: 'app=web' })"],
    [['pod', 'web-*'], 'is not a name'],
    [['pod', ''], 'is not the name of an object'],
    [['pod', 'web', 'shop'], "Write { namespace: 'shop' }"],
    [['pod/web', 'shop'], "Write { namespace: 'shop' }"],
    [['pod', 'deployment/web'], 'has the kind Deployment'],
    [['pod', 'shop/web'], "write 'shop/pod/web'"],
    [['shop/pod/web', { namespace: 'default' }], 'Give only one'],
    [['node-1'], "('node/node-1')"],
    [['pod/web', { labelSelector: 'app=web' }], 'give either a name or a selector'],
    [['pods', { labels: { app: 'web' } }], "write labelSelector: 'app=web'"],
    [['pods', { labelSelector: { app: 'web' } }], "expected text such as 'app=web'"],
    [['pods', { labelSelector: 'app in web' }], 'the labelSelector "app in web" is not valid'],
    [['pods', { fieldSelector: 'status.reason=Evicted' }], 'field label not supported: status.reason'],
    [['deployments', { fieldSelector: 'spec.replicas=1' }], 'is not a known field selector'],
    [['pods', { namespce: 'shop' }], 'did you mean "namespace"'],
    [['pods', {}, {}], 'would ignore argument 3'],
    [['pod/web', {}, {}], 'would ignore argument 3'],
    [['pod', 'web', {}, {}], 'would ignore argument 4'],
  ])('get, exists and watch$ refuse %j', (args, message) => {
    for (const method of ['get', 'exists', 'watch$'] as const) expectRefusal(() => call(method, args), message)
  })

  test.each<[unknown[], string]>([
    [[undefined], 'the name is undefined'],
    [[undefined, 'shop'], 'the name is undefined'],
    [['web'], 'has no kind'],
    [['deployment/web', 'shop'], "Write { namespace: 'shop' }"],
    [[{ fieldSelector: 'message=x' }], 'field label not supported: message'],
    [[{}, {}], 'would ignore argument 2'],
  ])('events refuses %j', (args, message) => expectRefusal(() => call('events', args), message))
})

test('the type of a result follows from the kind', () => {
  interface Website extends ApiObject {
    readonly spec: { readonly host: string }
  }
  const readTypes = (c: Cluster, name: string) => {
    expectTypeOf(c.get('pdb', 'web')?.status.disruptionsAllowed).toEqualTypeOf<number | undefined>()
    expectTypeOf(c.get('pdb/web')?.status.disruptionsAllowed).toEqualTypeOf<number | undefined>()
    expectTypeOf(c.get(`shop/pvc/${name}`)?.spec.volumeName).toEqualTypeOf<string | undefined>()
    expectTypeOf(c.get('pvc', { namespace: 'shop' })[0]?.status.phase).toEqualTypeOf<string | undefined>()
    expectTypeOf(c.get(c.get('pods')[0]!)?.spec.nodeName).toEqualTypeOf<string | undefined>()
    expectTypeOf(c.get(c.pod(name))?.spec.nodeName).toEqualTypeOf<string | undefined>()
    expectTypeOf(c.get('pod', c.pod(name))?.spec.nodeName).toEqualTypeOf<string | undefined>()
    expectTypeOf(c.get<Website>('website/blog')).toEqualTypeOf<Website | undefined>()
    expectTypeOf(c.get<Website>('website', 'blog')).toEqualTypeOf<Website | undefined>()
    expectTypeOf(c.get<Website>('websites', {})).toEqualTypeOf<Website[]>()
    expectTypeOf(c.get(name)).toEqualTypeOf<ApiObject[]>()
  }
  expectTypeOf(readTypes).toBeFunction()

  // The types promise a `spec` and a `status`, which these manifests lack.
  const cluster = base.fork()
  cluster.apply([
    { apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', metadata: { name: 'a' } },
    { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'a' } },
    { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { name: 'a' } },
  ])
  cluster.kubectl('create ingress a --rule=/=web:80')
  cluster.kubectl('create cronjob a --image=nginx --schedule=@daily')
  for (const name of ['pdb/a', 'quota/a', 'ingress/a', 'cronjob/a', 'service/kubernetes', 'ns/shop'] as const)
    expect(Object.keys(cluster.get(name) ?? {}), name).toEqual(expect.arrayContaining(['spec', 'status']))
  expect(cluster.get('lease/a')?.spec).toEqual({})
})
