import { scenario } from 'kube-orrery'
import { createProvisioner } from '../operators.ts'
import { isRepaired } from '../setup.ts'

const options = { nodes: 0, controllers: [createProvisioner(isRepaired ? 'fixed' : 'buggy')] }
const names = ['orders', 'users', 'stock', 'reviews']

export default scenario('Databases are provisioned', options, ({ apply, run, eventually }) => {
  for (const name of names) {
    apply({ apiVersion: 'example.com/v1', kind: 'Database', metadata: { name } })
    run('15s')
  }
  eventually('every Database has a claim', (c) => names.every((name) => c.exists('persistentvolumeclaims', name)))
})
