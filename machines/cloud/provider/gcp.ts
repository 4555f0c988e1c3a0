/** Google Cloud, after kubernetes/cloud-provider-gcp. */
import type { CloudProvider } from '#protocol/cloud'
import { getLocalHealthTarget, KUBE_PROXY_HEALTH_TARGET } from './health-check-target.ts'

const REGION = 'europe-west1'
const CHECK = { intervalMs: 8_000, timeoutMs: 1_000, unhealthyThreshold: 3, healthyThreshold: 1 }
const TYPE_ANNOTATIONS = ['networking.gke.io/load-balancer-type', 'cloud.google.com/load-balancer-type']

export const gcpProvider: CloudProvider = {
  name: 'gcp',
  zones: ['b', 'c', 'd'].map((suffix) => `${REGION}-${suffix}`),
  defaultInstanceType: 'e2-custom-4-8192',
  poolLabel: 'cloud.google.com/gke-nodepool',
  routes: true,
  throttlingError: 'googleapi: Error 403: Rate Limit Exceeded, rateLimitExceeded',
  spot: { notice: '30s', onNotice: 'shutdown', labels: { 'cloud.google.com/gke-spot': 'true' } },
  disks: {
    driver: 'pd.csi.storage.gke.io',
    zoneLabel: 'topology.gke.io/zone',
    volumeHandle: 'projects/orrery/zones/{zone}/disks/{name}',
    attachLimit: 127,
    attachMs: 8_000,
    regional: { parameters: ['replication-type=regional-pd', 'type=hyperdisk-balanced-high-availability'], zones: 2 },
    storageClasses: [
      { name: 'standard-rwo', parameters: { type: 'pd-balanced' } },
      { name: 'premium-rwo', parameters: { type: 'pd-ssd' } },
      { name: 'standard', parameters: { type: 'pd-standard' }, volumeBindingMode: 'Immediate' },
    ],
  },
  instanceMetadata: ({ name, zone, instanceType, privateIP }) => ({
    providerID: `gce://orrery/${zone}/${name}`,
    instanceType,
    zone,
    region: REGION,
    addresses: [{ type: 'InternalIP', address: privateIP }],
  }),
  instanceShutdown: () => ({ error: 'unimplemented' }),
  ensureLoadBalancer(service, { publicIP, privateIP }) {
    const isInternal = TYPE_ANNOTATIONS.some((key) => /^[Ii]nternal$/.test(service.metadata?.annotations?.[key] ?? ''))
    return {
      ingress: [{ ip: service.spec?.loadBalancerIP || (isInternal ? privateIP : publicIP) }],
      healthCheck: { ...(getLocalHealthTarget(service) ?? KUBE_PROXY_HEALTH_TARGET), ...CHECK },
      internal: isInternal,
      creationMs: 35_000,
      preservesClientIP: true,
      failsOpen: true,
    }
  },
}
