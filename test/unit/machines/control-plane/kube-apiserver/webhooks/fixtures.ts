import { DEFAULT_APISERVER_FLAGS } from '#machines/control-plane/kube-apiserver/flags'
import { addEstablishedCrds } from '#machines/control-plane/kube-apiserver/served-resources'
import type { WebhookCallInput } from '#machines/control-plane/kube-apiserver/webhooks/call'
import { answerReview } from '#machines/control-plane/kube-apiserver/webhooks/functions'
import { buildGearCrd, convertGear, rule } from '#test/support/fixtures/webhooks'
import type { MachineHarness } from '#test/support/machine-harness'
import { BUILT_IN_API } from '#test/support/profile'
import { baseRequest, makeCacheFromKvs, NAMESPACE_KV, toKeyValue } from '../request/fixtures.ts'

const clientConfig = { url: 'https://hook.test' }
export const GEAR_CRD_KV = toKeyValue(
  '/registry/apiextensions.k8s.io/customresourcedefinitions/gears.example.com',
  {
    ...buildGearCrd(clientConfig),
    status: { conditions: [{ type: 'Established', status: 'True', lastTransitionTime: '1970-01-01T00:00:00Z' }] },
  },
  5,
)
const configuration = (phase: string) =>
  toKeyValue(
    `/registry/${phase}webhookconfigurations/a`,
    {
      metadata: { name: 'a' },
      webhooks: [{ name: phase, clientConfig, admissionReviewVersions: ['v1'], ...rule('configmaps pods/proxy', '*') }],
    },
    6,
  )
export const cache = makeCacheFromKvs(NAMESPACE_KV, GEAR_CRD_KV, configuration('mutating'), configuration('validating'))
export const servedApi = addEstablishedCrds(BUILT_IN_API, cache)
export const gear = {
  apiVersion: 'example.com/v1',
  kind: 'Gear',
  metadata: { name: 'a', namespace: 'default', uid: 'u', creationTimestamp: '1970-01-01T00:00:00Z' },
  spec: { count: 3 },
}

export const buildHandlerInput = (request: object) => ({
  request: { ...baseRequest, ...request },
  client: 'kubectl/workstation/1',
  call: 5,
  server: 'kube-apiserver/cp-1',
  cache,
  servedApi,
  flags: DEFAULT_APISERVER_FLAGS,
})

/** Builds the result of the call that the last step started. */
export function getResult(actor: MachineHarness<unknown>, error?: string) {
  const call = actor.effectsOfType('spawn')[0]?.input as WebhookCallInput
  const { body } = answerReview({ conversion: { 'gears.example.com': convertGear } }, call)
  return { type: 'webhook.result', index: call.index, uid: '', body, error }
}
export const answer = <C>(actor: MachineHarness<C>, error?: string) => actor.on(getResult(actor, error))
