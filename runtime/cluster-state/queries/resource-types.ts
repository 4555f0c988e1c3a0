/** Static types for resource names and inline manifests. */
import type * as api from '#protocol/objects'

type Stored<T> = Omit<T, keyof api.ApiObject> & api.ApiObject
/** The plural, singular and short names of a resource, each mapped to its type. */
type Named<Names extends string, T> = { readonly [Name in Names]: T }

/** The object type of each built-in resource, under the names that kubectl accepts. */
export type ResourceTypes = api.ObjectTypeByResource &
  Named<'pods' | 'pod' | 'po', api.Pod> &
  Named<'nodes' | 'node' | 'no', api.Node> &
  Named<'namespaces' | 'namespace' | 'ns', api.Namespace> &
  Named<'services' | 'service' | 'svc', api.Service> &
  Named<'serviceaccounts' | 'serviceaccount' | 'sa', api.ServiceAccount> &
  Named<'configmaps' | 'configmap' | 'cm', api.ConfigMap> &
  Named<'secrets' | 'secret', api.Secret> &
  Named<'ep', api.Endpoints> &
  Named<'events' | 'event' | 'ev', api.Event> &
  Named<'deployments' | 'deployment' | 'deploy', api.Deployment> &
  Named<'replicasets' | 'replicaset' | 'rs', api.ReplicaSet> &
  Named<'statefulsets' | 'statefulset' | 'sts', api.StatefulSet> &
  Named<'daemonsets' | 'daemonset' | 'ds', api.DaemonSet> &
  Named<'jobs' | 'job', api.Job> &
  Named<'cronjobs' | 'cronjob' | 'cj', api.CronJob> &
  Named<'horizontalpodautoscalers' | 'horizontalpodautoscaler' | 'hpa', api.HorizontalPodAutoscaler> &
  Named<'endpointslices' | 'endpointslice', api.EndpointSlice> &
  Named<'leases' | 'lease', api.Lease> &
  Named<'poddisruptionbudgets' | 'poddisruptionbudget' | 'pdb', api.PodDisruptionBudget> &
  Named<'persistentvolumes' | 'persistentvolume' | 'pv', api.PersistentVolume> &
  Named<'persistentvolumeclaims' | 'persistentvolumeclaim' | 'pvc', api.PersistentVolumeClaim> &
  Named<'storageclasses' | 'storageclass' | 'sc', api.StorageClass> &
  Named<'replicationcontrollers' | 'replicationcontroller' | 'rc', Stored<api.core.ReplicationController>> &
  Named<'resourcequotas' | 'resourcequota' | 'quota', Stored<api.core.ResourceQuota>> &
  Named<'limitranges' | 'limitrange' | 'limits', Stored<api.core.LimitRange>> &
  Named<'controllerrevisions' | 'controllerrevision', Stored<api.apps.ControllerRevision>> &
  Named<'ingresses' | 'ingress' | 'ing', Stored<api.networking.Ingress>> &
  Named<'ingressclasses' | 'ingressclass', Stored<api.networking.IngressClass>> &
  Named<'networkpolicies' | 'networkpolicy' | 'netpol', Stored<api.networking.NetworkPolicy>> &
  Named<'roles' | 'role', Stored<api.rbac.Role>> &
  Named<'rolebindings' | 'rolebinding', Stored<api.rbac.RoleBinding>> &
  Named<'clusterroles' | 'clusterrole', Stored<api.rbac.ClusterRole>> &
  Named<'clusterrolebindings' | 'clusterrolebinding', Stored<api.rbac.ClusterRoleBinding>> &
  Named<'priorityclasses' | 'priorityclass' | 'pc', Stored<api.scheduling.PriorityClass>> &
  Named<'volumeattachments' | 'volumeattachment', Stored<api.storage.VolumeAttachment>> &
  Named<'volumeattributesclasses' | 'volumeattributesclass' | 'vac', Stored<api.storage.VolumeAttributesClass>> &
  Named<'servicecidrs' | 'servicecidr', Stored<api.networking.ServiceCIDR>> &
  Named<'ipaddresses' | 'ipaddress' | 'ip', Stored<api.networking.IPAddress>> &
  Named<'deviceclasses' | 'deviceclass', Stored<api.resource.DeviceClass>> &
  Named<'resourceclaims' | 'resourceclaim', Stored<api.resource.ResourceClaim>> &
  Named<'resourceclaimtemplates' | 'resourceclaimtemplate', Stored<api.resource.ResourceClaimTemplate>> &
  Named<'resourceslices' | 'resourceslice', Stored<api.resource.ResourceSlice>> &
  Named<'devicetaintrules' | 'devicetaintrule', Stored<api.resource.DeviceTaintRule>> &
  Named<'clustertrustbundles' | 'clustertrustbundle', Stored<api.certificates.ClusterTrustBundle>> &
  Named<'podcertificaterequests' | 'podcertificaterequest', Stored<api.certificates.PodCertificateRequest>> &
  Named<'storageversionmigrations' | 'storageversionmigration', Stored<api.storagemigration.StorageVersionMigration>> &
  Named<'mutatingadmissionpolicies' | 'mutatingadmissionpolicy', Stored<api.admission.MutatingAdmissionPolicy>> &
  Named<
    'mutatingadmissionpolicybindings' | 'mutatingadmissionpolicybinding',
    Stored<api.admission.MutatingAdmissionPolicyBinding>
  > &
  Named<'csinodes' | 'csinode', Stored<api.storage.CSINode>> &
  Named<'csidrivers' | 'csidriver', Stored<api.storage.CSIDriver>> &
  Named<
    'certificatesigningrequests' | 'certificatesigningrequest' | 'csr',
    Stored<api.certificates.CertificateSigningRequest>
  > &
  Named<
    'mutatingwebhookconfigurations' | 'mutatingwebhookconfiguration',
    Stored<api.admission.MutatingWebhookConfiguration>
  > &
  Named<
    'validatingwebhookconfigurations' | 'validatingwebhookconfiguration',
    Stored<api.admission.ValidatingWebhookConfiguration>
  >

