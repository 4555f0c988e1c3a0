/**
 * The health check of a GKE load balancer. That of an Ingress follows ingress-gce (`pkg/translator/healthchecks.go`).
 * The controller for Gateways has no public source, so that check follows the documentation of HealthCheckPolicy.
 */

import { tryCall } from '#actor-model/base/try-call'
import { formatObjectId } from '#api/assumptions/assumption'
import { getOwnProperty } from '#base/collections/own-property'
import type { ApiObject, core } from '#protocol/objects'
import { getCreationTime } from '../ingresses/order.ts'
import { listObjectsOfKind } from '../unmodelled/custom-kinds.ts'
import {
  applySettings,
  type CheckedBackend,
  type HealthCheckValues,
  type Limits,
  NO_CHECK,
  type ResolvedHealthCheck,
  readAnnotation,
  type Setting,
  toGap,
} from './settings.ts'

type Fields = Readonly<Record<string, unknown>>

const POD_DEFAULTS: HealthCheckValues = {
  path: '/',
  codes: '200',
  intervalSeconds: 15,
  timeoutSeconds: 15,
  healthyThreshold: 1,
  unhealthyThreshold: 2,
}
const NODE_DEFAULTS = { ...POD_DEFAULTS, intervalSeconds: 60, timeoutSeconds: 60, unhealthyThreshold: 10 }
const GATEWAY_DEFAULTS = { ...POD_DEFAULTS, timeoutSeconds: 5, healthyThreshold: 2 }
/** A HealthCheckPolicy shortens the interval even if it sets none. */
const POLICY_DEFAULTS = { ...GATEWAY_DEFAULTS, intervalSeconds: 5 }

const INGRESS_LIMITS: Limits = {
  protocols: ['HTTP', 'HTTPS'],
  acceptsTimeout: ({ timeoutSeconds, intervalSeconds }) => timeoutSeconds <= intervalSeconds,
}
const GATEWAY_LIMITS: Limits = { ...INGRESS_LIMITS, protocols: ['HTTP', 'HTTPS', 'TCP'] }

const parseJson = ({ value = '{}' }: Setting): Fields | undefined =>
  tryCall(() => JSON.parse(String(value)) as Fields | null) ?? undefined

/** GKE uses a readiness probe only for a declared port that gets the requests (`getHTTPProbe`). */
function findReadinessProbe({ containers, service, port }: CheckedBackend): core.Probe | undefined {
  const [protocols] = ['cloud.google.com/app-protocols', 'service.alpha.kubernetes.io/app-protocols']
    .map((key) => readAnnotation('Service', service, key))
    .filter(({ value }) => value !== undefined)
  const protocol = getOwnProperty(protocols && parseJson(protocols), port.name ?? '') ?? 'HTTP'
  return containers.find(({ readinessProbe, ports = [] }) => {
    const { httpGet } = readinessProbe ?? {}
    if (httpGet === undefined || httpGet.host) return false
    const { scheme = 'HTTP', httpHeaders = [] } = httpGet
    const isSimple = httpHeaders.length <= 1 && httpHeaders.every(({ name }) => name === 'Host')
    const isProbedTargetPort = ({ name, containerPort }: core.ContainerPort) =>
      [port.targetPort, httpGet.port].every((wanted) => wanted === containerPort || wanted === name)
    return isSimple && (scheme === 'HTTP') === (protocol === 'HTTP') && ports.some(isProbedTargetPort)
  })?.readinessProbe
}

/** `ApplyProbeSettingsToHC` */
function getIngressDefaults(checked: CheckedBackend): HealthCheckValues {
  const { hasNodeTargets } = checked.backend
  const defaults = hasNodeTargets ? NODE_DEFAULTS : POD_DEFAULTS
  const { httpGet, periodSeconds = 10, timeoutSeconds = 1 } = findReadinessProbe(checked) ?? {}
  if (httpGet === undefined) return defaults
  return {
    ...defaults,
    path: (httpGet.path ?? '').replace(/^\/?/, '/'),
    host: httpGet.httpHeaders?.[0]?.value,
    intervalSeconds: periodSeconds + (hasNodeTargets ? NODE_DEFAULTS.intervalSeconds : 0),
    timeoutSeconds,
  }
}

