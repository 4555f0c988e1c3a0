/** One operator bug per kind of systematic fault, each with its fix. All of them pass without faults. */
import { ApiError, type Cluster, type CustomObject, defineController, type Scenario, scenario } from 'kube-orrery'

type Database = CustomObject<{ replicas: number }, { provisioned: boolean }>
type Variant = 'buggy' | 'fixed'

const DATABASE = { group: 'example.com', kind: 'Database' }
const database = (replicas = 1) => ({
  apiVersion: 'example.com/v1',
  kind: 'Database',
  metadata: { name: 'db' },
  spec: { replicas },
})
const secret = (metadata: { name: string; generateName?: string }) =>
  ({ apiVersion: 'v1', kind: 'Secret', metadata }) as const
const claim = (name: string) =>
  ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  }) as const
const countSecrets = (cluster: Cluster) => cluster.get('secrets', { namespace: 'default' }).length
const hasClaim = (cluster: Cluster) => cluster.get('persistentvolumeclaims', 'db') !== undefined

export const createProvisioner = (variant: Variant) =>
  defineController<Database>({
    for: DATABASE,
    reconcile({ metadata: { name } }, { client }) {
      // The bug: the first object is taken as proof that the second exists.
      if (variant === 'buggy' && client.get('secrets', name) !== undefined) return
      client.apply(secret({ name }))
      client.apply(claim(name))
    },
  })

function halfProvisioned(variant: Variant): Scenario {
  const controller = createProvisioner(variant)
  return scenario(`provisioning (${variant})`, { nodes: 1, controllers: [controller] }, ({ apply, eventually }) => {
    apply(database())
    eventually('the database has a claim', hasClaim, { within: '3m' })
  })
}

function blindRetry(variant: Variant): Scenario {
  const controller = defineController<Database>({
    for: DATABASE,
    reconcile({ metadata: { name } }, { client }) {
      if (client.list('secrets').some(({ metadata }) => metadata.name.startsWith(name))) return
      const password = secret(variant === 'buggy' ? { name: '', generateName: `${name}-` } : { name })
      try {
        client.create(password)
      } catch (error) {
        if (!(error instanceof ApiError)) throw error
        // The bug: an error does not mean that nothing was created.
        client.create(password)
      }
    },
  })
  return scenario(`retry (${variant})`, { nodes: 1, controllers: [controller] }, expectOnePassword)
}

export const createPasswordController = (variant: Variant) =>
  defineController<Database>({
    for: DATABASE,
    owns: ['secrets'],
    reconcile(db, { client, setControllerReference }) {
      const { name } = db.metadata
      const password = secret(variant === 'buggy' ? { name: '', generateName: `${name}-` } : { name })
      // The bug: the cache may not show the Secret that the previous reconcile created.
      if (!client.list('secrets').some(({ metadata }) => metadata.name.startsWith(name)))
        client.create(setControllerReference(password))
      if (db.status?.provisioned !== true) client.updateStatus({ ...db, status: { provisioned: true } })
    },
  })

function createFromCache(variant: Variant): Scenario {
  const controller = createPasswordController(variant)
  return scenario(`cached list (${variant})`, { nodes: 1, controllers: [controller] }, expectOnePassword)
}

const expectOnePassword: Scenario['body'] = ({ apply, always, eventually }) => {
  always('the database has at most one password', (c) => countSecrets(c) <= 1)
  apply(database())
  eventually('the database has a password', (c) => countSecrets(c) === 1)
}

export const createClaimController = (variant: Variant) =>
  defineController({
    name: 'pod-claims',
    for: 'pods',
    reconcile({ metadata: { name, deletionTimestamp } }, { client, setControllerReference }) {
      const existing = client.get('persistentvolumeclaims', name)
      // The bug: without an owner reference or a finalizer, cleanup depends on seeing the pod while it terminates.
      if (deletionTimestamp === undefined && existing === undefined)
        client.create(variant === 'buggy' ? claim(name) : setControllerReference(claim(name)))
      if (deletionTimestamp !== undefined && existing !== undefined) client.delete(existing)
    },
  })

function cleanUpOnTermination(variant: Variant): Scenario {
  const controller = createClaimController(variant)
  return scenario(`cleanup (${variant})`, { nodes: 1, controllers: [controller] }, ({ apply, runUntil, kubectl }) => {
    apply({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'db' },
      spec: { containers: [{ name: 'db', image: 'nginx' }] },
    })
    runUntil((c) => c.pod('db').ready && hasClaim(c))
    kubectl.delete('pod/db')
  })
}

function deleteOnScaleDown(variant: Variant): Scenario {
  const controller = defineController<Database>({
    for: DATABASE,
    reconcile(db, { client }) {
      const existing = client.get('persistentvolumeclaims', db.metadata.name)
      if (db.spec.replicas > 0 && existing === undefined) client.create(claim(db.metadata.name))
      if (db.spec.replicas > 0 || existing === undefined) return
      // The bug: `db` may be from the past. An update carries its resourceVersion, and fails if that is out of date.
      if (variant === 'fixed') client.update(db)
      client.delete(existing)
    },
  })
  const options = { controlPlanes: 3, nodes: 1, controllers: [controller] }
  return scenario(`scale down and up (${variant})`, options, ({ apply, runUntil, always }) => {
    for (const replicas of [1, 0, 1]) {
      apply(database(replicas))
      runUntil((c) => hasClaim(c) === replicas > 0)
    }
    always(
      'the new claim is kept',
      (c) => hasClaim(c) && !c.get('persistentvolumeclaims', 'db')?.metadata.deletionTimestamp,
    )
  })
}

const createScenarios = (variant: Variant) => ({
  crash: halfProvisioned(variant),
  'lose-response': blindRetry(variant),
  'stale-cache': createFromCache(variant),
  'missed-event': cleanUpOnTermination(variant),
  'stale-restart': deleteOnScaleDown(variant),
})

/** The scenarios by the kind of fault that exposes their bug. */
export const buggy = createScenarios('buggy')
export const fixed = createScenarios('fixed')