/** The API server stores a `spec` and a `status` for each kind that has them, even if they are empty. */
type WithSpecAndStatus<T> = T & Required<Pick<T, keyof T & ('spec' | 'status')>>

/** The type of a stored Kubernetes object of a kind such as `'pvc'`. */
export type ObjectOfKind<Kind extends keyof ResourceTypes> = WithSpecAndStatus<ResourceTypes[Kind]>

/** The name of an object with its kind, such as `'pvc/data'` or `'shop/pvc/data'`. */
export type NameWithKind = `${string}/${string}`

type KindOfName<Name> = Name extends `${string}/${infer Kind}/${string}`
  ? Kind
  : Name extends `${infer Kind}/${string}`
    ? Kind
    : never

/** The type of the stored Kubernetes object that a name such as `'pvc/data'` refers to. */
export type ObjectOfName<Name extends string> =
  KindOfName<Name> extends keyof ResourceTypes ? ObjectOfKind<KindOfName<Name>> : api.ApiObject

type TimeField = `${string}${'Time' | 'Timestamp' | 'At'}` | 'time' | 'timeAdded'

/** An API type as callers may write it: lists can be read-only, optional fields undefined, and times Dates. */
type Input<T> = T extends readonly (infer Item)[]
  ? readonly Input<Item>[]
  : T extends object
    ? { [K in keyof T]: Input<T[K]> | (K extends TimeField ? Date : never) | Unset<T, K> }
    : T
type Unset<T, K extends keyof T> = object extends Pick<T, K> ? undefined : never

type WithKind<T> = T extends { apiVersion?: infer Version; kind?: infer Kind }
  ? Input<Omit<T, 'apiVersion' | 'kind'>> & { readonly apiVersion: Version; readonly kind: Kind }
  : never

