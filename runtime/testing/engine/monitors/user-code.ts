/**
 * Monitors the user's controllers, webhook functions and external systems, without changing the run. It reads the
 * trace, which has one record for each step: the `event` that the actor `to` has handled, and the `effects` that
 * followed.
 */

import { capitalize } from '#base/encoding/capitalize'
import type { ControllerDefinition } from '#client/controller/definition'
import type {
  AdmissionWebhook,
  WebhookCall,
  WebhookResult,
} from '#machines/control-plane/kube-apiserver/webhooks/types'
import type { RecordEventMessage, SyncFinished } from '#protocol/cache'
import { isExternalRequest } from '#protocol/external-system'
import type { ActorStepSnapshots, TraceRecord, TraceSink } from '#runtime/actor-system/observation/trace'
import type { Cluster } from '#runtime/cluster/cluster'
import type { ReconcilerMemory } from '#runtime/cluster-state/diagnosis/missed-changes'
import type { ResolvedClusterOptions } from '#runtime/cluster-state/options/options'
import { getFaultBehaviour } from '#runtime/faults/kinds'
import { listScheduledFaults } from '#runtime/faults/schedule'
import type { CoverageCheck } from '../coverage/names.ts'
import { ControllerHotLoopDetector } from '../loops/controller-hot-loop.ts'
import type { WarningAdvice } from '../verdict.ts'
import { CodeSelectors } from './code-selectors.ts'

export const listUserControllers = (controllers: ResolvedClusterOptions['controllers']): ControllerDefinition[] =>
  controllers
    .map(({ descriptor }) => descriptor)
    .filter((descriptor): descriptor is ControllerDefinition => 'mapToKeys' in descriptor)

/** Monitors the controllers and webhook functions of a cluster and of its forks. */
export class UserCodeMonitor {
  readonly selectors = new CodeSelectors()
  private readonly controllers: readonly ControllerDefinition[]
  private readonly webhooks: readonly string[]
  /** Whether each external system has been called, by name. */
  private readonly externalSystems: Map<string, boolean>
  /** The last error of each function that was called, or undefined if any of its calls has succeeded. */
  private readonly errors = new Map<string, string | undefined>()
  /** The keys of `errors` for webhooks with `failurePolicy: Ignore`, which a test may rightly let throw. */
  private readonly mayThrow = new Set<string>()
  /** The names of the controllers, by the id of the machine that reconciles an object. */
  private readonly reconcilers: ReadonlyMap<string, string>

  constructor({ controllers, webhooks, externalSystems }: ResolvedClusterOptions) {
    this.externalSystems = new Map(externalSystems.map(({ name }) => [name, false]))
    this.controllers = listUserControllers(controllers)
    this.webhooks = Object.keys({ ...webhooks?.admission, ...webhooks?.conversion })
    this.reconcilers = new Map(this.controllers.map(({ object, name }) => [object, name]))
  }

  /** Returns a trace observer that throws when a controller hot-loops, or undefined if there is no user code. */
  createSink(): TraceSink | undefined {
    if (this.controllers.length === 0 && this.webhooks.length === 0 && this.externalSystems.size === 0) return undefined
    const hotLoops = new ControllerHotLoopDetector(this.controllers)
    return (record, snapshots) => {
      if (isExternalRequest(record.event)) this.externalSystems.set(record.event.system, true)
      this.recordCall(record, snapshots)
      hotLoops.observe(record, snapshots)
    }
  }