export function resolveGkeIngressCheck(checked: CheckedBackend): ResolvedHealthCheck {
  const { caches, backend, service, port } = checked
  const [annotation] = ['cloud.google.com/backend-config', 'beta.cloud.google.com/backend-config']
    .map((key) => readAnnotation('Service', service, key))
    .filter(({ value }) => value !== undefined)
  const names = annotation && parseJson(annotation)
  if (annotation !== undefined && names === undefined) return { gaps: [toGap(annotation, 'the value is not JSON')] }
  const byPort = names?.['ports'] as Fields | undefined
  const name = byPort?.[port.name ?? ''] ?? byPort?.[port.port] ?? names?.['default']
  const config: (ApiObject & { readonly spec?: { readonly healthCheck?: Fields } }) | undefined = listObjectsOfKind(
    caches,
    'BackendConfig.cloud.google.com',
  ).find(({ metadata }) => metadata.name === name && metadata.namespace === service.metadata.namespace)
  // The missing BackendConfig may have any check. A request reports the reference.
  if (name !== undefined && config === undefined) return NO_CHECK
  const object = config
    ? formatObjectId('BackendConfig', config.metadata)
    : `a BackendConfig that ${backend.service} names in its annotation cloud.google.com/backend-config`
  const read = (field: string): Setting => ({
    object,
    field: `spec.healthCheck.${field}`,
    value: config?.spec?.healthCheck?.[field],
  })
  const settings = { protocol: read('type'), path: read('requestPath'), port: read('port'), ...readTiming(read) }
  const { check, gaps } = applySettings(getIngressDefaults(checked), settings, INGRESS_LIMITS)
  if (check === undefined || settings.path.value !== undefined) return { gaps, ...(check && { check }) }
  const path = `${check.places.path}. Without that, GKE asks for /, or for the path of the readiness probe that the route's first pods had on their declared target port`
  return { gaps, check: { ...check, places: { ...check.places, path } } }
}

const readTiming = (read: (field: string) => Setting) => ({
  intervalSeconds: read('checkIntervalSec'),
  timeoutSeconds: read('timeoutSec'),
  healthyThreshold: read('healthyThreshold'),
  unhealthyThreshold: read('unhealthyThreshold'),
})

interface HealthCheckPolicy extends ApiObject {
  readonly spec?: {
    readonly targetRef?: { readonly kind?: string; readonly name?: string }
    readonly default?: Fields & { readonly config?: Fields }
  }
}

/** A Gateway ignores the readiness probe. Of several policies for one Service, the oldest applies. */
export function resolveGkeGatewayCheck({ caches, backend, service }: CheckedBackend): ResolvedHealthCheck {
  const [policy] = (listObjectsOfKind(caches, 'HealthCheckPolicy.networking.gke.io') as readonly HealthCheckPolicy[])
    .filter(({ metadata }) => metadata.namespace === service.metadata.namespace)
    .filter(({ spec }) => spec?.targetRef?.kind === 'Service' && spec.targetRef.name === service.metadata.name)
    .sort((a, b) => getCreationTime(a) - getCreationTime(b))
  const object = policy
    ? formatObjectId('HealthCheckPolicy', policy.metadata)
    : `a HealthCheckPolicy for ${backend.service}`
  const fields = policy?.spec?.default
  const read = (field: string, value = fields?.[field]): Setting => ({ object, field: `spec.default.${field}`, value })
  const type = fields?.config?.['type']
  const section = `${String(type ?? 'HTTP').toLowerCase()}HealthCheck`
  const request = (fields?.config?.[section] ?? {}) as Fields
  if (request['portSpecification'] === 'USE_NAMED_PORT') return NO_CHECK
  const readRequest = (field: string): Setting => read(`config.${section}.${field}`, request[field])
  const port = readRequest('port')
  const settings = {
    protocol: read('config.type', type),
    path: readRequest('requestPath'),
    port: request['portSpecification'] === 'USE_SERVING_PORT' ? { ...port, value: undefined } : port,
    host: readRequest('host'),
    ...readTiming(read),
  }
  return applySettings(policy ? POLICY_DEFAULTS : GATEWAY_DEFAULTS, settings, GATEWAY_LIMITS)
}
