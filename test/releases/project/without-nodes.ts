import { scenario } from 'kube-orrery'

export default scenario('without nodes', { nodes: 0 }, ({ kubectl, always }) => {
  always('there are no settings', (c) => !c.exists('configmap', 'settings'))
  kubectl('create configmap earlier --from-literal=colour=red')
  kubectl('create configmap settings --from-literal=colour=blue')
})