  /** Checks that each controller, webhook and external system was called, and that no function always threw. */
  checkCalls(cluster: Cluster): readonly CoverageCheck[] {
    const checkUse = (name: string, property: string, wasCalled: boolean, fix: string): CoverageCheck => {
      const why = 'That code never ran, so the test says nothing about it.'
      return {
        id: property,
        problem: wasCalled
          ? undefined
          : { id: `unused-code:${name}`, property, message: `${capitalize(property)}.`, why, fix },
      }
    }
    const checkSuccess = ([description, error]: readonly [string, string | undefined]): CoverageCheck => {
      const property = `every ${description} threw`
      if (error === undefined) return { id: property, problem: undefined }
      const advice = { ...FAILING_CODE_ADVICE, isVoid: !this.mayThrow.has(description) && !hasFailedRequests(cluster) }
      return {
        id: property,
        problem: { id: 'failing-code', property, message: `${capitalize(property)}: ${error}`, ...advice },
      }
    }
    return [
      ...this.controllers.map(({ name, resource }) =>
        checkUse(
          name,
          `the ${name} controller reconciled nothing`,
          this.errors.has(formatReconcile(name)),
          `create or change ${resource} in the test, and install the CRD of each kind that the controller watches.`,
        ),
      ),
      ...this.webhooks.map((name) =>
        checkUse(
          name,
          `the webhook ${name} was never called`,
          this.errors.has(formatWebhookCall(name)),
          'check the rules of its webhook configuration, and create an object that they match.',
        ),
      ),
      ...[...this.externalSystems].map(([name, wasCalled]) =>
        checkUse(
          name,
          `the external system ${name} was never called`,
          wasCalled,
          'call the system from a reconcile function or from fromClient, or remove it from the test.',
        ),
      ),
      ...[...this.errors].map(checkSuccess),
    ]
  }

  /** Records whether a call of a webhook function or a reconcile has returned or thrown, if this step ends one. */
  private recordCall({ machine, effects }: TraceRecord, { after }: ActorStepSnapshots): void {
    const controller = this.reconcilers.get(machine)
    if (controller === undefined && machine !== 'webhook-call') return
    const sent = effects.flatMap((effect) => (effect.do === 'send' ? [effect.event] : []))
    const result = sent.find((event): event is WebhookResult => event.type === 'webhook.result')
    if (result?.isFunctionError || result?.body !== undefined) {
      const webhook: Partial<AdmissionWebhook> | undefined = (after?.context as WebhookCall | undefined)?.webhook
      if (webhook?.failurePolicy === 'Ignore') this.mayThrow.add(formatWebhookCall(webhook.name))
      this.recordOutcome(formatWebhookCall(webhook?.name), result.error)
    }
    const finished = sent.find((event): event is SyncFinished => event.type === 'sync.finished')
    if (controller === undefined || finished === undefined || finished.outcome === 'gone') return
    for (const read of (after?.context as ReconcilerMemory | undefined)?.lastCall?.reads ?? [])
      if (read.objects.length === 0) this.selectors.onEmptyList(read)
    const events = sent.filter((event): event is RecordEventMessage => event.type === 'event.record')
    const failure = finished.outcome === 'failed' ? events.find(({ reason }) => reason === 'ReconcileError') : undefined
    this.recordOutcome(formatReconcile(controller), failure?.message)
  }

  /** Keeps the latest error of a function, unless a call has returned: only one that always throws is reported. */
  private recordOutcome(description: string, error: string | undefined): void {
    const hasReturned = this.errors.has(description) && this.errors.get(description) === undefined
    if (!hasReturned) this.errors.set(description, error)
  }
}

/** Whether a fault of the test has acted on requests. Code may then rightly throw for as long as the test lasts. */
export const hasFailedRequests = ({ system }: Cluster): boolean =>
  listScheduledFaults(system).some(({ fault, owner, injected }) => {
    const { interceptor, findRejection } = getFaultBehaviour(fault)
    return owner === 'script' && injected > 0 && (interceptor ?? findRejection) !== undefined
  })

const formatWebhookCall = (webhook = ''): string => `call of the webhook ${webhook}`
const formatReconcile = (controller: string): string => `reconcile of the ${controller} controller`

export const FAILING_CODE_ADVICE: WarningAdvice = {
  why: 'That code never succeeded, so all checks of the test ran without the work that the code is meant to do.',
  fix: 'correct the cause of that error. If the code fails on purpose, also give it one input for which it succeeds.',
}
