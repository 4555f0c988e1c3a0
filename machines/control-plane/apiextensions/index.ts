/**
 * The CRD naming, establishing and finalizer controllers of apiextensions-apiserver. An API server starts them when the
 * first CRD appears.
 */

import { type Address, getAddressHost, type SpawnEffect, spawn } from '#actor-model/contract'
import { CRD_RESOURCE, type CustomResourceDefinition } from '#api/crd/crd'
import type { ControllerDefinition } from '#client/controller/definition'
import {
  type ControllerRegistration,
  defineQueueController,
  defineStandaloneController,
} from '#client/controller/registration'
import type { ApiServerAddress, UserInfo } from '#protocol/api'
import {
  type ControllerInput,
  getControllerAddress,
  getReflectorPrefix,
  getSharedReflectorAddress,
  type ReflectorInput,
} from '#protocol/cache'
import { definitionDeletionMachine, needsCrdCleanup } from './crd-finalizer.ts'
import { crdEstablishingController, definitionEstablishmentMachine } from './establishing.ts'
import { definitionNamingControllerMachine } from './naming.ts'

const crdFinalizerController: ControllerDefinition = {
  name: 'definition-deletion',
  resource: CRD_RESOURCE,
  object: 'definition-deletion',
  workers: 5,
  caches: [{ resource: CRD_RESOURCE }],
  mapToKeys: (_, { key, previous, current }) =>
    current === undefined ||
    (needsCrdCleanup(current as CustomResourceDefinition) &&
      !(previous && needsCrdCleanup(previous as CustomResourceDefinition)))
      ? [key]
      : [],
}

export const crdControllers: readonly ControllerRegistration[] = [
  defineStandaloneController(
    { name: 'definition-naming', caches: [{ resource: CRD_RESOURCE }] },
    definitionNamingControllerMachine,
  ),
  defineQueueController(crdEstablishingController, definitionEstablishmentMachine),
  defineQueueController(crdFinalizerController, definitionDeletionMachine),
]
const CONTROLLER_NAMES = crdControllers.map(({ descriptor }) => `${descriptor.name}-controller`)
/** The identity that an API server uses for requests to itself. */
const LOOPBACK_USER: UserInfo = { name: 'system:apiserver', groups: ['system:masters'] }

/** Returns the effects that spawn one API server's CRD controllers and their shared reflector. */
export function spawnCrdControllers(server: ApiServerAddress): readonly SpawnEffect[] {
  const host = getAddressHost(server)
  const reflectors = getReflectorPrefix(host, 'kube-apiserver')
  // These controllers record no Events, so their recorder is a placeholder.
  const recorder: Address = server
  const input: ControllerInput = { apiserver: server, user: LOOPBACK_USER, recorder, reflectors }
  const subscribers = CONTROLLER_NAMES.map((name) => ({ to: getControllerAddress(name, host) }))
  const reflectorInput: ReflectorInput = {
    apiserver: server,
    user: LOOPBACK_USER,
    resource: CRD_RESOURCE,
    indexes: [],
    subscribers,
  }
  return [
    ...CONTROLLER_NAMES.map((name) => spawn(getControllerAddress(name, host), name, input)),
    spawn(getSharedReflectorAddress(reflectors, CRD_RESOURCE), 'reflector', reflectorInput),
  ]
}
