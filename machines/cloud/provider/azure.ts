/** Microsoft Azure, after kubernetes-sigs/cloud-provider-azure. */
import type { CloudProvider } from '#protocol/cloud'
import type { core } from '#protocol/objects'
import { getLocalHealthTarget, getNodePortHealthTarget } from './health-check-target.ts'

const REGION = 'westeurope'
const RESOURCE_GROUP = '/subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/orrery'
const CHECK = { intervalMs: 5_000, timeoutMs: 5_000, unhealthyThreshold: 2, healthyThreshold: 2 }
const PRIORITY_KEY = 'kubernetes.azure.com/scalesetpriority'

const getAnnotation = ({ metadata }: core.Service, suffix: string): string | undefined =>
  metadata?.annotations?.[`service.beta.kubernetes.io/azure-load-balancer-${suffix}`]

/** A port with an HTTP `appProtocol` is checked with a request, which the application itself must answer. */
function getClusterHealthTarget(service: core.Service) {
  const target = getNodePortHealthTarget(service)
  const appProtocol = service.spec?.ports?.find(({ nodePort }) => nodePort === target.port)?.appProtocol ?? ''
  if (!/^https?$/i.test(appProtocol)) return target
  return { ...target, path: getAnnotation(service, 'health-probe-request-path') ?? '/' }
}

export const azureProvider: CloudProvider = {
  name: 'azure',
  zones: [1, 2, 3].map((suffix) => `${REGION}-${suffix}`),
  defaultInstanceType: 'Standard_F4s_v2',
  poolLabel: 'kubernetes.azure.com/agentpool',
  routes: true,
  throttlingError: 'HTTPStatusCode: 429, TooManyRequests',
  spot: {
    notice: '30s',
    onNotice: 'drain',
    labels: { [PRIORITY_KEY]: 'spot' },
    taints: [{ key: PRIORITY_KEY, value: 'spot', effect: 'NoSchedule' }],
  },
  disks: {
    driver: 'disk.csi.azure.com',
    zoneLabel: 'topology.disk.csi.azure.com/zone',
    volumeHandle: `${RESOURCE_GROUP}/providers/Microsoft.Compute/disks/{name}`,
    attachLimit: 8,
    attachMs: 15_000,
    regional: {
      parameters: ['skuname', 'storageaccounttype'].flatMap((key) => [`${key}=premium_zrs`, `${key}=standardssd_zrs`]),
    },
    storageClasses: [
      { name: 'default', parameters: { skuname: 'StandardSSD_LRS' } },
      { name: 'managed-csi', parameters: { skuname: 'StandardSSD_LRS' } },
      { name: 'managed-csi-premium', parameters: { skuname: 'Premium_LRS' } },
      { name: 'managed-premium', parameters: { skuname: 'Premium_LRS' } },
    ],
  },
  instanceMetadata: ({ name, zone, instanceType, privateIP }) => ({
    providerID: `azure://${RESOURCE_GROUP}/providers/Microsoft.Compute/virtualMachines/${name}`,
    instanceType,
    zone,
    region: REGION,
    addresses: [
      { type: 'InternalIP', address: privateIP },
      { type: 'Hostname', address: name },
    ],
  }),
  ensureLoadBalancer(service, { publicIP, privateIP }) {
    const internal = getAnnotation(service, 'internal') === 'true'
    const allocatedIP = internal ? privateIP : publicIP
    return {
      ingress: [{ ip: getAnnotation(service, 'ipv4') || service.spec?.loadBalancerIP || allocatedIP }],
      healthCheck: { ...(getLocalHealthTarget(service) ?? getClusterHealthTarget(service)), ...CHECK },
      internal,
      creationMs: 15_000,
      preservesClientIP: true,
    }
  },
}
