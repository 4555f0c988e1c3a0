import { type CustomObject, defineController, defineExternalSystem, scenario } from 'kube-orrery'
import { isRepaired } from '../setup.ts'

type Bucket = CustomObject<object, { id: string }>

const storage = defineExternalSystem({
  name: 'storage',
  state: { ids: [] as string[] },
  calls: {
    ensure: ({ ids }, id: string) => ({ state: { ids: [...new Set([...ids, id])] } }),
    delete: ({ ids }, id: string) => ({ state: { ids: ids.filter((other) => other !== id) } }),
  },
})

const controller = defineController<Bucket>({
  for: { group: 'example.com', kind: 'Bucket' },
  reconcile(bucket, { client, external, nowMs }) {
    const { name, uid, deletionTimestamp, finalizers } = bucket.metadata
    // The bug: until the status is written, each attempt chooses another ID.
    const id = bucket.status?.id ?? `${name}-${isRepaired ? uid : Math.floor(nowMs)}`
    if (deletionTimestamp !== undefined) {
      external(storage).delete(id)
      client.removeFinalizer(bucket, 'example.com/bucket')
    } else if (finalizers === undefined) {
      client.addFinalizer(bucket, 'example.com/bucket')
    } else if (bucket.status === undefined) {
      external(storage).ensure(id)
      client.updateStatus({ ...bucket, status: { id } })
    }
  },
})

const options = { nodes: 0, controllers: [controller], externalSystems: [storage] }

export default scenario('Buckets leave nothing behind', options, ({ apply, run, kubectl, eventually }) => {
  for (const name of ['photos', 'videos', 'logs', 'backups']) {
    apply({ apiVersion: 'example.com/v1', kind: 'Bucket', metadata: { name } })
    run('15s')
  }
  kubectl('delete buckets --all')
  eventually('no bucket is left', (c) => c.external(storage).state.ids.length === 0)
})
