/**
 * Ensures that every active namespace has a `default` ServiceAccount
 * (pkg/controller/serviceaccount/serviceaccounts_controller.go).
 */

import type { ControllerDefinition } from '#client/controller/definition'
import { createReconcilerMachine } from '#client/controller/reconciler'
import { type ControllerRegistration, defineQueueController } from '#client/controller/registration'
import { buildCreateRequest } from '#client/requests'
import type { InformerCaches } from '#protocol/cache'
import type { Namespace } from '#protocol/objects'

const DEFAULT_ACCOUNT_NAME = 'default'

export const defaultServiceAccountMachine = createReconcilerMachine({
  id: 'default-service-account',
  description: 'Creates the ServiceAccount named default in one namespace, whenever it is missing.',
  flow: {
    title: 'One sync of the ServiceAccount controller',
    trigger: 'a namespace is new, or loses its account',
    compare: 'Check the namespace: does it have the default ServiceAccount?',
    difference: 'it is missing',
    act: 'Create the ServiceAccount: with the name default',
  },
  decide: (view, key, { user }) => {
    const namespace = view.namespaces?.objects.get(key)
    if (namespace === undefined) return { stopsActor: true }
    if (!isActive(namespace) || hasDefaultAccount(view, key)) return {}
    const body = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: DEFAULT_ACCOUNT_NAME, namespace: key } }
    const request = buildCreateRequest(
      user,
      { resource: 'serviceaccounts', namespace: key, name: DEFAULT_ACCOUNT_NAME },
      body,
    )
    return { writes: [{ request, ignoreReasons: ['AlreadyExists'] }] }
  },
})

export const serviceAccountController: ControllerDefinition = {
  name: 'serviceaccount',
  component: 'service-account-controller',
  serviceAccount: 'service-account-controller',
  resource: 'namespaces',
  object: 'default-service-account',
  workers: 1,
  caches: [{ resource: 'namespaces' }, { resource: 'serviceaccounts' }],
  mapToKeys: (resource, { key, previous, current }, view) => {
    if (resource === 'namespaces')
      return current === undefined || (isActive(current as Namespace) && !hasDefaultAccount(view, key)) ? [key] : []
    const isDeleted =
      current === undefined &&
      previous?.metadata.name === DEFAULT_ACCOUNT_NAME &&
      previous.metadata.namespace !== undefined
    return isDeleted ? [previous.metadata.namespace as string] : []
  },
}
export const serviceAccountRegistration: ControllerRegistration = defineQueueController(
  serviceAccountController,
  defaultServiceAccountMachine,
)

const isActive = ({ status }: Namespace): boolean => status?.phase === 'Active'
const hasDefaultAccount = (view: InformerCaches, namespace: string): boolean =>
  view.serviceaccounts?.objects.has(`${namespace}/${DEFAULT_ACCOUNT_NAME}`) === true
