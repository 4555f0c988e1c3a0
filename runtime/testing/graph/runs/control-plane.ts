/** Sample runs for the API server, the scheduler and etcd. */
import { setup } from 'xstate'
import { createActionHelpers, respond } from '#actor-model/contract'
import { etcdMemberActor } from '#machines/control-plane/etcd/context'
import { kubeApiserverActor } from '#machines/control-plane/kube-apiserver/setup'
import type { EtcdMembersReply } from '#protocol/etcd-admin'
import { type ExtenderRequest, type PermitRequest, toExtenderAddress } from '#protocol/extender'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCommandLine } from '#runtime/cluster/commands/kubectl-line'
import { buildObject, buildPod } from '../manifests.ts'
import { callActor, callApi, editStoredObject } from './requests.ts'

function buildWidgetDefinition() {
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }]
  return buildObject('apiextensions.k8s.io/v1', 'CustomResourceDefinition', 'widgets.example.com', {
    spec: { group: 'example.com', scope: 'Namespaced', names: { kind: 'Widget', plural: 'widgets' }, versions },
  })
}

export function runApiRequestsScenario(cluster: Cluster): void {
  const rbac = 'rbac.authorization.k8s.io/v1'
  cluster.apply([
    buildWidgetDefinition(),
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
  callApi(cluster, { verb: 'list', resource: 'pods', options: { limit: 1 } })
  // Admission waits for the default ServiceAccount of a new namespace.
  cluster.faults.inject({ kind: 'hold-request', verb: 'create', resource: 'serviceaccounts', duration: '300ms' })
  cluster.kubectl('create namespace new')
  cluster.kubectl.attempt('create -n new -f -', { stdin: buildPod('early') })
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
        timeout: '2s',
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
      {
        urlPrefix: EXTENDER_URL,
        bindVerb: 'bind',
        managedResources: [{ name: 'example.com/gpu', ignoredByScheduler: true }],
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
  cluster.apply([buildPod('waiting'), buildPod('gpu', { resources: { limits: { 'example.com/gpu': '1' } } })])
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
  cutOffFollower(cluster)
  cluster.faults.crash('kube-apiserver/cp-1')
  cluster.faults.crash('etcd/cp-2')
  cluster.run('12s')
  raceForEndpoints(cluster)
  for (const { id } of reply.members.slice(-1)) callActor(cluster, 'etcd/cp-1', { type: 'etcd.MemberRemove', id })
  // A member that is told to found a cluster first asks its peers whether that has already happened.
  const founder = etcdMemberActor.at('workstation')
  const founderInput = { name: 'workstation', members: [...addresses, founder], initialClusterState: 'new' }
  cluster.system.operate({ op: 'spawn', address: founder, machine: 'etcd', input: founderInput })
  cluster.run('2s')
}

/** A follower starts a pre-vote, and the first message that reaches it afterwards carries an entry. */
function cutOffFollower(cluster: Cluster): void {
  cluster.faults.inject({ kind: 'partition', from: 'cp-1', duration: '3s' })
  callActor(cluster, 'etcd/cp-3', { type: 'etcd.Put', key: 'sample', value: 'missed' })
  cluster.run('5s')
}

/** Slow disks let two starting API servers read their stale endpoints before the first has corrected them. */
function raceForEndpoints(cluster: Cluster): void {
  editStoredObject(cluster, 'services/endpoints/default/kubernetes', { subsets: [] })
  for (const host of ['cp-1', 'cp-2']) {
    cluster.faults.inject({ kind: 'slow-disk', host, latency: '100ms', duration: '2s' })
    cluster.faults.inject({ kind: 'restart', process: kubeApiserverActor.at(host) })
  }
  cluster.run('3s')
}

/** A leader loses its Lease, an API server falls behind a compaction, and then all API servers stop. */
export function runControlPlaneOutageScenario(cluster: Cluster): void {
  const { faults } = cluster
  faults.inject({ kind: 'fail-request', verb: 'update', resource: 'leases', name: 'kube-scheduler', duration: '15s' })
  cluster.run('20s')
  cluster.etcd.restore(cluster.etcd.snapshot(), { bumpRevision: 1_000 })
  cluster.run('5s')
  faults.inject({ kind: 'break-watch', resource: 'pods', status: 429 })
  for (const host of ['cp-1', 'cp-2']) faults.stop(kubeApiserverActor.at(host))
  cluster.run('20s')
}

/** Waits for the first compaction, while a finalizer keeps a CustomResourceDefinition from being deleted. */
export function runCompactionScenario(cluster: Cluster): void {
  cluster.apply([
    buildWidgetDefinition(),
    buildObject('example.com/v1', 'Widget', 'held', {}, { finalizers: ['example.com/hold'] }),
  ])
  cluster.kubectl.delete('crd/widgets.example.com', { wait: false })
  cluster.run('11m')
}

/** Runs the commands that follow a stream, and one that finds no API server. */
export function runKubectlScenario(cluster: Cluster): void {
  cluster.apply(buildPod('web'))
  cluster.run('5s')
  cluster.kubectl('get pods --watch')
  cluster.kubectl('logs web --follow')
  cluster.faults.stop('kube-apiserver/cp-1')
  cluster.kubectl.runner.start(createCommandLine(['get', 'pods']))
  cluster.run('1s')
}

/** Only an API server without a local member moves on to another member. */
export function runEtcdFailoverScenario(cluster: Cluster): void {
  for (const { member } of cluster.etcd.status()) cluster.faults.crash(member)
  cluster.run('1s')
}
