/** Runs a generated case, and records what a user could see of it. */

import assert from 'node:assert/strict'
import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { isReady } from '#runtime/cluster-state/queries/views'
import type { Fault } from '#runtime/faults/kinds'
import { generateRandomFaults, listApplicableFaultKinds } from '#runtime/faults/random'
import { executeScenario, scenario } from '#runtime/testing/scenario/scenario'
import { createObjects, type IdleCase, LEADER, type Workload } from './generate.ts'

export interface Outcome {
  /** The verdict, and the final state of each object. */
  readonly results: ReadonlyMap<string, string>
  /** The simulated times at which each milestone was reached, in milliseconds. */
  readonly milestones: ReadonlyMap<string, readonly number[]>
  /** The share of the script's time that was skipped. */
  readonly skippedShare: number
}

/** @throws {AssertionError} When the cluster has ignored a behaviour or a fault of the case. */
export function runCase(testCase: IdleCase, overrides: ClusterOptions): Outcome {
  const { workloads, steps, finalWaitMs, hasRandomFaults } = testCase
  const options = { ...testCase.options, ...overrides }
  const results = new Map<string, string>()
  const milestones = new Map<string, number[]>()
  let skippedShare = 0
  const expectedFaults: { readonly fault: Fault; readonly handle: { readonly injected: number } }[] = []
  const generated = scenario('idle time', options, ({ cluster, apply, always, eventually }) => {
    const applyWorkload = (name: string, workload: Workload): void => {
      for (const object of createObjects(name, workload, options)) apply(JSON.stringify(object))
    }
    const inject = (fault: Fault): void => {
      // A fault may find its target down already if another fault is active.
      const isAlone = !hasRandomFaults && !cluster.faults.list().some(({ status }) => status === 'active')
      const handle = cluster.faults.inject(fault)
      if (isAlone) expectedFaults.push({ fault, handle })
    }
    const stopRecording = recordMilestones(cluster, milestones)
    for (const [i, workload] of workloads.entries()) applyWorkload(`initial-${i}`, workload)
    always('web has at most eight active pods', (c) => c.deployment('web').activePods.length <= 8)
    if (hasRandomFaults) injectRandomFaults(cluster, testCase)
    for (const [i, { waitMs, action }] of steps.entries()) {
      cluster.run(waitMs)
      if ('fault' in action) inject(resolveLeader(cluster, action.fault))
      else applyWorkload(`step-${i}`, action.workload)
    }
    cluster.run(finalWaitMs)
    stopRecording()
    recordFinalState(cluster, results)
    skippedShare = cluster.system.idle.skippedMs / cluster.now
    eventually('web is available', (c) => c.deployment('web').available, { within: '3m' })
  })
  // Without skipping, the look-ahead reaches its limit of steps much earlier.
  const { status, failures, cluster } = executeScenario(generated, { lookAhead: 0 })
  // A failed assertion inside the scenario would only become its verdict, on which the two runs would agree.
  const ignored = [
    ...cluster.assumptions.filter(({ feature }) => feature === 'invalid-profile'),
    ...expectedFaults.filter(({ handle }) => handle.injected === 0).map(({ fault }) => fault),
  ]
  assert(ignored.length === 0, `The case asks for something that has no effect: ${JSON.stringify(ignored)}`)
  results.set('verdict', [status, ...failures.map(({ kind, property }) => `${kind} ${property}`)].join(', '))
  return { results, milestones, skippedShare }
}

/** The schedule depends on the case, and not on the seed of the cluster. */
function injectRandomFaults(cluster: Cluster, { steps }: IdleCase): void {
  const untilMs = steps.reduce((sum, { waitMs }) => sum + waitMs, 300_000)
  const profile = { kinds: listApplicableFaultKinds(cluster), every: '4m', until: untilMs } as const
  for (const fault of generateRandomFaults(cluster, profile, untilMs))
    cluster.faults.inject(fault, { owner: 'generated' })
}

