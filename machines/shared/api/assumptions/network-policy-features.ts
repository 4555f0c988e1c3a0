/** The entries of the feature registry that concern NetworkPolicies. */
import type { SimulationGap } from '#actor-model/contract'

export const NETWORK_POLICY_GAPS = {
  'network-policy': {
    category: 'unmodelled',
    assumed:
      'This cluster uses flannel, which does not enforce NetworkPolicies, so the simulator allowed all traffic. With another network plugin, this policy may block connections.',
    override: 'Set the `cni` option (`--cni`) to `kindnet`, which is the default, or to `calico`.',
  },
  'vendor-policy': {
    category: 'unmodelled',
    assumed:
      "A NetworkPolicy would deny a connection, but the pod may also be covered by one of Cilium's or Calico's own policies, which the simulator does not evaluate. Because that policy may allow the connection, the simulator allowed it. A real cluster may deny it.",
    override: 'Leave out the Cilium or Calico policies to test the NetworkPolicies alone, or test on a real cluster.',
  },
  'unenforced-policy': {
    category: 'assumed',
    assumed:
      "The simulator does not enforce Cilium's or Calico's own policies, AdminNetworkPolicies or ClusterNetworkPolicies. It assumed that this policy changes nothing, so a connection that works here may be blocked on a real cluster.",
    override: 'Write the rules as a NetworkPolicy, or test on a real cluster.',
  },
  'policy-peer': {
    category: 'assumed',
    assumed:
      "The simulator allowed a connection because it assumed that this NetworkPolicy rule is meant for your cluster's ingress controller, load balancer, DNS, API server, nodes, pod range or external hosts. Those have other names, addresses or ports in the simulation. If the rule does not match them on your cluster, the connection is denied there.",
    override:
      "Check the rule's selectors, addresses and ports against your cluster. If the rule is meant for other pods, add those pods to your manifests.",
  },
  'policy-client': {
    category: 'assumed',
    assumed:
      'Your test sent requests without saying which pod they come from. The simulator assumed a client pod without labels, to which no egress policy applies. NetworkPolicies may treat your real clients differently.',
    override: "Send the requests from one of your workloads, for example with `from: 'deployment/web'`.",
  },
} as const satisfies Record<string, SimulationGap>
