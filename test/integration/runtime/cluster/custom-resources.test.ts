/** Tests garbage collection and namespace deletion of custom resources in a full cluster. */
import { describe, expect, test } from 'vitest'
import * as request from '#client/requests'
import type { ApiObject, Namespace } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'

const WIDGETS = 'widgets.example.com'
const WIDGET_CRD = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: ${WIDGETS} }
spec:
  group: example.com
  scope: Namespaced
  names: { plural: widgets, kind: Widget }
  versions:
    - { name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }
`
const WIDGET_RESOURCE = { plural: 'widgets', group: 'example.com', version: 'v1', kind: 'Widget', namespaced: true }

const base = createCluster({ nodes: 0 })
/** Returns a cluster in which the Widget CRD was applied one second ago. */
const forkWithCrd = (): Cluster => {
  const cluster = base.fork()
  cluster.apply(WIDGET_CRD)
  cluster.run('1s')
  return cluster
}

type Metadata = Partial<ApiObject['metadata']>
const widget = (name: string, metadata: Metadata = {}): ApiObject => ({
  apiVersion: 'example.com/v1',
  kind: 'Widget',
  metadata: { name, namespace: 'default', ...metadata },
})
const configMap = (name: string, metadata: Metadata = {}): ApiObject => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace: 'default', ...metadata },
})
const resourceFor = ({ kind }: ApiObject): string => (kind === 'Widget' ? WIDGETS : 'configmaps')
const toRequestTarget = ({ metadata: { name, namespace = '' }, ...object }: ApiObject) => ({
  resource: resourceFor({ ...object, metadata: { name } }),
  namespace,
  name,
})

const getStored = (cluster: Cluster, object: ApiObject): ApiObject | undefined =>
  cluster.get(resourceFor(object), object.metadata.name, { namespace: object.metadata.namespace })
const create = (cluster: Cluster, object: ApiObject): void => {
  cluster.kubectl('create -f -', { stdin: object })
}
/** Calls the API server directly, because the simulated kubectl supports only background deletion. */
const remove = ({ system }: Cluster, object: ApiObject, propagationPolicy: Policy = 'Background'): void => {
  const event = request.buildDeleteRequest(USER, toRequestTarget(object), { propagationPolicy })
  system.operate({ op: 'call', to: 'kube-apiserver/cp-1', from: 'client/workstation', event })
}
type Policy = 'Background' | 'Foreground' | 'Orphan'
const USER = { name: 'kubernetes-admin', groups: ['system:masters', 'system:authenticated'] }
const ownedBy = (cluster: Cluster, owner: ApiObject): Metadata => {
  const { apiVersion, kind, metadata } = getStored(cluster, owner) ?? owner
  return { ownerReferences: [{ apiVersion, kind, name: metadata.name, uid: metadata.uid ?? '' }] }
}

describe('garbage collection of custom resources', () => {
  test.each([
    ['a widget with its config map', configMap('owner'), widget('owned')],
    ['a config map with its widget', widget('owner'), configMap('owned')],
    ['a widget with its widget', widget('owner'), widget('owned')],
  ])('deletes %s, even if the CRD was not discovered yet', (_, owner, owned) => {
    const cluster = forkWithCrd()
    create(cluster, owner)
    create(cluster, { ...owned, metadata: { ...owned.metadata, ...ownedBy(cluster, owner) } })
    remove(cluster, owner)
    cluster.run('1m')
    expect([getStored(cluster, owner), getStored(cluster, owned)]).toEqual([undefined, undefined])
  })

  test('deletes dependents immediately once the CRD is discovered, which takes up to 30 s', () => {
    const cluster = forkWithCrd()
    cluster.run('30s')
    create(cluster, widget('owner'))
    create(cluster, configMap('owned', ownedBy(cluster, widget('owner'))))
    cluster.run('1s')
    expect(getStored(cluster, configMap('owned'))).toBeDefined()
    remove(cluster, widget('owner'))
    cluster.run('1s')
    expect(getStored(cluster, configMap('owned'))).toBeUndefined()
  })

  test('keeps dependents with the Orphan policy', () => {
    const cluster = forkWithCrd()
    cluster.run('30s')
    create(cluster, configMap('owner'))
    create(cluster, widget('owned', ownedBy(cluster, configMap('owner'))))
    remove(cluster, configMap('owner'), 'Orphan')
    cluster.run('5s')
    expect(getStored(cluster, configMap('owner'))).toBeUndefined()
    expect(getStored(cluster, widget('owned'))).toBeDefined()
    expect(getStored(cluster, widget('owned'))?.metadata.ownerReferences).toBeUndefined()
  })

  test('deletes dependents before the owner with the Foreground policy', () => {
    const cluster = forkWithCrd()
    cluster.run('30s')
    create(cluster, widget('owner'))
    const [reference] = ownedBy(cluster, widget('owner')).ownerReferences ?? []
    const ownerReferences = reference === undefined ? [] : [{ ...reference, blockOwnerDeletion: true }]
    create(cluster, widget('owned', { ownerReferences, finalizers: ['example.com/hold'] }))
    remove(cluster, widget('owner'), 'Foreground')
    cluster.run('5s')
    expect(getStored(cluster, widget('owner'))?.metadata.finalizers).toEqual(['foregroundDeletion'])
    cluster.kubectl('apply -f -', { stdin: widget('owned', { finalizers: [] }) })
    cluster.run('5s')
    expect([getStored(cluster, widget('owner')), getStored(cluster, widget('owned'))]).toEqual([undefined, undefined])
  })

  test('keeps a dependent that has another owner', () => {
    const cluster = forkWithCrd()
    cluster.run('30s')
    create(cluster, configMap('one'))
    create(cluster, widget('two'))
    const references = [configMap('one'), widget('two')].flatMap(
      (owner) => ownedBy(cluster, owner).ownerReferences ?? [],
    )
    create(cluster, widget('owned', { ownerReferences: references }))
    remove(cluster, configMap('one'))
    cluster.run('5s')
    expect(getStored(cluster, widget('owned'))?.metadata.ownerReferences).toEqual([references[1]])
  })
})

const reflector = `reflector/cp-1/garbage-collector/${WIDGETS}`

test('a restarted garbage collector watches existing custom resources', () => {
  const cluster = forkWithCrd()
  cluster.faults.crash('kube-controller-manager/cp-1')
  cluster.runUntil((c) => c.actor('garbage-collector-controller/cp-1').getSnapshot().value === 'collecting', {
    within: '1m',
  })
  expect(cluster.actor(reflector).getSnapshot().value).toBe('watching')
})

test('the garbage collector stops watching a resource after its CRD is deleted', () => {
  const cluster = forkWithCrd()
  cluster.run('30s')
  expect(cluster.actor(reflector).getSnapshot().value).toBe('watching')
  cluster.kubectl.delete(`crd/${WIDGETS}`)
  cluster.run('30s')
  expect(cluster.system.peek(reflector)).toBeUndefined()
})

describe('namespace deletion', () => {
  const teamWidget = (name: string, metadata: Metadata = {}) => widget(name, { namespace: 'team', ...metadata })
  const getNamespace = (cluster: Cluster): Namespace | undefined => cluster.get<Namespace>('ns', 'team')
  const getConditionMessages = (cluster: Cluster) =>
    Object.fromEntries((getNamespace(cluster)?.status?.conditions ?? []).map(({ type, message }) => [type, message]))

  test.each([
    ['defined by a CRD', forkWithCrd],
    ['defined by the resources option', () => createCluster({ nodes: 0, resources: [WIDGET_RESOURCE] })],
  ])('deletes custom resources %s', (_, setUpCluster) => {
    const cluster = setUpCluster()
    cluster.apply('{ apiVersion: v1, kind: Namespace, metadata: { name: team } }')
    create(cluster, teamWidget('a'))
    cluster.kubectl.delete('ns/team')
    expect([getNamespace(cluster), getStored(cluster, teamWidget('a'))]).toEqual([undefined, undefined])
  })

  test('waits for finalizers and reports them in its conditions', () => {
    const cluster = forkWithCrd()
    cluster.apply('{ apiVersion: v1, kind: Namespace, metadata: { name: team } }')
    create(cluster, teamWidget('a', { finalizers: ['example.com/hold'] }))
    cluster.kubectl.delete('ns/team', { wait: false })
    cluster.run('15s')
    expect(getStored(cluster, teamWidget('a'))?.metadata.deletionTimestamp).toBeDefined()
    expect(getConditionMessages(cluster)).toMatchObject({
      NamespaceContentRemaining: 'Some resources are remaining: widgets.example.com has 1 resource instances',
      NamespaceFinalizersRemaining:
        'Some content in the namespace has finalizers remaining: example.com/hold in 1 resource instances',
    })
    cluster.kubectl('apply -f -', { stdin: teamWidget('a', { finalizers: [] }) })
    cluster.run('20s')
    expect(getNamespace(cluster)).toBeUndefined()
  })
})

describe('a CRD', () => {
  const WIDGET_YAML = 'apiVersion: example.com/v1\nkind: Widget\nmetadata: { name: w }\n'
  test('can be applied together with its custom resources', () => {
    const cluster = base.fork()
    cluster.apply(`${WIDGET_CRD}---\n${WIDGET_YAML}`)
    expect(cluster.get('widgets', 'w')?.kind).toBe('Widget')
    expect(cluster.get('widget')).toHaveLength(1)
  })
  test('is served by every API server, including a restarted one', () => {
    const cluster = createCluster({ nodes: 0, controlPlanes: 3, seed: 5 })
    cluster.apply(`${WIDGET_CRD}---\n${WIDGET_YAML}`)
    cluster.faults.crash('kube-apiserver/cp-2')
    cluster.run('20s')
    const getServedResources = (host: string) => {
      const { servedApi } = cluster.system.snapshot(`kube-apiserver/${host}`)?.context as {
        servedApi: { customResources: readonly object[] }
      }
      return servedApi.customResources
    }
    expect(['cp-1', 'cp-2', 'cp-3'].map((host) => getServedResources(host))).toMatchObject([
      [WIDGET_RESOURCE],
      [WIDGET_RESOURCE],
      [WIDGET_RESOURCE],
    ])
    cluster.kubectl.delete(`crd/${WIDGETS}`)
    cluster.run('1s')
    expect(['cp-1', 'cp-2', 'cp-3'].map((host) => getServedResources(host))).toEqual([[], [], []])
    expect(() => cluster.get('widgets')).toThrow('unknown resource type "widgets"')
  })
})
