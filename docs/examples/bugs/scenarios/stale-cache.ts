import { scenario } from 'kube-orrery'
import { createPasswordController } from '../operators.ts'
import { isRepaired } from '../setup.ts'

const options = { nodes: 0, controllers: [createPasswordController(isRepaired ? 'fixed' : 'buggy')] }
const names = ['orders', 'users', 'stock', 'reviews']

export default scenario('Databases get passwords', options, ({ apply, run, eventually }) => {
  for (const name of names) {
    apply({ apiVersion: 'example.com/v1', kind: 'Database', metadata: { name } })
    run('15s')
  }
  eventually(
    'there is one password for each Database',
    (c) => c.get('secrets', { namespace: 'default' }).length === names.length,
  )
})
