/** Sample runs for the API server, the scheduler and etcd. */
import { setup } from 'xstate'
import type { Cluster } from '#cluster/cluster'
import { etcdMemberActor } from '#control-plane/etcd/context'
import type { EtcdMembersReply } from '#protocol/etcd-admin'
import { type ExtenderRequest, type PermitRequest, toExtenderAddress } from '#protocol/extender'
import { createActionHelpers, respond } from '#runtime/contract'
import { buildObject, buildPod } from '../manifests.ts'
import { callActor, callApi } from './requests.ts'

export function runApiRequestsScenario(cluster: Cluster): void {
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }]
  const rbac = 'rbac.authorization.k8s.io/v1'
  cluster.apply([
    buildObject('apiextensions.k8s.io/v1', 'CustomResourceDefinition', 'widgets.example.com', {
      spec: { group: 'example.com', scope: 'Namespaced', names: { kind: 'Widget', plural: 'widgets' }, versions },
    }),
    buildObject('example.com/v1', 'Widget', 'first'),
    buildObject('v1', 'Namespace', 'team'),
    buildObject('v1', 'ConfigMap', 'settings', {}, { namespace: 'team' }),
    buildObject('v1', 'ResourceQuota', 'pods', { spec: { hard: { pods: '1' } } }),
    buildObject(
      'v1',
      'Secret',
      'token',
      { type: 'kubernetes.io/service-account-token' },
      { annotations: { 'kubernetes.io/service-account.name': 'default' } },
    ),
    buildObject('v1', 'Service', 'external', { spec: { ports: [{ port: 80 }] } }),
    buildObject('v1', 'Endpoints', 'external', {
      subsets: [{ addresses: [{ ip: '192.0.2.1' }], ports: [{ port: 80 }] }],
    }),
    buildObject(rbac, 'ClusterRole', 'all', {
      aggregationRule: { clusterRoleSelectors: [{ matchLabels: { part: 'all' } }] },
    }),
    buildObject(
      rbac,
      'ClusterRole',
      'part',
      { rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['get'] }] },
      { labels: { part: 'all' } },
    ),
  ])
  cluster.run('2s')
  const misplaced = buildObject('v1', 'ConfigMap', 'settings', {}, { namespace: 'missing' })
  for (const object of [buildPod('first'), buildPod('over-quota'), misplaced, buildObject('v1', 'Namespace', 'team')])
    cluster.kubectl.attempt('create -f -', { stdin: object })
  callApi(cluster, {
    verb: 'create',
    resource: 'configmaps',
    body: buildObject('v1', 'ConfigMap', 'dry'),
    options: { dryRun: true },
  })
  cluster.kubectl('get pods')
  for (const object of ['crd/widgets.example.com', 'quota/pods', 'secret/token', 'namespace/team'])
    cluster.kubectl.delete(object)
}

const EXTENDER_URL = 'http://extender.example.com'
const { effect } = createActionHelpers<object, PermitRequest>()

const permitPlugin = setup({
  types: { context: {} as object, events: {} as PermitRequest },
  actions: {
    'respond with verdict': effect((_, { pod }, { from, call }) =>
      respond(from, call, {
        type: 'permit.response',
        verdict: pod.metadata.name === 'waiting' ? 'wait' : 'allow',
        timeoutMs: 2_000,
      }),
    ),
  },
}).createMachine({
  id: 'sample-permit',
  context: {},
  initial: 'serving',
  states: { serving: { on: { 'permit.request': { actions: 'respond with verdict' } } } },
})

export const SCHEDULING_OPTIONS = {
  nodes: 2,
  permitPlugins: [permitPlugin],
  schedulerRate: { perSecond: 2, burst: 1 },
  schedulerConfiguration: {
    apiVersion: 'kubescheduler.config.k8s.io/v1',
    kind: 'KubeSchedulerConfiguration',
    profiles: [{ plugins: { permit: { enabled: [{ name: permitPlugin.id }] } } }],
    extenders: [
      {
        urlPrefix: EXTENDER_URL,
        filterVerb: 'filter',
        prioritizeVerb: 'prioritize',
        preemptVerb: 'preempt',
        weight: 1,
        nodeCacheCapable: true,
      },
    ],
  },
}

export function runSchedulingScenario(cluster: Cluster): void {
  // An extender that echoes its request accepts every node and every victim.
  cluster.system.bindExternal(toExtenderAddress(EXTENDER_URL), ({ from, to, number, event: request }) => {
    const { url, body } = request as ExtenderRequest
    const event = { type: 'extender.response', code: 200, body: url.endsWith('prioritize') ? [] : body }
    cluster.system.operate({ op: 'respond', from: to, to: from, number, event })
  })
  const large = { image: 'busybox', command: ['sleep', '999'], resources: { requests: { cpu: '3' } } }
  for (const [value, name] of ['low', 'medium', 'high'].entries()) {
    cluster.apply([
      buildObject('scheduling.k8s.io/v1', 'PriorityClass', name, { value }),
      buildPod(name, large, { priorityClassName: name, nodeSelector: { 'kubernetes.io/hostname': 'node-1' } }),
    ])
    cluster.run('8s')
  }
  cluster.apply(buildPod('waiting'))
  cluster.run('5s')
}

export function runControlPlaneChangesScenario(cluster: Cluster): void {
  const { reply } = callActor(cluster, 'etcd/cp-1', { type: 'etcd.MemberList' }) as { reply: EtcdMembersReply }
  const addresses = ['etcd/cp-1', 'etcd/cp-2', 'etcd/cp-3']
  for (const { id } of reply.members.slice(0, 2))
    for (const address of addresses) callActor(cluster, address, { type: 'etcd.MoveLeader', targetId: id })
  cluster.run('6s')
  const learner = etcdMemberActor.at('node-1')
  callActor(cluster, 'etcd/cp-1', { type: 'etcd.MemberAdd', peerUrls: ['http://node-1:2380'], isLearner: true })
  const input = { name: 'node-1', members: [...addresses, learner], initialClusterState: 'existing' }
  cluster.system.operate({ op: 'spawn', address: learner, machine: 'etcd', input })
  cluster.run('2s')
  cluster.faults.crash('kube-apiserver/cp-1')
  cluster.faults.crash('etcd/cp-2')
  cluster.run('12s')
}
