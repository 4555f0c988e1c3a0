/**
 * Warns of a request that has passed a policy which the simulator does not enforce, such as a CiliumNetworkPolicy. If the
 * test itself has sent the request, and the policy might have blocked it, its success proves nothing. The connections
 * that an application makes by itself only get a warning, because a test of a rollout does not claim to check them.
 */
import type { ContainerContext } from '#machines/container/container-context'
import { getClientAddress } from '#machines/container/network/container-requests'
import type { TrafficContext } from '#machines/container/network/traffic'
import type { RequestFinished } from '#machines/container/network/types'
import type { TraceRecord, TraceSink } from '#runtime/actor-system/observation/trace'
import type { Cluster } from '#runtime/cluster/cluster'
import { findPodByKey, listPassedPolicies, type PassedPolicy } from '#runtime/cluster-state/queries/unenforced-policies'
import type { Monitor, RunContext } from '../run-context.ts'
import type { WarningInput } from '../verdict.ts'

interface Sender {
  /** The pod that has sent the request, as `namespace/name`, if a pod has. */
  readonly pod: string | undefined
  readonly isTest: boolean
}

export function monitorUnenforcedPolicies(run: RunContext): Monitor | undefined {
  if (!run.isWarningOn('unenforced-policy') || run.cluster.real !== undefined) return undefined
  const warnings = new Map<string, WarningInput>()
  const report = (passed: PassedPolicy, isTest: boolean): void => {
    const property = `${passed.direction} rules of ${passed.object}`
    if (isTest) run.diagnostics.noteCheck(property)
    const isVoid = isTest && passed.mayBlock
    if (!warnings.has(property) || (isVoid && !warnings.get(property)?.isVoid))
      warnings.set(property, createWarning(passed, property, isVoid))
  }
  run.names.forEachCluster((cluster) => {
    const { observers } = cluster.system
    const hasPolicy = (): boolean => cluster.system.notes.get('unenforced-policy') !== undefined
    const start = (): void => run.onFinish(observers.trace.subscribe(run.guard(createSink(cluster, report))))
    if (hasPolicy()) return start()
    // A run without such a policy need not pay for a trace.
    const unsubscribe = observers.afterStep.subscribe(() => {
      if (!hasPolicy()) return
      unsubscribe()
      start()
    })
    run.onFinish(unsubscribe)
  })
  return {
    finish() {
      for (const warning of warnings.values()) run.diagnostics.warn(warning)
    },
  }
}

function createSink({ reader }: Cluster, report: (passed: PassedPolicy, isTest: boolean) => void): TraceSink {
  let version: object | undefined
  const examined = new Set<string>()
  return (record, { before }) => {
    if (record.event.type !== 'request.finished') return
    const { source, result } = record.event as RequestFinished
    const sender = findSender(record, before?.context)
    if (sender === undefined || result.server === undefined) return
    if (reader.contentVersion !== version) examined.clear()
    version = reader.contentVersion
    const key = [sender.pod, sender.isTest, source.ip, result.server].join()
    if (examined.has(key)) return
    examined.add(key)
    const connection = { client: sender.pod, server: result.server, sourceIp: source.ip }
    // `kubectl run -i` sets `stdinOnce`, and the command of such a pod is the test's own.
    const isAttached = findPodByKey(reader, sender.pod)?.spec.containers.some(({ stdinOnce }) => stdinOnce) === true
    for (const passed of listPassedPolicies(reader, connection)) report(passed, sender.isTest || isAttached)
  }
}

/** Returns undefined for a request of the cluster's own components, such as the call of a webhook. */
function findSender({ machine, from }: TraceRecord, context: unknown): Sender | undefined {
  if (machine === 'traffic') return { pod: (context as TrafficContext).input.sender?.pod, isTest: true }
  if (machine === 'node-process') return { pod: (context as { readonly pod: string }).pod, isTest: false }
  if (machine !== 'container') return undefined
  const container = context as ContainerContext
  const isFromExec = container.shell.processes.some(
    ({ isUserCommand, blocked }) =>
      isUserCommand && blocked?.on === 'network' && getClientAddress(container, blocked.id) === from,
  )
  return { pod: container.network?.pod, isTest: isFromExec }
}

function createWarning({ object, direction, pod }: PassedPolicy, property: string, isVoid: boolean): WarningInput {
  return {
    id: `unenforced-policy:${object}`,
    property,
    object,
    message: `A request ${direction === 'ingress' ? 'to' : 'from'} pod ${pod} passed the ${property}.`,
    why: isVoid
      ? 'The simulator does not enforce this kind of policy, so the request would succeed whatever those rules say.'
      : 'The simulator does not enforce this kind of policy, so the test says nothing about those rules.',
    fix: 'write the rules as a NetworkPolicy of networking.k8s.io, leave the policy out of this test, or run the test on a real cluster.',
    isVoid,
  }
}
