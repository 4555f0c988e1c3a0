/** The rule for the ports that client-side apply loses, because it merges a list of ports by their numbers alone. */

import { createApplyMethodFinder } from '#manifests/applications'
import { isHook } from '#manifests/hooks'
import { findPodSpec } from '#manifests/placeholders'
import type { ApiObject, core, Service } from '#protocol/objects'
import { dropNulls, getId, listContainers } from '#runtime/cluster-state/queries/pod-templates'
import { SERVER_SIDE_ADVICE } from '../apply-method.ts'
import { listFacts } from '../observation/facts.ts'
import { findStored } from '../queries/objects.ts'
import { defineRule } from './rule.ts'

interface DeclaredPort {
  /** Such as `53/UDP`, or `53/UDP of the container dns`. */
  readonly label: string
  /** Undefined for a port of a Service. */
  readonly containerPort?: core.ContainerPort
}

function listPorts(object: ApiObject): DeclaredPort[] {
  if (object.apiVersion === 'v1' && object.kind === 'Service')
    return ((object as Service).spec?.ports ?? []).map(({ port, protocol }) => ({
      label: `${port}/${protocol || 'TCP'}`,
    }))
  const spec = findPodSpec(object)
  return (spec?.containers ? listContainers(spec) : []).flatMap(({ name, ports = [] }) =>
    ports.map((containerPort) => ({
      label: `${containerPort.containerPort}/${containerPort.protocol || 'TCP'} of the container ${name}`,
      containerPort,
    })),
  )
}

/** A container also gets traffic on the ports that it does not declare, except through a hostPort or a port's name. */
function isNeeded({ containerPort }: DeclaredPort, services: readonly Service[]): boolean {
  if (containerPort === undefined || containerPort.hostPort) return true
  const targets = services.flatMap(({ spec }) => spec.ports ?? []).map(({ targetPort }) => targetPort)
  return containerPort.name !== undefined && targets.includes(containerPort.name)
}

export const droppedPort = defineRule({
  id: 'dropped-port',
  summary:
    'The upgrade succeeds, but a port of your manifests is missing afterwards. Client-side apply cannot tell apart two ports with one number, such as 53/TCP and 53/UDP.',
  severity: 'error',
  detect({ before: { upgradesTo }, facts }) {
    const [applied] = listFacts({ facts }, 'apply')
    if (upgradesTo === undefined || applied === undefined) return []
    const findMethod = createApplyMethodFinder(upgradesTo.manifests)
    const merged = upgradesTo.manifests.filter((each) => !isHook(each) && findMethod(each) !== 'replace')
    return merged.flatMap(({ object }) => {
      const wanted = listPorts(dropNulls(object))
      const stored = wanted.length > 0 ? findStored(applied.cluster, object) : undefined
      if (stored === undefined) return []
      const present = listPorts(stored).map(({ label }) => label)
      const services = upgradesTo.cluster.get('services', { namespace: object.metadata.namespace })
      return wanted
        .filter(({ label }) => !present.includes(label))
        .map((port) => ({
          property: 'config-follows' as const,
          severity: isNeeded(port, services) ? undefined : ('warning' as const),
          object: getId(object),
          detail: port.label,
          message: `the port ${port.label} is missing after the upgrade, because client-side apply merges ports by their number alone`,
          evidence: [`The ports after the upgrade: ${present.join(', ') || 'none'}`],
        }))
    })
  },
  fix: `Give the ports different numbers, or apply this object once with kubectl replace. ${SERVER_SIDE_ADVICE}`,
})