/** kubernetes-types requires `serviceName`, which the API server does not. */
interface StatefulSetManifest extends Omit<api.apps.StatefulSet, 'spec'> {
  spec?: Omit<api.apps.StatefulSetSpec, 'serviceName'> & { serviceName?: string }
}

type BuiltInManifest = WithKind<
  | api.core.Pod
  | api.core.Node
  | api.core.Namespace
  | api.core.Service
  | api.core.ServiceAccount
  | api.core.ConfigMap
  | api.core.Secret
  | api.core.Endpoints
  | api.core.Event
  | api.core.PersistentVolume
  | api.core.PersistentVolumeClaim
  | api.core.ReplicationController
  | api.core.ResourceQuota
  | api.core.LimitRange
  | api.core.PodTemplate
  | api.apps.Deployment
  | api.apps.ReplicaSet
  | StatefulSetManifest
  | api.apps.DaemonSet
  | api.apps.ControllerRevision
  | api.batch.Job
  | api.batch.CronJob
  | api.autoscaling.HorizontalPodAutoscaler
  | api.autoscalingV1.HorizontalPodAutoscaler
  | api.policy.PodDisruptionBudget
>

/** An object of a group with a domain name, such as a custom resource. Its fields are checked when it is applied. */
interface UnstructuredManifest {
  readonly apiVersion: `${string}.${string}/${string}`
  readonly kind: string
  readonly metadata: Input<api.meta.ObjectMeta>
  readonly [field: string]: unknown
}

/** What the types of kubernetes-types and @kubernetes/client-node have in common. All three fields must be set. */
interface KubernetesObject {
  readonly apiVersion?: string | undefined
  readonly kind?: string | undefined
  readonly metadata?: Input<api.meta.ObjectMeta> | undefined
}

/**
 * No valid object has this type. It turns off the check for excess properties in `{ ...deployment, spec }`, where the
 * optional `apiVersion` of `deployment` does not tell the kind.
 */
interface SpreadObject {
  readonly apiVersion: undefined
  readonly kind: undefined
  readonly metadata?: KubernetesObject['metadata']
  readonly [field: string]: unknown
}

/**
 * An object to apply: a literal, or a value typed by kubernetes-types or @kubernetes/client-node. Literals of the core,
 * apps, batch, autoscaling and policy groups are checked by TypeScript.
 */
export type Manifest = BuiltInManifest | UnstructuredManifest | KubernetesObject | SpreadObject

/** A `Manifest` whose type has the field `apiVersion`, even if that field is optional. */
export type VersionedManifest =
  | BuiltInManifest
  | UnstructuredManifest
  | SpreadObject
  | (KubernetesObject & { readonly apiVersion: string })
  // TypeScript requires one field in common with a type whose fields are all optional. Do not add a second field here.
  | Pick<KubernetesObject, 'apiVersion'>

/** A chart or an object of cdk8s. */
interface Construct {
  toJson(): unknown
}

/** YAML or JSON text with any number of documents, one object, a list of objects, or a cdk8s chart. */
export type Manifests = string | VersionedManifest | Construct | readonly (VersionedManifest | Construct)[]

/**
 * The path of a file, a folder, a Helm chart or a kustomization, relative to the working directory. A string is treated
 * as a path unless it contains a line break or `: `, or starts with `{`. Paths work only in Node.js.
 */
export type ManifestPath = string | URL

/** What `cluster.apply` and the cluster option `manifests` take: a path, YAML or JSON text, a list of these, or objects. */
export type ManifestsOrPaths = Manifests | ManifestPath | readonly ManifestPath[]

/**
 * The type of a manifest whose `apiVersion` is typed as a plain `string`, as happens after a spread. TypeScript cannot
 * tell the kind of such a manifest.
 */
export type UntypedManifest<Version extends string> = { readonly apiVersion: Version } & (string extends Version
  ? KubernetesObject & Readonly<Record<string, unknown>>
  : never)
