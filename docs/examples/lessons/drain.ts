import { scenario } from 'kube-orrery'
import { createEvictionBudgetCheck, createWebDisruptionBudget } from '../scenarios/budget.ts'
import { createDeployment } from './web.ts'

export default scenario('a drain with a budget', { nodes: 2 }, ({ cluster, kubectl, apply, run, always }) => {
  apply(createDeployment(4))
  apply(createWebDisruptionBudget({ maxUnavailable: 1 }))
  run('23s')
  always('every eviction respects the budget', createEvictionBudgetCheck())
  cluster.note('A drain with a budget: node-1 has two of four pods, and only one may be unavailable.')
  cluster.note('The first eviction has used up the budget, so the second is refused.', { change: 'could not evict' })
  cluster.note('The replacement is Ready, so the budget allows the next eviction.', { change: 'to Ready=True' })
  cluster.note('kubectl retries after five seconds, and the second pod moves too.', {
    change: 'DisruptionAllowed=False',
  })
  kubectl.drain('node-1')
})
