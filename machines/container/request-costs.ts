/** Finds out whether the description of a container gives its requests a cost. */

import { getBehaviourAnnotation } from '#api/meta/behaviour-annotation'
import type { RequestCostKey, RequestCosts } from '#protocol/request-costs'
import type { ContainerInput, ImageProfile } from '#protocol/workload'
import { resolveUserProfile } from './behaviour.ts'
import type { ContainerProgram } from './program.ts'

/** A request time up to this is covered by the network latency, which saves a timer. */
export const NEGLIGIBLE_REQUEST_MS = 1

function listCostKeys({ requestMs = 0, requestCpuMs = 0 }: Partial<ImageProfile>): RequestCostKey[] {
  const keys: RequestCostKey[] = []
  if (requestMs > NEGLIGIBLE_REQUEST_MS) keys.push('requestTime')
  if (requestCpuMs > 0) keys.push('cpuPerRequest')
  return keys
}

export const hasRequestCost = ({ behaviour }: ContainerProgram): boolean => listCostKeys(behaviour).length > 0

/** Returns the costs that the user has given a container, whether or not the container can apply them. */
export function findRequestCosts(input: ContainerInput, program: ContainerProgram): RequestCosts | undefined {
  const { origin, metadata, image } = input.config
  const isComponent = (program.role ?? program.behaviour.actor) !== undefined
  const keys = listCostKeys(isComponent ? resolveComponentProfile(input) : program.behaviour)
  if (keys.length === 0) return undefined
  return { object: origin?.object ?? `Pod/${input.network?.pod}`, container: metadata.name, image, keys }
}

/** An entry for every image describes the user's application, and not the cluster's own components. */
function resolveComponentProfile({ config, image, behaviours }: ContainerInput): Partial<ImageProfile> {
  const specific = behaviours.filter((each) => each.image !== '*')
  return resolveUserProfile(specific, image, '', getBehaviourAnnotation(config.annotations, config.metadata.name))
}
