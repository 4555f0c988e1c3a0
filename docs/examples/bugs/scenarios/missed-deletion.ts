import { scenario } from 'kube-orrery'
import { createClaimController } from '../operators.ts'
import { isRepaired } from '../setup.ts'

const options = { nodes: 1, controllers: [createClaimController(isRepaired ? 'fixed' : 'buggy')] }
const names = ['orders', 'users', 'stock', 'reviews']

export default scenario('pods leave nothing behind', options, ({ kubectl, run, runUntil, eventually }) => {
  for (const name of names) {
    kubectl(`run ${name} --image=nginx`)
    runUntil((c) => c.pod(name).ready && c.exists('persistentvolumeclaims', name))
    run('15s')
    kubectl.delete(`pod/${name}`)
  }
  eventually('no claim is left', (c) => c.get('persistentvolumeclaims', { namespace: 'default' }).length === 0)
})
