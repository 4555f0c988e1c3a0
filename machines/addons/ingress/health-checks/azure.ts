/** The health probe of Azure Application Gateway, as its ingress controller builds it (`pkg/appgw/health_probes.go`). */
import type { core } from '#protocol/objects'
import type { IngressRoute } from '../ingresses/ingress-route.ts'
import {
  applySettings,
  type CheckedBackend,
  type HealthCheckValues,
  type Limits,
  type ResolvedHealthCheck,
  readAnnotation,
  type Setting,
} from './settings.ts'

const DEFAULTS: HealthCheckValues = {
  path: '/',
  host: 'localhost',
  codes: '200-399',
  intervalSeconds: 30,
  timeoutSeconds: 30,
  healthyThreshold: 1,
  unhealthyThreshold: 3,
}
const MAX_UNHEALTHY_THRESHOLD = 20
const LIMITS: Limits = {
  protocols: [],
  ranges: {
    intervalSeconds: [1, 86_400],
    timeoutSeconds: [1, 86_400],
    unhealthyThreshold: [1, MAX_UNHEALTHY_THRESHOLD],
  },
  acceptsTimeout: () => true,
}

/** The readiness probe, or else the liveness probe, of the container that declares the target port. */
function readProbe({ containers, port: { targetPort } }: CheckedBackend): Partial<HealthCheckValues> {
  const isPort = (wanted: unknown) => (port: core.ContainerPort) =>
    port.containerPort === wanted || port.name === wanted
  const container = containers.find(({ ports }) => ports?.some(isPort(targetPort)))
  const probe = [container?.readinessProbe, container?.livenessProbe].find((each) => each?.httpGet)
  if (probe?.httpGet === undefined) return {}
  const { httpGet, periodSeconds = 10, timeoutSeconds = 1, failureThreshold = 3 } = probe
  const { path, host, port } = httpGet
  return {
    ...(path && { path: path.replace(/^\/?/, '/') }),
    ...(host && { host }),
    port: typeof port === 'number' ? port : container?.ports?.find(isPort(port))?.containerPort,
    intervalSeconds: periodSeconds,
    timeoutSeconds,
    unhealthyThreshold: Math.min(failureThreshold, MAX_UNHEALTHY_THRESHOLD),
  }
}

/** Without a probe of the pod, the check asks for the path of the Ingress's rule. */
export function resolveApplicationGatewayCheck(checked: CheckedBackend): ResolvedHealthCheck {
  const { path, host } = checked.backend as Partial<IngressRoute>
  // A default backend has the default probe, which nothing in the manifests changes.
  if (!path) return applySettings(DEFAULTS, {}, LIMITS)
  const read = (name: string): Setting => {
    const setting = readAnnotation('Ingress', checked.route, `appgw.ingress.kubernetes.io/${name}`)
    return { ...setting, value: setting.value || undefined }
  }
  const defaults = {
    ...DEFAULTS,
    path: String(read('backend-path-prefix').value ?? path),
    ...(host && !host.includes('*') && { host }),
    ...readProbe(checked),
  }
  const settings = {
    host: read('health-probe-hostname'),
    path: read('health-probe-path'),
    port: read('health-probe-port'),
    codes: read('health-probe-status-codes'),
    intervalSeconds: read('health-probe-interval'),
    timeoutSeconds: read('health-probe-timeout'),
    unhealthyThreshold: read('health-probe-unhealthy-threshold'),
  }
  const { check, gaps } = applySettings(defaults, settings, LIMITS)
  return { gaps, ...(check && { check: { ...check, path: check.path?.replace(/\*+$/, '') } }) }
}
