/** The validators of resources that configure the API server, of CSI resources and of devices. */

import type { storagemigration } from '#protocol/objects'
import type { CrdNames } from '../crd/crd.ts'
import { validateAdmissionPolicy, validateAdmissionPolicyBinding } from './admissionregistration/admission-policies.ts'
import { validateMutatingPolicy, validateMutatingPolicyBinding } from './admissionregistration/mutating-policies.ts'
import { validateWebhookConfiguration } from './admissionregistration/webhooks.ts'
import { validateApiService } from './apiregistration/api-services.ts'
import { POD_CERTIFICATE_REQUEST_VALIDATORS, TRUST_BUNDLE_VALIDATORS } from './certificates/pod-certificates.ts'
import { validateCsrApproval, validateCsrStatusUpdate } from './certificates/signing-request-status.ts'
import { validateCertificateSigningRequest } from './certificates/signing-requests.ts'
import type { ObjectWithConditions } from './common/conditions.ts'
import { validateStatusConditions } from './common/conditions.ts'
import { validatePathSegmentName } from './common/formats.ts'
import { validateCustomResourceDefinition, validateCustomResourceDefinitionUpdate } from './crd/index.ts'
import { validateCrdNames } from './crd/names.ts'
import {
  type ErrorList,
  fieldDuplicate,
  fieldRequired,
  validateImmutableField,
  validateOptionalEnum,
  validateRequiredFields,
} from './field-errors.ts'
import { validateFlowSchema } from './flowcontrol/flow-schemas.ts'
import { validatePriorityLevelConfiguration } from './flowcontrol/priority-levels.ts'
import { validateResourceClaimStatus } from './resource/claim-status.ts'
import {
  validateResourceClaim,
  validateResourceClaimTemplate,
  validateResourceClaimTemplateUpdate,
  validateResourceClaimUpdate,
} from './resource/claims.ts'
import {
  validateDeviceClass,
  validateDeviceTaintRule,
  validateResourceSlice,
  validateResourceSliceUpdate,
} from './resource/devices.ts'
import type { ResourceValidators } from './resource-validators.ts'
import {
  validateCsiDriver,
  validateCsiDriverUpdate,
  validateCsiNode,
  validateCsiNodeUpdate,
} from './storage/csi-drivers.ts'
import { validateVolumeAttachment, validateVolumeAttachmentUpdate } from './storage/volume-attachments.ts'
import {
  validateVolumeAttributesClass,
  validateVolumeAttributesClassUpdate,
} from './storage/volume-attributes-classes.ts'
import { validateCsiStorageCapacity, validateCsiStorageCapacityUpdate } from './storage.ts'

type Migration = Required<storagemigration.StorageVersionMigration>

