/** Amazon Web Services, after kubernetes/cloud-provider-aws. */

import { hashString } from '#actor-model/contract'
import type { CloudProvider } from '#protocol/cloud'
import type { core } from '#protocol/objects'
import { getLocalHealthTarget, getNodePortHealthTarget } from './health-check-target.ts'
import { deriveHexId } from './identifiers.ts'

const REGION = 'eu-west-1'
const ZONES = ['a', 'b', 'c'].map((suffix) => REGION + suffix)
const CLASSIC_CHECK = { intervalMs: 10_000, timeoutMs: 5_000, unhealthyThreshold: 6, healthyThreshold: 2 }
const NLB_CHECK = { intervalMs: 30_000, timeoutMs: 10_000, unhealthyThreshold: 3, healthyThreshold: 3 }
const NLB_LOCAL_CHECK = { intervalMs: 10_000, timeoutMs: 10_000, unhealthyThreshold: 2, healthyThreshold: 2 }

const getAnnotation = ({ metadata }: core.Service, suffix: string): string | undefined =>
  metadata?.annotations?.[`service.beta.kubernetes.io/aws-load-balancer-${suffix}`]

function findUnsupportedField({ spec }: core.Service, isNlb: boolean): string | undefined {
  if (spec?.sessionAffinity === 'ClientIP') return 'unsupported load balancer affinity: ClientIP'
  const protocols = new Set(spec?.ports?.map(({ protocol }) => protocol))
  if (protocols.size > 1) return 'mixed protocol is not supported for LoadBalancer'
  if (!isNlb && !protocols.has('TCP')) return `Protocol ${[...protocols][0]} not supported by LoadBalancer`
  return spec?.loadBalancerIP ? 'LoadBalancerIP cannot be specified for AWS ELB' : undefined
}

export const awsProvider: CloudProvider = {
  name: 'aws',
  zones: ZONES,
  defaultInstanceType: 'c5.xlarge',
  poolLabel: 'eks.amazonaws.com/nodegroup',
  throttlingError: 'RequestLimitExceeded: Request limit exceeded.',
  spot: { notice: '2m', onNotice: 'drain', labels: { 'eks.amazonaws.com/capacityType': 'SPOT' } },
  disks: {
    driver: 'ebs.csi.aws.com',
    zoneLabel: 'topology.ebs.csi.aws.com/zone',
    volumeHandle: 'vol-{id}',
    attachLimit: 26,
    attachMs: 4_000,
    storageClasses: [{ name: 'gp2', parameters: { type: 'gp2' } }],
  },
  instanceMetadata({ name, zone, instanceType, privateIP }) {
    const dnsName = `ip-${privateIP.replaceAll('.', '-')}.${REGION}.compute.internal`
    return {
      providerID: `aws:///${zone}/i-0${deriveHexId(name, 16)}`,
      instanceType,
      zone,
      region: REGION,
      addresses: [
        { type: 'InternalIP', address: privateIP },
        { type: 'InternalDNS', address: dnsName },
        { type: 'Hostname', address: dnsName },
      ],
      additionalLabels: { 'topology.k8s.aws/zone-id': `euw1-az${ZONES.indexOf(zone) + 1}` },
    }
  },
  ensureLoadBalancer(service, { name }) {
    const type = getAnnotation(service, 'type')
    if (type === 'external' || type === 'nlb-ip') return undefined
    const isNlb = type === 'nlb'
    const error = findUnsupportedField(service, isNlb)
    if (error !== undefined) return { error }
    const localTarget = getLocalHealthTarget(service)
    const timing = isNlb ? (localTarget === undefined ? NLB_CHECK : NLB_LOCAL_CHECK) : CLASSIC_CHECK
    const internal = (getAnnotation(service, 'internal') || 'false') !== 'false'
    const hostname = isNlb
      ? `${name}-${deriveHexId(name, 16)}.elb.${REGION}.amazonaws.com`
      : `${internal ? 'internal-' : ''}${name}-${hashString(name) >>> 1}.${REGION}.elb.amazonaws.com`
    return {
      ingress: [{ hostname }],
      healthCheck: { ...(localTarget ?? getNodePortHealthTarget(service)), ...timing },
      internal,
      creationMs: 3_000,
      preservesClientIP: isNlb,
      failsOpen: isNlb,
    }
  },
}
