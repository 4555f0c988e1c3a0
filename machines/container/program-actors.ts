/** The actors that act for a container's program: an add-on's machine, and a client that writes its objects and labels. */

import { type Address, defineActor, type Effect, send, spawn } from '#actor-model/contract'
import { guessPlural } from '#api/meta/plural'
import { findResourceByKind } from '#api/schema/schema'
import { getNewestApiProfile } from '#api/versions/profile'
import { buildCreateRequest, buildPatchRequest } from '#client/requests'
import { addonInstallerActor } from '#protocol/addon-installer'
import type { ApiRequest } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import type { ContainerFaultChanged } from '#protocol/workload'
import type { ContainerContext } from './container-context.ts'

/** The profile states that the objects get created, so RBAC does not apply. */
export const PROGRAM_USER = { name: 'container-profile', groups: ['system:masters', 'system:authenticated'] }

export function spawnProgramActors({ program, network, config, costs }: ContainerContext, self: Address): Effect[] {
  const { actor, creates = [], labels: ownLabels } = program.behaviour
  const effects =
    actor === undefined
      ? []
      : [spawnProfileActor(self, actor.machine, { ...actor.input, network, ...(costs && { costs }) })]
  const { apiserver, origin, labels } = config
  const pod = {
    resource: 'pods',
    namespace: labels['io.kubernetes.pod.namespace'],
    name: labels['io.kubernetes.pod.name'] ?? '',
  }
  const requests = [
    ...creates.map((object) => toCreateRequest(object, pod.namespace)),
    ...(ownLabels ? [buildPatchRequest(PROGRAM_USER, pod, 'merge', { metadata: { labels: ownLabels } })] : []),
  ]
  if (requests.length === 0 || apiserver === undefined || origin === undefined) return effects
  const rejection = { feature: 'invalid-profile', object: origin.object, field: origin.field } as const
  const input = { apiserver, requests, rejection, addsMissingKeys: true }
  return [...effects, spawn(addonInstallerActor.beside(self), 'addon-installer', input)]
}

/** The machine belongs to another component, so neither it nor its input is known here. */
const getAddonAddress = (container: Address, machine: string) =>
  defineActor<{ machine: string; input: object; events: ContainerFaultChanged }>(machine).beside(container)

const spawnProfileActor = (container: Address, machine: string, input: object) =>
  spawn(getAddonAddress(container, machine), machine, input)

/** An add-on's machine has sockets of its own, so it must hold its requests itself. */
export function passPauseToAddon({ program }: ContainerContext, fault: ContainerFaultChanged, self: Address): Effect[] {
  const { actor } = program.behaviour
  return actor === undefined || fault.name !== 'isPaused' ? [] : [send(getAddonAddress(self, actor.machine), fault)]
}

function toCreateRequest(object: ApiObject, podNamespace: string | undefined): ApiRequest {
  const { apiVersion = '', kind = '', metadata } = object
  const builtIn = findResourceByKind(getNewestApiProfile(), apiVersion, kind)
  const resource = builtIn?.name ?? `${guessPlural(kind)}.${apiVersion.split('/')[0]}`
  const namespace = builtIn?.namespaced === false ? undefined : (metadata.namespace ?? podNamespace)
  return buildCreateRequest(PROGRAM_USER, { resource, namespace, name: metadata.name }, object)
}
