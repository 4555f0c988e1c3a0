/** The entries of the feature registry that concern NetworkPolicies. */
import type { SimulationGap } from '#runtime/actor/contract'

export const NETWORK_POLICY_GAPS = {
  'network-policy': {
    category: 'unmodelled',
    assumed: 'NetworkPolicies are not enforced, because flannel ignores them: all traffic is allowed.',
    override: 'Use `--cni kindnet`, the default, or `--cni calico` (the `cni` option).',
  },
  'vendor-policy': {
    category: 'unmodelled',
    assumed:
      "Cilium's and Calico's own kinds of policy are not evaluated. They may allow more, so a NetworkPolicy beside one denies nothing.",
    override: 'Leave them out to test the NetworkPolicies alone, or test on a real cluster.',
  },
  'unenforced-policy': {
    category: 'assumed',
    assumed:
      "A policy of Cilium's or Calico's own kinds, an AdminNetworkPolicy or a ClusterNetworkPolicy has no rule that changes which connections succeed.",
    override: 'Express it as a NetworkPolicy, or test on a real cluster.',
  },
  'policy-peer': {
    category: 'assumed',
    assumed:
      "A rule of a NetworkPolicy means your platform's ingress proxy, DNS, API server, external hosts, nodes or pod range, which have other names, addresses or ports in the simulation.",
    override: 'Compare the rule with your cluster. If it selects other pods, add those to the input.',
  },
  'policy-client': {
    category: 'assumed',
    assumed: 'The default client is an unlabelled pod of its namespace, and no egress policy restricts it.',
    override: 'Send the requests from a workload, with the `from` option.',
  },
} as const satisfies Record<string, SimulationGap>
