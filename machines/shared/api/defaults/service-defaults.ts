/** Service defaults (`SetDefaults_Service` in pkg/apis/core/v1). */
type Json = Readonly<Record<string, unknown>>

const DEFAULT_CLIENT_IP_TIMEOUT_SECONDS = 10_800
const PROXIED_SERVICE_TYPES: readonly unknown[] = ['ClusterIP', 'NodePort', 'LoadBalancer']

export function applyServiceDefaults(spec: Json): Json {
  const type = spec.type ?? 'ClusterIP'
  const { sessionAffinityConfig, ports, ...rest } = spec
  const external =
    type === 'NodePort' || type === 'LoadBalancer' || (type === 'ClusterIP' && isNonEmptyList(spec.externalIPs))
  return {
    ...rest,
    ...(ports === undefined ? {} : { ports: defaultPorts(ports) }),
    type,
    ...defaultSessionAffinity(spec, sessionAffinityConfig as Json | undefined),
    ...(external && spec.externalTrafficPolicy === undefined ? { externalTrafficPolicy: 'Cluster' } : {}),
    ...(spec.internalTrafficPolicy === undefined && PROXIED_SERVICE_TYPES.includes(type)
      ? { internalTrafficPolicy: 'Cluster' }
      : {}),
    ...(type === 'LoadBalancer' && spec.allocateLoadBalancerNodePorts === undefined
      ? { allocateLoadBalancerNodePorts: true }
      : {}),
  }
}

const isNonEmptyList = (list: unknown): boolean => Array.isArray(list) && list.length > 0

function defaultPorts(ports: unknown): unknown {
  if (!Array.isArray(ports)) return ports
  return ports.map((port: Json) => {
    const { targetPort } = port
    const isUnset = targetPort === undefined || targetPort === 0 || targetPort === ''
    return { protocol: 'TCP', ...port, targetPort: isUnset ? (port.port ?? 0) : targetPort }
  })
}

function defaultSessionAffinity({ sessionAffinity = 'None' }: Json, config: Json | undefined): Json {
  if (sessionAffinity === 'None') return { sessionAffinity }
  if (sessionAffinity !== 'ClientIP')
    return { sessionAffinity, ...(config === undefined ? {} : { sessionAffinityConfig: config }) }
  const timeoutSeconds = (config?.clientIP as Json | undefined)?.timeoutSeconds ?? DEFAULT_CLIENT_IP_TIMEOUT_SECONDS
  return { sessionAffinity, sessionAffinityConfig: { clientIP: { timeoutSeconds } } }
}

/** Defaults `ipMode` to `VIP` for each load balancer ingress that has an IP. */
export function applyServiceStatusDefaults(status: Json): Json {
  const loadBalancer = status.loadBalancer as { ingress?: readonly Json[] } | undefined
  const ingress = loadBalancer?.ingress
  if (ingress === undefined || ingress.every((entry) => entry.ip === undefined || entry.ipMode !== undefined))
    return status
  const defaulted = ingress.map((entry) => (entry.ip === undefined ? entry : { ipMode: 'VIP', ...entry }))
  return { ...status, loadBalancer: { ...loadBalancer, ingress: defaulted } }
}
