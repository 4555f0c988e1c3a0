/** The part of the registry in `features.ts` that concerns how components react to faults. */

import type { SimulationGap } from '#actor-model/contract'

export const RECOVERY_GAPS = {
  'replaced-pod': {
    category: 'assumed',
    assumed:
      'A pod was force-deleted, and a new pod with the same name came to the same node. The simulator assumed that the new pod waits until the old containers have exited. A real kubelet runs both at once.',
    override:
      'Cordon the node before the forced deletion, so that the new pod starts on another node while the old one still runs.',
  },
  'stale-controller': {
    category: 'assumed',
    assumed:
      'A fault kept the cache of a built-in controller stale, and the simulator assumed that the controller acts on it anyway. In this Kubernetes version, the real controller first waits to see its own writes, so a failure here may not happen there.',
    override: 'Confirm any failure on a real cluster.',
  },
  'full-disruption': {
    category: 'assumed',
    assumed:
      "Every node became unready, and the simulator assumed that no pod is then evicted. On a real cluster, a race can leave one node tainted, and that node's pods are evicted.",
    override: 'Keep one node reachable, or give the pods a toleration that lasts longer than the fault.',
  },
  'apiserver-liveness': {
    category: 'assumed',
    assumed:
      'An API server lost etcd, and the simulator assumed that it keeps running. With kubeadm, its liveness probe would restart it after about 80 s, which ends all its watches. Here, only the watches that can move to another API server end.',
    override: 'Also inject the fault `crash` into the API server.',
  },
  'leader-handover': {
    category: 'assumed',
    assumed:
      'A control plane node shut down gracefully, and the simulator assumed that it does not hand over leadership. So etcd and the scheduler recover as slowly as after a crash, and a real cluster may be faster.',
    override: 'Allow time in your test for an etcd election, and for 20 s in which no pod is scheduled.',
  },
} as const satisfies Readonly<Record<string, SimulationGap>>
