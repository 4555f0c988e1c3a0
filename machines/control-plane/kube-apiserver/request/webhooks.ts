/** The actions and guards with which a write request calls webhooks. */
import { recordSimulatorAssumption, type SimulationGapOccurrence } from '#api/assumptions/assumption'
import { coerceToOwnSchema } from '#api/conversion/custom-resources'
import { deepEqual } from '#base/collections/equality'
import type { ApiObject } from '#protocol/objects'
import { buildAdmissionAttributes } from '../admission/policies/attributes.ts'
import {
  type PersistObjectOutcome,
  type RegistryWriteAttempt,
  type RegistryWriteOutcome,
  rejectWrite,
} from '../registry/attempt.ts'
import { getManagedFields, isApplyRequest } from '../registry/field-managers.ts'
import { getServedResources } from '../served-resources.ts'
import { newInternalError, withUnavailableBackend } from '../statuses.ts'
import { withoutResourceVersion, withResourceVersion } from '../storage/versioner.ts'
import { type ConversionWebhook, convertObject } from '../webhooks/conversion.ts'
import { dispatchMutatingWebhooks, dispatchWebhooksConcurrently } from '../webhooks/dispatch.ts'
import { advanceWebhookExchange, storeWebhookResult } from '../webhooks/exchange.ts'
import type { WebhookExchange } from '../webhooks/types.ts'
import {
  buildRegistryWriteAttempt,
  getObjectRevision,
  getPreAdmissionObject,
  type WriteRequestContext,
} from './context.ts'
import { update, updateWithEffects, when } from './events.ts'

type RequestExchange = WebhookExchange<Partial<WriteRequestContext>>

function* mutate(
  context: WriteRequestContext,
  attempt: RegistryWriteAttempt,
  gatedFields: SimulationGapOccurrence[],
): RequestExchange {
  const webhookWarnings: string[] = []
  const step = yield* dispatchMutatingWebhooks(
    attempt,
    getPreAdmissionObject(context),
    context.current,
    webhookWarnings,
    gatedFields,
  )
  return { step, webhookWarnings }
}

function* validate(context: WriteRequestContext, attempt: RegistryWriteAttempt): RequestExchange {
  const { current } = context
  const step = context.step as RegistryWriteOutcome
  const webhookWarnings = [...context.webhookWarnings]
  const isUpdate = step.actionType === 'store' && !attempt.isNew
  const outcome = isUpdate ? { ...step, value: withResourceVersion(step.value, getObjectRevision(current)) } : step
  const attributes = buildAdmissionAttributes(attempt, outcome, current)
  // A generated name is known by now.
  const name = attributes.name || (attributes.object?.metadata?.name ?? '')
  const rejection = yield* dispatchWebhooksConcurrently('validating', { ...attributes, name }, webhookWarnings)
  return {
    webhookWarnings,
    step: rejection === undefined ? step : { ...rejectWrite(rejection), warnings: step.warnings ?? [] },
  }
}

function* convertCurrent(
  { converter, current }: WriteRequestContext,
  { profile, resourceInfo }: RegistryWriteAttempt,
): RequestExchange {
  const converted = yield* convertObject(
    converter as ConversionWebhook,
    profile,
    coerceToOwnSchema(profile, current as ApiObject),
    resourceInfo.apiVersion,
  )
  return typeof converted === 'string'
    ? failConversion(converted)
    : { current: converted, convertedCurrent: converted, step: undefined }
}

/** The response is converted back from the storage version, so it shows what a lossy conversion drops. */
function* convertForStorage(
  context: WriteRequestContext,
  { profile, resourceInfo }: RegistryWriteAttempt,
): RequestExchange {
  const [converter, step] = [context.converter as ConversionWebhook, context.step as PersistObjectOutcome]
  const converted = yield* convertObject(converter, profile, step.value, converter.storageApiVersion)
  if (typeof converted === 'string') return failConversion(converted)
  // Upstream applies the storage version's defaults only on reading. They are stored, because queries see storage.
  const convertedValue = coerceToOwnSchema(profile, converted)
  const value = yield* convertObject(converter, profile, convertedValue, resourceInfo.apiVersion)
  if (typeof value === 'string') return failConversion(value)
  const { stored } = context
  const isUnchanged =
    stored !== undefined && step.next === 'respond' && deepEqual(withoutResourceVersion(stored), convertedValue)
  return {
    convertedValue,
    step: isUnchanged ? { actionType: 'keep', object: context.current as ApiObject } : { ...step, value },
  }
}

function reportUnconvertedOwnership({ converter, request, current }: WriteRequestContext) {
  const hasOtherVersion = getManagedFields(current)?.some(({ apiVersion }) => apiVersion !== current?.apiVersion)
  return converter !== undefined && isApplyRequest(request) && hasOtherVersion
    ? [recordSimulatorAssumption({ ...converter.source, feature: 'converted-field-ownership' })]
    : []
}

const failConversion = (message: string) => ({
  step: rejectWrite(withUnavailableBackend('webhook', newInternalError(message))),
})

const advance = (start: (context: WriteRequestContext, attempt: RegistryWriteAttempt) => RequestExchange) =>
  updateWithEffects((context, _, delivery) =>
    advanceWebhookExchange(context, start(context, buildRegistryWriteAttempt(context, delivery.at)), delivery),
  )

export const webhookActions = {
  'call next mutating webhook': updateWithEffects((context, _, delivery) => {
    const gatedFields: SimulationGapOccurrence[] = []
    const exchange = mutate(context, buildRegistryWriteAttempt(context, delivery.at), gatedFields)
    const [changes, calls] = advanceWebhookExchange(context, exchange, delivery)
    return [changes, [...calls, ...gatedFields.map(recordSimulatorAssumption)]]
  }),
  'call validating webhooks': advance(validate),
  'discard draft': update(() => ({ step: undefined })),
  'convert current object': advance(convertCurrent),
  'convert object for storage': updateWithEffects((context, _, delivery) => {
    const exchange = convertForStorage(context, buildRegistryWriteAttempt(context, delivery.at))
    const [changes, calls] = advanceWebhookExchange(context, exchange, delivery)
    return [changes, [...calls, ...reportUnconvertedOwnership(context)]]
  }),
  'rewrite unchanged object': update(({ current }) => ({
    step: { actionType: 'store', value: withoutResourceVersion(current as ApiObject), next: 'respond' },
  })),
  'store webhook result': update('webhook.result', storeWebhookResult),
}

export const webhookGuards = {
  'webhooks may match accepted object': when(
    ({ needsWebhooks, step }) => needsWebhooks && step?.actionType !== 'refuse' && step?.actionType !== 'lookUp',
  ),
  'webhooks may match request': when(({ needsWebhooks, converter }) => needsWebhooks || converter !== undefined),
  'resource has a conversion webhook': when(({ converter }) => converter !== undefined),
  'current object needs conversion': when(
    ({ converter, current, convertedCurrent }) =>
      converter !== undefined && current !== undefined && current !== convertedCurrent,
  ),
  'unchanged object is stored in an old version': when(({ converter, step, stored, request, servedApi }) => {
    if (converter === undefined || step?.actionType !== 'keep' || request.verb === 'delete') return false
    if (stored?.apiVersion !== converter.storageApiVersion) return true
    // The version itself may have gained a default or lost a field.
    return !deepEqual(stored, coerceToOwnSchema(getServedResources(servedApi).profile, stored))
  }),
  'webhook calls are complete': when(({ webhookProgress }) => webhookProgress.pendingCount === 0),
}
