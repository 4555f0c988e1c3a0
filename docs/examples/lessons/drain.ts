import { scenario } from 'kube-orrery'
import { createEvictionBudgetCheck, createWebDisruptionBudget } from '../scenarios/budget.ts'
import { createDeployment } from './web.ts'

export default scenario('a drain with a budget', { nodes: 2 }, ({ cluster, kubectl, apply, run, always }) => {
  apply(createDeployment(4))
  apply(createWebDisruptionBudget({ maxUnavailable: 1 }))
  run('23s')
  always('every eviction respects the budget', createEvictionBudgetCheck())
  cluster.note('A drain with a budget: node-1 has two of four pods, and only one may be unavailable.')
  cluster.note('To grant an eviction, the API server charges the budget and deletes the pod.', {
    change: 'disruptionsAllowed',
  })
  cluster.note('The budget is used up, so the other eviction is refused.', { change: 'could not evict' })
  cluster.note('The replacement is Ready on node-2. That restores the budget, and the retry after 5s succeeds.', {
    change: 'to Ready=True',
  })
  kubectl.drain('node-1')
  cluster.note('Both pods have terminated, so kubectl reports: node/node-1 drained.')
})
