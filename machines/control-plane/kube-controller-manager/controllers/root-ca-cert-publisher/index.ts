/**
 * Publishes the cluster's CA bundle as the `kube-root-ca.crt` ConfigMap in every active namespace
 * (pkg/controller/certificates/rootcacertpublisher).
 */
import { PLACEHOLDER_CERTIFICATE } from '#api/authentication/certificate'
import type { ControllerDefinition } from '#client/controller/definition'
import { createReconcilerMachine } from '#client/controller/reconciler'
import { type ControllerRegistration, defineQueueController } from '#client/controller/registration'
import { buildCreateRequest, buildUpdateRequest } from '#client/requests'
import type { InformerCaches } from '#protocol/cache'
import type { ConfigMap, Namespace } from '#protocol/objects'

const CONFIG_MAP_NAME = 'kube-root-ca.crt'
const DESCRIPTION_ANNOTATION = 'kubernetes.io/description'
const DESCRIPTION_TEXT =
  'Contains a CA bundle that can be used to verify the kube-apiserver when using internal endpoints such as the internal service IP or kubernetes.default.svc. No other usage is guaranteed across distributions of Kubernetes clusters.'

export const rootCaPublisherController: ControllerDefinition = {
  name: 'root-ca-certificate-publisher',
  component: 'root-ca-cert-publisher',
  serviceAccount: 'root-ca-cert-publisher',
  resource: 'namespaces',
  object: 'root-certificate',
  workers: 1,
  caches: [{ resource: 'namespaces' }, { resource: 'configmaps' }],
  mapToKeys: (resource, { key, previous, current }) => {
    if (resource === 'namespaces') return current === undefined || isActive(current as Namespace) ? [key] : []
    const configMap = current ?? previous
    return configMap?.metadata.name === CONFIG_MAP_NAME &&
      previous !== undefined &&
      configMap.metadata.namespace !== undefined
      ? [configMap.metadata.namespace]
      : []
  },
}

/** @param certificate The PEM bundle that verifies the API server. */
export function createRootCaPublisherMachine(certificate: string) {
  return createReconcilerMachine({
    id: 'root-certificate',
    description: "Keeps the cluster's CA certificate in the ConfigMap kube-root-ca.crt of one namespace.",
    flow: {
      title: 'One sync of the root CA publisher',
      trigger: 'a namespace or its copy of the CA changes',
      compare: "Check the namespace: does it have the cluster's CA certificate?",
      difference: 'missing or changed',
      act: 'Write the ConfigMap: kube-root-ca.crt',
    },
    decide: (view, key, { user }) => {
      const namespace = view.namespaces?.objects.get(key)
      if (namespace === undefined) return { stopsActor: true }
      if (!isActive(namespace)) return {}
      const target = { resource: 'configmaps', namespace: key, name: CONFIG_MAP_NAME }
      const current = getPublishedConfigMap(view, key)
      const body = computeDesiredConfigMap(key, current, certificate)
      if (body === undefined) return {}
      const request =
        current === undefined ? buildCreateRequest(user, target, body) : buildUpdateRequest(user, target, body)
      return { writes: [{ request }] }
    },
  })
}

export const rootCertificateMachine = createRootCaPublisherMachine(PLACEHOLDER_CERTIFICATE)

export const rootCaPublisherRegistration: ControllerRegistration = defineQueueController(
  rootCaPublisherController,
  rootCertificateMachine,
)

function computeDesiredConfigMap(namespace: string, current: ConfigMap | undefined, certificate: string): unknown {
  const isUpToDate =
    current?.data?.['ca.crt'] === certificate &&
    Object.keys(current.data).length === 1 &&
    current.metadata.annotations?.[DESCRIPTION_ANNOTATION] !== undefined
  if (isUpToDate) return undefined
  const { annotations, ...metadata } = current?.metadata ?? { name: CONFIG_MAP_NAME, namespace }
  return {
    ...(current ?? { apiVersion: 'v1', kind: 'ConfigMap' }),
    metadata: { ...metadata, annotations: { ...annotations, [DESCRIPTION_ANNOTATION]: DESCRIPTION_TEXT } },
    data: { 'ca.crt': certificate },
  }
}

const isActive = ({ status }: Namespace): boolean => status?.phase === 'Active'
const getPublishedConfigMap = (view: InformerCaches, namespace: string): ConfigMap | undefined =>
  view.configmaps?.objects.get(`${namespace}/${CONFIG_MAP_NAME}`)
