/** Tells what operators and programs that the simulator does not run may add to a cluster. */
import { distance } from 'fastest-levenshtein'
import { isMonitoringKind } from '#api/assumptions/monitoring-kinds'
import { CRD_RESOURCE } from '#api/crd/crd'
import type { Labels } from '#api/selectors/selector'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { GATEWAYS, type Gateway } from '#machines/addons/ingress/gateways/gateway-api'
import { ruleAllows } from '#machines/control-plane/kube-apiserver/rbac/rules'
import { getNotRenderedReason } from '#manifests/applications'
import type { ApiObject, Pod, rbac } from '#protocol/objects'
import { MAX_TYPO_EDITS } from '#runtime/cluster-state/queries/misspelt-hosts'
import type { ObjectHistory } from '#runtime/cluster-state/queries/object-history'

/** API groups whose objects create no pods, or whose output is already rendered when the input is loaded. */
const GROUPS_WITHOUT_PODS = `toolkit.fluxcd.io source.extensions.fluxcd.io external-secrets.io bitnami.com
  cert-manager.io traefik.io traefik.containo.us networking.istio.io security.istio.io cilium.io metallb.io kyverno.io
  gatekeeper.sh velero.io onepassword.com secrets.hashicorp.com secrets-store.csi.x-k8s.io externaldns.k8s.io
  snapshot.storage.k8s.io autoscaling.k8s.io k8s.cni.cncf.io configuration.konghq.com`.split(/\s+/)
const KINDS_WITHOUT_PODS =
  /(Monitor|Rule|Route|Probe|ScrapeConfig|(Network|Traffic|Security|TLS)Policy)$|^(Grafana.+|AlertmanagerConfig|AppProject|ReferenceGrant)$/

export function mayCreatePods(object: ApiObject): boolean {
  const { apiVersion, kind } = object
  if (getNotRenderedReason(object) !== undefined) return true
  if (isMonitoringKind(apiVersion.split('/')[0] ?? '', kind)) return false
  const isArgoApplication = kind === 'Application' && apiVersion.startsWith('argoproj.io/')
  const isInKnownGroup = GROUPS_WITHOUT_PODS.some((group) => `.${apiVersion}`.includes(`.${group}/`))
  return !isArgoApplication && !isInKnownGroup && !KINDS_WITHOUT_PODS.test(kind)
}

/** Whether the operator of a custom resource may create objects in the namespace. A chart can use any namespace. */
export const mayActIn = (object: ApiObject, namespace: string | undefined): boolean =>
  (object.metadata.namespace ?? namespace) === namespace || getNotRenderedReason(object) !== undefined

/** An operator names what it creates after its custom resource, as in `db-rw`. */
export const isNamedAfter = (name: string, owner: string): boolean => `-${name}-`.includes(`-${owner}-`)

/** Whether a workload has the name of a Service or budget, or nearly matches its selector, which is then likely wrong. */
export function isIntendedWorkload(
  { metadata: { name, namespace } }: ApiObject,
  selector: Labels,
  { object, pods }: { readonly object: ApiObject; readonly pods: readonly Pod[] },
): boolean {
  const isNear = (wanted: readonly unknown[], label: readonly unknown[]) =>
    distance(wanted.join('='), label.join('=')) <= MAX_TYPO_EDITS
  const nearlySelects = ({ metadata: { labels = {} } }: Pod) =>
    Object.entries(selector).every((wanted) => Object.entries(labels).some((label) => isNear(wanted, label)))
  return object.metadata.namespace === namespace && (object.metadata.name === name || pods.some(nearlySelects))
}

/**
 * Lists the labels, as `key=value`, that a program such as an elected leader would add to its pod to be selected. There
 * are none if the pod has no label of the selector, or has another value for one.
 */
export function listLabelsToAdd(selector: Labels, { metadata: { labels = {} } }: Pod): string[] {
  const missing = Object.entries(selector).filter(([key, value]) => labels[key] !== value)
  const lacksOnlyKeys = missing.length < Object.keys(selector).length && missing.every(([key]) => !(key in labels))
  return lacksOnlyKeys ? missing.map((label) => label.join('=')) : []
}

export const listCustomHistory = memoizeByIdentity((history: Pick<ObjectHistory, 'list'>): readonly ApiObject[] =>
  history.list(CRD_RESOURCE).flatMap(({ metadata }) => history.list(metadata.name)),
)

/** These kinds accompany ordinary workloads, often under the same name, and so explain no missing object. */
const COMPANION_KINDS = ['Gateway', 'GatewayClass', 'ScaledObject', 'TriggerAuthentication']

/** Lists the custom resources whose operators may create workloads in the namespace. */
export const listOperatedObjects = (history: ObjectHistory, namespace: string | undefined): ApiObject[] =>
  listCustomHistory(history).filter(
    (object) => mayActIn(object, namespace) && mayCreatePods(object) && !COMPANION_KINDS.includes(object.kind),
  )

/** Whether an operator may create a workload, a Service or a Secret of that name. */
export function mayOperatorCreate(history: ObjectHistory, name: string, namespace: string | undefined): boolean {
  const isOwner = (object: ApiObject): boolean =>
    getNotRenderedReason(object) !== undefined ||
    isNamedAfter(name, object.metadata.name) ||
    // The Prometheus operator has one Service for all objects of a kind, such as `prometheus-operated`.
    name.replaceAll('-', '') === `${object.kind.toLowerCase()}operated`
  // GEP-1762 gives this name to the Deployment and the Service of a Gateway.
  const isGatewayOwner = ({ metadata, spec }: Gateway): boolean =>
    metadata.namespace === namespace && name === `${metadata.name}-${spec?.gatewayClassName}`
  return listOperatedObjects(history, namespace).some(isOwner) || history.list(GATEWAYS).some(isGatewayOwner)
}

const RBAC_GROUP = 'rbac.authorization.k8s.io'
type Binding = ApiObject & Pick<rbac.RoleBinding, 'roleRef' | 'subjects'>
type Role = ApiObject & Pick<rbac.Role, 'rules'>

/** Lists the bindings that apply in the namespace. */
export const listBindings = (history: Pick<ObjectHistory, 'list'>, namespace: string | undefined) =>
  [
    ...history.list(`rolebindings.${RBAC_GROUP}`).filter(({ metadata }) => metadata.namespace === namespace),
    ...history.list(`clusterrolebindings.${RBAC_GROUP}`),
  ] as Binding[]

/** Whether a binding that names the pod's ServiceAccount has allowed it a verb on a core resource in its namespace. */
export function wasGranted(history: ObjectHistory, pod: Pod, verb: string, resource: string): boolean {
  const { namespace } = pod.metadata
  const account = pod.spec.serviceAccountName || 'default'
  const isAccount = (subject: rbac.Subject): boolean =>
    subject.kind === 'ServiceAccount' && subject.name === account && (subject.namespace || namespace) === namespace
  const findRole = ({ roleRef: { kind, name } }: Binding): Role | undefined =>
    history.find(`${kind.toLowerCase()}s.${RBAC_GROUP}`, name, kind === 'Role' ? namespace : undefined)
  return listBindings(history, namespace)
    .filter(({ subjects }) => subjects?.some(isAccount))
    .flatMap((binding) => findRole(binding)?.rules ?? [])
    .some((rule) => ruleAllows({ ...rule, resourceNames: [] }, { verb, resource }))
}
