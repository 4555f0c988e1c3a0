/** Tells a control plane that cannot write from one that has nothing to write, as an API-only cluster has. */
import type { ApiRequest } from '#protocol/api'
import { ADMIN_USER } from '#protocol/kubectl'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { ResolvedClusterOptions } from '../options/options.ts'
import { getControlPlaneEndpoint } from '../topology/topology.ts'
import { ObjectReader } from './object-reader.ts'

const PROBE_ADDRESS = 'write-probe/outside'
const PROBE_TIMEOUT_MS = 200
/** Admission webhooks are never called for this kind. */
const PROBE_REQUEST: ApiRequest = {
  type: 'api.request',
  user: ADMIN_USER,
  verb: 'create',
  resource: 'validatingwebhookconfigurations.admissionregistration.k8s.io',
  body: {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    metadata: { generateName: 'write-probe-' },
  },
}

/** Creates an object in a fork, so the cluster does not change. */
export function acceptsWrites(system: ActorSystem, options: ResolvedClusterOptions): boolean {
  const fork = system.fork()
  const reader = new ObjectReader(fork, options)
  const { revision } = reader
  fork.bindExternal(PROBE_ADDRESS, () => undefined)
  fork.call(getControlPlaneEndpoint(options), PROBE_REQUEST, PROBE_ADDRESS)
  fork.run(fork.now + PROBE_TIMEOUT_MS)
  return reader.revision !== revision
}
