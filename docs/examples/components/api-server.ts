/** What the API server promises about one object. A request that causes no watch event has not changed it. */
import assert from 'node:assert/strict'
import { type Cluster, type ClusterOptions, createCluster, KubectlError } from 'kube-orrery'
import type { ModelTest } from 'kube-orrery/testing'
import { createMachine } from 'xstate'

export const machine = createMachine({
  id: 'api-server',
  description: 'An answer is the status and the watch event. A dry run of each request has that status, but no event.',
  initial: 'absent',
  states: {
    absent: {
      on: {
        create: { target: 'stored', meta: { answer: '201 ADDED' } },
        createInvalid: { meta: { answer: '422 Invalid' } },
        update: { meta: { answer: '404 NotFound' } },
        delete: { meta: { answer: '404 NotFound' } },
      },
    },
    stored: {
      on: {
        create: { meta: { answer: '409 AlreadyExists' } },
        update: { meta: { answer: '200 MODIFIED' } },
        updateUnchanged: { meta: { answer: '200' } },
        updateStale: { meta: { answer: '409 Conflict' } },
        updateInvalid: { meta: { answer: '422 Invalid' } },
        deleteOtherUid: { meta: { answer: '409 Conflict' } },
        addFinalizers: { target: 'hasFinalizers', meta: { answer: '200 MODIFIED' } },
        delete: { target: 'absent', meta: { answer: '200 DELETED' } },
      },
    },
    hasFinalizers: {
      on: {
        removeFinalizers: { target: 'stored', meta: { answer: '200 MODIFIED' } },
        delete: { target: 'terminating', meta: { answer: '200 MODIFIED' } },
      },
    },
    terminating: {
      on: {
        create: { meta: { answer: '409 AlreadyExists' } },
        update: { meta: { answer: '200 MODIFIED' } },
        updateStale: { meta: { answer: '409 Conflict' } },
        addFinalizer: { meta: { answer: '422 Invalid' } },
        replaceFinalizer: { meta: { answer: '422 Invalid' } },
        delete: { meta: { answer: '200' } },
        removeFinalizers: { target: 'absent', meta: { answer: '200 DELETED' } },
      },
    },
  },
})

const NAME = 'settings'
const CONFIG_MAP = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: NAME } }

const readMetadata = (c: Cluster) => c.get('configmaps', NAME)?.metadata
const listFinalizers = (c: Cluster) => readMetadata(c)?.finalizers ?? []
const isTerminating = (c: Cluster) => readMetadata(c)?.deletionTimestamp !== undefined

type Verb = 'create' | 'update' | 'delete'

/** Sends one request, and returns its status and the events that it has caused. */
function sendOnce(c: Cluster, verb: Verb, body: object | undefined, options: object) {
  let status: string
  const events: string[] = []
  const watch = c.watch$('configmaps', { namespace: 'default' }).subscribe(({ type, object }) => {
    if (object.metadata.name === NAME) events.push(type)
  })
  // A new watch begins with an ADDED for each object that exists.
  events.length = 0
  try {
    status = String(c.kubectl.request({ verb, resource: 'configmaps', name: NAME, body, options }).code)
  } catch (error) {
    if (!(error instanceof KubectlError) || error.status === undefined) throw error
    status = `${error.status.code} ${error.status.reason}`
  }
  c.run('500ms')
  watch.unsubscribe()
  return { status, events }
}

/** Sends a request as a dry run and then for real, and returns its answer. */
function send(c: Cluster, verb: Verb, body?: object, options = {}): string {
  const dryRun = sendOnce(c, verb, body, { ...options, dryRun: true })
  assert.deepEqual(dryRun.events, [], 'a dry run changes nothing')
  const { status, events } = sendOnce(c, verb, body, options)
  assert.equal(dryRun.status, status, `the dry run answered ${dryRun.status}, but the request ${status}`)
  return [status, ...events].join(' ')
}

/** Replaces the object with a copy that has other metadata. */
const update = (c: Cluster, changes: object) =>
  send(c, 'update', { ...CONFIG_MAP, metadata: { name: NAME, ...readMetadata(c), ...changes } })

const createNewLabels = (c: Cluster) => ({ labels: { after: `version-${readMetadata(c)?.resourceVersion}` } })

export const createModel = (clusterOptions: ClusterOptions = {}): ModelTest<typeof machine, Cluster> => ({
  machine,
  setup: () => createCluster({ apiOnly: true, ...clusterOptions }),
  events: {
    create: (c) => send(c, 'create', CONFIG_MAP),
    createInvalid: (c) => send(c, 'create', { ...CONFIG_MAP, data: { 'no spaces': '' } }),
    update: (c) => update(c, createNewLabels(c)),
    updateUnchanged: (c) => update(c, {}),
    updateStale: (c) => update(c, { resourceVersion: `${Number(readMetadata(c)?.resourceVersion) - 1}` }),
    updateInvalid: (c) => update(c, { labels: { 'no spaces': '' } }),
    addFinalizers: (c) => update(c, { finalizers: ['example.com/first', 'example.com/last'] }),
    addFinalizer: (c) => update(c, { finalizers: [...listFinalizers(c), 'example.com/other'] }),
    replaceFinalizer: (c) => update(c, { finalizers: ['example.com/other'] }),
    removeFinalizers(c) {
      // The first of two finalizers must go without taking the object with it.
      assert.equal(update(c, { finalizers: listFinalizers(c).slice(1) }), '200 MODIFIED')
      return update(c, { finalizers: [] })
    },
    delete: (c) => send(c, 'delete', undefined, { propagationPolicy: 'Background' }),
    deleteOtherUid: (c) => send(c, 'delete', undefined, { preconditions: { uid: 'other' } }),
  },
  states: {
    absent: (c) => readMetadata(c) === undefined,
    stored: (c) => readMetadata(c) !== undefined && listFinalizers(c).length === 0,
    hasFinalizers: (c) => listFinalizers(c).length === 2 && !isTerminating(c),
    terminating: (c) => listFinalizers(c).length === 2 && isTerminating(c),
  },
  // On a real cluster, a finalizer would keep the test's namespace from being deleted.
  teardown: (c) => listFinalizers(c).length > 0 && update(c, { finalizers: [] }),
  within: '10s',
  stableFor: '1s',
})

export default createModel()
