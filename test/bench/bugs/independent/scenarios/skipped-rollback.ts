import { type CustomObject, defineController, scenario } from 'kube-orrery'
import { isRepaired } from '../setup.ts'

type Release = CustomObject<{ version: string }, { applied: string }>

const controller = defineController<Release>({
  for: { group: 'example.com', kind: 'Release' },
  owns: ['configmaps'],
  reconcile(release, { client, setControllerReference }) {
    const { name } = release.metadata
    const { version } = release.spec
    const isRecorded = release.status?.applied === version
    // The bug: another version may have been applied since, without being recorded.
    if (isRecorded && !isRepaired) return
    client.apply(setControllerReference({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { version } }))
    if (!isRecorded) client.updateStatus({ ...release, status: { applied: version } })
  },
})

const options = { nodes: 0, controllers: [controller] }
const names = ['orders', 'users', 'stock', 'reviews']

export default scenario('Releases can be rolled back', options, ({ apply, run, eventually }) => {
  for (const name of names)
    for (const version of ['v1', 'v2', 'v1']) {
      apply({ apiVersion: 'example.com/v1', kind: 'Release', metadata: { name }, spec: { version } })
      run('5s')
    }
  eventually('every rollback takes effect', (c) =>
    names.every((name) => c.get('configmaps', name)?.data?.['version'] === 'v1'),
  )
})
