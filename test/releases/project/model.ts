import type { Cluster } from 'kube-orrery'
import { createMachine } from 'xstate'

/** The event `remove` deletes the wrong ConfigMap, so the model fails. */
export const model = {
  machine: createMachine({
    id: 'settings',
    initial: 'absent',
    states: { absent: { on: { add: 'present' } }, present: { on: { remove: 'absent' } } },
  }),
  cluster: { nodes: 0 },
  events: {
    add: (cluster: Cluster) => {
      cluster.kubectl('create configmap settings --from-literal=colour=blue')
      cluster.kubectl('create configmap other')
    },
    remove: (cluster: Cluster) => cluster.kubectl('delete configmap other'),
  },
  states: {
    absent: (cluster: Cluster) => !cluster.exists('configmap', 'settings'),
    present: (cluster: Cluster) => cluster.exists('configmap', 'settings'),
  },
}
