/** Validation of VolumeAttachments (pkg/apis/storage/validation). */

import type { ApiObject, storage } from '#protocol/objects'
import { validateDns1123Subdomain } from '../common/formats.ts'
import type { ErrorList } from '../field-errors.ts'
import {
  addInvalidFieldErrors,
  fieldForbidden,
  fieldRequired,
  fieldTooLong,
  validateImmutableField,
  validateNonNegativeField,
} from '../field-errors.ts'
import { validateCsiDriverName } from './csi-drivers.ts'
import { validateInlineVolumeSpec } from './persistent-volumes.ts'

interface VolumeAttachment extends ApiObject {
  readonly spec?: Partial<storage.VolumeAttachmentSpec>
  readonly status?: Partial<storage.VolumeAttachmentStatus>
}

function validateSpec(errors: ErrorList, { spec = {} }: VolumeAttachment): void {
  const { attacher = '', nodeName = '', source = {} } = spec
  const { persistentVolumeName: name, inlineVolumeSpec: inline } = source
  if (attacher === '') errors.push(fieldRequired('spec.attacher'))
  const detail = 'must specify exactly one of inlineVolumeSpec and persistentVolumeName'
  if (name === undefined && inline === undefined) errors.push(fieldRequired('spec.source', detail))
  else if (name !== undefined && inline !== undefined) errors.push(fieldForbidden('spec.source', detail))
  else if (name === '')
    errors.push(fieldRequired('spec.source.persistentVolumeName', 'must specify non empty persistentVolumeName'))
  else if (inline !== undefined) validateInlineVolumeSpec(errors, 'spec.source.inlineVolumeSpec', inline)
  addInvalidFieldErrors(errors, 'spec.nodeName', nodeName, validateDns1123Subdomain(nodeName))
}

/** Ports `ValidateVolumeAttachment` and its additional v1 checks. The caller validates ObjectMeta first. */
export function validateVolumeAttachment(errors: ErrorList, attachment: VolumeAttachment): void {
  validateSpec(errors, attachment)
  validateCsiDriverName(errors, 'spec.attacher', attachment.spec?.attacher ?? '')
  const name = attachment.spec?.source?.persistentVolumeName
  if (name !== undefined)
    addInvalidFieldErrors(errors, 'spec.source.persistentVolumeName', name, validateDns1123Subdomain(name))
}

export function validateVolumeAttachmentUpdate(
  errors: ErrorList,
  next: VolumeAttachment,
  previous: VolumeAttachment,
): void {
  validateSpec(errors, next)
  for (const name of ['attachError', 'detachError'] as const) {
    const error = next.status?.[name]
    if ((error?.message?.length ?? 0) > 1_024) errors.push(fieldTooLong(`status.${name}.message`, 262_144))
    validateNonNegativeField(errors, `status.${name}.errorCode`, error?.errorCode)
  }
  validateImmutableField(errors, 'spec', next.spec, previous.spec, 'storage.VolumeAttachmentSpec')
}
