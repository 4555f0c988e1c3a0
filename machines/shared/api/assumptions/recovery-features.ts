/** The part of the registry in `features.ts` that concerns how components react to faults. */

import type { SimulationGap } from '#runtime/actor/contract'

export const RECOVERY_GAPS = {
  'replaced-pod': {
    category: 'assumed',
    assumed:
      'A pod waits until the containers of a deleted pod with its name have exited on its node. A real kubelet runs both at once.',
    override: 'To test two copies at once, cordon the node before the forced deletion.',
  },
  'stale-controller': {
    category: 'assumed',
    assumed:
      'A built-in controller acts on a cache that a fault keeps stale. In this release, the real one first waits to see its own writes.',
    override: 'Confirm a failure on a real cluster.',
  },
  'full-disruption': {
    category: 'assumed',
    assumed:
      'No pod is evicted while every node is unready. On a real cluster, a race can leave one node tainted, whose pods are evicted.',
    override: 'Keep one node reachable, or give the pods a toleration that outlasts the fault.',
  },
  'apiserver-liveness': {
    category: 'assumed',
    assumed:
      'An API server keeps running without etcd. With kubeadm, its liveness probe restarts it after about 80 s. Here, only the watches that the load balancer can move to another server end then.',
    override: 'Also inject the fault `crash` into the API server.',
  },
  'leader-handover': {
    category: 'assumed',
    assumed:
      'A control plane that shuts down hands over no leadership, so etcd and the scheduler recover as slowly as after a crash.',
    override: 'Allow for an election in etcd, and for 20 s without scheduling.',
  },
} as const satisfies Readonly<Record<string, SimulationGap>>