function resolveLeader(cluster: Cluster, fault: Fault): Fault {
  const holder = cluster.get('leases', 'kube-controller-manager', { namespace: 'kube-system' })?.spec?.holderIdentity
  const host = /^cp-\d+/.exec(holder ?? '')?.[0] ?? 'cp-1'
  return JSON.parse(JSON.stringify(fault).replace(LEADER, host)) as Fault
}

const listTrueConditions = ({ status }: { status?: { conditions?: readonly { type: string; status: string }[] } }) =>
  (status?.conditions ?? []).filter((each) => each.status === 'True').map(({ type }) => type)

/** Pods have random names, so they are known by their application. */
const getLabel = ({ kind, metadata }: ApiObject): string => `${kind} ${metadata.labels?.['app'] ?? metadata.name}`

/** A milestone is a fact that has just become true of an object. Returns a function that ends the recording. */
function recordMilestones(cluster: Cluster, milestones: Map<string, number[]>): () => void {
  const knownFacts = new Map<string | undefined, readonly string[]>()
  const record = (object: ApiObject, facts: readonly string[], label = getLabel(object)): void => {
    const known = knownFacts.get(object.metadata.uid) ?? []
    knownFacts.set(object.metadata.uid, facts)
    for (const name of facts.filter((fact) => !known.includes(fact)).map((fact) => `${label}: ${fact}`))
      milestones.set(name, [...(milestones.get(name) ?? []), cluster.now])
  }
  const subscriptions = [
    cluster.watch$('nodes').subscribe(({ object: node }) => {
      const taints = (node.spec?.taints ?? []).map(({ key, effect }) => `${key}:${effect}`)
      record(node, [isReady(node) ? 'Ready' : 'NotReady', ...taints])
    }),
    cluster.watch$('pods', { namespace: 'default' }).subscribe(({ type, object: pod }) => {
      const restarts = pod.status?.containerStatuses?.[0]?.restartCount ?? 0
      record(pod, [
        isReady(pod) ? 'ready' : 'not ready',
        `${restarts} restarts`,
        ...listTrueConditions(pod).filter((condition) => condition === 'DisruptionTarget'),
        ...(type === 'DELETED' ? ['deleted'] : []),
      ])
    }),
    cluster.watch$('jobs').subscribe(({ type, object: job }) => {
      record(job, [type === 'DELETED' ? 'deleted' : 'created', ...listTrueConditions(job)], `Job ${job.metadata.name}`)
    }),
    cluster.watch$('deployments', { namespace: 'default' }).subscribe(({ object }) => {
      record(object, [`${object.spec?.replicas} replicas`])
    }),
    // Watching the Leases themselves would prevent skipping.
    cluster.watch$('events').subscribe(({ type, object: event }) => {
      if (event.reason !== 'LeaderElection') return
      const fact = type === 'DELETED' ? 'Event expired' : 'new leader'
      record(event, [fact], `Lease ${event.involvedObject.name}`)
    }),
  ]
  return () => {
    for (const subscription of subscriptions) subscription.unsubscribe()
  }
}

function recordFinalState(cluster: Cluster, results: Map<string, string>): void {
  const add = (object: ApiObject, state: unknown): void => {
    const label = getLabel(object)
    results.set(label, [...(results.get(label)?.split('\n') ?? []), JSON.stringify(state)].sort().join('\n'))
  }
  for (const node of cluster.get('nodes'))
    add(node, [listTrueConditions(node), node.spec?.taints?.map(({ key }) => key)])
  for (const pod of cluster.get('pods', { namespace: 'default' })) {
    const restarts = pod.status?.containerStatuses?.[0]?.restartCount
    add(pod, [pod.spec.nodeName, pod.status?.phase, isReady(pod), restarts, 'deletionTimestamp' in pod.metadata])
  }
  for (const job of cluster.get('jobs')) add(job, [listTrueConditions(job), job.status?.succeeded, job.status?.failed])
  for (const each of cluster.get('deployments', { namespace: 'default' }))
    add(each, [each.spec?.replicas, each.status?.readyReplicas])
  for (const service of cluster.get('services', { namespace: 'default' })) add(service, service.status)
}
