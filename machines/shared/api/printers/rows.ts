/**
 * Builds the table row that the API server returns for an object (pkg/printers/internalversion). Rows always contain
 * every column; kubectl hides the wide ones unless `-o wide` is set.
 */

import type { ApiObject } from '#protocol/objects'
import type { ResourceInfo } from '../schema/schema.ts'
import type { Features } from '../versions/features.ts'
import {
  printCertificateSigningRequest,
  printClusterTrustBundle,
  printPodCertificateRequest,
  printRoleBinding,
} from './access-rows.ts'
import { formatAge } from './age.ts'
import { printHorizontalPodAutoscaler, printScale } from './autoscaler-row.ts'
import { printCronJob, printJob } from './batch-rows.ts'
import { getTableColumns } from './columns.ts'
import { printConfigMap, printLease, printNamespace, printSecret, printServiceAccount } from './core-rows.ts'
import { printCustomResource } from './custom-resource-row.ts'
import { printDeviceTaintRule, printResourceClaim, printResourceSlice } from './device-rows.ts'
import { printPodDisruptionBudget } from './disruption-budget-row.ts'
import { printEndpointSlice, printEndpoints } from './endpoints-rows.ts'
import { printEvent } from './event-row.ts'
import {
  printIngress,
  printIngressClass,
  printIpAddress,
  printNetworkPolicy,
  printServiceCidr,
} from './networking-rows.ts'
import { printNode } from './node-row.ts'
import { getPodRowConditions, printPod } from './pod-row.ts'
import {
  printAdmissionPolicy,
  printAdmissionPolicyBinding,
  printPriorityClass,
  printResourceQuota,
  printRuntimeClass,
  printWebhookConfiguration,
} from './policy-rows.ts'
import { printApiService, printFlowSchema, printPriorityLevelConfiguration } from './server-rows.ts'
import { printService } from './service-row.ts'
import {
  printCsiDriver,
  printCsiNode,
  printPersistentVolume,
  printPersistentVolumeClaim,
  printStorageClass,
  printStorageVersionMigration,
  printVolumeAttachment,
  printVolumeAttributesClass,
} from './storage-rows.ts'
import type { TableCell, TableColumnDefinition, TableRowCondition } from './table.ts'
import {
  printControllerRevision,
  printDaemonSet,
  printDeployment,
  printPodTemplate,
  printReplicaSet,
  printStatefulSet,
} from './workload-rows.ts'

export interface TableRow {
  /** One cell per column, including wide columns. */
  readonly cells: readonly TableCell[]
  readonly conditions?: readonly TableRowCondition[]
}
type Printer = (
  object: never,
  now: number,
  columns: readonly TableColumnDefinition[],
  features: Features,
) => readonly TableCell[]

const PRINTERS: Readonly<Record<string, Printer>> = {
  pods: printPod,
  nodes: printNode,
  namespaces: printNamespace,
  services: printService,
  endpoints: printEndpoints,
  configmaps: printConfigMap,
  secrets: printSecret,
  serviceaccounts: printServiceAccount,
  events: printEvent,
  'events.events.k8s.io': printEvent,
  replicationcontrollers: printReplicaSet,
  'deployments.apps': printDeployment,
  'replicasets.apps': printReplicaSet,
  'statefulsets.apps': printStatefulSet,
  'daemonsets.apps': printDaemonSet,
  'endpointslices.discovery.k8s.io': printEndpointSlice,
  'leases.coordination.k8s.io': printLease,
  'poddisruptionbudgets.policy': printPodDisruptionBudget,
  persistentvolumeclaims: printPersistentVolumeClaim,
  persistentvolumes: printPersistentVolume,
  podtemplates: printPodTemplate,
  resourcequotas: printResourceQuota,
  'controllerrevisions.apps': printControllerRevision,
  'horizontalpodautoscalers.autoscaling': printHorizontalPodAutoscaler,
  'scales.autoscaling': printScale,
  'jobs.batch': printJob,
  'cronjobs.batch': printCronJob,
  'certificatesigningrequests.certificates.k8s.io': printCertificateSigningRequest,
  'ingresses.networking.k8s.io': printIngress,
  'ingressclasses.networking.k8s.io': printIngressClass,
  'networkpolicies.networking.k8s.io': printNetworkPolicy,
  'rolebindings.rbac.authorization.k8s.io': printRoleBinding,
  'clusterrolebindings.rbac.authorization.k8s.io': printRoleBinding,
  'priorityclasses.scheduling.k8s.io': printPriorityClass,
  'runtimeclasses.node.k8s.io': printRuntimeClass,
  'apiservices.apiregistration.k8s.io': printApiService,
  'flowschemas.flowcontrol.apiserver.k8s.io': printFlowSchema,
  'prioritylevelconfigurations.flowcontrol.apiserver.k8s.io': printPriorityLevelConfiguration,
  'storageclasses.storage.k8s.io': printStorageClass,
  'volumeattachments.storage.k8s.io': printVolumeAttachment,
  'csinodes.storage.k8s.io': printCsiNode,
  'csidrivers.storage.k8s.io': printCsiDriver,
  'mutatingwebhookconfigurations.admissionregistration.k8s.io': printWebhookConfiguration,
  'validatingwebhookconfigurations.admissionregistration.k8s.io': printWebhookConfiguration,
  'validatingadmissionpolicies.admissionregistration.k8s.io': printAdmissionPolicy,
  'validatingadmissionpolicybindings.admissionregistration.k8s.io': printAdmissionPolicyBinding,
  'mutatingadmissionpolicies.admissionregistration.k8s.io': printAdmissionPolicy,
  'mutatingadmissionpolicybindings.admissionregistration.k8s.io': printAdmissionPolicyBinding,
  'ipaddresses.networking.k8s.io': printIpAddress,
  'servicecidrs.networking.k8s.io': printServiceCidr,
  'volumeattributesclasses.storage.k8s.io': printVolumeAttributesClass,
  'resourceclaims.resource.k8s.io': printResourceClaim,
  'resourceslices.resource.k8s.io': printResourceSlice,
  'devicetaintrules.resource.k8s.io': printDeviceTaintRule,
  'clustertrustbundles.certificates.k8s.io': printClusterTrustBundle,
  'podcertificaterequests.certificates.k8s.io': printPodCertificateRequest,
  'storageversionmigrations.storagemigration.k8s.io': printStorageVersionMigration,
}

export function buildTableRow(resource: ResourceInfo, object: ApiObject, now: number): TableRow {
  const printer = resource.custom === true ? undefined : PRINTERS[resource.name]
  if (printer === undefined)
    return {
      cells:
        resource.custom === true
          ? printCustomResource(resource, object, now)
          : printDefaultCells(resource, object, now),
    }
  const cells = printer(object as never, now, getTableColumns(resource), resource.features)
  const conditions = resource.name === 'pods' ? getPodRowConditions(object as never) : undefined
  return conditions === undefined ? { cells } : { cells, conditions }
}

/** The fallback for kinds without a printer: fills in only the name, age and creation time columns. */
const printDefaultCells = (resource: ResourceInfo, { metadata }: ApiObject, now: number): readonly TableCell[] =>
  getTableColumns(resource).map(({ name }) => {
    if (name === 'Name') return metadata.name
    if (name === 'Age') return formatAge(metadata.creationTimestamp, now)
    return name === 'Created At' ? (metadata.creationTimestamp ?? null) : '<none>'
  })
