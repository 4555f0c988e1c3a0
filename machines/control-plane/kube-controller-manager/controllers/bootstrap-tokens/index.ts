/** Signs the `cluster-info` ConfigMap with each bootstrap token, and deletes expired tokens (pkg/controller/bootstrap). */
import { hmac } from '@noble/hashes/hmac.js'
import { sha256 } from '@noble/hashes/sha2.js'
import { base64urlnopad } from '@scure/base'
import { deepEqual } from '#base/collections/equality'
import { decodeBase64, encodeUtf8 } from '#base/encoding/base64'
import { parseTime } from '#base/time/time'
import { createReconcilerMachine } from '#client/controller/reconciler'
import { type ControllerRegistration, defineQueueController } from '#client/controller/registration'
import { buildDeleteRequest, buildUpdateRequest, toObjectRequestTarget } from '#client/requests'
import type { ApiObject, Secret } from '#protocol/objects'

const CLUSTER_INFO_KEY = 'kube-public/cluster-info'
const SIGNATURE_PREFIX = 'jws-kubeconfig-'

const isBootstrapToken = (object: ApiObject | undefined): object is Secret =>
  object?.metadata.namespace === 'kube-system' && (object as Secret).type === 'bootstrap.kubernetes.io/token'
const readField = ({ data }: Secret, key: string): string =>
  new TextDecoder().decode(decodeBase64(data?.[key] ?? '').bytes)

/** A token without an expiration never expires, and one with an invalid expiration has expired. */
function getExpiryTime(token: Secret): number {
  const expiration = readField(token, 'expiration')
  return expiration === '' ? Infinity : parseTime(expiration) || 0
}

/** Models `validateSecretForSigning`. */
const canSign = (token: Secret, at: number): boolean =>
  /^bootstrap-token-([a-z0-9]{6})$/.exec(token.metadata.name)?.[1] === readField(token, 'token-id') &&
  readField(token, 'token-secret') !== '' &&
  readField(token, 'usage-bootstrap-signing') === 'true' &&
  getExpiryTime(token) > at

/** Returns a JWS without its payload (RFC 7515, appendix F). */
function computeDetachedSignature(content: string, token: Secret): string {
  const [header, payload] = [JSON.stringify({ alg: 'HS256', kid: readField(token, 'token-id') }), content].map((text) =>
    base64urlnopad.encode(encodeUtf8(text)),
  )
  const signature = hmac(sha256, encodeUtf8(readField(token, 'token-secret')), encodeUtf8(`${header}.${payload}`))
  return `${header}..${base64urlnopad.encode(signature)}`
}

export const clusterInfoMachine = createReconcilerMachine({
  id: 'cluster-info',
  description: 'Signs the cluster-info ConfigMap with each bootstrap token, so that joining nodes can trust it.',
  flow: {
    title: 'One sync of the bootstrap signer',
    trigger: 'cluster-info or a bootstrap token changes',
    compare: 'Sign cluster-info: with each token, so that joining nodes can trust it',
    difference: 'the signatures differ',
    act: 'Update the ConfigMap',
  },
  decide: (view, key, { user }, at) => {
    const configMap = view.configmaps?.objects.get(key)
    const content = configMap?.data?.['kubeconfig']
    if (configMap?.data === undefined || content === undefined) return { stopsActor: true }
    const tokens = (view.secrets?.objects.values() ?? []).filter(
      (secret) => isBootstrapToken(secret) && canSign(secret, at),
    )
    const data = Object.fromEntries([
      ...Object.entries(configMap.data).filter(([name]) => !name.startsWith(SIGNATURE_PREFIX)),
      ...tokens.map((token) => [
        SIGNATURE_PREFIX + readField(token, 'token-id'),
        computeDetachedSignature(content, token),
      ]),
    ])
    const request = buildUpdateRequest(user, toObjectRequestTarget('configmaps', configMap), { ...configMap, data })
    return { writes: deepEqual(data, configMap.data) ? [] : [{ request }], stopsActor: true }
  },
})

export const bootstrapTokenMachine = createReconcilerMachine({
  id: 'bootstrap-token',
  description: 'Deletes the Secret of one bootstrap token when the token expires.',
  flow: {
    title: 'One sync of the token cleaner',
    trigger: 'a bootstrap token changes, or its timer ends',
    compare: 'Check the token: has it expired?',
    difference: 'it has expired',
    act: 'Delete its Secret',
  },
  decide: (view, key, { user }, at) => {
    const token = view.secrets?.objects.get(key)
    if (!isBootstrapToken(token) || getExpiryTime(token) === Infinity) return { stopsActor: true }
    if (getExpiryTime(token) > at) return { requeueAfterMs: getExpiryTime(token) - at }
    const request = buildDeleteRequest(user, toObjectRequestTarget('secrets', token), {
      preconditions: { uid: token.metadata.uid ?? '' },
    })
    return { writes: [{ request, ignoreReasons: ['NotFound', 'Conflict'] }], stopsActor: true }
  },
})

export const bootstrapSignerRegistration: ControllerRegistration = defineQueueController(
  {
    name: 'bootstrap-signer',
    serviceAccount: 'bootstrap-signer',
    resource: 'configmaps',
    object: clusterInfoMachine.id,
    workers: 1,
    caches: [{ resource: 'configmaps' }, { resource: 'secrets' }],
    mapToKeys: (_, { key, previous, current }) =>
      key === CLUSTER_INFO_KEY || [previous, current].some(isBootstrapToken) ? [CLUSTER_INFO_KEY] : [],
  },
  clusterInfoMachine,
)

export const tokenCleanerRegistration: ControllerRegistration = defineQueueController(
  {
    name: 'token-cleaner',
    serviceAccount: 'token-cleaner',
    resource: 'secrets',
    object: bootstrapTokenMachine.id,
    requeueReason: 'the expiry of the bootstrap token',
    workers: 1,
    caches: [{ resource: 'secrets' }],
    mapToKeys: (_, { key, previous, current }) => ([previous, current].some(isBootstrapToken) ? [key] : []),
  },
  bootstrapTokenMachine,
)