export const API_SERVER_AND_CSI_VALIDATORS: Readonly<Record<string, ResourceValidators>> = {
  'validatingwebhookconfigurations.admissionregistration.k8s.io': { create: validateWebhookConfiguration },
  'mutatingwebhookconfigurations.admissionregistration.k8s.io': { create: validateWebhookConfiguration },
  'validatingadmissionpolicies.admissionregistration.k8s.io': {
    create: validateAdmissionPolicy,
    status: validateAdmissionPolicyStatus,
  },
  'validatingadmissionpolicybindings.admissionregistration.k8s.io': { create: validateAdmissionPolicyBinding },
  'mutatingadmissionpolicies.admissionregistration.k8s.io': { create: validateMutatingPolicy },
  'mutatingadmissionpolicybindings.admissionregistration.k8s.io': { create: validateMutatingPolicyBinding },
  'apiservices.apiregistration.k8s.io': {
    name: validatePathSegmentName,
    create: validateApiService,
    status: validateApiServiceStatus,
  },
  'flowschemas.flowcontrol.apiserver.k8s.io': { create: validateFlowSchema, status: validateFlowControlStatus },
  'prioritylevelconfigurations.flowcontrol.apiserver.k8s.io': {
    create: validatePriorityLevelConfiguration,
    status: validateFlowControlStatus,
  },
  'certificatesigningrequests.certificates.k8s.io': {
    name: () => [],
    create: validateCertificateSigningRequest,
    status: validateCsrStatusUpdate,
    approval: validateCsrApproval,
  },
  'clustertrustbundles.certificates.k8s.io': TRUST_BUNDLE_VALIDATORS,
  'podcertificaterequests.certificates.k8s.io': POD_CERTIFICATE_REQUEST_VALIDATORS,
  'storageversionmigrations.storagemigration.k8s.io': {
    create: (errors, { spec }: Migration) =>
      validateRequiredFields(errors, 'spec.resource', spec.resource, ['resource']),
    update: (errors, next: Migration, previous: Migration) =>
      validateImmutableField(errors, 'spec.resource', next.spec.resource, previous.spec.resource),
    status: validateStatusConditions,
  },
  'volumeattachments.storage.k8s.io': {
    create: validateVolumeAttachment,
    update: validateVolumeAttachmentUpdate,
    status: validateVolumeAttachmentUpdate,
  },
  'customresourcedefinitions.apiextensions.k8s.io': {
    create: validateCustomResourceDefinition,
    update: validateCustomResourceDefinitionUpdate,
    status: (errors, { status }: { readonly status?: { readonly acceptedNames?: Partial<CrdNames> } }) =>
      validateCrdNames(errors, 'status.acceptedNames', status?.acceptedNames ?? {}),
  },
  'deviceclasses.resource.k8s.io': { create: validateDeviceClass },
  'devicetaintrules.resource.k8s.io': { create: validateDeviceTaintRule, status: validateStatusConditions },
  'resourceclaims.resource.k8s.io': {
    create: validateResourceClaim,
    update: validateResourceClaimUpdate,
    status: validateResourceClaimStatus,
  },
  'resourceclaimtemplates.resource.k8s.io': {
    create: validateResourceClaimTemplate,
    update: validateResourceClaimTemplateUpdate,
  },
  'resourceslices.resource.k8s.io': { create: validateResourceSlice, update: validateResourceSliceUpdate },
  'csidrivers.storage.k8s.io': { create: validateCsiDriver, update: validateCsiDriverUpdate },
  'csistoragecapacities.storage.k8s.io': {
    create: validateCsiStorageCapacity,
    update: validateCsiStorageCapacityUpdate,
  },
  'volumeattributesclasses.storage.k8s.io': {
    create: validateVolumeAttributesClass,
    update: validateVolumeAttributesClassUpdate,
  },
  'csinodes.storage.k8s.io': { create: validateCsiNode, update: validateCsiNodeUpdate },
}

function validateAdmissionPolicyStatus(
  errors: ErrorList,
  policy: ObjectWithConditions & {
    readonly status?: {
      readonly typeChecking?: { readonly expressionWarnings?: readonly { fieldRef: string; warning: string }[] }
    }
  },
): void {
  for (const [i, warning] of (policy.status?.typeChecking?.expressionWarnings ?? []).entries())
    validateRequiredFields(errors, `status.typeChecking.expressionWarnings[${i}]`, warning, ['warning', 'fieldRef'])
  validateStatusConditions(errors, policy)
}

function validateApiServiceStatus(errors: ErrorList, { status }: ObjectWithConditions): void {
  for (const [i, { status: value = '' }] of (status?.conditions ?? []).entries())
    validateOptionalEnum(errors, `status.conditions[${i}].status`, value, ['True', 'False', 'Unknown'])
}

function validateFlowControlStatus(errors: ErrorList, { status }: ObjectWithConditions): void {
  const types = (status?.conditions ?? []).map(({ type = '' }) => type)
  for (const [i, type] of types.entries()) {
    if (types.indexOf(type) < i) errors.push(fieldDuplicate(`status.conditions[${i}].type`, type))
    if (type === '') errors.push(fieldRequired(`status.conditions[${i}].type`, 'must not be empty'))
  }
}
