import { scenario } from 'kube-orrery'

export default scenario('with nodes', { nodes: 1 }, ({ kubectl, always, waitForReady, exec, run }) => {
  kubectl('create deployment web --image=nginx')
  waitForReady()
  exec('deployment/web', 'touch /visited')
  always('web has at most one ready pod', (c) => c.deployment('web').readyReplicas <= 1)
  kubectl('scale deployment/web --replicas=2')
  run('30s')
})
