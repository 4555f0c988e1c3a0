/**
 * What the API server promises about one object. An answer is the status code, followed by the reason of an error or
 * by the event that a watch receives. A request that causes no event has not changed the object.
 */
import { type Cluster, type ClusterOptions, createCluster, KubectlError } from 'kube-orrery'
import type { ModelTest } from 'kube-orrery/testing'
import { createMachine } from 'xstate'

export const machine = createMachine({
  id: 'api-server',
  description: 'An answer has the status code, and then the reason of an error or the event that a watch receives.',
  initial: 'absent',
  states: {
    absent: {
      on: {
        create: { target: 'stored', meta: { answer: '201 ADDED' } },
        createDryRun: { meta: { answer: '201' } },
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
        updateDryRun: { meta: { answer: '200' } },
        updateStale: { meta: { answer: '409 Conflict' } },
        deleteDryRun: { meta: { answer: '200' } },
        deleteOtherUid: { meta: { answer: '409 Conflict' } },
        addFinalizer: { target: 'hasFinalizer', meta: { answer: '200 MODIFIED' } },
        delete: { target: 'absent', meta: { answer: '200 DELETED' } },
      },
    },
    hasFinalizer: {
      on: {
        deleteDryRun: { meta: { answer: '200' } },
        removeFinalizer: { target: 'stored', meta: { answer: '200 MODIFIED' } },
        delete: { target: 'terminating', meta: { answer: '200 MODIFIED' } },
      },
    },
    terminating: {
      on: {
        create: { meta: { answer: '409 AlreadyExists' } },
        update: { meta: { answer: '200 MODIFIED' } },
        addFinalizer: { meta: { answer: '422 Invalid' } },
        replaceFinalizer: { meta: { answer: '422 Invalid' } },
        delete: { meta: { answer: '200' } },
        removeFinalizer: { target: 'absent', meta: { answer: '200 DELETED' } },
      },
    },
  },
})

const NAME = 'settings'
const CONFIG_MAP = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: NAME } }

const readMetadata = (c: Cluster) => c.object('configmaps', NAME)?.metadata
const listFinalizers = (c: Cluster) => readMetadata(c)?.finalizers ?? []
const isTerminating = (c: Cluster) => readMetadata(c)?.deletionTimestamp !== undefined

/** Sends one request, and returns its answer. */
function send(c: Cluster, verb: 'create' | 'update' | 'delete', body?: object, options = {}): string {
  const answer: unknown[] = []
  const events: string[] = []
  const watch = c.watch$('configmaps', 'default').subscribe(({ type, object }) => {
    if (object.metadata.name === NAME) events.push(type)
  })
  // A new watch begins with an ADDED for each object that exists.
  events.length = 0
  try {
    answer.push(c.kubectl.request({ verb, resource: 'configmaps', name: NAME, body, options }).code)
  } catch (error) {
    if (!(error instanceof KubectlError) || error.status === undefined) throw error
    answer.push(error.status.code, error.status.reason)
  }
  c.run('500ms')
  watch.unsubscribe()
  return [...answer, ...events].join(' ')
}

/** Replaces the object with a copy that has other metadata. */
const update = (c: Cluster, changes: object, options = {}) =>
  send(c, 'update', { ...CONFIG_MAP, metadata: { name: NAME, ...readMetadata(c), ...changes } }, options)

const createNewLabels = (c: Cluster) => ({ labels: { after: `version-${readMetadata(c)?.resourceVersion}` } })

export const createModel = (clusterOptions: ClusterOptions = {}): ModelTest<typeof machine, Cluster> => ({
  machine,
  setup: () => createCluster({ apiOnly: true, ...clusterOptions }),
  events: {
    create: (c) => send(c, 'create', CONFIG_MAP),
    createDryRun: (c) => send(c, 'create', CONFIG_MAP, { dryRun: true }),
    createInvalid: (c) => send(c, 'create', { ...CONFIG_MAP, data: { 'no spaces': '' } }),
    update: (c) => update(c, createNewLabels(c)),
    updateUnchanged: (c) => update(c, {}),
    updateDryRun: (c) => update(c, createNewLabels(c), { dryRun: true }),
    updateStale: (c) => update(c, { ...createNewLabels(c), resourceVersion: '1' }),
    addFinalizer: (c) => update(c, { finalizers: [...listFinalizers(c), `example.com/f${listFinalizers(c).length}`] }),
    replaceFinalizer: (c) => update(c, { finalizers: ['example.com/other'] }),
    removeFinalizer: (c) => update(c, { finalizers: [] }),
    delete: (c) => send(c, 'delete', undefined, { propagationPolicy: 'Background' }),
    deleteDryRun: (c) => send(c, 'delete', undefined, { dryRun: true }),
    deleteOtherUid: (c) => send(c, 'delete', undefined, { preconditions: { uid: 'other' } }),
  },
  states: {
    absent: (c) => readMetadata(c) === undefined,
    stored: (c) => readMetadata(c) !== undefined && listFinalizers(c).length === 0,
    hasFinalizer: (c) => listFinalizers(c).length === 1 && !isTerminating(c),
    terminating: (c) => listFinalizers(c).length === 1 && isTerminating(c),
  },
  // On a real cluster, a finalizer would keep the test's namespace from being deleted.
  teardown: (c) => listFinalizers(c).length > 0 && update(c, { finalizers: [] }),
  within: '10s',
  stableFor: '1s',
})

export default createModel()
