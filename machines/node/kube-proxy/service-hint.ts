/** A correct NetworkPolicy denies a connection that a wrong Service has sent to another pod or port. */
import type { Packet, PodIdentity } from '#protocol/packet'

/** Names the Service that has chosen the packet's destination, if that pod does not declare the port. */
export function describeUndeclaredTarget(
  { hops, port }: Pick<Packet, 'hops' | 'port'>,
  destination: PodIdentity | undefined,
): string | undefined {
  const choice = hops.findLast(({ hop }) => hop === 'service' || hop === 'ingress')
  const name = choice?.backend?.service ?? choice?.servicePort?.split(/[/:]/)[1]
  if (name === undefined || destination?.spec === undefined) return undefined
  const { containers, initContainers = [] } = destination.spec
  const declared = [...containers, ...initContainers]
    .flatMap(({ ports }) => ports ?? [])
    .map(({ containerPort }) => containerPort)
  if (declared.includes(port)) return undefined
  const service = `Service ${destination.metadata.namespace}/${name}`
  const ports = declared.length === 0 ? 'no ports' : `only ${declared.join(', ')}`
  return `the selector and targetPort of ${service} lead to port ${port} of that pod, which declares ${ports}`
}
