/** The options of kube-apiserver, and clusters that have nothing else. */

import { parseCidr } from '#base/net/ipv4'
import { OPTIONAL_ADMISSION_PLUGINS } from '#control-plane/kube-apiserver/admission/index'
import { DEFAULT_APISERVER_FLAGS } from '#control-plane/kube-apiserver/flags'
import type { NetworkLatencies } from '#runtime/network'
import { InvalidOptionsError } from './invalid-options-error.ts'

export interface ApiserverOptions {
  /**
   * Runs only etcd and kube-apiserver, like envtest: no controllers, scheduler or nodes. Requests take no virtual time
   * unless `latencies` or `diskMs` is set. Default false.
   */
  readonly apiOnly: boolean
  /** kube-apiserver's `--disable-admission-plugins`. Default: none, or `['ServiceAccount']` with `apiOnly`. */
  readonly disabledAdmissionPlugins: readonly string[]
  /** The IPv4 range of cluster IPs. It can be changed only with `apiOnly`. Default `'10.96.0.0/16'`. */
  readonly serviceCidr: string
}

export const DEFAULT_APISERVER_OPTIONS: ApiserverOptions = {
  apiOnly: false,
  disabledAdmissionPlugins: DEFAULT_APISERVER_FLAGS.disabledAdmissionPlugins,
  serviceCidr: DEFAULT_APISERVER_FLAGS.serviceCidr,
}

const NO_LATENCY = { baseMs: 0, jitterMs: 0 }
export const API_ONLY_DEFAULTS = {
  nodes: 0,
  disabledAdmissionPlugins: ['ServiceAccount'],
  latencies: { loopback: NO_LATENCY, lan: NO_LATENCY, processingFactor: 0 } satisfies NetworkLatencies,
  diskMs: 0,
  bootMs: 0,
}

/** The options that add nodes or controllers. */
const FULL_CLUSTER_OPTIONS = [
  'nodes',
  'nodePools',
  'fakeNodes',
  'cloud',
  'controllers',
  'systemPods',
  'logging',
  'metricsServer',
  'ingress',
] as const

export function validateApiserverOptions(
  options: ApiserverOptions & Readonly<Record<(typeof FULL_CLUSTER_OPTIONS)[number], unknown>>,
): void {
  const { apiOnly, disabledAdmissionPlugins: plugins, serviceCidr } = options
  if (typeof apiOnly !== 'boolean')
    throw new InvalidOptionsError(`apiOnly: "${apiOnly}" is not valid; use true or false`)
  const conflict = FULL_CLUSTER_OPTIONS.find((name) => [options[name]].flat().some(Boolean))
  if (apiOnly && conflict !== undefined)
    throw new InvalidOptionsError(
      `${conflict}: an API-only cluster has no nodes or controllers; remove this option or apiOnly`,
    )
  if (!Array.isArray(plugins) || !plugins.every((name) => OPTIONAL_ADMISSION_PLUGINS.includes(name)))
    throw new InvalidOptionsError(
      `disabledAdmissionPlugins: ${JSON.stringify(plugins)} is not valid; list any of ${OPTIONAL_ADMISSION_PLUGINS.join(', ')}`,
    )
  const bits = parseCidr(String(serviceCidr))?.bits ?? 0
  if (bits < 12 || bits > 29)
    throw new InvalidOptionsError(
      `serviceCidr: "${serviceCidr}" is not valid; use an IPv4 range from /12 to /29, for example 10.0.0.0/24`,
    )
  if (!apiOnly && serviceCidr !== DEFAULT_APISERVER_OPTIONS.serviceCidr)
    throw new InvalidOptionsError('serviceCidr: can be changed only with apiOnly')
}
