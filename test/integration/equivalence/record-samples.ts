/**
 * Records a bounded sample of the inputs and events of every machine. The main scenario deploys the shop example, rolls
 * it out during a node power loss, rolls it back, drains a node and deletes it.
 */

import { readdirSync, readFileSync } from 'node:fs'
import type { EventObject } from 'xstate'
import { type EventDeliveryMetadata, getAddressHost } from '#actor-model/contract'
import { buildGetRequest } from '#client/requests'
import { machineCatalog } from '#machines/catalogue'
import type { ApiRequest } from '#protocol/api'
import { ACTOR_START_EVENT, type TraceRecord } from '#runtime/actor-system/observation/trace'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { BUILT_IN_SAMPLE_RUNS } from '#runtime/testing/graph/runs/index'
import { runCustomResourceScenario } from '#test/support/custom-resource-scenario'
import { runEphemeralVolumeScenario } from '#test/support/ephemeral-volume-scenario'
import type { ActorHistory, MachineSamples } from '#test/support/equivalence'
import { GUEST_NAMESPACE_MANIFEST, GUEST_RESOURCE_MANIFESTS } from '#test/support/guest-namespace'
import { runKwokScenario } from '#test/support/kwok-scenario'
import { addOtherWorkloads, triggerPreemption } from '#test/support/other-workloads'
import { runSchedulerExtensionsScenario } from '#test/support/scheduler-extensions-scenario'
import { IS_SOAK } from '#test/support/soak'

/** The samples by machine ID, and the delivery metadata of each sampled event. */
export interface RecordedMachineSamples {
  readonly samples: ReadonlyMap<string, MachineSamples>
  readonly getDelivery: (event: EventObject) => Partial<EventDeliveryMetadata>
}

const MAX_INPUTS = 6
const MAX_HISTORIES = 6
/** The maximum number of events recorded per actor. */
const MAX_HISTORY_EVENTS = 250

/** Runs the scenarios and collects the samples. */
export function recordMachineSamples(): RecordedMachineSamples {
  const collectors = new Map<string, SampleCollector>()
  const deliveries = new WeakMap<EventObject, Partial<EventDeliveryMetadata>>()
  const watch = ({ system }: Pick<Cluster, 'system'>, shouldRecord: (machine: string) => boolean): void => {
    system.observers.trace.subscribe((record, { call = 0, delivery }) => {
      if (!shouldRecord(record.machine)) return
      const collector = collectors.get(record.machine) ?? new SampleCollector()
      collectors.set(record.machine, collector)
      collector.add(
        record,
        { at: system.clock(getAddressHost(record.to)), from: record.from, call, channel: delivery?.channel ?? '' },
        deliveries,
      )
    })
  }
  const cluster = createCluster({
    nodes: 3,
    controlPlanes: 3,
    ready: false,
    metricsServer: true,
    ingress: true,
  })
  watch(cluster, () => true)
  runShopScenario(cluster)
  runKwokScenario({}, (kwokCluster) => watch(kwokCluster, (machine) => machine.startsWith('kwok')))
  const schedulerMachines = ['scheduler', 'binding-cycle', 'extender-round']
  runSchedulerExtensionsScenario({}, (extendedCluster) =>
    watch(extendedCluster, (machine) => schedulerMachines.includes(machine)),
  )
  const sampled = new Set(collectors.keys())
  for (const { machines, options, run } of BUILT_IN_SAMPLE_RUNS) {
    const isNeeded = machineCatalog.some(
      ({ component, machine }) => !collectors.has(machine.id) && machines.test(`${component}/${machine.id}`),
    )
    // CI needs some samples of each machine, and the soak takes those of all runs.
    if (isNeeded || IS_SOAK)
      run(createCluster(options, undefined, (system) => watch({ system }, (machine) => !sampled.has(machine))))
  }
  return { samples: collectors, getDelivery: (event) => deliveries.get(event) ?? {} }
}

class SampleCollector implements MachineSamples {
  readonly inputs: unknown[] = []
  readonly events: EventObject[] = []
  readonly histories: (ActorHistory & { readonly events: EventObject[] })[] = []
  private readonly counts = new Map<string, number>()
  private readonly followed = new Map<string, EventObject[]>()

  add(
    record: TraceRecord,
    delivery: Partial<EventDeliveryMetadata>,
    deliveries: WeakMap<EventObject, Partial<EventDeliveryMetadata>>,
  ): void {
    const count = (this.counts.get(record.event.type) ?? 0) + 1
    this.counts.set(record.event.type, count)
    if (record.event.type === ACTOR_START_EVENT) return this.addStart(record, count)
    const followed = this.followed.get(record.to)
    const follows = followed !== undefined && followed.length < MAX_HISTORY_EVENTS
    if (!follows && !shouldSample(count)) return
    // Copy the event, because one object may be delivered many times with different metadata.
    const event = { ...record.event }
    deliveries.set(event, delivery)
    if (follows) followed.push(event)
    if (shouldSample(count)) this.events.push(event)
  }

