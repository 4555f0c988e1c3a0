import { type CustomObject, type CustomResourceOptions, fromClient, fromWatch } from 'kube-orrery'
import { assign, enqueueActions, setup } from 'xstate'

export type Database = CustomObject<{ size: string }, { size: string }>

/** For the `resources` option of a cluster. */
export const databaseResource: CustomResourceOptions = {
  group: 'example.com',
  version: 'v1',
  kind: 'Database',
  plural: 'databases',
  namespaced: true,
  subresources: ['status'],
}

/** Every write can be repeated, and the status comes last, so a crash between two of them does no harm. */
const provision = fromClient((client, database: Database) => {
  const { apiVersion, kind, spec } = database
  const { name, namespace = 'default', uid = '' } = database.metadata
  // The garbage collector deletes both objects with their owner, even while the operator is down.
  const metadata = { name, namespace, ownerReferences: [{ apiVersion, kind, name, uid, controller: true }] }
  client.apply({ apiVersion: 'v1', kind: 'Secret', metadata })
  client.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { size: spec.size } })
  if (database.status?.size !== spec.size) client.updateStatus({ ...database, status: { size: spec.size } })
})

const selectDependent = ({ metadata: { name, namespace = 'default' } }: Database) => ({
  namespace,
  fieldSelector: `metadata.name=${name}`,
})

/** Gives one Database its Secret and ConfigMap, and restores them if they are changed or deleted. */
export const databaseMachine = setup({
  types: {
    input: {} as Database,
    context: {} as { database: Database; needsSync: boolean },
    events: {} as { type: 'database.changed'; database: Database },
  },
  actors: { provision, watchSecret: fromWatch('secrets'), watchConfigMap: fromWatch('configmaps') },
  actions: { 'request sync': assign({ needsSync: true }) },
  guards: {
    'database needs a sync': ({ context }) => context.needsSync && !context.database.metadata.deletionTimestamp,
  },
}).createMachine({
  id: 'database',
  context: ({ input }) => ({ database: input, needsSync: true }),
  invoke: [
    {
      src: 'watchSecret',
      input: ({ context }) => selectDependent(context.database),
      onSnapshot: { actions: 'request sync' },
    },
    {
      src: 'watchConfigMap',
      input: ({ context }) => selectDependent(context.database),
      onSnapshot: { actions: 'request sync' },
    },
  ],
  // A change does not interrupt `provisioning`, whose abandoned write could arrive late and overwrite a newer one.
  on: { 'database.changed': { actions: assign({ database: ({ event }) => event.database, needsSync: true }) } },
  initial: 'idle',
  states: {
    idle: { always: { guard: 'database needs a sync', target: 'provisioning' } },
    provisioning: {
      entry: assign({ needsSync: false }),
      invoke: { src: 'provision', input: ({ context }) => context.database, onDone: 'idle', onError: 'backingOff' },
    },
    backingOff: { entry: 'request sync', after: { 5000: 'idle' } },
  },
})

/** Runs one child for each Database. After a restart, the watch reports every Database as added. */
export const databaseOperator = setup({
  actors: { database: databaseMachine, watchDatabases: fromWatch<Database>('databases.example.com') },
}).createMachine({
  id: 'database-operator',
  invoke: {
    src: 'watchDatabases',
    onSnapshot: {
      actions: enqueueActions(({ event, enqueue }) => {
        for (const { type, object } of event.snapshot.changes) {
          const id = `${object.metadata.namespace}.${object.metadata.name}`
          if (type === 'ADDED') enqueue.spawnChild('database', { id, input: object })
          else if (type === 'DELETED') enqueue.stopChild(id)
          else enqueue.sendTo(id, { type: 'database.changed', database: object })
        }
      }),
    },
  },
})
