/** Describes a Service and its endpoints (`describeService` in kubectl/pkg/describe). */
import type { EndpointSlice, Service } from '#protocol/objects'
import { formatLabels } from '../printing.ts'
import type { Session, Steps } from '../session.ts'
import { describeMetadata, describeName, field, type Lines, optionalField } from './layout.ts'
import { listRelated } from './related.ts'

const MAX_SHOWN_ENDPOINTS = 3

export function* describeService(service: Service, session: Session): Steps<Lines> {
  const { metadata, spec, status } = service
  const labelSelector = `kubernetes.io/service-name=${metadata.name}`
  const slices = yield* listRelated<EndpointSlice>(session, 'endpointslices.discovery.k8s.io', metadata.namespace, {
    labelSelector,
  })
  const ingress = status?.loadBalancer?.ingress?.map(({ ip, ipMode, hostname }) =>
    ipMode ? `${ip} (${ipMode})` : (ip ?? hostname),
  )
  const ports = spec.ports?.map(({ name = '', port, protocol, targetPort, nodePort }) => [
    field('Port', `${name || '<unset>'}\t${port}/${protocol}`),
    field('TargetPort', `${targetPort}/${protocol}`),
    nodePort !== undefined && field('NodePort', `${name || '<unset>'}\t${nodePort}/${protocol}`),
    field('Endpoints', formatEndpoints(slices, name)),
  ])
  return [
    describeName(service),
    describeMetadata(service),
    field('Selector', formatLabels(spec.selector)),
    field('Type', spec.type),
    optionalField('IP Family Policy', spec.ipFamilyPolicy),
    field('IP Families', spec.ipFamilies?.join(',') || '<none>'),
    field('IP', spec.clusterIP),
    field('IPs', spec.clusterIPs?.join(',') || '<none>'),
    optionalField('External IPs', spec.externalIPs?.join(',')),
    optionalField('Desired LoadBalancer IP', spec.loadBalancerIP),
    optionalField('External Name', spec.externalName),
    optionalField('LoadBalancer Ingress', ingress?.join(', ')),
    ports,
    field('Session Affinity', spec.sessionAffinity),
    optionalField('External Traffic Policy', spec.externalTrafficPolicy),
    optionalField('Internal Traffic Policy', spec.internalTrafficPolicy),
    optionalField('HealthCheck NodePort', spec.healthCheckNodePort),
    optionalField('LoadBalancer Source Ranges', spec.loadBalancerSourceRanges?.join(',')),
  ]
}

function formatEndpoints(slices: readonly EndpointSlice[], portName: string): string {
  if (slices.length === 0) return '<none>'
  const ready = slices.flatMap(({ ports, endpoints, addressType }) => {
    const port = ports?.find(({ name = '' }) => name === portName)
    if (port === undefined) return []
    const hosts = (endpoints ?? [])
      .filter(({ conditions }) => conditions?.ready !== false)
      .map(({ addresses }) => addresses[0])
    return hosts.map((host) => `${addressType === 'IPv6' ? `[${host}]` : host}:${port.port}`)
  })
  const shown = ready.slice(0, MAX_SHOWN_ENDPOINTS).join(',')
  return ready.length > MAX_SHOWN_ENDPOINTS ? `${shown} + ${ready.length - MAX_SHOWN_ENDPOINTS} more...` : shown
}