  private addStart({ to, event }: TraceRecord, count: number): void {
    const { input } = event as EventObject & { input: unknown }
    this.followed.delete(to)
    if (!shouldSample(count)) return
    if (this.inputs.length < MAX_INPUTS) this.inputs.push(input)
    if (this.histories.length >= MAX_HISTORIES) return
    const events: EventObject[] = []
    this.histories.push({ input, events })
    this.followed.set(to, events)
  }
}

/** Samples the first four occurrences and then every power of two, to cover both startup and steady state. */
const shouldSample = (count: number): boolean => count <= 4 || Number.isInteger(Math.log2(count))

const SHOP = new URL('../../../docs/examples/shop/', import.meta.url)
const IN_SHOP = { namespace: 'shop' }

function runShopScenario(cluster: Cluster): void {
  const { kubectl, faults } = cluster
  const areReady = (c: Cluster): boolean =>
    c.revision > 0 && ['node-1', 'node-2', 'node-3'].every((name) => c.node(name).ready)
  cluster.runUntil(areReady, { within: '5m' })
  for (const name of readdirSync(SHOP).sort()) cluster.apply(readFileSync(new URL(name, SHOP), 'utf8'), { file: name })
  addOtherWorkloads(cluster, { jobNamespace: 'shop' })
  const isShopAvailable = (c: Cluster): boolean =>
    ['cart', 'api', 'web'].every((name) => c.deployment(name, { namespace: 'shop' }).available)
  cluster.runUntil(isShopAvailable, { within: '5m' })
  startHttpClient(cluster)
  requestPodSubresources(cluster)
  addGuestNamespace(cluster)
  kubectl.setImage('deployment/api', { api: 'registry.example.com/shop/api:1.5.0' }, IN_SHOP)
  cluster.run('4s')
  faults.powerOff('node-2')
  kubectl.rolloutStatus('deployment/api', { ...IN_SHOP, within: '20m' })
  faults.powerOn('node-2')
  cluster.runUntil(areReady, { within: '5m' })
  kubectl.rolloutUndo('deployment/api', IN_SHOP)
  faults.crash('containerd/node-1')
  faults.crash('kube-controller-manager/cp-1')
  kubectl.drain('node-3', { ignoreDaemonsets: true, deleteEmptydirData: true, force: true, within: '5m' })
  kubectl.uncordon('node-3')
  triggerPreemption(cluster)
  kubectl('get pods -n shop')
  kubectl.scale('deployment/web', 1, IN_SHOP)
  runCustomResourceScenario(cluster)
  runEphemeralVolumeScenario(cluster)
  kubectl.delete('namespace/shop')
}

/** Adds a namespace with a ResourceQuota. */
function addGuestNamespace(cluster: Cluster): void {
  cluster.kubectl('create -f -', { stdin: GUEST_NAMESPACE_MANIFEST })
  cluster.run('2s')
  cluster.apply(GUEST_RESOURCE_MANIFESTS)
  cluster.run('5s')
}

/** Starts a client that sends HTTP requests to the shop. */
function startHttpClient(cluster: Cluster): void {
  cluster.traffic('http://web.shop/', { perSecond: 2, timeout: '2s' })
}

/** Requests the log, exec and proxy subresources of every shop Pod, as kubectl would. */
function requestPodSubresources(cluster: Cluster): void {
  const user = { name: 'kubernetes-admin', groups: ['system:masters', 'system:authenticated'] }
  const from = 'reader/workstation'
  cluster.system.bindExternal(from, () => undefined)
  for (const { metadata } of cluster.get('pods', { namespace: 'shop' })) {
    const target = { resource: 'pods', namespace: 'shop', name: metadata.name, subresource: 'log' } as const
    const event: ApiRequest = { ...buildGetRequest(user, target), body: {} }
    cluster.system.operate({ op: 'call', to: 'kube-apiserver/cp-1', event, from })
    const body = { command: ['hostname'], stdin: false, isUpgrade: true }
    const command: ApiRequest = { ...event, subresource: 'exec', body }
    cluster.system.operate({ op: 'call', to: 'kube-apiserver/cp-1', event: command, from })
    const page: ApiRequest = { ...event, subresource: 'proxy', body: { path: '/' } }
    cluster.system.operate({ op: 'call', to: 'kube-apiserver/cp-1', event: page, from })
  }
  cluster.run('5s')
}
