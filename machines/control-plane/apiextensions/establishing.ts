/**
 * Marks a CRD as Established once its names are accepted, after which its resources are served
 * (pkg/controller/establish).
 */

import {
  CRD_RESOURCE,
  type CrdCondition,
  type CustomResourceDefinition,
  isCrdConditionTrue,
  withCrdCondition,
} from '#api/crd/crd'
import type { ControllerDefinition } from '#client/controller/definition'
import { createReconcilerMachine } from '#client/controller/reconciler'
import { buildUpdateRequest, toObjectRequestTarget } from '#client/requests'

const ESTABLISHED: CrdCondition = {
  type: 'Established',
  status: 'True',
  reason: 'InitialNamesAccepted',
  message: 'the initial names have been accepted',
}
const needsEstablishing = (crd: CustomResourceDefinition): boolean =>
  isCrdConditionTrue(crd, 'NamesAccepted') && !isCrdConditionTrue(crd, 'Established')

export const definitionEstablishmentMachine = createReconcilerMachine({
  id: 'definition-establishment',
  description: 'Marks one CustomResourceDefinition as Established once its names are accepted.',
  flow: {
    title: 'One sync of the CRD establishing controller',
    trigger: 'a CRD changes',
    compare: 'Check the CRD: are its names accepted?',
    difference: 'accepted, but not yet established',
    act: 'Mark it Established: so that its custom resources are served',
  },
  decide: (view, key, { user }, at) => {
    const crd = view[CRD_RESOURCE]?.objects.get(key) as CustomResourceDefinition | undefined
    if (crd === undefined) return { stopsActor: true }
    if (!needsEstablishing(crd)) return {}
    const request = buildUpdateRequest(
      user,
      toObjectRequestTarget(CRD_RESOURCE, crd, 'status'),
      withCrdCondition(crd, ESTABLISHED, at),
    )
    return { writes: [{ request, ignoreReasons: ['Conflict', 'NotFound'] }] }
  },
})

export const crdEstablishingController: ControllerDefinition = {
  name: 'definition-establishing',
  resource: CRD_RESOURCE,
  object: 'definition-establishment',
  workers: 1,
  caches: [{ resource: CRD_RESOURCE }],
  mapToKeys: (_, { key, current }) =>
    current === undefined || needsEstablishing(current as CustomResourceDefinition) ? [key] : [],
}
